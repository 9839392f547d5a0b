using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// Peers that dial the load balancer of an organisation and ask questions until they are disposed. When a connection ends, its peer dials again. Every
/// second peer leaves after each answer, so that somebody dials at any time.
/// </summary>
internal sealed class RehearsedPeers : IAsyncDisposable
{
    private const int Count = 8;

    /// <summary>
    /// The number of addresses, each in a network of its own. A peer dials from the one that was not used for the longest time: one network may have a
    /// quarter of the connections, and gateways hear of each other's connections late.
    /// </summary>
    private const int Addresses = 24;

    /// <summary>The pause after two questions of a peer. spec/wire-protocol 6.3 allows 100 PINGs a minute.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(700);

    private readonly IReadOnlyList<RehearsedPod> _gateways;
    private readonly ConcurrentQueue<IPAddress> _addresses;
    private readonly CancellationTokenSource _over = new();
    private readonly Task _running;
    private int _dials, _refused, _questions, _unanswered, _slowest;
    private string? _refusal;

    public RehearsedPeers(NetworkLab lab, IReadOnlyList<RehearsedPod> gateways)
    {
        _gateways = gateways;
        _addresses = new(Enumerable.Range(0, Addresses).Select(_ => IPAddress.Parse(lab.AddDistantAddress())));
        _running = Task.WhenAll(Enumerable.Range(0, Count).Select(number => Task.Run(() => Run(stays: number % 2 == 0))));
    }

    public int Dials => _dials;

    /// <summary>The number of dials that did not end in a connection with a complete handshake.</summary>
    public int Refused => _refused;

    public int Questions => _questions;

    /// <summary>The number of questions whose connection ended before the answer, or that had no answer within 30 s.</summary>
    public int Unanswered => _unanswered;

    public override string ToString() =>
        $"{Dials} dials, {Refused} refused {_refusal}; {Questions} questions, {Unanswered} unanswered, the slowest answer after {_slowest} ms";

    /// <summary>Lets the peers finish their questions.</summary>
    public async Task End()
    {
        await _over.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await End();
        _over.Dispose();
    }

    private async Task Run(bool stays)
    {
        while (!_over.IsCancellationRequested && _addresses.TryDequeue(out var address))
        {
            await using var peer = await Dial(address);
            for (var isOpen = peer is not null; isOpen; isOpen = stays && !peer!.Ended.IsCompleted && !_over.IsCancellationRequested)
            {
                await Ask(peer!.Ping);
                await Ask(() => peer.AskHeaders(0, 50));
                await Task.WhenAny(peer.Ended, Rest());
            }

            _addresses.Enqueue(address);
        }
    }

    private Task Rest() => Task.Delay(Pause, TimeProvider.System, _over.Token);

    private async Task<ChainPeer?> Dial(IPAddress from)
    {
        var balanced = _gateways.Where(gateway => gateway.IsBalanced).ToList();
        var gateway = balanced[Interlocked.Increment(ref _dials) % balanced.Count];
        try
        {
            var script = new PeerScript(from, new ServedChain()) { Node = gateway.Address, Services = NodeServices.None, Claims = 0 };
            return await ChainPeer.Connect(script, port: 8333);
        }
        catch (Exception exception) when (exception is SocketException or TimeoutException)
        {
            Interlocked.Increment(ref _refused);
            _refusal ??= $"{gateway.Name}: {exception.Message}";
            await Task.WhenAny(Rest());
            return null;
        }
    }

    private async Task Ask(Func<Task> question)
    {
        var start = TimeProvider.System.GetTimestamp();
        Interlocked.Increment(ref _questions);
        try
        {
            await question();
            var took = (int)TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
            for (var slowest = _slowest; took > slowest; slowest = _slowest) Interlocked.CompareExchange(ref _slowest, took, slowest);
        }
        catch (Exception exception) when (exception is SocketException or TimeoutException)
        {
            Interlocked.Increment(ref _unanswered);
        }
    }
}
