namespace BloomCoin.Ledger.Storage;

/// <summary>Keeps a data folder from the other users of the machine. A group that has access keeps it.</summary>
/// <remarks>On Windows, a folder has the rights of its parent.</remarks>
internal static class PrivateFolder
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Creates the folder for its owner alone, or protects the one that exists.</summary>
    public static void Create(string path)
    {
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(path);
        else Directory.CreateDirectory(path, Owner);
        Protect(path);
    }

    /// <summary>Takes the rights of others from the folder, and from its databases, because the folder may not be the node's own.</summary>
    /// <remarks>SQLite gives a new log the mode of its database.</remarks>
    public static void Protect(string path)
    {
        if (OperatingSystem.IsWindows()) return;
        var folder = new DirectoryInfo(path);
        string[] databases = [ChainStorage.ChainFile, ChainStorage.MempoolFile, ChainStorage.OrleansFile];
        foreach (var entry in databases.SelectMany(name => folder.GetFileSystemInfos($"{name}*")).Prepend(folder))
        {
            try
            {
                // The sticky bit marks a folder for all users, such as /tmp.
                var mode = File.GetUnixFileMode(entry.FullName);
                if ((mode & Others) != UnixFileMode.None && !mode.HasFlag(UnixFileMode.StickyBit))
                    File.SetUnixFileMode(entry.FullName, mode & ~Others);
            }
            catch (Exception exception) when (exception is UnauthorizedAccessException or IOException)
            {
                // The root of a container's volume belongs to another user, and a network share has the modes of its mount.
            }
        }
    }
}
