using System.Buffers.Text;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace BloomCoin.Web.Access;

/// <summary>A socket that a process has open under a file descriptor.</summary>
internal readonly record struct OpenSocket(int Process, int Descriptor, long Inode);

/// <summary>
/// Finds the sockets among the open files of processes, on Linux (proc_pid_fd(5)). A process has none if it has ended, or if this process
/// may not look at it.
/// </summary>
/// <remarks>The C library needs one system call for each file, while .NET also reads the status of each link and its target.</remarks>
internal static partial class ProcessFiles
{
    /// <summary>The offset of d_name in a directory entry with 64-bit numbers.</summary>
    private const int NameOffset = 19;

    /// <summary>Enough for the link of a socket, such as socket:[4026531840]. Longer links are cut.</summary>
    private const int LongestLink = 32;

    /// <summary>The position of descriptor 0 in the directory, after "." and "..".</summary>
    private const int FirstPosition = 2;

    /// <summary>The number of kcmp(2), for which the C library has no function.</summary>
    private static readonly int? CompareCall =
        RuntimeInformation.ProcessArchitecture switch { Architecture.X64 => 312, Architecture.Arm64 => 272, _ => null };

    private static ReadOnlySpan<byte> Prefix => "socket:["u8;

    /// <summary>Returns all processes: those with few files first, which Linux tells from version 6.2 on, and else the newest.</summary>
    public static List<int> ListProcesses() =>
    [
        .. Directory.EnumerateDirectories("/proc").Select(directory => Path.GetFileName(directory))
            .Where(name => char.IsAsciiDigit(name[0])).Select(name => int.Parse(name, CultureInfo.InvariantCulture))
            .OrderBy(CountFiles).ThenByDescending(process => process),
    ];

    /// <summary>Returns the sockets of a process, from a descriptor on.</summary>
    public static List<OpenSocket> ListSockets(int process, int first = 0)
    {
        var (sockets, directory) = (new List<OpenSocket>(), Open(process));
        if (directory == 0) return sockets;
        try
        {
            if (first > 0) Seek(directory, FirstPosition + first);
            Span<byte> link = stackalloc byte[LongestLink];
            while ((Environment.Is64BitProcess ? ReadEntry(directory) : ReadEntry64(directory)) is var entry and not 0)
            {
                var target = link[..Math.Max(0, (int)ReadLink(GetDescriptor(directory), entry + NameOffset, link, LongestLink))];
                if (target.StartsWith(Prefix) && Utf8Parser.TryParse(target[Prefix.Length..], out long inode, out _))
                    sockets.Add(new(process, int.Parse(Marshal.PtrToStringUTF8(entry + NameOffset)!, CultureInfo.InvariantCulture), inode));
            }

            return sockets;
        }
        finally
        {
            _ = Close(directory);
        }
    }

    /// <summary>Returns whether a process has the socket of another process too. That one must keep its descriptor meanwhile.</summary>
    /// <remarks>
    /// The kernel compares two descriptors in a third of the time that it needs for a link. Descriptors are counted up from 0, so they are
    /// compared until many in a row are closed. The links tell the rest, or all of it where a container forbids the comparison.
    /// </remarks>
    public static bool Shares(int process, OpenSocket socket)
    {
        const int Files = 0, Same = 0, BadDescriptor = 9;
        var compared = 0;
        for (var next = 0; CompareCall is { } call && next < compared + 4 + (compared / 16); next++)
        {
            var order = Call(call, socket.Process, process, Files, socket.Descriptor, next);
            if (order == Same) return true;
            if (order > 0) compared = next + 1;
            else if (Marshal.GetLastPInvokeError() != BadDescriptor) break;
        }

        return ListSockets(process, compared).Exists(own => own.Inode == socket.Inode);
    }

    private static long CountFiles(int process)
    {
        if (Open(process) is not (not 0 and var directory)) return 0;
        try
        {
            using var handle = new SafeFileHandle(GetDescriptor(directory), ownsHandle: false);
            return RandomAccess.GetLength(handle);
        }
        catch (Exception ended) when (ended is IOException or NotSupportedException)
        {
            return 0;
        }
        finally
        {
            _ = Close(directory);
        }
    }

    private static nint Open(int process) => Open($"/proc/{process}/fd");

    [LibraryImport("libc", EntryPoint = "opendir", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Open(string path);

    [LibraryImport("libc", EntryPoint = "dirfd")]
    private static partial int GetDescriptor(nint directory);

    [LibraryImport("libc", EntryPoint = "seekdir")]
    private static partial void Seek(nint directory, nint position);

    [LibraryImport("libc", EntryPoint = "readdir")]
    private static partial nint ReadEntry(nint directory);

    [LibraryImport("libc", EntryPoint = "readdir64")]
    private static partial nint ReadEntry64(nint directory);

    [LibraryImport("libc", EntryPoint = "readlinkat")]
    private static partial nint ReadLink(int directory, nint name, Span<byte> target, nuint size);

    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial int Close(nint directory);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint Call(nint call, nint process, nint otherProcess, nint kind, nint descriptor, nint otherDescriptor);
}
