using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using BloomCoin.Testing.Processes;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Tests.Listening;

/// <summary>What a gateway tells the operator about its peers. The operator trusts 127.1.0.0/16; other addresses are strangers.</summary>
public sealed class PeerConditionsTests : IAsyncDisposable
{
    private readonly SessionContext _gateway = new(ChainParameters.Devnet, trusted: TrustedNetworks.Parse("127.1.0.0/16"));
    private readonly SiloConditions _conditions;
    private readonly CancellationTokenSource _stopping = new();
    private ConfiguredPeers _configured = null!;
    private OutboundPeers _outbound = null!;
    private Task _dialling = Task.CompletedTask;

    public PeerConditionsTests() => _conditions = new SiloConditions(_gateway.Time);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        foreach (var session in _gateway.Sessions.All) session.Connection.Close(DisconnectReason.ShuttingDown, "the test ends");
        await _dialling;
        _stopping.Dispose();
        await _gateway.DisposeAsync();
    }

    [Theory]
    [InlineData(60, "the clock of this machine is 60 s behind 3 of 3 peers, whose blocks it refuses: set the clock (NTP)")]
    [InlineData(-7200, "the clock of this machine is 2 hours ahead of 3 of 3 peers, which refuse its blocks: set the clock (NTP)")]
    [InlineData(15, null)]   // such blocks are accepted
    public async Task A_clock_that_differs_from_those_of_the_peers_is_reported(int lead, string? expected)
    {
        var conditions = Make();
        for (var peer = 1; peer <= 3; peer++) await Connect($"127.1.0.{peer}", lead);
        conditions.Beat();
        Assert.Equal(expected, TextOf(ConditionKind.ClockDiffers));
    }

    [Fact]
    public async Task Strangers_cannot_cast_doubt_on_the_clock()
    {
        var conditions = Make();
        for (var peer = 1; peer <= 5; peer++) await Connect($"127.{peer + 1}.0.1", lead: 60);
        conditions.Beat();
        Assert.Empty(_conditions.Active);
        await Connect("127.1.0.1", lead: 60);
        conditions.Beat();
        Assert.Empty(_conditions.Active);
        await Connect("127.1.0.2", lead: 60);
        conditions.Beat();
        Assert.StartsWith("the clock of this machine is 60 s behind 2 of 2 peers", TextOf(ConditionKind.ClockDiffers), StringComparison.Ordinal);
    }

    [Fact]   // the connections were made before the clock fell behind
    public async Task Blocks_from_the_future_are_a_sign_too()
    {
        var conditions = Make();
        for (var peer = 1; peer <= 2; peer++) await Connect($"127.1.0.{peer}", lead: 0);
        conditions.Beat();
        Assert.Empty(_conditions.Active);

        var header = ChainParameters.Devnet.Genesis.Header with { Timestamp = (uint)_gateway.Time.GetUtcNow().ToUnixTimeSeconds() + 40 };
        var bytes = new byte[BlockHeader.Length];
        header.Write(bytes);
        foreach (var peer in _gateway.Pairs)
        {
            await peer.Peer.Send(Wire.Headers(1, bytes));
            await peer.Peer.ExpectAnswerAmongOthers();
        }

        conditions.Beat();
        Assert.StartsWith("the clock of this machine is 40 s behind 2 of 2 peers", TextOf(ConditionKind.ClockDiffers), StringComparison.Ordinal);
    }

    [Theory]   // anybody can seal blocks with a key of its own
    [InlineData("127.1.0.1", null, false, true)]
    [InlineData("127.2.0.1", null, true, false)]
    [InlineData("127.2.0.1", "127.3.0.1", true, true)]
    [InlineData("127.2.0.1", "127.3.0.1", false, false)]
    public async Task One_trusted_or_two_outbound_peers_can_tell_that_the_definition_is_outdated(string first, string? second, bool outbound, bool isTold)
    {
        var conditions = Make();
        using var sealer = PrivateKey.Generate();
        var (network, genesis) = (ChainParameters.Devnet, ChainParameters.Devnet.Genesis.Header);
        var block = SealedBlocks.Next(network, new(network.GenesisHash, 899, genesis.Timestamp, genesis.Difficulty), sealer, genesis.Timestamp + 5);
        _gateway.Chain.Judge = _ => Task.FromResult<RefusalKind?>(RefusalKind.UnknownSealer);
        foreach (var address in (string?[])[first, second])
        {
            if (address is null) continue;
            var peer = await SessionPair.Establish(_gateway, from: address, outbound: outbound);
            await peer.Peer.Send(Wire.Block(block.Bytes.Span));
            if (peer.Session.Rank.IsChosen()) await peer.Peer.ExpectAnswerAmongOthers();
            else Assert.Equal(DisconnectReason.InvalidBlock, (await peer.Ended).Reason);
        }

        conditions.Beat();
        Assert.Equal(
            isTold ? $"blocks of other nodes are sealed by {$"{sealer.Address}"[..8]}..., which is no sealer at height 900 in this node's "
                + "definition: get the new file (bloom network export)" : null,
            TextOf(ConditionKind.DefinitionOutdated));
        Assert.Equal(_gateway.Pairs.Any(peer => peer.Session.Rank.IsChosen()), _gateway.Peers.Notes.IsEmpty);
    }

    [Fact]
    public async Task A_configured_peer_is_reported_until_it_is_connected()
    {
        var port = ReservedPorts.TakeEndPoint();
        var conditions = Make(new GatewayOptions { Connect = [port] });
        await Eventually.True("the peer is dialled", () => _configured.Missing.Any());
        conditions.Beat();
        Assert.Empty(_conditions.Active);   // it may just be restarting
        _gateway.Time.Advance(TimeSpan.FromMinutes(2));
        conditions.Beat();
        Assert.Equal($"configured peer {port} cannot be reached for 2 minutes: connection refused", TextOf(ConditionKind.PeerUnreachable));

        using var listener = new ScriptedListener(port);
        var accepted = listener.AcceptAndEstablish();
        await _gateway.Time.RunUntil("the peer is connected", () => !_configured.Missing.Any(), TimeSpan.FromSeconds(1));
        conditions.Beat();
        Assert.Empty(_conditions.Active);

        (await accepted).Dispose();
        await Eventually.True("the end of the connection is noticed", () => _configured.Missing.Any());
        _gateway.Time.Advance(TimeSpan.FromSeconds(30));
        conditions.Beat();
        Assert.StartsWith($"configured peer {port} cannot be reached for 30 s: ", TextOf(ConditionKind.PeerUnreachable), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operators_ban_holds_for_a_configured_peer_and_is_named()
    {
        using var listener = new ScriptedListener();
        var conditions = Make(new GatewayOptions { Connect = [listener.EndPoint] });
        using var peer = await listener.AcceptAndEstablish();
        var (account, now) = ($"{IPEndPoint.Parse(listener.EndPoint).Address}", _gateway.Time.GetUtcNow());
        _gateway.Bans.Take(new BanNews(default!, IsWhole: true, Bans: [new(account, now, now.AddDays(1), "", IsManual: true)], Lifted: []));

        await _gateway.Time.RunUntil(
            "the ban is named",
            () =>
            {
                conditions.Beat();
                return TextOf(ConditionKind.PeerUnreachable)?.EndsWith(BanView.ByOperator, StringComparison.Ordinal) == true;
            },
            TimeSpan.FromSeconds(5));
        Assert.Empty(_gateway.Sessions.All);

        _gateway.Bans.Take(new BanNews(default!, IsWhole: true, Bans: [], Lifted: []));
        using var again = await _gateway.Time.RunUntil(listener.AcceptAndEstablish(), TimeSpan.FromSeconds(1));
    }

    [Theory, InlineData(false), InlineData(true)]   // the ban can come while the socket connects
    public async Task Only_bloom_connect_overrides_an_operators_ban(bool overridesBan)
    {
        using var listener = new ScriptedListener();
        var (address, now) = (IPEndPoint.Parse(listener.EndPoint), _gateway.Time.GetUtcNow());
        var socket = await Dialer.Dial(address, _gateway.Time, _stopping.Token);
        AddressBan ban = new($"{address.Address}", now, now.AddDays(1), "", IsManual: true);
        _gateway.Bans.Take(new BanNews(default!, IsWhole: true, Bans: [ban], Lifted: []));

        var held = new SessionHost(_gateway.Context, _gateway.Sessions, _gateway.Messages, _gateway.Admission, _gateway.Bans)
            .HoldOutbound(socket, overridesBan: overridesBan, stopping: _stopping.Token);
        if (overridesBan) (await listener.AcceptAndEstablish()).Dispose();

        Assert.Equal(overridesBan ? DisconnectReason.RemoteClosed : DisconnectReason.Banned, (await held.WithinLimit()).Reason);
    }

    [Fact]
    public async Task A_configured_peer_of_another_network_is_reported_at_once()
    {
        using var listener = new ScriptedListener();
        var conditions = Make(new GatewayOptions { Connect = [listener.EndPoint] });
        using var peer = await listener.Accept();
        await peer.Expect(MessageType.Version);
        await peer.Send(Wire.Version(genesisHash: ChainParameters.Mainnet.GenesisHash.ToArray()));
        await Eventually.True("the peer is refused", () => _configured.Missing.Any());
        conditions.Beat();
        Assert.Equal(
            $"configured peer {listener.EndPoint} belongs to another network: this node is on devnet with the genesis hash {ChainParameters.Devnet.GenesisHash}, "
            + $"the peer on a network with {ChainParameters.Mainnet.GenesisHash}",
            TextOf(ConditionKind.PeerUnreachable));
    }

    [Fact]
    public async Task Seeds_are_reported_while_the_node_has_no_peer_but_strangers()
    {
        var port = ReservedPorts.TakeEndPoint();
        _gateway.Book.Choose = query => _gateway.Book.Heard.IsEmpty || query.Excluded.Length > 0 ? [] : [IPEndPoint.Parse(port)];
        var conditions = Make(new GatewayOptions { Seeds = [port] });
        await Eventually.True("the seed is dialled", () => _outbound.Seeds.Missing.Any());
        _gateway.Time.Advance(TimeSpan.FromMinutes(2));
        conditions.Beat();
        Assert.Equal($"seed {port} cannot be reached for 2 minutes: connection refused", TextOf(ConditionKind.PeerUnreachable));
        await Connect("127.9.0.1", lead: 0);
        conditions.Beat();
        Assert.NotNull(TextOf(ConditionKind.PeerUnreachable));
        await Connect("127.1.0.1", lead: 0);
        conditions.Beat();
        Assert.Empty(_conditions.Active);
    }

    [Fact]
    public async Task A_peer_that_closes_during_the_handshake_is_reported_with_the_likely_causes()
    {
        using var listener = new ScriptedListener();
        Make(new GatewayOptions { Connect = [listener.EndPoint] });
        (await listener.Accept()).Dispose();
        await Eventually.True("the attempt has failed", () => _configured.Missing.Any());
        Assert.Contains("may be full or have banned this node", Assert.Single(_configured.Missing).Cause.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_seed_that_is_never_dialled_is_named_with_the_reason()
    {
        var seed = ReservedPorts.TakeEndPoint();
        var conditions = Make(new GatewayOptions { Seeds = [seed], AllowPrivateAddresses = false });
        await Eventually.True("the seed is resolved", () => !_gateway.Book.Heard.IsEmpty);
        _gateway.Time.Advance(PeerConditions.MissingTimeout);
        conditions.Beat();
        Assert.Equal(
            $"seed {seed} is never dialled, because it is private, and Bloom:Gateway:AllowPrivateAddresses is false",
            TextOf(ConditionKind.PeerUnreachable));
        await Connect("127.1.0.1", lead: 0);
        conditions.Beat();
        Assert.Empty(_conditions.Active);
    }

    [Theory, InlineData("10.0.0.{0}:1"), InlineData("8.1.2.{0}:1"), InlineData("8.1.2.3:{0}")]   // no socket is involved
    public void Strangers_that_the_share_of_their_network_keeps_out_need_no_operator(string pattern)
    {
        var conditions = Make();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            for (var number = 1; number <= 40; number++)
                _gateway.Admission.Admit(IPEndPoint.Parse(pattern.Replace("{0}", $"{number}", StringComparison.Ordinal)))?.Establish();
            _gateway.Time.Advance(LastingRefusals.Lasting);
        }

        conditions.Beat();
        Assert.InRange(_gateway.Admission.Connections, 1, 39);
        Assert.Empty(_conditions.Active);
    }

    [Fact]
    public void A_balancer_that_is_refused_again_and_again_is_named_with_the_rule_and_the_remedy()
    {
        var conditions = Make();
        for (var port = 1; port <= 40; port++) _gateway.Admission.Admit(IPEndPoint.Parse($"10.0.0.33:{port}"))?.Establish();
        _gateway.Time.Advance(LastingRefusals.Lasting);
        conditions.Beat();
        Assert.Empty(_conditions.Active);

        _gateway.Admission.Admit(IPEndPoint.Parse("10.0.0.33:41"))?.Dispose();
        conditions.Beat();
        Assert.Matches(
            "^this node keeps refusing 10.0.0.33, because .* share .*Bloom:Gateway:Trusted", TextOf(ConditionKind.PeerUnreachable));

        _gateway.Time.Advance(LastingRefusals.Forgotten);
        conditions.Beat();
        Assert.Empty(_conditions.Active);
    }

    [Fact]
    public async Task A_node_that_is_its_own_seed_misses_nobody()
    {
        var port = ReservedPorts.TakeEndPoint();
        var conditions = Make(new GatewayOptions { Seeds = [port] });
        await Eventually.True("the seed is resolved", () => !_gateway.Book.Heard.IsEmpty);
        await _stopping.CancelAsync();
        await _dialling;
        _outbound.Seeds.Failed(IPEndPoint.Parse(port), new CloseCause(DisconnectReason.RemoteClosed, "the balancer starts"));
        _gateway.Context.Cluster.Addresses.Meet(IPEndPoint.Parse(port));
        _gateway.Time.Advance(TimeSpan.FromMinutes(2));
        conditions.Beat();
        Assert.Empty(_conditions.Active);
    }

    [Theory, InlineData(ConditionKind.TooFewSealers), InlineData(ConditionKind.FinalityStalled)]
    [InlineData(ConditionKind.SealerNotVoting), InlineData(ConditionKind.SealerWaits)]
    public void The_operators_bans_are_named_while_they_last_and_a_node_is_missing(ConditionKind wait)
    {
        var (conditions, now) = (Make(), _gateway.Time.GetUtcNow());
        var bans = Enumerable.Range(1, 8).Select(n => new AddressBan($"10.0.0.{n}", now.AddSeconds(-n), now.AddHours(1), "", n > 1));
        _gateway.Bans.Take(new BanNews(default!, IsWhole: true, Bans: [.. bans], Lifted: []));
        conditions.Beat();
        Assert.Empty(_conditions.Active);

        _conditions.NoteElsewhere([wait]);
        conditions.Beat();
        Assert.Matches("^an operator has banned 10.0.0.2, .*, 10.0.0.6 and 2 more, .*bloom unban$", TextOf(ConditionKind.PeerUnreachable));
        _gateway.Time.Advance(TimeSpan.FromHours(1));
        conditions.Beat();
        Assert.Empty(_conditions.Active);
    }

    [Fact]
    public async Task The_ban_of_a_configured_peer_is_named_also_while_the_chain_waits_for_nobody()
    {
        var ban = new AddressBan("127.0.0.1", _gateway.Time.GetUtcNow(), _gateway.Time.GetUtcNow().AddHours(1), "", true);
        _gateway.Bans.Take(new BanNews(default!, IsWhole: true, Bans: [ban], Lifted: []));
        var conditions = Make(new GatewayOptions { Connect = [ReservedPorts.TakeEndPoint()] });
        await Eventually.True("the attempt has failed", () => _configured.Missing.Any());
        _gateway.Time.Advance(PeerConditions.MissingTimeout);
        conditions.Beat();
        Assert.StartsWith("an operator has banned 127.0.0.1", TextOf(ConditionKind.PeerUnreachable), StringComparison.Ordinal);
    }

    private async Task Connect(string from, int lead) =>
        await SessionPair.Establish(_gateway, from: from, time: _gateway.Time.GetUtcNow() + TimeSpan.FromSeconds(lead));

    /// <summary>Starts to dial, and creates the conditions of the gateway.</summary>
    private PeerConditions Make(GatewayOptions? options = null)
    {
        var settings = Options.Create(options ?? new GatewayOptions());
        var host = new SessionHost(_gateway.Context, _gateway.Sessions, _gateway.Messages, _gateway.Admission, _gateway.Bans);
        _configured = new ConfiguredPeers(_gateway.Context, _gateway.Sessions, host, _gateway.Bans, settings);
        _outbound = new OutboundPeers(
            _gateway.Context, _gateway.Sessions, host, _gateway.Admission, _gateway.Bans, _gateway.Addresses, settings, ChainParameters.Devnet, new OutboundSettings());
        if (options is not null) _dialling = Task.WhenAll(_configured.Run(_stopping.Token), _outbound.Run(_stopping.Token));
        return new PeerConditions(
            _gateway.Context, _gateway.Sessions, _gateway.Admission, _gateway.Blocks, _gateway.Votes, _configured, _outbound, _gateway.Bans,
            _conditions);
    }

    private string? TextOf(ConditionKind kind) => _conditions.Active.SingleOrDefault(condition => condition.Kind == kind)?.Text;
}
