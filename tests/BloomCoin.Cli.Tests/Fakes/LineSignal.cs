using BloomCoin.Cli.Terminal;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Fakes;

/// <summary>Records written text, and lets a test wait for a number of lines.</summary>
internal sealed class LineSignal : StringWriter
{
    private readonly List<(int Lines, TaskCompletionSource Reached)> _waiting = [];
    private readonly Lock _gate = new();
    private int _lines;

    /// <summary>The error of every flush, as from a full disk; null if it succeeds.</summary>
    public string? Fault { get; set; }

    public override void WriteLine(string? value)
    {
        lock (_gate)
        {
            base.WriteLine(value);
            _lines++;
            foreach (var (lines, reached) in _waiting) if (lines <= _lines) reached.TrySetResult();
        }
    }

    public override void Flush()
    {
        if (Fault is { } fault) throw new OutputException(fault);
    }

    public override Task FlushAsync()
    {
        Flush();
        return Task.CompletedTask;
    }

    public override string ToString()
    {
        lock (_gate) return base.ToString();
    }

    public Task WaitForLines(int count)
    {
        lock (_gate)
        {
            if (_lines >= count) return Task.CompletedTask;
            var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Add((count, reached));
            return reached.Task.WaitAsync(Eventually.Limit);
        }
    }
}
