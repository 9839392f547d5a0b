namespace BloomCoin.Testing;

/// <summary>Creates folders for the stores of tests that do not test the disk. With over 1 GiB free in /dev/shm they are in memory, so that no commit waits for a disk.</summary>
public static class StoreFolder
{
    private const string Memory = "/dev/shm";
    private const long Room = 1 << 30;

    private static readonly bool IsInMemory =
        OperatingSystem.IsLinux() && Directory.Exists(Memory) && new DriveInfo(Memory).AvailableFreeSpace > Room;

    /// <summary>Creates a folder. The caller must delete it.</summary>
    /// <param name="prefix">The start of the folder's name.</param>
    public static DirectoryInfo Create(string prefix) => IsInMemory
        ? Directory.CreateDirectory(Path.Combine(Memory, prefix + Path.GetRandomFileName()))
        : Directory.CreateTempSubdirectory(prefix);
}
