using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

public enum DiskCall
{
    Write,
    Sync,
}

/// <summary>A model of Linux's cache and a disk beneath the SQLite files of one folder. It fails a chosen write or fsync.</summary>
/// <remarks>
/// The real files are the cache. An fsync copies their dirty pages to the model's disk. A failed one marks them clean without copying
/// them, as Linux does. The model hooks into SQLite's VFS of the operating system, beneath all code of the node.
/// </remarks>
internal sealed unsafe partial class FaultyDisk : IDisposable
{
    private const int PageBytes = 4096;

    private static readonly ConcurrentDictionary<string, FaultyDisk> Folders = [];
    private static readonly ConcurrentDictionary<nint, (FaultyDisk Disk, string Name, nint Methods)> Handles = [];

    /// <summary>The hooked copy of each table of methods.</summary>
    private static readonly ConcurrentDictionary<nint, nint> Tables = [];

    private static readonly Lock Installing = new();
    private static delegate* unmanaged<Vfs*, byte*, VfsFile*, int, int*, int> _systemOpen;

    private readonly string _folder;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (MemoryStream Stored, SortedSet<long> Dirty)> _files = [];
    private (DiskCall Call, int After, bool Lasts, int Result)? _fault;

    /// <summary>Takes the present files of the folder as stored.</summary>
    public FaultyDisk(string folder)
    {
        Install();
        _folder = folder;
        foreach (var file in Directory.GetFiles(folder)) FileOf(Path.GetFileName(file)).Stored.Write(File.ReadAllBytes(file));
        Folders[Path.GetFileName(folder)] = this;
    }

    public static string SystemVfs => OperatingSystem.IsWindows() ? "win32" : "unix";

    /// <summary>The name of the file whose call has failed; null if the chosen call was not reached.</summary>
    public string? FailedFile { get; private set; }

    /// <summary>Whether the pages of a failed fsync leave the cache at once, so that reads return what the disk has.</summary>
    public bool Evicts { get; set; }

    /// <summary>Whether calls bypass the model and its fault.</summary>
    public bool IsBypassed { get; set; }

    /// <summary>Lets a call fail after so many of its kind. A lasting fault also fails all later such calls of the same file.</summary>
    public void Fail(DiskCall call, int after, bool lasts, bool isFull = false) =>
        _fault = (call, after, lasts, isFull ? raw.SQLITE_FULL : call == DiskCall.Write ? raw.SQLITE_IOERR_WRITE : raw.SQLITE_IOERR_FSYNC);

    public void Mend() => _fault = null;

    /// <summary>Leaves in the closed files only what is on the disk.</summary>
    public void LosePower()
    {
        foreach (var (name, (stored, dirty)) in _files.Where(file => File.Exists(Path.Combine(_folder, file.Key))))
        {
            File.WriteAllBytes(Path.Combine(_folder, name), stored.ToArray());
            dirty.Clear();
        }
    }

    public void Dispose() => Folders.TryRemove(Path.GetFileName(_folder), out _);

    private static void Install()
    {
        using var locked = Installing.EnterScope();
        if (_systemOpen is not null) return;
        var system = FindVfs(SystemVfs);
        _systemOpen = system->Open;
        Interlocked.MemoryBarrier();   // other tests open files meanwhile
        system->Open = &Open;
    }

    private static nint Hook(nint system)
    {
        var hooked = (VfsMethods*)NativeMemory.Alloc((nuint)sizeof(VfsMethods));
        *hooked = *(VfsMethods*)system;
        hooked->Write = &Write;
        hooked->Sync = &Sync;
        return (nint)hooked;
    }

    [UnmanagedCallersOnly]
    private static int Open(Vfs* vfs, byte* name, VfsFile* file, int flags, int* granted)
    {
        var (result, path) = (_systemOpen(vfs, name, file, flags, granted), Marshal.PtrToStringUTF8((nint)name));
        if (result != raw.SQLITE_OK || path is null) return result;
        if (!Folders.TryGetValue(Path.GetFileName(Path.GetDirectoryName(path)!), out var disk)) return result;
        if ((flags & (raw.SQLITE_OPEN_MAIN_DB | raw.SQLITE_OPEN_WAL)) == 0) return result;
        long length;
        file->Methods->ReadLength(file, &length);
        Handles[(nint)file] = (disk, Path.GetFileName(path), (nint)file->Methods);
        file->Methods = (VfsMethods*)Tables.GetOrAdd((nint)file->Methods, Hook);
        lock (disk._lock)
        {
            if (length == 0 && !disk.IsBypassed) disk._files.Remove(Path.GetFileName(path));   // a new file
        }

        return result;
    }

    [UnmanagedCallersOnly]
    private static int Write(VfsFile* file, byte* bytes, int count, long offset)
    {
        var (disk, name, methods) = Handles[(nint)file];
        var system = (VfsMethods*)methods;
        using var locked = disk._lock.EnterScope();
        if (disk.IsBypassed) return system->Write(file, bytes, count, offset);
        if (disk.ResultOf(DiskCall.Write, name) is not raw.SQLITE_OK and var failure) return failure;
        for (var page = offset / PageBytes; page * PageBytes < offset + count; page++) disk.FileOf(name).Dirty.Add(page);
        return system->Write(file, bytes, count, offset);
    }

    [UnmanagedCallersOnly]
    private static int Sync(VfsFile* file, int flags)
    {
        var (disk, name, methods) = Handles[(nint)file];
        var system = (VfsMethods*)methods;
        using var locked = disk._lock.EnterScope();
        if (disk.IsBypassed) return raw.SQLITE_OK;
        var (result, (stored, dirty)) = (disk.ResultOf(DiskCall.Sync, name), disk.FileOf(name));
        var bytes = stackalloc byte[PageBytes];
        long length;
        system->ReadLength(file, &length);
        if (result == raw.SQLITE_OK)
        {
            foreach (var page in dirty)
            {
                system->Read(file, bytes, PageBytes, stored.Position = page * PageBytes);
                stored.Write(new ReadOnlySpan<byte>(bytes, PageBytes));
            }

            stored.SetLength(length);
        }
        else if (disk.Evicts)
        {
            foreach (var page in dirty)
            {
                var content = new Span<byte>(bytes, (int)Math.Clamp(length - (page * PageBytes), 0, PageBytes));
                content.Clear();
                stored.Position = page * PageBytes;
                _ = stored.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
                if (!content.IsEmpty) system->Write(file, bytes, content.Length, page * PageBytes);
            }
        }

        dirty.Clear();
        return result;
    }

    [LibraryImport("e_sqlite3", EntryPoint = "sqlite3_vfs_find", StringMarshalling = StringMarshalling.Utf8)]
    private static partial Vfs* FindVfs(string name);

    private int ResultOf(DiskCall call, string name)
    {
        if (_fault is not { } fault || fault.Call != call) return raw.SQLITE_OK;
        _fault = fault with { After = fault.After - 1 };
        if (fault.After == 0) FailedFile = name;
        return fault.After == 0 || (fault.Lasts && name == FailedFile) ? fault.Result : raw.SQLITE_OK;
    }

    private (MemoryStream Stored, SortedSet<long> Dirty) FileOf(string name) =>
        _files.TryGetValue(name, out var file) ? file : _files[name] = (new MemoryStream(), []);
}
