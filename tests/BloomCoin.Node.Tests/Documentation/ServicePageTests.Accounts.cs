using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;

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
        const string Requested = "books WHERE reference LIKE 'Müller%'";
        using var network = new OwnNetwork(
            sealers: 1, allocation: 1_000_000 * Deposit, change: plain => plain with { Quorum = 1, MinBlockTimeMs = 500 });
        var (own, chain, url) = (await server.CreateDatabase(), await server.CreateDatabase(), NewUrl());
        await Sql.Run(own, BuiltService.Tables);
        await using var cluster = await SiloCluster.Start(chain, store => network.Sealer(0, store), compute: 1, gateways: 2);
        await using var client = await Bloom.Connect(cluster["gateway-2"].Running);
        var gateways = cluster.Silos.Where(silo => silo.IsGateway).Select(silo => silo.Running.Ports.ClientAddress).ToList();
        var replica = Start();
        try
        {
            var addresses = (await ForEach(Ask)).Select(account => Hash256.Parse(account.Address)).ToArray();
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
            await Eventually.True("each request is booked", async () => await Count(Requested) >= requests.Count);
            Assert.Equal(requests.Count, await Count(Requested));
            Assert.Equal(requests.Count, await Count("outbox JOIN books ON output = txid || ':1'"));
            await Sql.Run(own, "UPDATE outbox SET deadline = now(), due = now()");
            await AwaitRows(replica, own, "outbox WHERE state = 'cancelled'", 1);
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

        Task<Account> Ask(int number) => AwaitAccount(url, $"{number}");

        Task Request(IEnumerable<(string Id, int Payer, Payee Payee)> some) =>
            Sql.Run(own, Insert(some.Select(one => (one.Id, (string?)$"{one.Payer}", one.Payee))));

        Task<long> Count(string rows) => ServicePageTests.Count(own, rows);

        Task<long> Paid() => Count("outbox WHERE txid IS NOT NULL");

        Task AwaitPaid(long count) => AwaitRows(replica, own, "outbox WHERE txid IS NOT NULL", count);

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
}
