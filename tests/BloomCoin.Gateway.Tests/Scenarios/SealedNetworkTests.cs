using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>
/// internals/scenarios 29: attacks over real TCP on a sealed network of three mining nodes that trust nobody (spec/networks 2). After each attack the nodes must agree on a chain of
/// true blocks that has gone on at its usual pace.
/// </summary>
[Trait("Needs", "Time")]
public sealed class SealedNetworkTests(SealedNetworkTests.ThreeNodes network) : IClassFixture<SealedNetworkTests.ThreeNodes>
{
    private static int _strangers;

    [Fact]
    public async Task A_forged_heavier_chain_is_dropped_with_its_first_block()
    {
        using var forger = PrivateKey.Generate();
        var end = network.Genesis;
        var blocks = new List<Block> { network.Parameters.Genesis };
        for (var i = 0; i < 3000; i++)
        {
            blocks.Add(SealedBlocks.Next(network.Parameters, end, forger, end.Timestamp + 5));
            end = end.After(blocks[^1]);
        }

        await network.Withstands(async () =>
        {
            await using var peer = await Connect(new ServedChain(blocks.Select(block => block.Bytes.ToArray())) { Parameters = network.Parameters });
            await network.Time.RunUntil(peer.Ended);
            Assert.Equal(DisconnectReason.InvalidHeader, await network.Nodes[0].Events.EndOf(PeerAddress.KeyOf(peer.EndPoint)));
            Assert.Equal([1], peer.BlocksAsked);
        });
    }

    [Fact]
    public async Task Forged_headers_without_end_are_dropped_after_the_first_answer()
    {
        var chain = new ServedChain(network.Parameters.Genesis.Bytes.ToArray()) { Parameters = network.Parameters };
        await network.Withstands(async () =>
        {
            await using var peer = await Connect(chain, script => script with { Claims = 10_000_000, Headers = chain.HeadersWithoutEnd });
            await network.Time.RunUntil(peer.Ended);
            Assert.Equal(DisconnectReason.InvalidHeader, await network.Nodes[0].Events.EndOf(PeerAddress.KeyOf(peer.EndPoint)));
            Assert.Single(peer.HeadersAsked.Distinct(), height => height == 1);
        });
    }

    [Fact]
    public async Task A_forged_block_on_the_tip_is_refused()
    {
        using var forger = PrivateKey.Generate();
        await network.Withstands(async () =>
        {
            using var peer = await Establish();
            var forged = SealedBlocks.Next(network.Parameters, await network.End(), forger, Now + 1);
            await peer.Send(Wire.Block(forged.Bytes.Span));
            Assert.Equal(DisconnectReason.InvalidBlock, await network.Nodes[0].Events.EndOf(peer.Key));
            await ExpectRefused(forged.Hash);
        });
    }

    [Fact]   // the header alone looks valid, so the block is requested at once
    public async Task A_forged_header_on_the_tip_costs_its_sender_the_connection()
    {
        using var forger = PrivateKey.Generate();
        await network.Withstands(async () =>
        {
            using var peer = await Establish(NodeServices.Blocks);
            Block forged;
            do
            {
                var end = await network.End();
                forged = SealedBlocks.Next(network.Parameters, end, forger, Math.Max(end.Timestamp + 1, Now));
                await peer.Send(Wire.Headers((uint)end.Height + 1, forged.Bytes.Span[..BlockHeader.Length]), Wire.Ping(1));
            }
            while (!await IsRequested(peer, forged.Hash));   // the tip may have moved meanwhile

            await peer.Send(Wire.Block(forged.Bytes.Span));
            Assert.Equal(DisconnectReason.InvalidBlock, await network.Nodes[0].Events.EndOf(peer.Key));
            await ExpectRefused(forged.Hash);
        });
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_changed_copy_of_a_true_block_does_not_keep_the_true_one_away(bool certificate)
    {
        await network.Withstands(async () =>
        {
            var block = await network.SealOwn();
            var changed = block.Bytes.ToArray();
            changed[certificate ? BlockHeader.Length + 40 : changed.Length - 100] ^= 1;   // psi of the bloom, or the seal

            using var peer = await Establish();
            await peer.Send(Wire.Block(changed));
            Assert.Equal(DisconnectReason.InvalidBlock, await network.Nodes[0].Events.EndOf(peer.Key));
            await ExpectRefused(block.Hash);
            using var honest = await Establish();
            await honest.Send(Wire.Block(block.Bytes.Span));
            await Eventually.True("the true block is stored", async () => await network.Nodes[0].Store.FindHeader(block.Hash) is not null);
        });
    }

    [Fact]
    public async Task A_sealer_cannot_seal_twice_in_a_row()
    {
        await network.Withstands(async () =>
        {
            var first = await network.SealOwn();
            using var peer = await Establish();
            await peer.Send(Wire.Block(first.Bytes.Span));
            await Eventually.True("the first block is stored", async () => await network.Nodes[0].Store.FindHeader(first.Hash) is not null);
            var end = new SealedBlocks.ChainEnd(first.Hash, HeightOf(first), first.Header.Timestamp, first.Header.Difficulty);
            var second = SealedBlocks.Next(network.Parameters, end, ThreeNodes.Own, first.Header.Timestamp + 1);
            await peer.Send(Wire.Block(second.Bytes.Span));
            Assert.Equal(DisconnectReason.InvalidBlock, await network.Nodes[0].Events.EndOf(peer.Key));
            await ExpectRefused(second.Hash);
            Assert.Equal(0, await network.Nodes[0].Chain.FindCondemned(second.Hash.ToArray()));
        });
    }

    [Fact]   // spec/networks 2.5
    public async Task A_block_dated_ahead_is_not_accepted()
    {
        await network.Withstands(async () =>
        {
            var early = await network.SealOwn(ahead: 120);
            using var peer = await Establish();
            await peer.Send(Wire.Block(early.Bytes.Span));
            await peer.ExpectAnswerAmongOthers();
            await ExpectRefused(early.Hash);
            Assert.Equal(-1, await network.Nodes[0].Chain.FindCondemned(early.Hash.ToArray()));
        });
    }

    [Fact]   // each such block raises the difficulty by a fifth, and the next second lowers it again
    public async Task A_sealer_who_dates_every_block_back_does_not_slow_the_network_down()
    {
        await network.Withstands(async () =>
        {
            using var peer = await Establish();
            for (var sent = 0; sent < 4;)
            {
                var block = await network.SealOwn(back: true);
                await peer.Send(Wire.Block(block.Bytes.Span));
                await peer.ExpectAnswerAmongOthers();
                if (await network.Nodes[0].Store.FindHeader(block.Hash) is not null) sent++;
            }
        });
    }

    private long Now => network.Time.GetUtcNow().ToUnixTimeSeconds();

    private static int HeightOf(Block block) => (int)block.Transactions[0].Inputs[0].Spends.Index;

    private Task<ChainPeer> Connect(ServedChain chain, Func<PeerScript, PeerScript>? change = null)
    {
        var script = new PeerScript(NextStranger(), chain);
        return ChainPeer.Connect(change?.Invoke(script) ?? script, network.Nodes[0].EndPoint.Port);
    }

    private Task<ScriptedPeer> Establish(NodeServices services = NodeServices.None) =>
        ScriptedPeer.Establish(network.Nodes[0].EndPoint, from: NextStranger().ToString(), services: services);

    /// <summary>Reads up to the next PONG, and returns whether the node has requested a block before it. Answers that the peer has no headers.</summary>
    private static async Task<bool> IsRequested(ScriptedPeer peer, Hash256 block)
    {
        var isRequested = false;
        while (true)
        {
            var (type, payload) = await peer.Next();
            if (type == MessageType.Pong) return isRequested;
            if (type == MessageType.GetHeaders) await peer.Send(Wire.Headers(BinaryPrimitives.ReadUInt32BigEndian(payload), []));
            isRequested |= type == MessageType.GetBlocks && new Hash256(payload.AsSpan(sizeof(ushort))) == block;
        }
    }

    private async Task ExpectRefused(Hash256 block) => Assert.Null(await network.Nodes[0].Store.FindHeader(block));

    /// <summary>Returns an address in a network of its own, which no earlier attack has used.</summary>
    private static IPAddress NextStranger() => new([127, 50, (byte)Interlocked.Increment(ref _strangers), 1]);

    /// <summary>Three nodes that mine, each with the key of one sealer. The fourth sealer is the test.</summary>
    public sealed class ThreeNodes : IAsyncLifetime
    {
        private const int BlockTime = 2;

        private static readonly PrivateKey[] Keys = [.. Enumerable.Range(0, 4).Select(i => PrivateKey.FromSeed(SHA256.HashData(Encoding.ASCII.GetBytes($"sealer {i}"))))];

        public ChainParameters Parameters { get; } = ChainParameters.Sealed(
            new NetworkDefinition("attacked", GenesisTime: 1_735_689_600, BlockTime, [.. Keys.Select(key => key.Address)], Changes: [], Seeds: []));

        internal List<GatewayCluster> Nodes { get; } = [];

        /// <summary>The clock of all nodes. The miners make no block while it stands still.</summary>
        internal StoppedClock Time { get; } = new();

        public static PrivateKey Own => Keys[3];

        public SealedBlocks.ChainEnd Genesis => new(Parameters.GenesisHash, 0, Parameters.Genesis.Header.Timestamp, Parameters.Genesis.Header.Difficulty);

        public async ValueTask InitializeAsync()
        {
            foreach (var key in Keys.Take(3))
            {
                var options = new GatewayOptions { Trusted = "", Listen = "127.0.0.1:0", MaxPeers = 0, Connect = [.. Nodes.Select(node => node.EndPoint.ToString())] };
                var mining = new MinerSettings(key, KuramotoProfile.Standard, RoundsPerSecond: 100, TimeSpan.FromSeconds(1));
                var gossip = new GossipOptions { Interval = TimeSpan.FromSeconds(1) };
                Nodes.Add(await GatewayCluster.Start(Parameters, options, gossip, mining, time: Time));
            }

            await Miners.Reach(Nodes, height: 3);
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var node in Nodes) await node.DisposeAsync();
        }

        /// <summary>Returns the end of the first node's chain.</summary>
        public async Task<SealedBlocks.ChainEnd> End() =>
            await Nodes[0].Chain.GetEnd() is var end ? new(end.Tip.Hash, end.Tip.Height, end.Timestamp, end.Difficulty) : null!;

        /// <summary>Seals a block on the tip with the test's key as soon as it is its turn.</summary>
        /// <param name="ahead">How far the block is dated ahead, in seconds.</param>
        /// <param name="back">True to date the block one second after its parent.</param>
        public async Task<Block> SealOwn(int ahead = 0, bool back = false)
        {
            ChainEnd end = null!;
            await Miners.RunUntil(Nodes, "it is the test's turn", async () =>
                new SealerHistory((end = await Nodes[0].Chain.GetEnd()).Sealers).BlocksSince(Own.Address)
                    >= SealedRules.OthersBetween(Keys.Length));
            var now = Time.GetUtcNow().ToUnixTimeSeconds();
            var parent = new SealedBlocks.ChainEnd(end.Tip.Hash, end.Tip.Height, end.Timestamp, end.Difficulty);
            return SealedBlocks.Next(Parameters, parent, Own, back ? end.Timestamp + 1 : Math.Max(end.Timestamp + 1, now) + ahead);
        }

        /// <summary>Runs an attack, and checks that the nodes agree afterwards, on a chain that only sealers have extended at its usual pace.</summary>
        public async Task Withstands(Func<Task> attack)
        {
            var before = await Nodes[0].Chain.GetTip();
            await using (await Nodes[0].Witness(NextStranger().ToString())) await attack();
            await Miners.Reach(Nodes, (await Nodes[0].Chain.GetTip()).Height + 4);

            // The last block can still differ between the nodes.
            var chains = await Task.WhenAll(Nodes.Select(async node => await node.Store.ReadOutlines(before.Height, 1000)));
            var shared = chains.Min(chain => chain.Count) - 1;
            Assert.True(shared > 3);
            Assert.All(chains, chain => Assert.Equal(chains[0].Take(shared).Select(HashOf), chain.Take(shared).Select(HashOf)));
            Assert.All(chains[0].Skip(1), block => Assert.Contains(block.Sealer, Parameters.Definition!.Sealers));
            var (first, last) = (BlockHeader.Read(chains[0][0].Header), BlockHeader.Read(chains[0][shared - 1].Header));
            Assert.InRange((last.Timestamp - first.Timestamp) / (shared - 1.0), 0, 5 * BlockTime);
            Assert.InRange(CompactTarget.DifficultyOf(last.Difficulty), 1, 50);
        }

        private static Hash256 HashOf(BlockOutline block) => BlockHeader.HashOf(block.Header);
    }
}
