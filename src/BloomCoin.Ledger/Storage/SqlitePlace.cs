using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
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

    public static string Of(string file)
    {
        // On Windows and macOS, a copy can keep the time of creation, but gets another number.
        var number = OperatingSystem.IsWindows() ? NumberOnWindows(file) : OperatingSystem.IsMacOS() ? NumberOnMacOS(file) : null;
        return Invariant($"sqlite {IdentifyFile(file)} {IdentifyMachine()} {number}").TrimEnd();
    }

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

    private static ulong? NumberOnWindows(string file)
    {
        const int Fields = 13;   // of BY_HANDLE_FILE_INFORMATION, which ends with the two halves of the number
        var fields = new uint[Fields];
        using var handle = File.OpenHandle(file, share: FileShare.ReadWrite | FileShare.Delete);
        return GetFileInformationByHandle(handle, fields) != 0 ? ((ulong)fields[^2] << 32) | fields[^1] : null;
    }

    /// <summary>Does not open the file, because closing it would release SQLite's locks.</summary>
    private static ulong? NumberOnMacOS(string file)
    {
        const uint Groups = 5, FileId = 0x0200_0000;   // ATTR_BIT_MAP_COUNT and ATTR_CMN_FILEID of <sys/attr.h>
        var answer = new byte[sizeof(uint) + sizeof(ulong)];   // its own length, then the number
        return GetAttributes(file, [Groups, FileId, 0, 0, 0, 0], answer, (nuint)answer.Length, 0) == 0
            ? BitConverter.ToUInt64(answer, sizeof(uint))
            : null;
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

    [LibraryImport("libc", EntryPoint = "getattrlist", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GetAttributes(string path, ReadOnlySpan<uint> wanted, [Out] byte[] answer, nuint length, nuint options);

    [LibraryImport("kernel32.dll")]
    private static partial int GetFileInformationByHandle(SafeFileHandle file, [Out] uint[] fields);
}
