using System.Runtime.InteropServices;
using System.Text;

namespace BloomCoin.Cli.Terminal;

/// <summary>
/// Standard output that is redirected to a file or a pipe. Collects text until <see cref="Flush"/>, so that a reader such as head gets a short result whole.
/// </summary>
/// <remarks><see cref="Console.Out"/> ignores that the reader of a pipe has exited, and an endless command would never stop.</remarks>
/// <param name="file">The file descriptor.</param>
/// <param name="patience">How long a pipe may stay full before the output fails; null for no limit.</param>
public sealed partial class RedirectedOutput(int file, TimeSpan? patience) : StringWriter
{
    /// <summary>The largest write that does not block if a pipe has room for any (PIPE_BUF).</summary>
    private const int MaxWrite = 4096;

    private const int StandardOutput = 1;

    // From <poll.h> and <errno.h>.
    private const short HasRoom = 4, HasFailed = 8, HasNoReader = 16;
    private const int Interrupted = 4, Full = 11, FullOnMac = 35, NoReader = 32;

    /// <summary>
    /// The limit for commands that run until they are stopped. A container runtime keeps the pipe of a command open when its client has left, and does not read it.
    /// </summary>
    private static readonly TimeSpan UnreadLimit = TimeSpan.FromMinutes(10);

    /// <summary>Opens the output for results. Their reader, such as less, may take any time.</summary>
    public static TextWriter Open() => OperatingSystem.IsWindows() ? Console.Out : new RedirectedOutput(StandardOutput, patience: null);

    /// <summary>Opens the output for the lines of commands that run until they are stopped. Fails when nobody has read them for ten minutes.</summary>
    public static TextWriter OpenForLines() => OperatingSystem.IsWindows() ? Console.Out : new RedirectedOutput(StandardOutput, UnreadLimit);

    /// <summary>Returns a token that is cancelled when the reader of the output has exited.</summary>
    public static CancellationToken WatchReader()
    {
        if (OperatingSystem.IsWindows()) return CancellationToken.None;
        var exited = new CancellationTokenSource();
        new Thread(() =>
        {
            // Linux reports these events unasked, but macOS does not.
            if ((Wait(StandardOutput, HasNoReader, limit: null) & (HasFailed | HasNoReader)) != 0) exited.Cancel();
        })
        { IsBackground = true }.Start();
        return exited.Token;
    }

    /// <summary>Writes the collected text.</summary>
    /// <exception cref="OutputException">The text could not be written.</exception>
    public override void Flush()
    {
        var text = Encoding.UTF8.GetBytes(ToString());
        GetStringBuilder().Clear();
        for (var rest = text.AsSpan(); !rest.IsEmpty;)
        {
            var written = Write(file, rest, Math.Min(rest.Length, MaxWrite));
            if (written >= 0) rest = rest[(int)written..];
            else if (Marshal.GetLastPInvokeError() is var error and not (Interrupted or Full or FullOnMac))
                throw new OutputException(Marshal.GetPInvokeErrorMessage(error)) { IsUnread = error == NoReader };

            // Waiting here keeps the next write from blocking.
            if (Wait(file, HasRoom, patience) == 0) throw new OutputException($"nobody has read it for {patience!.Value.TotalMinutes:0} minutes");
        }
    }

    public override Task FlushAsync()
    {
        Flush();
        return Task.CompletedTask;
    }

    /// <summary>Waits until one of the events or an error occurs. Returns what has occurred, and 0 at the limit.</summary>
    private static short Wait(int file, short events, TimeSpan? limit)
    {
        var output = new PolledFile { File = file, Events = events };
        int count;
        do count = Poll(ref output, 1, (int?)limit?.TotalMilliseconds ?? -1);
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

/// <summary>Standard error. If it cannot be written, only the exit code is left.</summary>
internal sealed class ErrorOutput(TextWriter error) : TextWriter
{
    public override Encoding Encoding => error.Encoding;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(string? value)
    {
        try
        {
            error.Write(value);
        }
        catch (IOException)
        {
            // There is no other place for an error message.
        }
    }

    public override void WriteLine(string? value) => Write(value + Environment.NewLine);
}

/// <summary>The output of a command could not be written. The message is the reason.</summary>
public sealed class OutputException : Exception
{
    public OutputException()
    {
    }

    public OutputException(string message)
        : base(message)
    {
    }

    public OutputException(string message, Exception inner)
        : base(message, inner)
    {
    }

    /// <summary>True if the reader of a pipe has exited, as head does when it has enough.</summary>
    public bool IsUnread { get; init; }

    /// <summary>What the command has changed, such as "paid: txid ..."; null for a query.</summary>
    public string? Change { get; init; }
}
