using System.Diagnostics;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>A biller's run through the sample service. BLOOM_TEST_ACCOUNTS raises its size.</summary>
public sealed partial class ServicePageTests
{
    [Fact]
    public async Task A_billing_run_ends_each_request_although_the_service_is_killed_and_every_twentieth_account_is_empty()
    {
        const ulong Invoice = 1_000_000;
        var count = Math.Max(Accounts, 1200);   // more than the service pays at once, so that the kill finds it at work
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000 * Invoice, change: plain => plain with
        {
            Quorum = 1,
            MinBlockTimeMs = 200,
            FeeRate = 0,
        });
        using var biller = PrivateKey.Generate();
        var (own, chain, url) = (await server.CreateDatabase(), await server.CreateDatabase(), NewUrl());
        await using var cluster = await SiloCluster.Start(chain, store => network.Sealer(0, store), compute: 1, gateways: 1);
        var gateway = cluster["gateway-1"].Running;
        await using var client = await Bloom.Connect(gateway);
        using var bank = client.Node.OpenWallet(network.Keys[0]);
        var addresses = Enumerable.Range(0, count).Select(number => service.AddressOf($"{number}")).ToArray();
        var empty = addresses.Where((_, number) => IsEmpty(number)).ToList();
        var funded = count - empty.Count;
        await Deposit("before", addresses.Except(empty));

        // A small run would mostly wait for the default deadline.
        await Sql.Run(own, BuiltService.Tables + (count < 5000 ? "ALTER TABLE outbox ALTER deadline SET DEFAULT now() + '3 s'" : ""));
        await using var killed = Start();
        await AwaitAccount(url, "0");
        var watch = Stopwatch.StartNew();
        await Sql.Run(own, Insert(Enumerable.Range(0, count)
            .Select(number => ($"INV-{number}", (string?)$"{number}", new Payee(biller.Address, Invoice, $"INV-{number}")))));
        await AwaitRows(killed, own, "outbox WHERE state = 'paid'", funded / 2);
        killed.Kill();
        await killed.Exit();
        var half = (Paid: await Count(own, "outbox WHERE state = 'paid'"), watch.Elapsed.TotalSeconds);
        await using var replica = Start();
        await AwaitRows(replica, own, "outbox WHERE state = 'paid'", funded);
        var paid = watch.Elapsed.TotalSeconds;
        await AwaitRows(replica, own, "outbox WHERE state NOT IN ('open', 'cancelling')", count);
        var ended = watch.Elapsed.TotalSeconds;
        TestContext.Current.TestOutputHelper!.WriteLine(string.Join(
            "; ",
            FormattableString.Invariant($"billing run: {half.Paid} paid before the kill, {half.Paid / half.TotalSeconds:0} a second"),
            FormattableString.Invariant($"all {funded} paid after {paid:0.0} s"),
            FormattableString.Invariant($"all {count} ended after {ended:0.0} s, {count / ended:0} a second")));
        Assert.Equal(empty.Count, await Count(own, "outbox WHERE state = 'cancelled' AND payer::int % 20 = 7"));

        // Not even a database that has forgotten the cancellations takes the later deposits.
        await Deposit("later", empty);
        await Sql.Run(own, "UPDATE outbox SET state = 'open', deadline = 'infinity', due = now() WHERE state = 'cancelled'");
        await AwaitRows(replica, own, "outbox WHERE state = 'cancelled'", empty.Count);
        await AwaitAccount(url, "0");
        Assert.Equal(funded, await Count(own, $"books WHERE payee = '{biller.Address}'"));
        Assert.Equal(funded, await Count(own, "outbox JOIN books ON output = txid || ':1' AND reference = id"));
        await Parallel.ForEachAsync(empty, async (address, stop) =>
            Assert.Equal(Invoice + 1, (await client.Node.Ledger.GetBalance(address, stop)).Total));   // with the top-up

        // The questions of support.
        var (payer, poor, takings) = ($"{addresses[0]}", $"{addresses[7]}", (ulong)funded * Invoice);
        Assert.Contains("INV-0", await Ask("history", payer), StringComparison.Ordinal);
        Assert.Contains("INV-", await Ask("history", $"{biller.Address}", "--count", "10"), StringComparison.Ordinal);
        Assert.Contains("1 payee is paid", await Ask("order", payer, "INV-0"), StringComparison.Ordinal);
        Assert.Matches("state +cancelled", (await Bloom.Run(gateway, "order", poor, "INV-7")).Line);
        var table = $"{network.Network}.csv";
        await Ask("payments", table);
        Assert.Equal(funded, File.ReadLines(table).Count(row => row.Contains($",{biller.Address},", StringComparison.Ordinal)));
        var moment = DateTimeOffset.FromUnixTimeSeconds((await client.Node.Chain.GetEnd()).Timestamp);
        await Eventually.Passes(async () =>
        {
            await bank.Pay($"block {(await client.Node.Chain.GetTip()).Height}", new Payee(addresses[0], 1));
            var then = await Ask("balance", $"{biller.Address}", "--at", FormattableString.Invariant($"{moment:s}Z"), "--json");
            Assert.Equal(takings, (ulong)JsonNode.Parse(then)!["total"]!);
        });

        static bool IsEmpty(int number) => number % 20 == 7;

        ChildProcess Start() => service.Start(
            $"--urls={url}", $"--Database={own};Maximum Pool Size=10", $"--Key={network.KeyPath(0)}", "--Logging:LogLevel:Default=Error",
            $"--Bloom:Client:Gateways:0={gateway.Ports.ClientAddress}");

        Task Deposit(string id, IEnumerable<Hash256> some) =>
            bank.Send(id, new([.. some.Select(address => new Payee(address, Invoice))]), Timeout.InfiniteTimeSpan);

        async Task<string> Ask(params string[] command)
        {
            var (code, lines) = await Bloom.Run(gateway, command);
            Assert.True(code == 0, lines);
            return lines;
        }
    }
}
