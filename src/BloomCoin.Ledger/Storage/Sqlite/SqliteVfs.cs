using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>A layer beneath SQLite, which gives the I/O errors of a database to its <see cref="DiskErrors"/>.</summary>
/// <remarks>
/// SQLite discards the error of a checkpoint that it runs by itself, after a commit or when the last connection closes. Only a VFS sees
/// them all (https://www.sqlite.org/vfs.html). This one opens files with SQLite's own VFS, and replaces some of their methods. Reads of
/// the main file stay as they are, because their errors always reach a caller.
/// </remarks>
internal static unsafe partial class SqliteVfs
{
    private const string Library = "e_sqlite3", LogSuffix = "-wal";

    // From sqlite3.h: SQLITE_FCNTL_LAST_ERRNO, SQLITE_FCNTL_FILE_POINTER, SQLITE_FCNTL_JOURNAL_POINTER and SQLITE_SYNC_FULL.
    private const int LastError = 4, FilePointer = 7, LogPointer = 28, FullSync = 3;

    /// <summary>The size of a page of the wal-index, and the place of nBackfill in it (https://www.sqlite.org/walformat.html).</summary>
    private const int IndexPageBytes = 32768, CopiedFramesOffset = 96;

    private static readonly ConcurrentDictionary<long, (string Path, DiskErrors Errors)> Watched = [];
    private static readonly Vfs* Inner = Register();
    private static long _lastId;

    /// <summary>Watches a database in all connections that are opened from now on. Returns the number for <see cref="Forget"/>.</summary>
    public static long Watch(string file, DiskErrors errors)
    {
        var path = stackalloc byte[Inner->LongestPath + 1];
        fixed (byte* given = Encoding.UTF8.GetBytes(file + '\0'))
        {
            if ((Inner->ResolvePath(Inner, given, Inner->LongestPath + 1, path) & 0xFF) != raw.SQLITE_OK)
                throw new StorageException($"SQLite cannot resolve the path {file}");
        }

        var id = Interlocked.Increment(ref _lastId);
        Watched[id] = (Marshal.PtrToStringUTF8((nint)path)!, errors);
        return id;
    }

    public static void Forget(long id) => Watched.TryRemove(id, out _);

    /// <summary>Writes the write-ahead log over itself, and syncs it. The connection must hold the write lock.</summary>
    public static void RewriteLog(SqliteConnection connection)
    {
        const int ChunkBytes = 1 << 16;
        VfsFile* log;
        long length;
        Require(ControlFile(connection.Handle!.DangerousGetHandle(), null, LogPointer, &log));
        if (log->Methods is null) return;   // the file system allows no write-ahead log
        Require(log->Methods->ReadLength(log, &length));
        fixed (byte* chunk = new byte[ChunkBytes])
        {
            for (long offset = 0; offset < length; offset += ChunkBytes)
            {
                var count = (int)Math.Min(ChunkBytes, length - offset);
                Require(log->Methods->Read(log, chunk, count, offset));
                Require(log->Methods->Write(log, chunk, count, offset));
            }
        }

        if (length > 0) Require(log->Methods->Sync(log, FullSync));
    }

    /// <summary>Syncs the main file, as a complete checkpoint does.</summary>
    public static void SyncFile(SqliteConnection connection)
    {
        VfsFile* file;
        Require(ControlFile(connection.Handle!.DangerousGetHandle(), null, FilePointer, &file));
        Require(file->Methods->Sync(file, FullSync));
    }

    private static void Require(int result) => SqliteException.ThrowExceptionForRC(result, db: null);

    private static Vfs* Register()
    {
        var inner = FindVfs(null);
        var outer = (Vfs*)NativeMemory.Alloc((nuint)sizeof(Vfs));   // for the life of the process
        *outer = *inner;
        outer->Version = Math.Min(inner->Version, Vfs.KnownVersion);
        outer->FileBytes += sizeof(Appendix);
        outer->Name = Marshal.StringToCoTaskMemUTF8("bloomcoin");
        outer->Open = &Open;
        SqliteException.ThrowExceptionForRC(RegisterVfs(outer, isDefault: 1), null);
        return inner;
    }

    [UnmanagedCallersOnly]
    private static int Open(Vfs* vfs, byte* name, VfsFile* file, int flags, int* granted)
    {
        var result = Inner->Open(Inner, name, file, flags, granted);
        var isLog = (flags & raw.SQLITE_OPEN_WAL) != 0;
        if (result != raw.SQLITE_OK || name is null || !(isLog || (flags & raw.SQLITE_OPEN_MAIN_DB) != 0)) return result;
        var path = Marshal.PtrToStringUTF8((nint)name)![..^(isLog ? LogSuffix.Length : 0)];
        if (Watched.FirstOrDefault(watched => watched.Value.Path == path).Key is not (> 0 and var id)) return result;

        var appendix = AppendixOf(file);
        *appendix = new Appendix { Id = id, IsLog = isLog, Inner = file->Methods, Outer = *file->Methods };
        appendix->Outer.Version = Math.Min(file->Methods->Version, VfsMethods.KnownVersion);
        if (isLog) appendix->Outer.Read = &Read;
        appendix->Outer.Write = &Write;
        appendix->Outer.Truncate = &Truncate;
        appendix->Outer.Sync = &Sync;
        file->Methods = &appendix->Outer;
        return result;
    }

    [UnmanagedCallersOnly]
    private static int Read(VfsFile* file, byte* bytes, int count, long offset) =>
        AppendixOf(file)->Inner->Read(file, bytes, count, offset) is var result && result == raw.SQLITE_IOERR_SHORT_READ
            ? result   // only the end of the file
            : Report(file, "read", result);

    [UnmanagedCallersOnly]
    private static int Write(VfsFile* file, byte* bytes, int count, long offset) =>
        IsFenced(file) ? raw.SQLITE_IOERR_WRITE : Report(file, "write", AppendixOf(file)->Inner->Write(file, bytes, count, offset));

    [UnmanagedCallersOnly]
    private static int Truncate(VfsFile* file, long length) =>
        IsFenced(file) ? raw.SQLITE_IOERR_TRUNCATE : Report(file, "truncation", AppendixOf(file)->Inner->Truncate(file, length));

    [UnmanagedCallersOnly]
    private static int Sync(VfsFile* file, int flags)
    {
        if (IsFenced(file)) return raw.SQLITE_IOERR_FSYNC;
        var result = AppendixOf(file)->Inner->Sync(file, flags);
        if (result == raw.SQLITE_OK) return result;
        ErrorsOf(file)?.AddFailedSync(AppendixOf(file)->IsLog, CauseOf(file, result));
        if (!AppendixOf(file)->IsLog) ForgetCopiedFrames(file);
        return result;
    }

    /// <summary>Makes the next checkpoint, in whichever process, copy the whole log again.</summary>
    /// <remarks>
    /// A checkpoint that a reader cuts short counts its frames as copied without a sync (wal.c, walCheckpoint). The count outlasts this
    /// process if another program has the database open. A failed checkpoint still holds the lock that guards the count.
    /// After <see cref="SyncFile"/>, no checkpoint of this process can raise the count, because the database takes no write.
    /// </remarks>
    private static void ForgetCopiedFrames(VfsFile* file)
    {
        byte* index = null;
        if (file->Methods->MapIndex is not null) file->Methods->MapIndex(file, 0, IndexPageBytes, 0, &index);
        if (index is not null) Volatile.Write(ref *(uint*)(index + CopiedFramesOffset), 0);
    }

    private static int Report(VfsFile* file, string operation, int result)
    {
        if (result != raw.SQLITE_OK) ErrorsOf(file)?.Add(operation, AppendixOf(file)->IsLog, CauseOf(file, result));
        return result;
    }

    private static string CauseOf(VfsFile* file, int result)
    {
        var error = 0;
        file->Methods->Control(file, LastError, &error);
        if (result == raw.SQLITE_FULL) return "the disk is full";
        return error == 0 ? $"error {result} of SQLite" : Marshal.GetPInvokeErrorMessage(error);
    }

    private static bool IsFenced(VfsFile* file) => ErrorsOf(file)?.LostWrites is not null;

    private static DiskErrors? ErrorsOf(VfsFile* file) =>
        Watched.TryGetValue(AppendixOf(file)->Id, out var watched) ? watched.Errors : null;

    private static Appendix* AppendixOf(VfsFile* file) => (Appendix*)((byte*)file + Inner->FileBytes);

    [LibraryImport(Library, EntryPoint = "sqlite3_vfs_find")]
    private static partial Vfs* FindVfs(byte* name);

    [LibraryImport(Library, EntryPoint = "sqlite3_vfs_register")]
    private static partial int RegisterVfs(Vfs* vfs, int isDefault);

    [LibraryImport(Library, EntryPoint = "sqlite3_file_control")]
    private static partial int ControlFile(nint connection, byte* schema, int operation, void* argument);

    /// <summary>What this layer keeps behind each file of the inner VFS.</summary>
    private struct Appendix
    {
        public long Id;
        public bool IsLog;
        public VfsMethods* Inner;
        public VfsMethods Outer;
    }
}

/// <summary>The structure sqlite3_vfs.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct Vfs
{
    public const int KnownVersion = 3;

    public int Version, FileBytes, LongestPath;
    public nint Next, Name, Data;
    public delegate* unmanaged<Vfs*, byte*, VfsFile*, int, int*, int> Open;
    public nint Delete, Access;
    public delegate* unmanaged<Vfs*, byte*, int, byte*, int> ResolvePath;
    public nint DlOpen, DlError, DlSym, DlClose, Randomness, Sleep, Time, LastError, TimeInt64, SetCall, GetCall, NextCall;
}

/// <summary>The structure sqlite3_file.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct VfsFile
{
    public VfsMethods* Methods;
}

/// <summary>The structure sqlite3_io_methods.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct VfsMethods
{
    public const int KnownVersion = 3;

    public int Version;
    public nint Close;
    public delegate* unmanaged<VfsFile*, byte*, int, long, int> Read, Write;
    public delegate* unmanaged<VfsFile*, long, int> Truncate;
    public delegate* unmanaged<VfsFile*, int, int> Sync;
    public delegate* unmanaged<VfsFile*, long*, int> ReadLength;
    public nint Lock, Unlock, CheckLock;
    public delegate* unmanaged<VfsFile*, int, void*, int> Control;
    public nint SectorSize, Characteristics;
    public delegate* unmanaged<VfsFile*, int, int, int, byte**, int> MapIndex;
    public nint LockIndex, Barrier, UnmapIndex, Fetch, Unfetch;
}
