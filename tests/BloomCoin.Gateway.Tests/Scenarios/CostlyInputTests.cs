using System.Security.Cryptography;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>
/// Input that is cheap to send and expensive to validate, from untrusted peers over real sockets. An honest peer must get its answers meanwhile.
/// </summary>
[Trait("Needs", "Time")]
public sealed class CostlyInputTests(CostlyInputTests.Node node) : IClassFixture<CostlyInputTests.Node>, IAsyncLifetime
{
    private const int Height = 30;

    private static readonly PrivateKey[] Keys = [.. Enumerable.Range(0, 8).Select(
        number => PrivateKey.FromSeed(SHA256.HashData(Encoding.ASCII.GetBytes($"bloom vector key {number}"))))];

    private readonly GatewayCluster _cluster = node.Cluster;
    private HonestWitness _honest = null!;

    public async ValueTask InitializeAsync() => _honest = await _cluster.Witness(ScriptedPeer.NewAddress().ToString());

    public ValueTask DisposeAsync() => _honest.DisposeAsync();

    [Fact]   // spec/wire-protocol 7.1, protocol_violation: an honest peer checks signatures before it relays a transaction
    public async Task Repeated_invalid_signatures_lead_to_a_ban()
    {
        using var forger = await Establish("127.2.0.1");
        using var peer = await Establish("127.3.0.1");
        for (var height = 10; height < 14; height++) await forger.Send(Wire.Tx(Forge(Spend(height))));
        Assert.Equal(DisconnectReason.Banned, await _cluster.Time.RunUntil(_cluster.Events.EndOf(forger.Key)));

        await peer.Send(Wire.Tx(Spend(10)));   // the forged copy does not prevent this one
        await _cluster.Time.RunUntil(
            "the honest transaction is held",
            async () => (await _cluster.Grains.GetGrain<Abstractions.IMempoolGrain>(0).List(10)).Count == 1);
        Assert.InRange(await ScoreOf("127.3.0.1"), 1, 2);
    }

    [Fact]   // an honest block on the same tip is appended while the 9 600 signatures of the other one are still being verified
    public async Task A_block_with_many_signatures_does_not_delay_an_honest_block()
    {
        Transaction[] splits = [.. Enumerable.Range(15, 4).Select(height => Spend(height, outputs: 2400))];
        foreach (var split in splits) Assert.Null((await _cluster.Chain.Append(BatchOf(await Mine([split])))).Refusal);
        var costly = await Mine([.. splits.SelectMany(Spread)]);
        var cheap = await Mine([]);
        using var stranger = await Establish("127.4.0.1");
        using var peer = await Establish("127.5.0.1");

        var signatures = new TaskCompletionSource();
        _cluster.Cores.HoldNextSignatures(signatures.Task);
        await stranger.Send(Wire.Block(costly.Bytes.ToArray()));
        await Eventually.True("the costly block is being verified", () => _cluster.Cores.HaveSignaturesBegun);
        await peer.Send(Wire.Block(cheap.Bytes.ToArray()));
        await Eventually.True("the honest block is the tip", async () => (await _cluster.Chain.GetTip()).Hash == cheap.Hash);

        signatures.SetResult();
        await Eventually.True("the costly block is stored", async () => await _cluster.Store.FindHeader(costly.Hash) is not null);
        Assert.Equal(cheap.Hash, (await _cluster.Chain.GetTip()).Hash);
    }

    [Fact]
    public async Task Blocks_from_the_future_on_an_old_branch_do_not_delay_an_honest_block()
    {
        var side = ReferenceChain.ServedTo(10).Extend(15, nonce: 5, withBlocks: true);
        for (var height = 11; height <= side.Height; height++)
            Assert.Null((await _cluster.Chain.Append(BatchOf(Parse(side.BlockAt(height)!)))).Refusal);
        using var stranger = await Establish("127.6.0.1");
        using var peer = await Establish("127.7.0.1");
        for (var nonce = 0u; nonce < 9; nonce++)
        {
            var early = ReferenceChain.ServedTo(10).Extend(15, nonce: 5, withBlocks: true).Extend(1, 100 + nonce, withBlocks: true, seconds: 2_000_000_000);
            await stranger.Send(Wire.Block(early.BlockAt(early.Height)!));
        }

        var honest = await Mine([]);
        await peer.Send(Wire.Block(honest.Bytes.ToArray()));
        await Eventually.True("the honest block is stored", async () => (await _cluster.Chain.GetTip()).Hash == honest.Hash);
        Assert.InRange(await ScoreOf("127.6.0.1"), 1, 2);   // no penalty, because the node's own clock may be wrong
    }

    private Task<ScriptedPeer> Establish(string address) =>
        ScriptedPeer.Establish(new(System.Net.IPAddress.Parse(address), _cluster.EndPoint.Port), from: address);

    private async Task<double> ScoreOf(string address) =>
        (await _cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(address)).GetReputation()).Score;

    /// <summary>Returns a valid block on top of the current tip.</summary>
    private async Task<Block> Mine(Transaction[] transactions)
    {
        var tip = await _cluster.Chain.GetTip();
        var ancestry = await _cluster.Chain.GetAncestors(tip.Hash, HeaderWindow.Length);
        var window = HeaderWindow.FromAncestors(ancestry!.Headers.Blob.Span, tip.Height);
        Transaction[] all = [Transaction.CreateCoinbase(tip.Height + 1, 0, default), .. transactions];
        var timestamp = window.Timestamp + 420;
        var difficulty = ChainParameters.Mainnet.Rules.NextDifficulty(window, timestamp);
        var header = new BlockHeader(1, tip.Hash, MerkleRoot.Compute([.. all.Select(one => one.Id)], out _), timestamp, difficulty, 0, 1, 0, 63);
        return Block.Create(header, Certificate.Create(0, [1, 1, 1, 1, 1, 1, 1], new float[7], new float[63]), all);
    }

    /// <summary>
    /// Returns a transaction that spends the coinbase at a height of the reference chain. Up to height 30, the chain itself spends only the coinbases
    /// of blocks 1 to 6.
    /// </summary>
    private static Transaction Spend(int height, int outputs = 1)
    {
        var coinbase = Parse(ReferenceChain.Block(height)).Transactions[0];
        var part = coinbase.Outputs[0] with { Amount = (coinbase.Outputs[0].Amount / (ulong)outputs) - 10 };
        return Sign(new OutPoint(coinbase.Id, 0), [.. Enumerable.Repeat(part, outputs)]);
    }

    /// <summary>Returns one transaction for each output of <paramref name="maker"/>, which spends it.</summary>
    private static IEnumerable<Transaction> Spread(Transaction maker) =>
        Enumerable.Range(0, maker.Outputs.Count).Select(output => Sign(new OutPoint(maker.Id, (uint)output), [maker.Outputs[output]]));

    private static Transaction Sign(OutPoint spent, TransactionOutput[] outputs) =>
        Keys.Single(key => key.Address == outputs[0].Address).Sign(Transaction.Create([new TransactionInput(spent, default)], outputs));

    private static Transaction Forge(Transaction signed) =>
        Transaction.Create([signed.Inputs[0] with { Signature = new byte[TransactionInput.SignatureLength] }], signed.Outputs);

    private static Block Parse(byte[] bytes) => Block.TryParse(bytes, out var block, out var violation) ? block : throw new InvalidDataException(violation.ToString());

    private static BlockBatch BatchOf(Block block)
    {
        var batch = new BlockBatchBuilder();
        batch.Add(block.Bytes.Span);
        return batch.Build();
    }

    /// <summary>A node with the first blocks of the reference chain. It trusts no address, not even those of 127.0.0.0/8.</summary>
    public sealed class Node : IAsyncLifetime
    {
        internal GatewayCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            var options = new GatewayOptions { Listen = "0.0.0.0:0", Trusted = "", BandwidthLimit = 0 };
            Cluster = await GatewayCluster.Start(ChainParameters.Mainnet, options, new GossipOptions());
            await Cluster.Append(1, Height);
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
