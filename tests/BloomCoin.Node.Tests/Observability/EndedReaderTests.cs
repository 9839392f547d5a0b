using System.Text.RegularExpressions;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Observability;

[Trait("Needs", "Time")]
public sealed partial class EndedReaderTests
{
    [Fact, NeedsLinux("a pipe of the shell")]
    public async Task The_lines_for_a_reader_that_has_ended_are_counted_as_lost()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await NodeProcess.Start(
            new NodeSettings(store) { Under = ["bash", "-c", """exec > >(:); wait $!; exec "$@" """, "bash"] });

        await Eventually.Passes(async () => Assert.Matches(SomeLost(), await node.Metrics()));
    }

    [GeneratedRegex(@"^bloom_process_log_lost_total\S* [1-9]", RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex SomeLost();
}
