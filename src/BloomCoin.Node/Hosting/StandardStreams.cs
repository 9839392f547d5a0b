using System.Runtime.InteropServices;

namespace BloomCoin.Node.Hosting;

/// <summary>Writes to standard output or standard error, and reports a reader that has ended.</summary>
/// <remarks>
/// <see cref="Console"/> takes a write to a broken pipe for a success. A <see cref="FileStream"/> keeps a position of its own, and so would
/// overwrite what others write to the same file.
/// </remarks>
internal static partial class StandardStreams
{
    private const int Output = 1, Error = 2, Interrupted = 4, Writable = 4, Forever = -1;

    private static readonly int WouldBlock = OperatingSystem.IsLinux() ? 11 : 35;

    private static bool _bypassesConsole;

    /// <summary>Whether a stream ends within a line, as after a write to a full disk. Only the log's thread writes.</summary>
    private static bool _isOutputCut, _isErrorCut;

    /// <summary>Makes later writes go to the process's own streams. A program that only hosts a node may have redirected Console.</summary>
    public static void BypassConsole() => _bypassesConsole = !OperatingSystem.IsWindows();

    /// <exception cref="IOException">The text was not written completely.</exception>
    public static void Write(string text, bool isError)
    {
        if (!_bypassesConsole)
        {
            (isError ? Console.Error : Console.Out).Write(text);
            return;
        }

        var stream = new PollEntry { Descriptor = isError ? Error : Output, Wanted = Writable };
        ref var isCut = ref isError ? ref _isErrorCut : ref _isOutputCut;
        for (ReadOnlySpan<byte> rest = Console.OutputEncoding.GetBytes(isCut ? $"\n{text}" : text); !rest.IsEmpty;)
        {
            var (written, error) = ((int)Write(stream.Descriptor, rest, (nuint)rest.Length), Marshal.GetLastPInvokeError());
            if (written > 0) isCut = rest[written - 1] != '\n';
            if (written >= 0) rest = rest[written..];
            else if (error == WouldBlock) _ = Poll(ref stream, 1, Forever);
            else if (error != Interrupted) throw new IOException(Marshal.GetPInvokeErrorMessage(error));
        }
    }

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nuint count);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollEntry entries, nuint count, int timeout);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollEntry
    {
        public int Descriptor;
        public short Wanted, Occurred;
    }
}
