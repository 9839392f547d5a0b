using System.CommandLine;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Watch;

namespace BloomCoin.Cli.Commands.Monitoring;

/// <summary>bloom watch</summary>
public static class WatchCommand
{
    private const string Description = """
        Shows the state of the node until Ctrl+C: its tip and sync, the phases for the next block, the contributors to them, and its miners.
        With --json, or if the output is redirected, prints one line per second. If the node stops answering, keeps retrying until it is back.
        """;

    private const string Example = "bloom watch --for 30s --json";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var limit = new Option<TimeSpan?>("--for")
        {
            Description = "Exit after this time, such as 30s, 5m or 2h. The exit code is 2 if the node does not answer at that moment.",
            HelpName = "TIME",
            CustomParser = DurationParser.Parse,
        };
        var json = new JsonOption("Print one JSON object per line and second.");
        var command = new Verb("watch", Description, Example) { limit, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(
            context, node, parsed, api => NodeCommand.UntilStopped(context, stop => Watch(context, api, parsed.GetValue(limit), parsed.GetValue(json), stop), cancellation), cancellation));
        return command;
    }

    private static async Task<int> Watch(CommandContext context, NodeApi node, TimeSpan? limit, bool asJson, CancellationToken cancellation)
    {
        await node.Get("tip", ApiJson.Default.TipFacts, cancellation);   // fails if there is no node; the watch itself would keep retrying
        IWatchView view = context.Screen is { } screen && !asJson ? new LiveWatchView(screen) : new LineWatchView(context.Lines, asJson);
        var last = await view.Run(show => new Watcher(node, context.Time, view.Interval).Run(show, limit, cancellation));
        return last.Loss is { } loss ? context.End(ExitCode.Unusable, $"the node is unreachable: {loss}") : ExitCode.Done;
    }
}
