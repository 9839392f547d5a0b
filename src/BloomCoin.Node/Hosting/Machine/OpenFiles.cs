using System.Runtime.InteropServices;

namespace BloomCoin.Node.Hosting;

/// <summary>Counts the open files and sockets of this process on Linux.</summary>
/// <remarks>
/// .NET's enumeration of a folder makes two system calls for each link. With thousands of peers that would be most of the work of
/// /metrics, which must answer in time on a saturated gateway.
/// </remarks>
internal static partial class OpenFiles
{
    public const string Folder = "/proc/self/fd";

    /// <summary>The entries "." and "..".</summary>
    private const int Dots = 2;

    /// <summary>Returns the number of entries in a folder of descriptors.</summary>
    /// <exception cref="IOException">The folder cannot be opened.</exception>
    public static int Count(string folder = Folder)
    {
        var entries = OpenFolder(folder);
        if (entries == 0) throw new IOException($"{folder}: {Marshal.GetLastPInvokeErrorMessage()}");
        var count = 0;
        while (ReadEntry(entries) != 0) count++;
        _ = CloseFolder(entries);
        return count - Dots;
    }

    [LibraryImport("libc", EntryPoint = "opendir", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial nint OpenFolder(string path);

    [LibraryImport("libc", EntryPoint = "readdir")]
    private static partial nint ReadEntry(nint entries);

    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial int CloseFolder(nint entries);
}
