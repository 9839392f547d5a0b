using System.Globalization;
using BloomCoin.Cli.Blocks;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Corruption;

/// <summary>Imports copies of the reference chain with one changed byte each into a node.</summary>
[Trait("Needs", "Time")]
public sealed class CorruptionTests
{
    private const int RefusedPlaces = 100;

    /// <summary>Every 40th change is imported with the <c>bloom</c> program, the others with its import code over one connection.</summary>
    private const int ByProgram = 40;

    [Fact]   // spec/chain 7
    public async Task A_changed_byte_is_rejected_at_its_block_and_the_node_keeps_the_earlier_blocks()
    {
        var flips = Choose(Report.Random());
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store) { More = ["--Bloom:Http:RequestsPerSecond=100000"] });
        await using var connection = await Bloom.Connect(node);
        using var api = new NodeApi(new Uri($"http://{node.Ports.HttpEndpoint}"), token: null, TimeProvider.System);

        var start = TimeProvider.System.GetTimestamp();
        for (var i = 0; i < flips.Count; i++)
        {
            var (flip, expected) = flips[i];
            var place = string.Create(CultureInfo.InvariantCulture,
                $"height {flip.Height}, {flip.Field}, byte {flip.Offset} ^ 0x{flip.Mask:x2}: {expected}");
            var file = flip.CorruptFile(expected.Outcome == Outcome.Unnoticed ? flip.Height + 1 : ReferenceChain.TipHeight);
            var line = i % ByProgram == 0 ? await ImportByProgram(node, store, file) : await Import(api, file);
            await Check(connection.Node, flip, expected, line, place);
        }

        Report.Line($"{flips.Count} imports in {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s");
        ReportTable(flips);
        Assert.Equal($"tip 2500 {ReferenceChain.Tip}", await Import(api, ReferenceChain.File));
    }

    /// <summary>
    /// Selects changes in all fields across the chain, ordered by height and at least two blocks apart, until enough of them must be rejected.
    /// </summary>
    private static List<(Flip Flip, Expectation Expected)> Choose(Random random)
    {
        var oracle = new Oracle(TimeProvider.System.GetUtcNow());
        var heights = Enumerable.Range(1, (ReferenceChain.TipHeight / 2) - 1).Select(half => 2 * half).ToArray();
        random.Shuffle(heights);
        var fields = Enum.GetValues<Field>();
        var chosen = new List<(Flip Flip, Expectation Expected)>();
        for (var (refused, next) = (0, 0); refused < RefusedPlaces; next++)
        {
            if (Flip.Choose(random, heights[next], fields[chosen.Count % fields.Length]) is not { } flip) continue;
            var expected = oracle.Judge(flip);
            chosen.Add((flip, expected));
            if (expected.Outcome != Outcome.Unnoticed) refused++;
        }

        return [.. chosen.OrderBy(place => place.Flip.Height)];
    }

    private static async Task Check(IBloomClient node, Flip flip, Expectation expected, string line, string place)
    {
        var tip = await node.Chain.GetTip(CancellationToken.None);
        var (height, hash) = expected.Outcome switch
        {
            Outcome.Refused => (flip.Height - 1, ReferenceChain.Ids[flip.Height - 1]),
            Outcome.Orphans => (flip.Height, ReferenceChain.HashOf(flip.CorruptRecord().AsSpan(ReferenceChain.PrefixLength))),
            _ => (flip.Height + 1, ReferenceChain.Ids[flip.Height + 1]),
        };
        Assert.True((tip.Height, tip.Hash) == (height, hash), $"{place}, but the tip is {tip.Height} {tip.Hash}: {line}");
        var says = expected.Outcome == Outcome.Unnoticed
            ? $"tip {height} {hash}"
            : $"block {height + 1} breaks rule {expected.Rule}: ";
        Assert.True(line.Contains(says, StringComparison.Ordinal), $"{place}, but the import ended with: {line}");
    }

    private static async Task<string> Import(NodeApi node, byte[] file)
    {
        using var stream = new MemoryStream(file, writable: false);
        try
        {
            return await new BlockImport(node, new Progress<TransferStep>()).Run(stream, CancellationToken.None) switch
            {
                ImportResult.Done done => $"tip {done.Height} {done.Hash}",
                ImportResult.Refused damaged => damaged.Reason,
                var other => other.ToString(),
            };
        }
        catch (NodeException refused)
        {
            return refused.Message;
        }
    }

    private static async Task<string> ImportByProgram(TestNode node, NodeStore store, byte[] file)
    {
        var path = Path.Combine(store.Directory, "corrupt.blocks");
        await File.WriteAllBytesAsync(path, file);
        var (code, line) = await Bloom.Run(node, "import", path);
        Assert.Equal(line.StartsWith("imported", StringComparison.Ordinal) ? 0 : 1, code);
        return line;
    }

    private static void ReportTable(List<(Flip Flip, Expectation Expected)> flips)
    {
        Report.Line("| field | rejected by rule | next block rejected | undetected |");
        foreach (var field in flips.GroupBy(place => place.Flip.Field).OrderBy(group => group.Key))
        {
            var rules = field.Where(place => place.Expected.Outcome == Outcome.Refused).CountBy(place => place.Expected.Rule)
                .OrderBy(rule => rule.Key).Select(rule => string.Create(CultureInfo.InvariantCulture, $"{rule.Value} by {rule.Key}"));
            var orphans = field.Count(place => place.Expected.Outcome == Outcome.Orphans);
            var unnoticed = field.Count(place => place.Expected.Outcome == Outcome.Unnoticed);
            Report.Line($"| {field.Key} | {string.Join(", ", rules)} | {orphans} | {unnoticed} |");
        }
    }
}
