namespace BloomCoin.Node.Hosting;

/// <summary>Writes to standard output or standard error, and reports a reader that has ended.</summary>
internal static class StandardStreams
{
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

        ref var isCut = ref isError ? ref _isErrorCut : ref _isOutputCut;
        var bytes = Console.OutputEncoding.GetBytes(isCut ? $"\n{text}" : text);
        ReadOnlySpan<byte> rest = bytes;
        try
        {
            UnixOutput.Write(isError ? UnixOutput.StandardError : UnixOutput.StandardOutput, ref rest, timeout: null);
        }
        finally
        {
            if (rest.Length < bytes.Length) isCut = bytes[^(rest.Length + 1)] != '\n';
        }
    }
}
