using System.ComponentModel;
using System.Runtime.InteropServices;
using BloomCoin.Keys;

namespace BloomCoin.Ledger.Storage;

/// <summary>Measures the disk that holds a file. A link or a mount can put the file on another disk than its folder.</summary>
/// <remarks>
/// <see cref="DriveInfo"/> is not enough. On Windows it takes the drive letter, also for a folder of another volume. On Linux it multiplies
/// by the preferred size of a transfer, which can be 256 times the size of a block in the shared folder of a virtual machine.
/// </remarks>
internal static partial class DiskSpace
{
    /// <summary>The length of struct statvfs on 64-bit Linux, and the places of f_frsize and f_bavail, all in 64-bit words.</summary>
    private const int Words = 14, BlockSize = 1, AvailableBlocks = 4;

    /// <summary>Returns the bytes that this process can still write to the disk of an existing file or folder.</summary>
    /// <exception cref="IOException">The system cannot tell.</exception>
    public static long ReadFree(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            var folder = Directory.Exists(path) ? path : Path.GetDirectoryName(DurableFile.FollowLinks(path))!;
            return GetDiskFreeSpace(folder + Path.DirectorySeparatorChar, out var free, out _, out _) != 0 ? free : throw Failure(path);
        }

        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess) return new DriveInfo(path).AvailableFreeSpace;
        var status = new long[Words];
        return Query(path, status) == 0 ? status[BlockSize] * status[AvailableBlocks] : throw Failure(path);
    }

    private static IOException Failure(string path) => new($"the disk of {path} cannot be measured: {new Win32Exception().Message}");

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Query(string path, [Out] long[] status);

    [LibraryImport("kernel32.dll", EntryPoint = "GetDiskFreeSpaceExW", StringMarshalling = StringMarshalling.Utf16, SetLastError = true)]
    private static partial int GetDiskFreeSpace(string folder, out long available, out long total, out long free);
}
