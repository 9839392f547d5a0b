using System.Globalization;
using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Relay;
using BloomCoin.Testing.Peers;
using BloomCoin.Wallet;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What a node answers while it is not current.</summary>
[Trait("Needs", "Time")]
public sealed class BehindTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_node_says_that_it_is_behind_a_trusted_peer_and_ignores_the_claim_of_a_stranger(bool isTrusted)
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store) { Trust = isTrusted ? "Trusted=127.9.0.1" : "Trusted=" });
        using var api = new NodeApi(new Uri($"http://{node.Ports.HttpEndpoint}"), token: null, TimeProvider.System);
        var sync = node.Services.GetRequiredService<IGrainFactory>().GetGrain<ISyncGrain>(0);
        var payment = ReferenceOwners.Pay(100);   // its coins are in none of the peer's blocks
        var current = await Observe();
        Assert.Equal(("Healthy", HttpStatusCode.NotFound, HttpStatusCode.UnprocessableEntity, false), current);

        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var script = new PeerScript(IPAddress.Parse("127.9.0.1"), ReferenceChain.ServedTo(5)) { BeforeBlock = _ => held.Task };
        await using (var peer = await ChainPeer.Connect(script, node.Ports.Gateway))
        {
            try
            {
                await Eventually.True("the node asks for blocks", () => !peer.BlocksAsked.IsEmpty);
                await Eventually.Passes(async () => Assert.Equal(isTrusted ? 5 : 0, (await sync.GetStatus()).MissingBlocks));
                var expected = isTrusted
                    ? ("Degraded", HttpStatusCode.ServiceUnavailable, HttpStatusCode.ServiceUnavailable, true)
                    : current;
                await Eventually.True($"the node answers {expected}", async () => await Observe() == expected);

                // A script must not take the address for an empty one.
                var (code, lines) = await Bloom.RunWithLag(node, "balance", new string('7', 64));
                Assert.Equal((isTrusted ? 2 : 0, true), (code, lines.Contains("total", StringComparison.Ordinal)));
            }
            finally
            {
                held.SetResult();
            }

            await Eventually.True("the node answers as before", async () => await Observe() == current);
        }

        async Task<(string Health, HttpStatusCode? Lookup, HttpStatusCode? Payment, bool BloomWarns)> Observe() => (
            (await api.Get("status", ApiJson.Default.StatusFacts, default)).Health!.Status,
            (await Assert.ThrowsAsync<NodeException>(() => api.Open($"transactions/{payment.Id}", default))).Status,
            (await Assert.ThrowsAsync<NodeException>(() => api.Submit(payment, default))).Status,
            await Bloom.Warns(node, "warning: the node is at least 5 blocks behind", "tip"));
    }

    [Theory, InlineData(3, 5), InlineData(4, 0), UnsupportedOSPlatform("windows")]
    public async Task Where_a_sealer_may_lie_its_block_and_its_headers_do_not_make_a_node_outdated(int sealers, int missing)
    {
        using var files = new OwnNetwork(
            sealers, change: all => all with { Quorum = NetworkDefinition.SmallestQuorum(sealers), GenesisTime = all.GenesisTime - 60 });
        var (network, blocks) = (ChainParameters.Sealed(files.Definition), new List<byte[]>());
        var end = new SealedBlocks.ChainEnd(network.GenesisHash, 0, network.Genesis.Header.Timestamp, network.Genesis.Header.Difficulty);
        while (end.Height < 7)
        {
            var block = SealedBlocks.Bare(network, end, files.Keys[end.Height % sealers], end.Timestamp + 1, carried: null);
            blocks.Add(block.Bytes.ToArray());
            end = end.After(block);
        }

        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, files.Network) { Trust = "Trusted=127.9.0.1" });
        var (grains, first) = (node.Services.GetRequiredService<IGrainFactory>(), new BlockBatchBuilder());
        first.Add(blocks[0]);
        await grains.GetGrain<IChainGrain>(0).Append(first.Build());

        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var served = new ServedChain([network.Genesis.Bytes.ToArray(), .. blocks]) { Parameters = network };
        var script = new PeerScript(IPAddress.Parse("127.9.0.1"), served) { BeforeBlock = at => at > 2 ? held.Task : Task.CompletedTask };
        await using var peer = await ChainPeer.Connect(script, node.Ports.Gateway);
        try
        {
            await Eventually.Passes(async () =>
            {
                var status = await grains.GetGrain<ISyncGrain>(0).GetStatus();
                Assert.Equal((2, 7, missing), (status.Height, status.HeaderHeight, status.MissingBlocks));
            });
        }
        finally
        {
            held.SetResult();
        }
    }

    [Fact, UnsupportedOSPlatform("windows")]
    public async Task A_reader_that_is_cut_off_answers_only_for_an_id_that_is_decided()
    {
        const string Reason = "the node is not in contact with its network";
        await using var network = new RelayedNetwork(nodes: 2, all => all with { Sealers = [all.Sealers[0]], Quorum = 1 });
        await network.Start(0, 1);
        var (key, payee) = (network.Files.Keys[0], new Payee(network.Files.Keys[1].Address, 1000));
        using var sealer = new NodeApi(Browser.At(network[0]), token: null, TimeProvider.System);
        using var wallet = new BloomWallet(sealer, key);
        using var reader = new ApiClient(Browser.At(network[1]));
        await using var client = await Bloom.Connect(network[1]);
        await wallet.Pay("early", payee);
        await Eventually.Passes(async () => Assert.Equal(("paid", "unknown"), (await StateOf("early"), await StateOf("late"))));

        network.Divide();
        await network.Links.Single().Reset();
        await network.AwaitReason(1, Reason);
        await wallet.Pay("late", payee);

        Assert.Equal(("paid", OrderState.Paid), (await StateOf("early"), (await client.Node.FindOrder(key.Address, "early")).State));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await reader.Status(HttpMethod.Get, $"addresses/{key.Address}/order?id=late"));
        Assert.Equal(Reason, (await Assert.ThrowsAsync<NodeException>(() => client.Node.FindOrder(key.Address, "late"))).Message);

        async Task<string> StateOf(string id) =>
            (await reader.Get($"addresses/{key.Address}/order?id={id}", ApiJson.Default.OrderStatusFacts)).State;
    }

    [Fact, UnsupportedOSPlatform("windows")]
    public async Task A_reader_that_is_cut_off_says_so_everywhere_and_its_followers_get_only_new_payments()
    {
        const string Reason = "the node is not in contact with its network";
        using var limit = new CancellationTokenSource(2 * Eventually.Limit);
        await using var network = new RelayedNetwork(nodes: 2, all => all with { Sealers = [all.Sealers[0]], Quorum = 1 });
        await network.Start(0, 1);
        await network.Pay(0, 1);
        var (old, later) = (network.Rivals().Y, network.Rivals().Y);
        using var api = new NodeApi(new Uri($"http://{network[1].Ports.HttpEndpoint}"), token: null, TimeProvider.System);
        await Eventually.True("the reader is current", async () => !await Bloom.WarnsOfLag(network[1], "tip"));
        using var events = new StreamReader(await api.Open("events", limit.Token));

        network.Divide();
        await network.Links.Single().Reset();
        await network.AwaitReason(1, Reason);
        await ReadUntil($": behind: {Reason}");
        var sealedAt = DateTimeOffset.Parse((await network.Seal(0, old)).Time!, CultureInfo.InvariantCulture);
        await network.AwaitFinal([0], old);
        Assert.False(await Bloom.WarnsOfLag(network[0], "tip"));   // the only sealer needs no peer
        Assert.Equal(2, (await Bloom.RunWithLag(network[1], "balance", $"{network.Files.Keys[1].Address}")).Code);
        Assert.Equal(2, (await Bloom.RunWithLag(network[1], "history", $"{network.Files.Keys[1].Address}", "--statement")).Code);
        Assert.True(await Bloom.WarnsOfLag(network[1], "block", "99"));
        Assert.True(await Bloom.WarnsOfLag(network[1], "events", "--count", "1", "--after", $"{new EventPosition(Guid.NewGuid(), 0)}"));
        var unknown = await Assert.ThrowsAsync<NodeException>(() => api.Open($"transactions/{old.Id}", limit.Token));
        Assert.Equal((HttpStatusCode.NotFound, Reason, 0), (unknown.Status, api.WhyNotCurrent, api.BlocksBehind));

        await Eventually.True("the payment is old", () => TimeProvider.System.GetUtcNow() > sealedAt.AddSeconds(1));
        using var follower = new NodeApi(api.Address, token: null, TimeProvider.System);
        var first = follower.FollowPayments(network.Files.Keys[1].Address, null, limit.Token).FirstAsync(limit.Token).AsTask();
        await Eventually.True("the stream is open", () => follower.WhyNotCurrent == Reason);
        await network.Seal(0, later);
        await network.AwaitFinal([0], later);

        // A wallet gives the reader a payment for an id that it does not know.
        var key = network.Files.Keys[0];
        using var sealer = new NodeApi(new Uri($"http://{network[0].Ports.HttpEndpoint}"), token: null, TimeProvider.System);
        using BloomWallet atSealer = new(sealer, key), atReader = new(api, key);
        var order = new WalletOrder(new Payee(key.Address, 1000));
        await atSealer.Send("order", order, TimeSpan.Zero, limit.Token);
        Assert.False((await atReader.Send("order", order, TimeSpan.Zero, limit.Token)).IsFinal);

        network.Divide(network.All);
        Assert.Equal($"{later.Id}:0", (await first).Output);
        await Eventually.True("the reader is current again", async () => !await Bloom.WarnsOfLag(network[1], "tip"));
        await ReadUntil(": current");

        async Task ReadUntil(string wanted)
        {
            while (await events.ReadLineAsync(limit.Token) is var line && line != wanted) Assert.NotNull(line);
        }
    }
}
