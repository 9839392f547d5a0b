using System.Text;
using BloomCoin.Chain;
using static System.FormattableString;

namespace BloomCoin.Keys;

/// <summary>The file that lets one founder of a new network begin its chain, once (spec/finality 4.5).</summary>
/// <remarks>
/// The file records its own identity and that of its folder. So neither a copy nor a link in another folder permits anything, such as
/// one in a backup of the network's folder.
/// </remarks>
internal static class FirstStartFile
{
    /// <summary>Names another folder for the file, because the package's service cannot write beside its definition.</summary>
    public const string FolderVariable = "BLOOM_FIRST_START";

    private const UnixFileMode ReadableForAll =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>How long the file counts. A snapshot of the disk would bring back the original.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    public static void Create(string folder, Hash256 genesis)
    {
        var path = PathOf(folder, genesis);
        using (var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite))
        {
            // The node can run as another user.
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file.SafeFileHandle, ReadableForAll);
            DurableFile.Append(file, Encoding.UTF8.GetBytes(Describe(path)));
        }

        DurableFile.FlushName(path);
    }

    /// <summary>Looks beside a definition, and then in the folder that <see cref="FolderVariable"/> names, if there is one.</summary>
    public static bool TryConsume(string definition, string? otherFolder, Hash256 genesis, DateTimeOffset now) =>
        new[] { Path.GetDirectoryName(Path.GetFullPath(definition)), otherFolder }
            .Any(folder => folder is [_, ..] && TryConsume(folder, genesis, now));

    /// <summary>Removes the file from a folder. Returns true if this very call has removed the original within its lifetime.</summary>
    public static bool TryConsume(string folder, Hash256 genesis, DateTimeOffset now)
    {
        var path = PathOf(folder, genesis);
        var taken = $"{path}.{Guid.NewGuid():N}.used";
        try
        {
            if (!File.Exists(path)) return false;
            File.Move(path, taken, overwrite: true);   // a plain rename; deleting a file that is gone would not fail
            var isValid = File.ReadAllText(taken) == Describe(taken) && now.UtcDateTime - File.GetLastWriteTimeUtc(taken) < Lifetime;
            File.Delete(taken);
            DurableFile.FlushName(path);
            return isValid;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;   // a file that stays could begin a second chain, so the sealer waits, and its status says so
        }
    }

    private static string PathOf(string folder, Hash256 genesis) => Path.Combine(folder, $"first-start-{genesis.ToString()[..16]}");

    private static string Describe(string path)
    {
        var (creation, number) = FileIdentity.Of(path);
        var folder = FileIdentity.OfFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
        return "The sealer removes this file when it begins the chain. It has no effect as a copy, or in another folder.\n"
            + Invariant($"{creation} {number}\n{folder}\n");
    }
}
