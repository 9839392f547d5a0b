using System.CommandLine;
using System.Text.Json;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Monitoring;

/// <summary>bloom events</summary>
public static class EventsCommand
{
    private const string Description = """
        Prints the events of the node, one per line, until Ctrl+C: new tips, transactions, phases that reach a threshold, bans and connections.
        Continues when the connection is lost for a short time. With --after, starts with the events after a known one, if the node still has them.
        """;

    private const string Example = "bloom events --json --count 10";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var after = new Option<string?>("--after") { Description = "The position of an earlier event, as --json prints it.", HelpName = "POSITION" };
        var count = new Option<int?>("--count") { Description = "Exit after this number of events.", HelpName = "N", CustomParser = result => NumberParser.Parse(result, 1, int.MaxValue) };
        var json = new JsonOption("Print one JSON object per line.");
        var command = new Verb("events", Description, Example) { after, count, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, api => NodeCommand.UntilStopped(context, async stop =>
        {
            var left = parsed.GetValue(count) ?? int.MaxValue;
            var events = api.ReadEvents(parsed.GetValue(after), context.Time, reason => NodeCommand.WarnOfLag(context, reason), stop);
            await foreach (var what in events)
            {
                await context.Lines.WriteLineAsync(parsed.GetValue(json) ? JsonSerializer.Serialize(what, ApiJson.Default.EventFacts) : what.ToString());
                await context.Lines.FlushAsync(stop);
                if (--left == 0) break;
            }

            return ExitCode.Done;
        }, cancellation), cancellation));
        return command;
    }
}
