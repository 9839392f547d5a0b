using System.Runtime.InteropServices;
using System.Text;

namespace BloomCoin.Keys;

/// <summary>Writes and locks the files on which money depends, and reports every failure as an <see cref="IOException"/>.</summary>
/// <remarks>On Unix, <see cref="FileStream"/> ignores errors of fsync and flock, and .NET has no way to sync a folder.</remarks>
public static partial class DurableFile
{
    // Linux and macOS have the same numbers.
    private const int Interrupted = 4, PermissionDenied = 13, AlreadyExists = 17, InvalidArgument = 22;
    private const int ReadOnly = 0, ExclusiveWithoutWaiting = 2 | 4, LongestPath = 4096;

    /// <summary>Opens a file. Only its owner can read a new one.</summary>
    public static FileStream OpenPrivate(string path, FileStreamOptions options)
    {
        if (!OperatingSystem.IsWindows() && options.Mode != FileMode.Open)
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(path, options);
    }

    /// <summary>Opens a file for reading and writing, without a buffer, and locks it. Only its owner can read a new one.</summary>
    /// <exception cref="IOException">Another program has locked the file, or its file system has no locks.</exception>
    public static FileStream OpenLocked(string path, FileMode mode)
    {
        var file = OpenPrivate(path, new() { Mode = mode, Access = FileAccess.ReadWrite, Share = FileShare.None, BufferSize = 0 });
        if (OperatingSystem.IsWindows()) return file;
        var error = Call(() => Lock(DescriptorOf(file), ExclusiveWithoutWaiting));
        if (error == 0) return file;
        file.Dispose();
        throw Failure("it cannot be locked", error);
    }

    /// <summary>Returns whether another program has locked a file: EWOULDBLOCK of Linux and macOS, or Windows' sharing violation.</summary>
    public static bool IsLocked(Exception failure) => failure.HResult is 11 or 35 or unchecked((int)0x80070020);

    /// <summary>
    /// Creates a file that only its owner can read, and returns when it is on the disk. After a crash it is whole or missing.
    /// </summary>
    /// <returns>False if the file exists. It is not changed then.</returns>
    public static bool TryCreate(string path, ReadOnlySpan<byte> content) => Write(path, content, replaces: false);

    /// <summary>
    /// Creates or replaces a file that only its owner can read, and returns when it is on the disk. After a crash it is the old or the new
    /// file. A symbolic link at the path is replaced itself, so no other file changes.
    /// </summary>
    public static void Replace(string path, ReadOnlySpan<byte> content) => Write(path, content, replaces: true);

    /// <summary>Adds bytes to the end of a file from <see cref="OpenLocked"/>, and returns when they are on the disk.</summary>
    /// <remarks>After a failure they are removed, because the next reader would find them in the cache and take them for stored.</remarks>
    public static void Append(FileStream file, ReadOnlySpan<byte> bytes)
    {
        var end = file.Seek(0, SeekOrigin.End);
        try
        {
            file.Write(bytes);
            Flush(file);
        }
        catch (IOException)
        {
            file.SetLength(end);
            throw;
        }
    }

    /// <summary>Returns when the content of a file is on the disk. A new file needs <see cref="FlushName"/> too.</summary>
    public static void Flush(FileStream file)
    {
        file.Flush();
        if (!OperatingSystem.IsWindows() && Call(() => Sync(DescriptorOf(file))) is not 0 and var error)
            throw Failure("the disk has not stored it", error);

        // On macOS, only this empties the cache of the drive.
        if (!OperatingSystem.IsLinux()) file.Flush(flushToDisk: true);
    }

    /// <summary>Returns when the name of a new or renamed file is on the disk, where the system can sync its folder.</summary>
    public static void FlushName(string path)
    {
        if (OperatingSystem.IsWindows()) return;
        var folder = -1;
        var error = Call(() => folder = Open(Path.GetDirectoryName(Path.GetFullPath(FollowLinks(path)))!, ReadOnly));
        if (error == 0)
        {
            error = Call(() => Sync(folder));
            _ = Close(folder);
        }

        if (error is not (0 or PermissionDenied or InvalidArgument)) throw Failure("the disk has not stored its name", error);
    }

    /// <summary>Returns the path of the file to which a symbolic link leads. Any other path is returned as it is.</summary>
    public static string FollowLinks(string path)
    {
        var link = new FileInfo(path);
        if (link.LinkTarget is null) return path;
        if (OperatingSystem.IsWindows()) return link.ResolveLinkTarget(returnFinalTarget: true)!.FullName;

        // .NET would remove ".." from the target as text, which is wrong in a folder that is a link itself.
        var target = new byte[LongestPath];
        return RealPath(link.FullName, target) == 0 ? path : Encoding.UTF8.GetString(target, 0, target.IndexOf((byte)0));
    }

    /// <remarks>The temporary name is random and must be new, so nobody can plant a link there.</remarks>
    private static bool Write(string path, ReadOnlySpan<byte> content, bool replaces)
    {
        var (whole, partial) = (Path.GetFullPath(path), Path.GetFullPath($"{path}.{Guid.NewGuid():N}.partial"));
        var isWritten = true;
        try
        {
            using (var file = OpenPrivate(partial, new() { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 }))
                Append(file, content);
            if (replaces) File.Move(partial, whole, overwrite: true);
            else isWritten = TryRename(partial, whole);
        }
        finally
        {
            File.Delete(partial);
        }

        FlushName(whole);
        return isWritten;
    }

    /// <summary>On Unix, File.Move replaces a file that appears after it has looked. It remains for file systems without links.</summary>
    private static bool TryRename(string from, string to)
    {
        if (!OperatingSystem.IsWindows() && Call(() => Link(from, to)) is (0 or AlreadyExists) and var error) return error == 0;
        try
        {
            File.Move(from, to);
            return true;
        }
        catch (IOException) when (Path.Exists(to))
        {
            return false;
        }
    }

    /// <summary>Makes a system call, and returns the number of its error; 0 if it succeeds.</summary>
    private static int Call(Func<int> call)
    {
        while (call() < 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error) return error;
        }

        return 0;
    }

    private static IOException Failure(string what, int error) => new($"{what}: {Marshal.GetPInvokeErrorMessage(error)}", error);

    private static int DescriptorOf(FileStream file) => (int)file.SafeFileHandle.DangerousGetHandle();

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(int file);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Lock(int file, int operation);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int file);

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string name);

    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint RealPath(string path, [Out] byte[] target);
}
