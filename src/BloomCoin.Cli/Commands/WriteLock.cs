using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>Lets one command at a time write a file and its temporary copies. The system ends the lock of a command that dies.</summary>
/// <remarks>The lock is on a file of its own, because the written file can be replaced, and others may read it meanwhile.</remarks>
internal static class WriteLock
{
    /// <summary>Runs a command that reads and writes a file, or refuses it if another command is writing that file.</summary>
    public static async Task<int> Run(CommandContext context, string path, Func<Task<int>> command)
    {
        await using var held = TryLock(path, out var isInUse);
        return isInUse ? context.End(ExitCode.Refused, $"another command is writing {path}: wait until it has ended") : await command();
    }

    /// <summary>Returns null also for a device, and where no file can be created. The command then reports its own failure.</summary>
    private static FileStream? TryLock(string path, out bool isInUse)
    {
        isInUse = false;
        try
        {
            var file = DurableFile.FollowLinks(path);
            if (BlockFile.IsOutput(path) || Path.GetDirectoryName(Path.GetFullPath(file)) == "/dev") return null;

            // With exactly these options, .NET opens the file again if its last holder has just deleted it.
            return new FileStream(
                $"{file}.bloom-lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            isInUse = DurableFile.IsLocked(failure);
            return null;
        }
    }
}
