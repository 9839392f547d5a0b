using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Listening;

/// <summary>
/// internals/scenarios 24, over real connections: a thousand new connections do not displace the honest peers. The networks are subnets of 127.0.0.0/8.
/// </summary>
[Trait("Needs", "Time")]
public sealed class FloodTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Room = 60;
    private const int Honest = 30;

    private readonly List<ScriptedPeer> _crowd = [];
    private readonly List<ScriptedPeer> _honest = [];
    private GatewayCluster _cluster = null!;

    private ClusterGateway Gateway => _cluster.Gateways[0];

    public async ValueTask InitializeAsync()
    {
        _cluster = await GatewayCluster.Start(new GatewayOptions
        {
            Listen = "127.0.0.1:0",
            MaxConnections = Room,
            Trusted = "",
        });
        for (var network = 1; network <= Honest; network++)
        {
            _honest.Add(await Gateway.Establish($"127.{network}.0.1"));
            Age();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in _honest.Concat(_crowd)) peer.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]   // at most 8 pending handshakes per network, so that the listener keeps accepting
    public async Task A_thousand_silent_connections_of_one_network_get_8_slots_and_delay_no_honest_peer()
    {
        await using var watching = Watch();
        for (var host = 0; host < 1000; host++)
        {
            _crowd.Add(await ScriptedPeer.Connect(Gateway.EndPoint, from: $"127.200.{host / 250}.{(host % 250) + 1}"));
            Assert.InRange(Gateway.Admission.Handshakes, 0, PendingHandshakes.MaxPerNetwork);
            if (host % 25 == 0) await watching.ExpectAnswer();
        }

        await Eventually.Passes(() => Assert.Equal((992, 8), (Refused(), Gateway.Admission.Handshakes)));
        Assert.Equal(992, Gateway.Admission.Refusals[AdmissionRefusal.PendingHandshakes]);
        await ExpectHonest(watching);
        for (var network = 201; network < 203; network++) _honest.Add(await Gateway.Establish($"127.{network}.0.1"));
    }

    [Fact]
    public async Task A_thousand_peers_of_one_network_get_a_quarter_at_most_and_evict_nobody()
    {
        await using var watching = Watch();
        for (var host = 0; host < 1000; host++)
        {
            await ComeAndTalk($"127.200.{host / 250}.{(host % 250) + 1}");
            Assert.InRange(Gateway.Admission.Handshakes, 0, PendingHandshakes.MaxPerNetwork);
            if (host % 25 == 0) await watching.ExpectAnswer();
        }

        await Eventually.True("all other connections are refused", () => Refused() == 990);
        await Eventually.Passes(() => Assert.Equal(
            10, Gateway.Sessions.All.Count(session => session.Connection.Remote.Address.GetAddressBytes()[1] == 200)));
        Assert.Equal(0, Gateway.Admission.Evicted);
        await ExpectHonest(watching);
    }

    [Fact]   // the eviction rule: the youngest unprotected peer of the largest network
    public async Task A_thousand_peers_of_200_networks_evict_each_other_and_no_older_or_useful_peer()
    {
        await using var watching = Watch();
        for (var number = 0; number < 500; number++) await Join(number);
        await UntilAllBut(Room - Honest, of: 500);

        // This peer connects last, from an ordinary network, when the gateway is full. The block that it sends protects it from eviction.
        var late = await Gateway.Establish("127.250.0.1");
        _honest.Add(late);
        await late.Send(Wire.Block(ReferenceChain.Block(1)));
        await Eventually.True("the block is recorded for its sender", () => Gateway.SessionOf(late)?.Merits.LastBlock > 0);

        for (var number = 500; number < 1000; number++) await Join(number);
        await UntilAllBut(Room - Honest, of: 1001);
        Assert.Equal(Room, Gateway.Admission.Connections);
        await ExpectHonest(watching);

        async Task Join(int number)
        {
            await ComeAndTalk($"127.{40 + (number % 200)}.0.{(number / 200) + 1}");
            if (number % 25 == 0) await watching.ExpectAnswer();
        }
    }

    private Task UntilAllBut(int stay, int of) =>
        Eventually.True("all other connections are refused or evicted", () => Refused() + Gateway.Admission.Evicted == of - stay);

    /// <summary>Makes the present connections older than the next one.</summary>
    private void Age() => _cluster.Time.Advance(TimeSpan.FromMilliseconds(1));

    private long Refused() => Enum.GetValues<AdmissionRefusal>().Sum(reason => Gateway.Admission.Refusals[reason]);

    /// <summary>Connects and sends VERSION and VERACK, whether the gateway accepts the connection or not.</summary>
    private async Task ComeAndTalk(string from)
    {
        var peer = await ScriptedPeer.Connect(Gateway.EndPoint, from: from);
        _crowd.Add(peer);
        Age();
        await peer.SendInVain(Wire.Version(), Wire.Verack());
    }

    /// <summary>Checks that the first honest peer gets each answer for as long as the flood lasts.</summary>
    private HonestWitness Watch()
    {
        var nonce = 0UL;
        return new HonestWitness(() => _honest[0].ExpectAnswerAmongOthers(++nonce), time: _cluster.Time);
    }

    private async Task ExpectHonest(HonestWitness watching)
    {
        output.WriteLine($"the longest of {watching.Answers} answers to a PING took {watching.Slowest.TotalMilliseconds:0} ms");
        foreach (var peer in _honest.Skip(1)) await peer.ExpectAnswerAmongOthers();
        Assert.All(_honest, peer => Assert.NotNull(Gateway.SessionOf(peer)));
    }
}
