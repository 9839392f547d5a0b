using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Runs what docs/payments.md says about paying, on a network with votes and a fee rate.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class PayingPagesTests(PayingPagesTests.VotingNode shared) : IClassFixture<PayingPagesTests.VotingNode>, IDisposable
{
    private const ulong Coin = 100_000_000, FeeRate = 3;

    private readonly string _folder = StoreFolder.Create("bloom-paying-").FullName;
    private readonly PrivateKey _other = PrivateKey.Generate();

    private PrivateKey Treasury => shared.Network.Keys[0];

    private Uri Url => new($"http://{shared.Node.Ports.HttpEndpoint}/");

    public void Dispose()
    {
        _other.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task One_library_pays_and_the_other_repeats_the_id_and_both_return_a_valid_receipt(bool beginsWithOrleans)
    {
        await using var client = await Bloom.Connect(shared.Node);
        var refund = new Payee(_other.Address, 150_000_000, "Refund of INV-42");
        var (first, second) = (await Pay(beginsWithOrleans), await Pay(!beginsWithOrleans));
        Assert.Equal((false, true), (first.IsRepeated, second.IsRepeated));
        Assert.Equal(FeeRate * (ulong)first.Parts[0].Transaction.Bytes.Length, first.Parts[0].Fee);
        Assert.Equal(first.Parts[0].Fee, second.Parts[0].Fee);
        Assert.Equal(150_000_000ul, (await client.Node.Ledger.GetBalance(_other.Address)).Total);
        foreach (var payout in (Payout[])[first, second])
        {
            var network = NetworkName.Read(shared.Network.Network).Parameters!;
            Assert.True(payout.Receipt!.TryVerify(network, out var proof, out var fault), fault);
            Assert.Equal(refund, proof.Payees[0]);
        }

        using var payee = client.Node.OpenWallet(_other);
        var payment = await payee.Follow("0").FirstAsync().AsTask().WaitAsync(Eventually.Limit);
        Assert.Equal(($"{first.Parts[0].Transaction.Id}:1", Treasury.Address.ToString()), (payment.Output, payment.Payer));
        Assert.Equal(first.Parts[0].Block!.Time, payment.Time);

        async Task<Payout> Pay(bool usesOrleans)
        {
            using var api = new NodeApi(Url);
            using var wallet = usesOrleans ? client.Node.OpenWallet(Treasury) : new BloomWallet(api, Treasury);
            return await wallet.Pay($"refund to {_other.Address}", refund).WaitAsync(Eventually.Limit);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Many_calls_at_once_each_pay_once_and_get_a_valid_receipt_that_names_the_payer(bool usesOrleans)
    {
        using var key = PrivateKey.Generate();
        await using var client = await Bloom.Connect(shared.Node);
        using var api = new NodeApi(Url);
        using BloomWallet treasury = new(api, Treasury), wallet = usesOrleans ? client.Node.OpenWallet(key) : new(api, key);
        await treasury.Pay($"{key.Address}", new WalletOrder(Enumerable.Repeat(new Payee(key.Address, Coin / 10), 20)));
        var network = NetworkName.Read(shared.Network.Network).Parameters!;
        await Task.WhenAll(Enumerable.Range(1, 60).Select(async number =>
        {
            var payee = new Payee(_other.Address, (ulong)number);
            Assert.True((await wallet.Pay($"{number}", payee)).Receipt!.TryVerify(network, out var proof, out var fault), fault);
            Assert.Equal((key.Address, payee), (proof.Payer, Assert.Single(proof.Payees)));
        })).WaitAsync(Eventually.Limit);
        Assert.Equal(60ul * 61 / 2, await BalanceOf(api, _other.Address));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_recorded_predecessor_counts_up_to_the_move_of_its_coins(bool usesOrleans)
    {
        using PrivateKey old = PrivateKey.Generate(), next = PrivateKey.Generate();
        await using var client = await Bloom.Connect(shared.Node);
        using var api = new NodeApi(Url);
        using BloomWallet treasury = new(api, Treasury), earlier = new(api, old);
        using var heir = usesOrleans ? client.Node.OpenWallet(next) : new BloomWallet(api, next);
        await treasury.Pay($"{old.Address}", new WalletOrder(new Payee(old.Address, 5 * Coin), new Payee(next.Address, 5 * Coin)));
        await OldRecord.Write(api, next, old.Address);
        var payee = new Payee(_other.Address, Coin);
        await earlier.Pay("before", payee);
        await earlier.Pay("move", new Payee(next.Address, Coin));
        await earlier.Cancel("after");

        Assert.Equal((true, false), ((await heir.Pay("before", payee)).IsRepeated, (await heir.Pay("after", payee)).IsRepeated));
        Assert.Equal(2 * Coin, await BalanceOf(api, _other.Address));
    }

    [Fact]
    public async Task The_program_in_Python_pays_once()
    {
        KeyFile.Create(PathOf("my.key"), Treasury);
        string[] order = ["refund-42", _other.Address.ToString(), "150000000"];
        var first = await PythonPayer.Run(Url, _folder, order);
        Assert.Equal(0, first.Code);
        Assert.Matches("^[0-9a-f]{64} is final$", first.Lines);
        Assert.Equal(first, await PythonPayer.Run(Url, _folder, ["refund-42\r", .. order[1..]]));
        Assert.Equal((1, "refund-42 has a payment with another order"), await PythonPayer.Run(Url, _folder, [.. order[..2], "1"]));
        using var api = new NodeApi(Url);
        Assert.Equal(150_000_000ul, await BalanceOf(api, _other.Address));
    }

    [Fact]
    public async Task The_receipt_that_bloom_prints_is_verified_without_a_node()
    {
        string[] pay = ["pay", shared.Network.KeyPath(0), _other.Address.ToString(), "2.5", "--reference", "INV-7", "--id", "seven"];
        var (code, paid) = await Bloom.Run(shared.Node, pay);
        Assert.True(code == 0, paid);
        var txid = paid.Split('\n')[0].Split(' ')[^1];
        await File.WriteAllTextAsync(PathOf("receipt.json"), (await Bloom.Run(shared.Node, "receipt", txid)).Line);

        using var http = new ApiClient(Url);
        http.Document = await ApiDocument.Read(http);   // validates the answer
        Assert.Single((await http.Get($"transactions/{txid}/receipt", ApiJson.Default.Receipt)).Votes);

        using var closed = new ClosedPort();
        var (verified, lines) = await Bloom.RunAt($"{closed}", token: null, "verify", PathOf("receipt.json"), shared.Network.Network);
        Assert.True(verified == 0, lines);
        Assert.Matches($"(?s)txid +{txid}.*payer +\\w{{64}}\npayee +{_other.Address} 2.50000000 BLOOM\n +reference +INV-7\nchange ", lines);
    }

    [Fact]
    public async Task The_node_says_why_it_has_no_receipt()
    {
        using var api = new NodeApi(Url);
        var allocations = ChainParameters.Sealed(shared.Network.Definition).GenesisTransaction!.Id;
        foreach (var (txid, reason) in ((Hash256, string)[])[(allocations, "the definition has them"), (_other.Address, "is in no block")])
        {
            var none = await Assert.ThrowsAsync<NodeException>(
                () => api.Get($"transactions/{txid}/receipt", ApiJson.Default.Receipt, default));
            Assert.Equal((HttpStatusCode.NotFound, true), (none.Status, none.Message.Contains(reason, StringComparison.Ordinal)));
        }
    }

    private static async Task<ulong> BalanceOf(NodeApi api, Hash256 address) => (await api.GetBalance(address)).Total;

    private string PathOf(string name) => Path.Combine(_folder, name);

    /// <summary>The only sealer of a network, which owns all coins.</summary>
    public sealed class VotingNode : IAsyncLifetime
    {
        private readonly NodeStore _store = NodeStore.Sqlite();

        internal OwnNetwork Network { get; } = new(sealers: 1, allocation: 1000 * Coin);

        internal HostedNode Node { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await File.WriteAllTextAsync(
                Network.Network, (Network.Definition with { Quorum = 1, FeeRate = FeeRate, IdleTime = 300 }).ToJson());
            Node = await HostedNode.Start(Network.Sealer(0, _store, roundsPerSecond: 1000));
        }

        public async ValueTask DisposeAsync()
        {
            if (Node is not null) await Node.DisposeAsync();
            Network.Dispose();
            _store.Dispose();
        }
    }
}
