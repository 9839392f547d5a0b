using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>The accounts of the sample service. BLOOM_TEST_ACCOUNTS raises their number.</summary>
public sealed partial class ServicePageTests
{
    private static readonly int Accounts =
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_TEST_ACCOUNTS") ?? "300", CultureInfo.InvariantCulture);

    [Fact]
    public async Task Each_account_has_the_balance_of_the_node_although_the_service_and_a_gateway_are_killed_under_payments()
    {
        const ulong Deposit = 1_000_000;
        const int Rounds = 4;
        using var network = new OwnNetwork(
            sealers: 1, allocation: 1_000_000 * Deposit, change: plain => plain with { Quorum = 1, MinBlockTimeMs = 500 });
        var (own, chain, url) = (await server.CreateDatabase(), await server.CreateDatabase(), $"http://127.0.0.1:{ReservedPorts.Take()}");
        await Sql.Run(own, BuiltService.Tables);
        await using var cluster = await SiloCluster.Start(chain, store => network.Sealer(0, store), compute: 1, gateways: 2);
        await using var client = await Bloom.Connect(cluster["gateway-2"].Running);
        var gateways = cluster.Silos.Where(silo => silo.IsGateway).Select(silo => silo.Running.Ports.ClientAddress).ToList();
        var replica = Start();
        try
        {
            await Eventually.True("the service is ready", async () => await Status($"{url}/accounts/0") == HttpStatusCode.OK);
            var addresses = (await ForEach(Ask)).Select(account => account.Address).ToArray();
            using (var bank = client.Node.OpenWallet(network.Keys[0]))
                await bank.Send("deposits", new([.. addresses.Select(address => new Payee(address, Deposit))]), Timeout.InfiniteTimeSpan);

            // Some accounts pay several requests at once, and one asks for more than it will ever have.
            var random = new Random(1);
            var requests = Enumerable.Range(0, Math.Max(120, Accounts / 5)).Select(number => (
                $"request-{number}", random.Next(Accounts),
                new Payee(addresses[random.Next(Accounts)], (ulong)number + 1, $"Müller {number}"))).ToList();
            await Request([("too-much", 0, new Payee(addresses[1], 2 * Deposit))]);
            foreach (var (round, some) in requests.Chunk(requests.Count / Rounds).Index())
            {
                var before = await Paid();
                await Request(some);
                await AwaitPaid(before + 1);
                if (round == 1)
                {
                    await cluster["gateway-1"].Node.Kill();
                    await AwaitPaid(before + some.Length);
                    continue;
                }

                replica.Kill();
                await replica.DisposeAsync();
                replica = Start();
            }

            await AwaitPaid(requests.Count);
            await Eventually.True("each request is booked", async () => await Count("books WHERE reference IS NOT NULL") >= requests.Count);
            Assert.Equal(requests.Count, await Count("books WHERE reference IS NOT NULL"));
            Assert.Equal(requests.Count, await Count("outbox JOIN books ON output = txid || ':1'"));
            await Eventually.True("a refusal is noted", async () => await Count("outbox WHERE txid IS NULL AND failure IS NOT NULL") == 1);
            Assert.Equal(
                await ForEach(async number => (await client.Node.Ledger.GetBalance(addresses[number])).Total),
                await ForEach(async number => (await Ask(number)).Balance));
        }
        finally
        {
            await replica.DisposeAsync();
        }

        ChildProcess Start() => service.Start(
            $"--urls={url}", $"--Database={own};Maximum Pool Size=8", $"--Key={network.KeyPath(0)}", "--Logging:LogLevel:Microsoft=Warning",
            $"--Bloom:Client:Gateways={string.Join(',', gateways)}");

        async Task<Account> Ask(int number) => (await _http.GetFromJsonAsync<Account>($"{url}/accounts/{number}"))!;

        Task Request(IEnumerable<(string Id, int Payer, Payee Payee)> some) => Sql.Run(own, "INSERT INTO outbox (id, payer, payee) VALUES "
            + string.Join(',', some.Select(one => $"('{one.Id}', '{one.Payer}', '{JsonSerializer.Serialize(one.Payee)}')")));

        async Task<long> Count(string rows) => (long)(await Sql.Run(own, $"SELECT count(*) FROM {rows}"))!;

        Task<long> Paid() => Count("outbox WHERE txid IS NOT NULL");

        // Each step has a time limit of its own, so that any size fits.
        async Task AwaitPaid(long count)
        {
            for (var paid = await Paid(); paid < count; paid = await Paid())
            {
                await Eventually.True("a further request is paid", async () =>
                {
                    Assert.False(replica.HasExited, replica.Everything);
                    return await Paid() > paid;
                });
            }
        }

        static async Task<T[]> ForEach<T>(Func<int, Task<T>> ask)
        {
            var answers = new T[Accounts];
            await Parallel.ForAsync(0, Accounts, async (number, _) => answers[number] = await ask(number));
            return answers;
        }
    }

    [Fact]
    public async Task It_refuses_a_network_without_votes()
    {
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000);
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(network.Sealer(0, store));
        var own = await server.CreateDatabase();
        await Sql.Run(own, BuiltService.Tables);
        await using var replica = service.Start(
            "--urls=http://127.0.0.1:0", $"--Database={own}", $"--Key={network.KeyPath(0)}",
            $"--Bloom:Client:Gateways:0={node.Ports.ClientAddress}");
        Assert.Equal((1, true), (await replica.Exit(), replica.Says("the network has no votes")));
    }

    private sealed record Account(Hash256 Address, ulong Balance);
}
