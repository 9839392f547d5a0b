using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace BloomCoin.Keys;

/// <summary>Reads and sets whom a file belongs to. .NET only has its permissions.</summary>
internal static partial class FileOwner
{
    // From <linux/stat.h>. The structure has the same layout on all processors.
    private const int EmptyPath = 0x1000, StructureBytes = 256, FieldsOffset = 0, UserOffset = 20, GroupOffset = 24;
    private const uint UserAndGroup = 0x18, Unchanged = uint.MaxValue;

    private const string AccessList = "system.posix_acl_access";
    private const int MaxAttributeBytes = 64 * 1024;

    private const UnixFileMode OfGroup = UnixFileMode.GroupRead | UnixFileMode.GroupWrite;
    private const UnixFileMode OfOthers = UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Returns the group of a file that belongs to root; null for another owner, or if that is unknown.</summary>
    public static uint? GroupIfRoot(SafeFileHandle file) => Of(file) is (0, var group) ? group : null;

    /// <summary>Lets those read a new file who can read the file that it replaces, as far as this process may, and nobody else.</summary>
    /// <param name="path">The file that is replaced.</param>
    /// <param name="next">The new file, which is private.</param>
    public static void CopyAccess(string path, SafeFileHandle next)
    {
        if (OperatingSystem.IsWindows() || !File.Exists(path)) return;
        using var former = File.OpenHandle(path, share: FileShare.ReadWrite);
        var owner = Of(former);

        // In a folder such as /tmp, a stranger may have created the file in order to read its successor.
        var isFolderPublic = File.GetUnixFileMode(Path.GetDirectoryName(Path.GetFullPath(path))!).HasFlag(UnixFileMode.OtherWrite);
        if (isFolderPublic && (owner is null || owner.Value.User != Of(next)?.User)) return;

        var hasGroup = owner is var (user, group) && (SetOwner(next, user, group) == 0 || SetOwner(next, Unchanged, group) == 0);
        var list = new byte[MaxAttributeBytes];
        if (hasGroup && GetAttribute(former, AccessList, list, (nuint)list.Length) is > 0 and var length)
            hasGroup = SetAttribute(next, AccessList, list, (nuint)length, 0) == 0;
        var mode = File.GetUnixFileMode(former) & (hasGroup ? OfGroup | OfOthers : OfOthers);
        File.SetUnixFileMode(next, UnixFileMode.UserRead | UnixFileMode.UserWrite | mode);
    }

    private static (uint User, uint Group)? Of(SafeFileHandle file)
    {
        var status = new byte[StructureBytes];
        return OperatingSystem.IsLinux() && Query(file, "", EmptyPath, UserAndGroup, status) == 0
            && (BitConverter.ToUInt32(status, FieldsOffset) & UserAndGroup) == UserAndGroup
            ? (BitConverter.ToUInt32(status, UserOffset), BitConverter.ToUInt32(status, GroupOffset))
            : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Query(SafeFileHandle file, string path, int flags, uint fields, byte[] status);

    [LibraryImport("libc", EntryPoint = "fchown")]
    private static partial int SetOwner(SafeFileHandle file, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "fgetxattr", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint GetAttribute(SafeFileHandle file, string name, [Out] byte[] value, nuint length);

    [LibraryImport("libc", EntryPoint = "fsetxattr", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetAttribute(SafeFileHandle file, string name, byte[] value, nuint length, int flags);
}
