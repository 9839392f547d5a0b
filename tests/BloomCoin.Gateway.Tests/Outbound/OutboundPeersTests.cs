using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Tests.Members;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Outbound;
using BloomCoin.Testing;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Tests.Outbound;

/// <summary>One pass of the search for peers, without a silo and with a scripted address book.</summary>
public sealed class OutboundPeersTests : IDisposable
{
    private readonly SessionContext _gateway = new(ChainParameters.Sealed(KeyedNetwork.Open), trusted: TrustedNetworks.Loopback);

    public void Dispose() => _gateway.Dispose();

    [Fact]   // regression: the address was neither in progress nor recorded as failed yet, so it was dialled again without a delay
    public async Task An_address_whose_dial_fails_during_a_search_is_excluded_from_that_search()
    {
        using var nobody = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        nobody.Bind(new IPEndPoint(IPAddress.Loopback, 0));   // bound but not listening, so connections are refused
        var dead = (IPEndPoint)nobody.LocalEndPoint!;
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isLeftAlone = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _gateway.Book.OnFailed = _ => failed.TrySetResult();
        _gateway.Book.BeforeStatistics = () => failed.Task;
        _gateway.Book.Choose = query =>
        {
            var isExcluded = query.Excluded.Contains(dead);
            if (failed.Task.IsCompleted) isLeftAlone.TrySetResult(isExcluded);
            return isExcluded ? [] : [dead];
        };

        using var stopping = new CancellationTokenSource();
        var running = Make().Run(stopping.Token);
        Assert.True(await isLeftAlone.Task.WithinLimit());
        await stopping.CancelAsync();
        await running;
    }

    [Fact]
    public async Task Of_two_addresses_the_one_with_the_better_record_is_dialled()
    {
        using Socket worse = Listen(), better = Listen();
        IPEndPoint[] both = [(IPEndPoint)worse.LocalEndPoint!, (IPEndPoint)better.LocalEndPoint!];
        _gateway.Peers.Delivered[PeerAddress.KeyOf(both[1])] = 5;
        _gateway.Book.Choose = query => query.Excluded.Length > 0 ? [] : both;

        using var stopping = new CancellationTokenSource();
        var running = Make().Run(stopping.Token);
        using (await better.AcceptAsync(TestContext.Current.CancellationToken).AsTask().WithinLimit())
            Assert.False(worse.Poll(TimeSpan.Zero, SelectMode.SelectRead));
        await stopping.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_node_without_peers_dials_its_seed_although_the_book_has_many_addresses()
    {
        using var seed = Listen();
        _gateway.Book.Known = 24;
        _gateway.Book.Choose = _ => [];

        using var stopping = new CancellationTokenSource();
        var running = Make($"{seed.LocalEndPoint}").Run(stopping.Token);
        using (var dialled = await seed.AcceptAsync(TestContext.Current.CancellationToken).AsTask().WithinLimit())
            Assert.True(dialled.Connected);
        await stopping.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_seed_is_dialled_as_often_as_a_configured_peer_however_long_it_has_failed()
    {
        const int Refusals = 10;   // after eight, another address would wait for at least a minute
        using var seed = new ClosedPort();
        var (failures, searches) = (0, 0);
        _gateway.Book.Known = 24;
        _gateway.Book.OnFailed = _ => Interlocked.Increment(ref failures);
        _gateway.Book.Choose = _ =>
        {
            Interlocked.Increment(ref searches);
            return [];
        };

        using var stopping = new CancellationTokenSource();
        var running = Make($"{seed}").Run(stopping.Token);
        await Eventually.True("the first dial fails", () => Volatile.Read(ref failures) > 0);
        while (Volatile.Read(ref failures) is < Refusals and var failed)
        {
            // The wait begins with the first search that starts after the failure.
            var searched = Volatile.Read(ref searches);
            await _gateway.Time.RunUntil("the wait has begun", () => Volatile.Read(ref searches) > searched + 1 || IsDialledAgain());
            _gateway.Time.Advance(ReconnectBackoff.LongestForConfigured);
            await Eventually.True($"dial {failed} is followed by another", IsDialledAgain);

            bool IsDialledAgain() => Volatile.Read(ref failures) > failed;
        }

        await stopping.CancelAsync();
        await running;
    }

    private static Socket Listen()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen();
        return socket;
    }

    private OutboundPeers Make(params string[] seeds)
    {
        var pace = new OutboundPace(TimeSpan.FromHours(1)) { FeelerEvery = TimeSpan.FromHours(1), AskWhileLacking = TimeSpan.Zero };
        return new OutboundPeers(
            _gateway.Context,
            _gateway.Sessions,
            new SessionHost(_gateway.Context, _gateway.Sessions, _gateway.Messages, _gateway.Admission, _gateway.Bans),
            _gateway.Admission,
            _gateway.Bans,
            _gateway.Addresses,
            Options.Create(new GatewayOptions { Seeds = seeds }),
            ChainParameters.Devnet,
            new OutboundSettings { Pace = pace, SeedsAfter = TimeSpan.Zero });
    }
}
