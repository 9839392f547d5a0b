using System.Collections.Concurrent;
using BloomCoin.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace BloomCoin.Node.Tests.Observability;

public sealed class ConsoleLogTests : IDisposable
{
    private readonly ServiceProvider _services = new ServiceCollection().AddLogging(logging => logging.AddConsole())
        .AddSingleton<ConsoleFormatter, JournalFormatter>().BuildServiceProvider();

    private readonly ConcurrentQueue<string> _read = new();

    public void Dispose() => _services.Dispose();

    [Theory]
    [InlineData("simple", @"(?s)warn.*\[1090\].*lost 7 lines"), InlineData("systemd", @"^<4>.*\[1090\].*lost 7 lines")]
    [InlineData("json", """^\{"EventId":1090,.*"Count":7,""")]
    [InlineData(nameof(JournalFormatter), """^<4>\{"EventId":1090,.*"Count":7,""")]
    public async Task A_stuck_reader_holds_up_neither_logging_nor_the_end_and_learns_what_it_has_lost(string format, string report)
    {
        var reads = new TaskCompletionSource();
        var log = Create(format, line =>
        {
            _read.Enqueue(line);
            reads.Task.Wait();
        });
        Write(log, 1);
        await Eventually.True("the reader is stuck", () => !_read.IsEmpty);
        await Task.Run(() =>
        {
            Write(log, ConsoleLog.MaxLines + 7);
            log.Dispose();
        }).WaitAsync(Eventually.Limit);
        Assert.Equal(7, log.Lost);

        reads.SetResult();
        await Eventually.True("the other lines and the report are read", () => _read.Count == ConsoleLog.MaxLines + 2);
        Assert.Matches(report, Assert.Single(_read, line => line.Contains("lost", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_log_goes_on_after_a_full_disk()
    {
        var isFull = true;
        using var log = Create("json", line => _read.Enqueue(Volatile.Read(ref isFull) ? throw new IOException("no space left") : line));
        Write(log, 3);
        await Eventually.True("the lines are lost", () => log.Lost == 3);
        Volatile.Write(ref isFull, false);
        Write(log, 1);
        await Eventually.True("the next line and the report are read", () => _read.Count == 2);
        Assert.Single(_read, line => line.Contains("lost 3 lines", StringComparison.Ordinal));
    }

    private static void Write(ConsoleLog log, int lines)
    {
        var logger = log.CreateLogger("test");
        for (var line = 0; line < lines; line++) logger.Stopped();
    }

    private ConsoleLog Create(string format, Action<string> write) =>
        new(_services.GetServices<ConsoleFormatter>().Single(formatter => formatter.Name == format), (_, line) => write(line));
}
