using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static System.FormattableString;

namespace BloomCoin.Keys;

/// <summary>Tells a file from its copies. The identity outlasts changes of the content, the path and the owner.</summary>
internal static partial class FileIdentity
{
    // From <linux/stat.h>. The structure has the same layout on all processors.
    private const int WorkingDirectory = -100, StructureBytes = 256, FieldsOffset = 0, InodeOffset = 32, BirthOffset = 80;
    private const uint Inode = 0x100, Birth = 0x800;

    /// <summary>Returns a file's time of creation. On Windows and macOS a copy can keep that time, so the number is added.</summary>
    public static (string Creation, ulong? Number) Of(string file) => (
        IdentifyFile(file), OperatingSystem.IsWindows() ? NumberOnWindows(file) : OperatingSystem.IsMacOS() ? NumberOnMacOS(file) : null);

    /// <summary>Returns the same for a folder, also through a symbolic link. Its number on Windows is left out.</summary>
    public static string OfFolder(string folder)
    {
        var target = Directory.ResolveLinkTarget(folder, returnFinalTarget: true)?.FullName ?? folder;
        return Invariant($"{IdentifyFile(target)} {(OperatingSystem.IsMacOS() ? NumberOnMacOS(target) : null)}");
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

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Query(int directory, string path, int flags, uint fields, [Out] byte[] status);

    [LibraryImport("libc", EntryPoint = "getattrlist", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GetAttributes(string path, ReadOnlySpan<uint> wanted, [Out] byte[] answer, nuint length, nuint options);

    [LibraryImport("kernel32.dll")]
    private static partial int GetFileInformationByHandle(SafeFileHandle file, [Out] uint[] fields);
}
