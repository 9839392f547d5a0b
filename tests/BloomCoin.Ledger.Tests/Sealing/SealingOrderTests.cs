using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Sealing;

public sealed class SealingOrderTests
{
    private const string Names = "ABCD";

    [Fact]
    public void The_example_of_the_specification_agrees_with_the_code()
    {
        var keys = Names.Select(name => DoubleSha256.Of([(byte)name])).Order().ToArray();
        var network = new NetworkDefinition("example", 0, 5, keys, [], []);
        var rows = File.ReadLines(RepositoryFile.Path("docs", "spec", "networks.md"))
            .SkipWhile(line => !line.StartsWith("| height | last blocks |", StringComparison.Ordinal)).Skip(2)
            .TakeWhile(line => line.StartsWith('|')).Select(line => line.Split('|', StringSplitOptions.TrimEntries)).ToList();

        Assert.NotEmpty(rows);
        foreach (var row in rows)
        {
            var order = new SealingOrder(network, int.Parse(row[1], CultureInfo.InvariantCulture), new SealerHistory(KeysIn(row[2])));
            var presence = row[3].StartsWith("race", StringComparison.Ordinal)
                ? Presence.Racing([.. keys.Except(KeysIn(row[3]))])
                : Presence.Judged(KeysIn(row[3]));
            var waits = keys.Select(key => presence.Absent.Contains(key) ? "absent"
                : order.GetWait(key, presence) is { } wait ? string.Create(CultureInfo.InvariantCulture, $"{wait.TotalSeconds} s") : "-");
            Assert.Equal(row[1..8], row[1..4].Concat(waits), StringComparer.Ordinal);
        }

        Hash256[] KeysIn(string text) => [.. text.Select(letter => Names.IndexOf(letter)).Where(at => at >= 0).Select(at => keys[at])];
    }
}
