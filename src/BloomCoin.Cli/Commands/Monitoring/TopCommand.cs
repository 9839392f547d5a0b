using System.CommandLine;
using System.Text.Json;
using BloomCoin.Cli.Http;
using Spectre.Console;

namespace BloomCoin.Cli.Commands.Monitoring;

/// <summary>bloom top</summary>
public static class TopCommand
{
    private const string Description = """
        Shows the load of the node until Ctrl+C: messages and bytes per second of each gateway, grains and memory of each silo, coherence and tip.
        With --json, or if the output is redirected, prints one line every two seconds.
        """;

    private const string Example = "bloom top --count 1 --json";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public static Command Create(CommandContext context, NodeOption node)
    {
        var count = new Option<int?>("--count") { Description = "Exit after this number of updates.", HelpName = "N", CustomParser = result => NumberParser.Parse(result, 1, int.MaxValue) };
        var json = new JsonOption("Print one JSON object per line.");
        var command = new Verb("top", Description, Example) { count, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(
            context, node, parsed, api => NodeCommand.UntilStopped(context, stop => Watch(context, api, parsed.GetValue(count) ?? int.MaxValue, parsed.GetValue(json), stop), cancellation), cancellation));
        return command;
    }

    private static async Task<int> Watch(CommandContext context, NodeApi node, int count, bool asJson, CancellationToken cancellation)
    {
        if (context.Screen is { } screen && !asJson)
            await screen.Live(new Text("")).StartAsync(live => Poll(context, node, count, facts => live.UpdateTarget(TopPicture.Draw(facts, screen.Profile.Width)), cancellation));
        else await Poll(context, node, count, facts => Write(context.Lines, facts, asJson), cancellation);
        return ExitCode.Done;
    }

    private static void Write(TextWriter lines, TopFacts facts, bool asJson)
    {
        lines.WriteLine(asJson ? JsonSerializer.Serialize(facts, TopJson.Default.TopFacts) : TopPicture.Line(facts));
        lines.Flush();
    }

    private static async Task Poll(CommandContext context, NodeApi node, int count, Action<TopFacts> show, CancellationToken cancellation)
    {
        StatusFacts? before = null;
        var polled = context.Time.GetTimestamp();
        for (var update = 0; update < count; update++)
        {
            if (update > 0) await Task.Delay(Interval, context.Time, cancellation);
            var status = await node.Get("status", ApiJson.Default.StatusFacts, cancellation);
            var passed = context.Time.GetElapsedTime(polled);
            polled = context.Time.GetTimestamp();
            show(TopFacts.Of(status, before, passed));
            before = status;
        }
    }
}
