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
    private const string MachineFile = "/etc/machine-id";

    /// <summary>Files that show a container, or a system that makes up a new machine id at each boot.</summary>
    private static readonly string[] WithoutMachine = ["/.dockerenv", "/run/.containerenv", "/run/machine-id"];

    private static readonly string[] ContainerVariables = ["DOTNET_RUNNING_IN_CONTAINER", "KUBERNETES_SERVICE_HOST", "container"];

    public static string Of(string file)
    {
        var (creation, number) = FileIdentity.Of(file);
        return Invariant($"sqlite {creation} {IdentifyMachine()} {number}").TrimEnd();
    }

    /// <summary>A container has no machine: its id is that of the image, and its volume may follow it to another host.</summary>
    private static string IdentifyMachine()
    {
        if (Array.Exists(WithoutMachine, File.Exists)) return "unknown";
        if (Array.Exists(ContainerVariables, name => Environment.GetEnvironmentVariable(name) is not null)) return "unknown";
        try
        {
            return Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(MachineFile))[..8]);   // the id itself is confidential
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return "unknown";
        }
    }
}
