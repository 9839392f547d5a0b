using System.Runtime.InteropServices;
using System.Security.Cryptography;
using static System.FormattableString;

namespace BloomCoin.Ledger.Storage;

/// <summary>Identifies where a SQLite file lives: which file it is, and on which machine (spec/finality 4).</summary>
/// <remarks>
/// It leaves out what changes while the data stays: the path, the owner, the number of the device, and the name of the host.
/// </remarks>
internal static partial class SqlitePlace
{
    // From <linux/stat.h>. The structure has the same layout on all processors.
    private const int WorkingDirectory = -100, StructureBytes = 256, FieldsOffset = 0, InodeOffset = 32, BirthOffset = 80;
    private const uint Inode = 0x100, Birth = 0x800;

    private const string MachineFile = "/etc/machine-id";

    /// <summary>Files that show a container, or a system that makes up a new machine id at each boot.</summary>
    private static readonly string[] WithoutMachine = ["/.dockerenv", "/run/.containerenv", "/run/machine-id"];

    private static readonly string[] ContainerVariables = ["DOTNET_RUNNING_IN_CONTAINER", "KUBERNETES_SERVICE_HOST", "container"];

    public static string Of(string file) => $"sqlite {IdentifyFile(file)} {IdentifyMachine()}";

    /// <summary>
    /// Prefers the time of the file's creation, which no copy on Linux can keep. A new file often gets the inode of a deleted one, and some
    /// file systems number their inodes anew when they are mounted.
    /// </summary>
    private static string IdentifyFile(string file)
    {
        if (!OperatingSystem.IsLinux()) return Invariant($"{File.GetCreationTimeUtc(file).Ticks}");
        var status = new byte[StructureBytes];
        if (Query(WorkingDirectory, file, 0, Inode | Birth, status) != 0) return "unknown";
        return (BitConverter.ToUInt32(status, FieldsOffset) & Birth) != 0 && BitConverter.ToInt64(status, BirthOffset) is > 0 and var born
            ? Invariant($"{born}.{BitConverter.ToUInt32(status, BirthOffset + sizeof(long)):D9}")
            : Invariant($"{BitConverter.ToUInt64(status, InodeOffset)}");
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

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Query(int directory, string path, int flags, uint fields, [Out] byte[] status);
}
