using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using BloomCoin.Web.Tests;

namespace BloomCoin.Node.Tests.Web;

/// <summary>One key pays at three real sealers, through a balancer and through a rate limit.</summary>
[Trait("Needs", "Time"), Trait("Needs", "Proxies"), Trait("Part", "Shipping"), UnsupportedOSPlatform("windows")]
public sealed class BalancedPaymentsTests(ITestOutputHelper output)
{
    private const int Orders = 1000, Sends = 100, Payees = 5000;

    [Fact, NeedsLinux("nginx")]
    public async Task A_thousand_orders_and_a_payroll_are_paid_once_and_with_their_receipts()
    {
        await using var network = await BalancedNetwork.Start("nginx", coins: 1, distance: TimeSpan.FromMilliseconds(40));
        using var node = new NodeApi(network.Address, NodeProcess.Token, TimeProvider.System);
        var (definition, _) = NetworkName.Read(network.Sealers.Files.Network);
        var notes = new ConcurrentQueue<string>();
        using var wallet = new BloomWallet(node, network.Payer) { OnNote = notes.Enqueue };
        using PrivateKey customer = PrivateKey.Generate(), supplier = PrivateKey.Generate(), staff = PrivateKey.Generate();

        var watch = Stopwatch.StartNew();
        await Parallel.ForAsync(1, Orders + 1, new ParallelOptions { MaxDegreeOfParallelism = 10 }, async (number, cancellation) =>
        {
            var payee = new Payee(customer.Address, (ulong)number, $"order {number}");
            Assert.Equal([payee], Prove(await wallet.Pay($"order {number}", payee, cancellation)));
        });
        Report($"{Orders} orders");

        // None of these is repeated.
        for (var number = 1; number <= Sends; number++)
            await wallet.Send($"send {number}", new WalletOrder(new Payee(supplier.Address, (ulong)number)), TimeSpan.Zero);
        Report($"{Sends} calls of Send");

        Payee[] payroll = [.. Enumerable.Range(1, Payees).Select(number => new Payee(staff.Address, (ulong)number, $"salary {number}"))];
        var paid = await wallet.Pay("payroll", new WalletOrder(payroll));
        Report($"{Payees} payees in {paid.Parts.Count} transactions");
        Assert.Equal(payroll, Prove(paid));

        foreach (var (key, count) in ((PrivateKey, ulong)[])[(customer, Orders), (supplier, Sends), (staff, Payees)])
        {
            await Eventually.Passes(async () => Assert.Equal(
                count * (count + 1) / 2, (await node.Get($"addresses/{key.Address}", ApiJson.Default.BalanceFacts, default)).Total));
        }

        Assert.DoesNotContain(notes, note => note.Contains("spent by", StringComparison.Ordinal));

        IEnumerable<Payee> Prove(Payout payout) => payout.Parts.SelectMany(part =>
        {
            Assert.True(part.Receipt is not null, part.WhyNoReceipt);
            Assert.True(part.Receipt.TryVerify(definition!, out var proof, out var fault), fault);
            return proof.Payees.Where(payee => payee.Address != network.Payer.Address);
        });

        void Report(string what)
        {
            output.WriteLine($"{what}: {watch.Elapsed.TotalSeconds:0.0} s");
            watch.Restart();
        }
    }

    [Theory, InlineData(429), InlineData(503), NeedsLinux("nginx")]   // neither answer has Retry-After
    public async Task Orders_are_paid_once_through_the_rate_limit_of_nginx(int status)
    {
        await using var network = await BalancedNetwork.Start("nginx", coins: 10);
        await using var proxy = await ProxyProcess.Nginx(network.Address, $$"""
            limit_req_zone $binary_remote_addr zone=all:1m rate=20r/s;
            limit_req_status {{status}};
            server { listen 80; limit_req zone=all burst=3 nodelay; location / { proxy_pass http://127.0.0.1:8080; } }
            """);
        var notes = new ConcurrentQueue<string>();
        using var api = new NodeApi(new Uri($"http://127.0.0.1:{proxy.Address.Port}"), NodeProcess.Token, TimeProvider.System)
        {
            OnNote = notes.Enqueue,
        };
        using var wallet = new BloomWallet(api, network.Payer);
        await PayAndSend(wallet, network, orders: 20);
        Assert.Contains(notes, note => note.Contains($"{status}", StringComparison.Ordinal));
    }

    /// <summary>Pays ten orders at a time. Every other one is only sent, and not repeated.</summary>
    private static async Task PayAndSend(BloomWallet wallet, BalancedNetwork network, int orders)
    {
        using var customer = PrivateKey.Generate();
        await Parallel.ForAsync(1, orders + 1, new ParallelOptions { MaxDegreeOfParallelism = 10 }, async (number, cancellation) =>
        {
            var order = new WalletOrder(new Payee(customer.Address, (ulong)number));
            if (number % 2 == 0) await wallet.Send($"{number}", order, TimeSpan.Zero, cancellation);
            else Assert.NotNull((await wallet.Pay($"{number}", order, cancellation)).Receipt);
        });

        using var node = new NodeApi(network.Address, NodeProcess.Token, TimeProvider.System);
        await Eventually.Passes(async () => Assert.Equal(
            (ulong)(orders * (orders + 1) / 2),
            (await node.Get($"addresses/{customer.Address}", ApiJson.Default.BalanceFacts, default)).Total));
    }
}
