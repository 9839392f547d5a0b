using System.Globalization;
using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Testing.Peers;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The balance at a past moment, on a chain whose blocks lie seconds to days apart.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class PastBalanceTests
{
    private static readonly DateTimeOffset Midnight = new(2026, 4, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The times of the blocks, in seconds after <see cref="Midnight"/>.</summary>
    private static readonly int[] Times = [-200_000, -90_000, -3601, -3600, -61, -1, 0, 1, 59, 60, 86_399, 86_400, 300_000, 300_001];

    [Fact]
    public async Task Every_way_to_ask_gives_the_sum_of_the_blocks_up_to_the_moment_and_refuses_a_moment_that_is_not_final()
    {
        using var files = new OwnNetwork(sealers: 2, change: all => all with { GenesisTime = (uint)TimeOf(0).ToUnixTimeSeconds() });
        var (network, owner) = (ChainParameters.Sealed(files.Definition), files.Keys[0].Address);
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, files.Network));
        await using var client = await Bloom.Connect(node);
        using var api = new NodeApi(Browser.At(node), token: null, TimeProvider.System);
        using var http = new ApiClient(Browser.At(node));

        var (blocks, batch) = (new List<Block> { network.Genesis }, new BlockBatchBuilder());
        var end = new SealedBlocks.ChainEnd(network.GenesisHash, 0, network.Genesis.Header.Timestamp, network.Genesis.Header.Difficulty);
        for (var height = 1; height < Times.Length; height++, end = end.After(blocks[^1]))
        {
            blocks.Add(SealedBlocks.Next(network, end, files.Keys[height % 2], TimeOf(height).ToUnixTimeSeconds()));
            batch.Add(blocks[^1].Bytes.Span);
        }

        Assert.Null((await client.Node.Chain.Append(batch.Build())).Refusal);
        var final = await client.Node.Chain.FindFinal(0, end.Height);
        Assert.Equal(end.Height - 1, final);

        foreach (var moment in Times.SelectMany(seconds => new[] { Midnight.AddSeconds(seconds - 1), Midnight.AddSeconds(seconds) }))
        {
            var local = moment.ToOffset(TimeSpan.FromHours(-5)).AddMilliseconds(999);
            foreach (var asking in (Task<PastBalanceFacts>[])[api.GetBalanceAt(owner, local), client.Node.GetBalanceAt(owner, local)])
            {
                if (moment < TimeOf(final)) Expect(moment, await asking);
                else Assert.Equal(HttpStatusCode.NotFound, (await Assert.ThrowsAsync<NodeException>(() => asking)).Status);
            }
        }

        Expect(Midnight.AddSeconds(-1), await api.GetBalanceAt(owner, new DateOnly(2026, 3, 31)));
        Expect(Midnight.AddSeconds(-1), await client.Node.GetBalanceAt(owner, new DateOnly(2026, 3, 31)));
        foreach (var (text, seconds) in ((string, int)[])
            [("2026-03-31", -1), ("2026-04-01", 86_399), ("2026-04-01T00:00Z", 59), ("2026-03-31T23:59:59+01:00", -3601)])
        {
            Expect(Midnight.AddSeconds(seconds), await http.Get($"addresses/{owner}/balance?at={text}", ApiJson.Default.PastBalanceFacts));
        }

        Assert.Equal(0ul, (await api.GetBalanceAt(new Hash256(), Midnight)).Total);
        Assert.Equal(HttpStatusCode.NotFound, await http.Status(HttpMethod.Get, $"addresses/{owner}/balance?at=9999-12-31"));
        foreach (var guess in (string[])["?at=2026-03-31", "?height=0", "/balance", "/balance?at=", "/balance?at=2026-03-31T12:00"])
            Assert.Equal(HttpStatusCode.BadRequest, await http.Status(HttpMethod.Get, $"addresses/{owner}{guess}"));

        void Expect(DateTimeOffset moment, PastBalanceFacts found)
        {
            var count = Enumerable.Range(0, Times.Length).Count(height => TimeOf(height) <= moment);
            var total = blocks.Take(count).SelectMany(block => block.Transactions).SelectMany(transaction => transaction.Outputs)
                .Where(output => output.Address == owner).Aggregate(0ul, (sum, output) => sum + output.Amount);
            Assert.Equal(moment, DateTimeOffset.Parse(found.At, CultureInfo.InvariantCulture));
            Assert.Equal((total, count == 0 ? null : $"{blocks[count - 1].Hash}"), (found.Total, found.Block?.Hash));
        }
    }

    private static DateTimeOffset TimeOf(int height) => Midnight.AddSeconds(Times[height]);
}
