namespace BloomCoin.Testing;

/// <summary>
/// Creates folders for the stores of tests that do not test the disk. If /dev/shm has enough free space they are in memory, so that no commit
/// and no deletion waits for a disk.
/// </summary>
public static class StoreFolder
{
    private const string Memory = "/dev/shm";

    private static readonly long FreeBytes =
        OperatingSystem.IsLinux() && Directory.Exists(Memory) ? new DriveInfo(Memory).AvailableFreeSpace : 0;

    /// <summary>Creates a folder. The caller must delete it.</summary>
    /// <param name="prefix">The start of the folder's name.</param>
    /// <param name="gibibytes">The space that all such folders may need together.</param>
    public static DirectoryInfo Create(string prefix, int gibibytes = 1) => FreeBytes > (long)gibibytes << 30
        ? Directory.CreateDirectory(Path.Combine(Memory, prefix + Path.GetRandomFileName()))
        : Directory.CreateTempSubdirectory(prefix);
}
