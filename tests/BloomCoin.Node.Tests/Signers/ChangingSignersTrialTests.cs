using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Signers;

/// <summary>
/// Four sealers, of which the first is a cluster on PostgreSQL. While both pay without a pause, a service changes its key, and a treasury
/// goes from 2 of 3 keys to other ones. Programs that still have the old keys keep trying to pay and to cancel.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Part", "Shipping")]
public sealed class ChangingSignersTrialTests(PostgreSqlServer server) : IAsyncDisposable
{
    private const int Sealers = 4, OrdersPerStage = 15;

    private readonly PrivateKey[] _keys = [.. Enumerable.Range(0, 10).Select(_ => PrivateKey.Generate())];
    private readonly List<NodeApi> _apis = [];
    private readonly RelayedNetwork _network = new(Sealers + 1, all => all with
    {
        Sealers = [.. all.Sealers.Take(Sealers)],
        Quorum = 3,
        MinBlockTimeMs = 200,
        HasClaims = true,
        HasSigners = true,
    });

    private int _refused;

    private Hash256 Stranger => _keys[9].Address;

    [Fact]
    public async Task Every_order_is_paid_once_no_old_key_achieves_anything_and_a_new_node_agrees()
    {
        _network[0] = new ClusterNode(await SiloCluster.StartHosted(await server.CreateDatabase(), store => _network.SettingsOf(0, store)));
        await _network.Start(1, 2, 3);
        _apis.AddRange(Enumerable.Range(0, Sealers).Select(node => new NodeApi(new Uri($"http://{_network[node].Ports.HttpEndpoint}/"))));
        var (service, treasury) = (new Account(_keys[0].Address, [_keys[0]]), new Account(_keys[2].Address, [_keys[3], _keys[4]]));
        var (before, after) = (SetOf(_keys[2..5]), SetOf(_keys[5..8]));
        var start = new WalletOrder([.. Enumerable.Repeat(new Payee(service.Address, 5_000_000), 8), new(treasury.Address, 50_000_000)]);
        using var bank = new BloomWallet(_apis[1], _network.Files.Keys[0]);
        await bank.Pay("start", start);
        using (var alone = new BloomWallet(_apis[1], _keys[2])) await alone.ChangeSigners(before, _keys[2..5]);

        using var end = new CancellationTokenSource();
        List<Task> running = [KeepPaying(service, 0, end.Token), KeepPaying(service, 1, end.Token), KeepPaying(treasury, 2, end.Token)];
        await AwaitOrders();

        using var next = _keys[1].For(service.Address);
        using (var old = new BloomWallet(_apis[3], _keys[0])) await old.Rekey(next);
        service.Keys = [next];
        running.Add(KeepTrying(service, SignerSet.Of(service.Address), [_keys[0]], end.Token));
        await AwaitOrders();

        await HandOver(treasury.Address, after, [_keys[2], .. _keys[4..8]]);
        treasury.Keys = [_keys[6], _keys[7]];
        running.Add(KeepTrying(treasury, before, [.. _keys[2..6]], end.Token));
        await AwaitOrders();
        await end.CancelAsync();
        await Task.WhenAll(running);

        await _network.Start(Sealers);
        await _network.AwaitFinal(_network.All, (await bank.Pay("end", new Payee(service.Address, 1))).Parts[0].Transaction);
        foreach (var node in _network.All)
        {
            await _network.Judge.Verify(_network[node]);
            await using var client = await Bloom.Connect(_network[node]);
            var paid = await client.Node.Ledger.GetUnspent(_keys[8].Address, after: null, count: 1000);
            Assert.Equal(service.Amounts.Concat(treasury.Amounts).Order(), paid.Select(coin => coin.Amount).Order());
            Assert.Equal(0ul, (await client.Node.Ledger.GetBalance(Stranger)).Total);
            Assert.Equal(SignerSet.Of(next.PublicKey), (await client.Node.Ledger.GetBalance(service.Address)).Signers?.Signers);
            Assert.Equal(after, (await client.Node.Ledger.GetBalance(treasury.Address)).Signers?.Signers);
        }

        Report.Line(
            $"{service.Orders} orders of the service and {treasury.Orders} of the treasury; {_refused} attempts of old keys refused");

        async Task AwaitOrders()
        {
            var (first, second, refused) = (service.Orders + OrdersPerStage, treasury.Orders + (OrdersPerStage / 3), _refused);
            await Eventually.True("both go on paying, and old keys go on trying", () => Task.FromResult(running.Exists(one => one.IsFaulted)
                || (service.Orders >= first && treasury.Orders >= second && (running.Count == 3 || _refused >= refused + 12))));
            await Task.WhenAll(running.Where(one => one.IsFaulted));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _apis.ForEach(api => api.Dispose());
        await _network.DisposeAsync();
        Array.ForEach(_keys, key => key.Dispose());
    }

    private static SignerSet SetOf(PrivateKey[] keys) => new(2, keys.Select(key => key.PublicKey));

    /// <summary>Pays one order after the other, each with an amount of its own. A refused order is repeated with new keys.</summary>
    private async Task KeepPaying(Account account, int node, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var number = account.Begin();
            for (var isPaid = false; !isPaid;)
            {
                var keys = account.Keys;
                using var wallet = new BloomWallet(_apis[node], account.Address, keys);
                try
                {
                    isPaid = (await wallet.Pay($"order-{number}", new Payee(_keys[8].Address, account.AmountOf(number)), default)).IsFinal;
                }
                catch (PaymentException refusal) when (refusal.LacksSigners)
                {
                    await Eventually.True($"the program gets its new keys: {refusal.Message}", () => Task.FromResult(account.Keys != keys));
                }
            }
        }
    }

    /// <summary>Changes the signers by a draft, which is written anew whenever a payment has spent its coins.</summary>
    private async Task HandOver(Hash256 address, SignerSet signers, PrivateKey[] keys)
    {
        using var wallet = new BloomWallet(_apis[0], address, keys: []);
        while (await wallet.DraftSigners(signers) is { } draft)
        {
            var failure = await Record.ExceptionAsync(() => wallet.Submit(keys.Aggregate(draft, (signed, key) => signed.Sign(key))));
            if (failure is not null) Assert.True(failure is PaymentException { NeedsNewDraft: true }, $"{failure}");
        }
    }

    /// <summary>Tries to pay and to cancel with replaced keys: through a wallet, and with bytes that no wallet checks.</summary>
    private async Task KeepTrying(Account account, SignerSet former, PrivateKey[] keys, CancellationToken end)
    {
        for (var turn = 0; !end.IsCancellationRequested; turn++)
        {
            var api = _apis[turn % Sealers];
            var funds = await api.Get($"addresses/{account.Address}/available", ApiJson.Default.AvailableFacts, default);
            if (funds.Signers?.Keys.Contains($"{account.Keys[0].PublicKey}") != true) continue;   // this node is a moment behind

            using var wallet = new BloomWallet(api, account.Address, keys);
            await Assert.ThrowsAsync<PaymentException>(() => wallet.Pay($"late-{turn}", new Payee(Stranger, 1000), default));
            await Assert.ThrowsAsync<PaymentException>(() => wallet.Cancel($"order-{account.Orders + 500}", default));
            var order = new PaymentOrder(Stranger, 1000, PaymentFee.PerByte(50), account.Address) { Threshold = former.Threshold };
            if (!Payment.TryBuild(new Purse(funds.Outputs.Select(Wallet.Paying.Funds.Convert)), order, out var payment, out _)) continue;
            var signatures = keys.ToDictionary(key => key.PublicKey, key => key.Sign(payment.Transaction).Inputs[0].Signature.ToArray());
            await Assert.ThrowsAsync<NodeException>(
                () => api.Submit(former.Attach(payment.Transaction, account.Address, signatures), default));
            Interlocked.Add(ref _refused, 3);
        }
    }

    private sealed class Account(Hash256 address, PrivateKey[] keys)
    {
        private readonly ulong _firstAmount = 10_000 * (ulong)keys.Length;
        private volatile PrivateKey[] _present = keys;
        private int _orders;

        public Hash256 Address => address;

        public PrivateKey[] Keys { get => _present; set => _present = value; }

        public int Orders => Volatile.Read(ref _orders);

        public IEnumerable<ulong> Amounts => Enumerable.Range(1, Orders).Select(AmountOf);

        public int Begin() => Interlocked.Increment(ref _orders);

        public ulong AmountOf(int number) => _firstAmount + (ulong)number;
    }

    private sealed class ClusterNode(SiloCluster cluster) : TestNode(cluster.Gateway.Ports)
    {
        public override ValueTask DisposeAsync() => cluster.DisposeAsync();
    }
}
