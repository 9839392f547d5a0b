using BloomCoin.Cli.Blocks;
using Spectre.Console;

namespace BloomCoin.Cli.Terminal;

/// <summary>Shows the progress of an import or export.</summary>
public interface ITransferView
{
    /// <summary>Runs the transfer and shows its progress. The transfer must not report two steps at the same time.</summary>
    Task<T> Run<T>(string verb, Func<IProgress<TransferStep>, Task<T>> transfer);
}

/// <summary>Shows a progress bar with the number of blocks, blocks per second and the remaining time.</summary>
public sealed class BarView(IAnsiConsole console, TimeProvider time) : ITransferView
{
    public Task<T> Run<T>(string verb, Func<IProgress<TransferStep>, Task<T>> transfer) =>
        console.Progress()
            .Columns(
                new TaskDescriptionColumn { Alignment = Justify.Left },
                new ProgressBarColumn(),
                new PercentageColumn(),
                new RemainingTimeColumn())
            .StartAsync(context => transfer(new Bar(verb, context.AddTask(verb), time)));

    private sealed class Bar(string verb, ProgressTask task, TimeProvider time) : IProgress<TransferStep>
    {
        private readonly long _start = time.GetTimestamp();

        public void Report(TransferStep value)
        {
            task.Description = $"{verb} {value.Height} blocks, {TransferText.Speed(value, time.GetElapsedTime(_start))}";
            task.IsIndeterminate = value.Fraction is null;
            task.Value = (value.Fraction ?? 0) * task.MaxValue;
        }
    }
}

/// <summary>Writes a line every five seconds, for logs and pipes. If that fails, the transfer continues, and the output of its result fails too.</summary>
public sealed class LineView(TextWriter output, TimeProvider time) : ITransferView
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public Task<T> Run<T>(string verb, Func<IProgress<TransferStep>, Task<T>> transfer) => transfer(new Lines(verb, output, time));

    private sealed class Lines(string verb, TextWriter output, TimeProvider time) : IProgress<TransferStep>
    {
        private readonly long _start = time.GetTimestamp();
        private long _last = time.GetTimestamp();
        private bool _hasFailed;

        public void Report(TransferStep value)
        {
            if (_hasFailed || time.GetElapsedTime(_last) < Interval)
            {
                return;
            }

            _last = time.GetTimestamp();
            output.WriteLine($"{verb} {TransferText.Describe(value, time.GetElapsedTime(_start))}");
            try
            {
                output.Flush();
            }
            catch (OutputException)
            {
                _hasFailed = true;
            }
        }
    }
}

/// <summary>Formats progress as text.</summary>
public static class TransferText
{
    /// <summary>Formats a step, such as "12000 blocks, 48 %, 2400 blocks/s".</summary>
    public static string Describe(TransferStep step, TimeSpan elapsed)
    {
        var done = step.Fraction is { } fraction ? $", {fraction * 100:0} %" : "";
        return $"{step.Height} blocks{done}, {Speed(step, elapsed)}";
    }

    /// <summary>Formats the average speed since the start, such as "2400 blocks/s".</summary>
    public static string Speed(TransferStep step, TimeSpan elapsed) =>
        $"{(elapsed > TimeSpan.Zero ? step.Moved / elapsed.TotalSeconds : 0):0} blocks/s";
}
