using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>An account with many coins or a long history.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class LargeAccountTests
{
    [Fact]
    public async Task The_fee_that_bloom_pay_shows_is_what_the_balance_has_lost_with_the_joins()
    {
        using var shop = PrivateKey.Generate();
        using var store = NodeStore.Sqlite();
        using var network = new OwnNetwork(sealers: 1, allocation: 2000 * Constants.UnitsPerBloom);
        await using var node = await HostedNode.Start(network.Sealer(0, store));
        await using var client = await Bloom.Connect(node);
        using var customers = client.Node.OpenWallet(network.Keys[0]);
        await customers.Pay("sales", new WalletOrder(Enumerable.Repeat(new Payee(shop.Address, Constants.UnitsPerBloom), 1200)));
        var key = Path.Combine(store.Directory, "shop.key");
        KeyFile.Create(key, shop);

        var (code, lines) = await Bloom.Run(node, "pay", key, $"{network.Keys[0].Address}", "1100", "--wait");

        var cost = (100 * Constants.UnitsPerBloom) - (await client.Node.Ledger.GetBalance(shop.Address)).Total;
        Assert.True(code == 0, lines);
        Assert.Matches($"fee +{Amount.Format(cost)} BLOOM\njoining +0.00100404 BLOOM of the fee", lines);
    }

    [Fact]
    public async Task The_statement_of_a_period_has_exactly_the_rows_of_its_days()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store));
        await using var client = await Bloom.Connect(node);
        await Bloom.Import(client.Node, ReferenceChain.File[..ReferenceChain.EndOf(800)]);
        string[] command = ["history", $"{ReferenceChain.At(1).Sealer}", "--statement"];
        var all = await Rows();
        var days = all.Select(row => row[..10]).Distinct().ToList();

        Assert.True(days.Count >= 3);
        foreach (var day in days) Assert.Equal(all.Where(row => row[..10] == day), await Rows("--from", day, "--to", day));
        Assert.Equal(all, (await Rows("--from", days[1])).Concat(await Rows("--to", days[2])));
        Assert.EndsWith(",balance,,\"\",,0.00000000,0.00000000", Assert.Single(await Rows("--to", "1999-12-31")), StringComparison.Ordinal);
        foreach (var (code, table) in await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Bloom.Run(node, command))))
            Assert.Equal((0, true), (code, table.Contains(string.Join("\r\n", all), StringComparison.Ordinal)));
        foreach (var wrong in (string[][])[["--from", "03/04/2026"], ["--to", "2026-02-30"], ["--from", days[0], "--to", days[1]]])
            Assert.Contains("days such as", (await Bloom.Run(node, [.. command, .. wrong])).Line, StringComparison.Ordinal);

        async Task<string[]> Rows(params string[] period)
        {
            var (code, table) = await Bloom.Run(node, [.. command, .. period]);
            Assert.True(code == 0, table);
            return table.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)[1..];
        }
    }
}
