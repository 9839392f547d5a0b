using System.Runtime.InteropServices;

namespace BloomCoin.Node.Hosting;

/// <summary>Writes to a file descriptor, and reports every failure. <c>bloom</c> compiles this file too.</summary>
/// <remarks>
/// <see cref="Console"/> takes a write to a broken pipe for a success. A <see cref="FileStream"/> keeps a position of its own, and so would
/// overwrite what others write to the same file.
/// </remarks>
internal static partial class UnixOutput
{
    public const int StandardOutput = 1, StandardError = 2;

    /// <summary>The <see cref="Exception.HResult"/> of a write to a pipe whose reader has exited.</summary>
    public const int NoReader = 32;

    /// <summary>The largest write that does not block if a pipe has room for any (PIPE_BUF).</summary>
    private const int AtomicWrite = 4096;

    // From <poll.h> and <errno.h>.
    private const short HasRoom = 4, HasFailed = 8, HasNoReader = 16;
    private const int Interrupted = 4;
    private static readonly int Full = OperatingSystem.IsLinux() ? 11 : 35;

    /// <summary>Writes all bytes.</summary>
    /// <param name="file">The file descriptor.</param>
    /// <param name="rest">The bytes. After a failure, those that were not written.</param>
    /// <param name="timeout">How long a pipe may stay full; null for no limit.</param>
    /// <exception cref="IOException">The bytes could not be written, or the time has run out.</exception>
    public static void Write(int file, ref ReadOnlySpan<byte> rest, TimeSpan? timeout)
    {
        while (!rest.IsEmpty)
        {
            var written = (int)Write(file, rest, timeout is null ? rest.Length : Math.Min(rest.Length, AtomicWrite));
            if (written >= 0) rest = rest[written..];
            else if (Marshal.GetLastPInvokeError() is var error and not Interrupted && error != Full)
                throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);

            // With a time limit, waiting here keeps the next write from blocking.
            if ((written < 0 || timeout is not null) && Wait(file, HasRoom, timeout) == 0 && timeout is { } limit)
                throw new IOException($"nobody has read it for {limit.TotalMinutes:0} minutes");
        }
    }

    /// <summary>Blocks until the reader of a pipe has exited. Returns false if the file cannot be watched.</summary>
    /// <remarks>Linux reports these events unasked, but macOS does not.</remarks>
    public static bool WaitForNoReader(int file) => (Wait(file, HasNoReader, timeout: null) & (HasFailed | HasNoReader)) != 0;

    /// <summary>Waits until one of the events or an error occurs. Returns what has occurred, and 0 at the time limit.</summary>
    private static short Wait(int file, short events, TimeSpan? timeout)
    {
        var output = new PolledFile { File = file, Events = events };
        int count;
        do count = Poll(ref output, 1, (int?)timeout?.TotalMilliseconds ?? -1);
        while (count < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        return output.Occurred;
    }

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(int file, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(ref PolledFile files, nuint count, int milliseconds);

    [StructLayout(LayoutKind.Sequential)]
    private struct PolledFile
    {
        public int File;
        public short Events;
        public short Occurred;
    }
}
