using System.Security.Cryptography;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Ledger.Storage;

/// <summary>Identifies where a SQLite file lives: which file it is, and on which machine (spec/finality 4).</summary>
/// <remarks>
/// It leaves out what changes while the data stays: the path, the owner, the number of the device, and the name of the host.
/// </remarks>
internal static class SqlitePlace
{
    private const string Unknown = "unknown";

    /// <summary>Begins a machine id that systemd has made up at this boot. Only a later boot shows whether the machine keeps it.</summary>
    private const char Provisional = '~';

    private static readonly string[] ContainerFiles = [".dockerenv", "run/.containerenv"];

    private static readonly string[] ContainerVariables = ["DOTNET_RUNNING_IN_CONTAINER", "KUBERNETES_SERVICE_HOST", "container"];

    public static string Of(string file) => Of(file, "/", Environment.GetEnvironmentVariable);

    /// <param name="file">The database.</param>
    /// <param name="root">The root of the machine's files.</param>
    /// <param name="variable">Reads the environment.</param>
    public static string Of(string file, string root, Func<string, string?> variable)
    {
        var (creation, number) = FileIdentity.Of(file);
        return Invariant($"sqlite {creation} {IdentifyMachine(root, variable)} {number}").TrimEnd();
    }

    /// <summary>Returns a recorded place with the present machine, unless both machines are known and differ.</summary>
    /// <remarks>A present id counts although it is provisional, because that is how the clone of a disk starts.</remarks>
    public static string MatchMachine(string recorded, string present) =>
        recorded.Split(' ') is ["sqlite", var creation, var before, .. var rest] && present.Split(' ') is ["sqlite", _, var now, ..]
        && (before is Unknown or [Provisional, ..] || now == Unknown || before == now.TrimStart(Provisional))
            ? string.Join(' ', ["sqlite", creation, now, .. rest])
            : recorded;

    /// <summary>A container has no machine: its id is that of the image, and its volume may follow it to another host.</summary>
    private static string IdentifyMachine(string root, Func<string, string?> variable)
    {
        if (Array.Exists(ContainerFiles, name => File.Exists(Path.Combine(root, name)))) return Unknown;
        if (Array.Exists(ContainerVariables, name => variable(name) is not null)) return Unknown;
        try
        {
            var id = File.ReadAllBytes(Path.Combine(root, "etc/machine-id"));
            var hash = Convert.ToHexStringLower(SHA256.HashData(id)[..8]);   // the id itself is confidential
            return File.Exists(Path.Combine(root, "run/machine-id")) ? Provisional + hash : hash;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return Unknown;
        }
    }
}
