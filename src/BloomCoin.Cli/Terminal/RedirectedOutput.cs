using System.Text;
using BloomCoin.Node.Hosting;

namespace BloomCoin.Cli.Terminal;

/// <summary>
/// Standard output that is redirected to a file or a pipe. Collects text until <see cref="Flush"/>, so that a reader such as head gets a short result whole.
/// </summary>
/// <remarks><see cref="Console.Out"/> ignores that the reader of a pipe has exited, and an endless command would never stop.</remarks>
/// <param name="file">The file descriptor.</param>
/// <param name="patience">How long a pipe may stay full before the output fails; null for no limit.</param>
public sealed class RedirectedOutput(int file, TimeSpan? patience) : StringWriter
{
    private const int StandardOutput = UnixOutput.StandardOutput;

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
            if (UnixOutput.WaitForNoReader(StandardOutput)) exited.Cancel();
        })
        { IsBackground = true }.Start();
        return exited.Token;
    }

    /// <summary>Writes the collected text.</summary>
    /// <exception cref="OutputException">The text could not be written.</exception>
    public override void Flush()
    {
        ReadOnlySpan<byte> text = Encoding.UTF8.GetBytes(ToString());
        GetStringBuilder().Clear();
        try
        {
            UnixOutput.Write(file, ref text, patience);
        }
        catch (IOException failure)
        {
            throw new OutputException(failure.Message, failure) { IsUnread = failure.HResult == UnixOutput.NoReader };
        }
    }

    public override Task FlushAsync()
    {
        Flush();
        return Task.CompletedTask;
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
