using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Bans;

/// <summary>
/// spec/wire-protocol 7.2 and internals/scenarios 24, over real sockets: a ban closes the address's connections and refuses new ones from any port until
/// it ends.
/// </summary>
public sealed class BanTests : IAsyncLifetime
{
    private static readonly GatewayOptions Options = new() { Listen = "0.0.0.0:0", Trusted = "" };

    private GatewayCluster _gateway = null!;

    public async ValueTask InitializeAsync() => _gateway = await GatewayCluster.Start(
        ChainParameters.Mainnet, Options, new GossipOptions());

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task A_manual_ban_closes_and_refuses_connections_of_that_address_only()
    {
        await using var honest = await _gateway.Witness("127.1.0.1");
        using var banned = await Establish("127.2.0.1");
        using var twin = await Establish("127.2.0.1");
        await Of("127.2.0.1").Ban(TimeSpan.FromHours(1), "too loud");

        await banned.ExpectClose();
        await twin.ExpectClose();
        Assert.Equal(DisconnectReason.Banned, await _gateway.Events.EndOf(banned.Key));
        await ExpectRefusal("127.2.0.1");

        await Of("127.2.0.1").Unban();
        await Eventually.True("the address is served again", () => IsServed("127.2.0.1"));
    }

    [Fact]   // each violation costs 0.3: three leave a score of 0.1, the fourth bans
    public async Task Repeated_violations_ban_the_address_on_every_port()
    {
        await using var honest = await _gateway.Witness("127.1.0.1");
        for (var violation = 0; violation < 4; violation++)
        {
            using var peer = await Establish("127.3.0.1");
            await peer.Send([[1, 2, 3, 4]]);   // no magic
            await peer.ExpectClose();
            Assert.Equal(DisconnectReason.ProtocolViolation, await _gateway.Events.EndOf(peer.Key));
            if (violation != 2) continue;
            await Eventually.True("three violations count", async () => (await Of("127.3.0.1").GetReputation()).Score < 0.2);
            Assert.Null((await Of("127.3.0.1").GetReputation()).Ban);
        }

        await Eventually.True("the banned address is refused", async () => !await IsServed("127.3.0.1"));
        await ExpectRefusal("127.3.0.1");
        var reputation = await Of("127.3.0.1").GetReputation();
        Assert.EndsWith("last for ProtocolViolation: WrongMagic", reputation.Ban!.Reason, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_violation_before_the_handshake_counts_for_the_address()
    {
        using var peer = await ScriptedPeer.Connect(At("127.4.0.1"), from: "127.4.0.1");
        await peer.Send(Wire.Ping(1));
        await peer.ExpectClose();
        await Eventually.True("the score is 0.7", async () => (await Of("127.4.0.1").GetReputation()).Score is > 0.69 and < 0.71);
    }

    [Fact]   // the gateway requests headers on every new connection, so an unanswered request alone must not count
    [Trait("Needs", "Time")]
    public async Task A_hundred_short_connections_do_not_lower_the_score()
    {
        for (var visit = 0; visit < 100; visit++)
        {
            await Eventually.True(
                "the closed connections are gone", () => _gateway.Sessions.All.Count() < 5);   // one network may have 7 connections
            using var visitor = await ScriptedPeer.Establish(At("127.7.0.1"), from: "127.7.0.1", services: NodeServices.Blocks);
            if (visit < 50) await visitor.Send(Wire.GetAddr());   // the budget of one address is 100 a minute
            while (visit < 10 && (await visitor.Next()).Type != MessageType.GetHeaders)
            {
            }
        }

        // Violations are counted in order: when this last one is counted, all earlier events have been processed.
        using (var last = await Establish("127.7.0.1"))
        {
            await last.SendInVain([1, 2, 3, 4]);   // no magic
            await last.ExpectClose();
        }

        await Eventually.True("the violation has lowered the score", async () => (await Of("127.7.0.1").GetReputation()).Score < 1);
        Assert.InRange((await Of("127.7.0.1").GetReputation()).Score, 0.69, 0.71);
    }

    [Fact]   // spec/wire-protocol 7, disconnect: blocks are requested only from a peer that announced their headers
    [Trait("Needs", "Time")]
    public async Task A_peer_that_repeatedly_disconnects_on_block_requests_is_banned()
    {
        for (var visit = 0; visit < 10; visit++)
        {
            using var peer = await Establish("127.7.0.2");
            var connection = (await (await _gateway.GrainOf(peer)).GetState()).Connection!;
            var asked = _gateway.Gateway.RequestBlocks(connection.Connection, new BlockRequest(ReferenceChain.Hash(5), 1000));
            while ((await peer.Next()).Type != MessageType.GetBlocks)
            {
            }

            peer.Dispose();
            await Assert.ThrowsAsync<PeerUnavailableException>(() => asked);
        }

        await Eventually.True("the address is banned", async () => (await Of("127.7.0.2").GetReputation()).Ban is not null);
    }

    [Fact]   // internals/scenarios 25: bans survive a restart
    [Trait("Needs", "Time")]
    public async Task A_ban_survives_a_kill()
    {
        await Of("127.5.0.1").Ban(TimeSpan.FromHours(1), "too loud");
        _gateway = await _gateway.Kill(Options);
        await ExpectRefusal("127.5.0.1");
        using var other = await Establish("127.6.0.1");
        await other.ExpectAnswerToPing();
    }

    private IPEndPoint At(string address) => new(IPAddress.Parse(address), _gateway.EndPoint.Port);

    private Task<ScriptedPeer> Establish(string address) => ScriptedPeer.Establish(At(address), from: address);

    private IReputationGrain Of(string address) => _gateway.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(address));

    private async Task ExpectRefusal(string address) => Assert.False(await IsServed(address));

    private async Task<bool> IsServed(string address)
    {
        try
        {
            using var peer = await ScriptedPeer.Connect(At(address), from: address);
            await peer.SendInVain(Wire.Version());
            return await peer.IsAnswered();
        }
        catch (SocketException)
        {
            return false;   // the gateway refused the connection before it was established
        }
    }
}
