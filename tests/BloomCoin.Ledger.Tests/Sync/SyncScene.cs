using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Sync;
using BloomCoin.Ledger.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>The sync coordinator with scripted peers, a chain in memory and a fake clock, without a silo and without other threads.</summary>
internal sealed class SyncScene(TestBranch held)
{
    private static readonly SiloAddress Gateway = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 1), 1);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private PumpedScheduler _turns = new();
    private readonly Dictionary<string, ScenePeer> _peers = [];
    private readonly Dictionary<string, SyncPeer> _named = [];
    private SyncCoordinator? _coordinator;
    private Task _run = Task.CompletedTask;
    private TimeSpan _sinceHeartbeat;

    public FakeTimeProvider Time { get; } = new(new DateTimeOffset(2026, 11, 24, 0, 0, 0, TimeSpan.Zero));

    public MemoryChain Chain { get; } = new(held);

    /// <summary>The exceptions of failed runs.</summary>
    public List<Exception> Failures { get; } = [];

    /// <summary>The time that has passed on the fake clock.</summary>
    public TimeSpan Passed { get; private set; }

    /// <summary>The coordinator, from the first tick on.</summary>
    public SyncCoordinator Coordinator => _coordinator!;

    public bool IsRunning => !_run.IsCompleted;

    public ScenePeer Connect(ScriptedPeer script, uint claims, Hash256? announced = null, bool isChosen = false)
    {
        var peer = new ScenePeer(script, Time);
        _peers[script.Key] = peer;
        _named[script.Key] = new SyncPeer(script.Key, script.Connection, claims, announced) { IsChosen = isChosen };
        return peer;
    }

    /// <summary>Ends a connection: its gateway no longer reports it, and the requests in flight fail.</summary>
    public void Lose(ScenePeer peer)
    {
        _named.Remove(peer.Script.Key);
        peer.Lose();
    }

    /// <summary>Simulates the death of the coordinator's silo: its run stops, and a new coordinator starts with the next report.</summary>
    public void LoseCoordinator() => (_coordinator, _run, _turns) = (null, Task.CompletedTask, new PumpedScheduler());

    /// <summary>Advances the clock in ticks, with a report every two seconds, until a condition holds.</summary>
    public void Until(Func<bool> condition, TimeSpan within)
    {
        var end = Passed + within;
        Heartbeat();
        while (!condition())
        {
            Assert.True(Passed < end, $"not within {within}: the tip is {Chain.Tip.Height}, {_coordinator!.Status(IsRunning)}");
            Step();
        }
    }

    public void UntilTip(Hash256 tip, double withinSeconds) => Until(() => Chain.Tip.Hash == tip, TimeSpan.FromSeconds(withinSeconds));

    public void Pass(TimeSpan time)
    {
        var end = Passed + time;
        Heartbeat();
        while (Passed < end) Step();
    }

    private void Step()
    {
        Time.Advance(Tick);
        Passed += Tick;
        _sinceHeartbeat += Tick;
        _turns.Pump();
        if (_sinceHeartbeat >= TimeSpan.FromSeconds(2)) Heartbeat();
    }

    private void Heartbeat()
    {
        _sinceHeartbeat = TimeSpan.Zero;
        _coordinator ??= new SyncCoordinator(key => _peers[key], Chain, Chain, TestBranch.Parameters, Time, NullLogger.Instance);
        foreach (var key in _peers.Where(peer => peer.Value.Verdict is not null).Select(peer => peer.Key)) _named.Remove(key);
        _coordinator.Update(new GatewayPeers(Gateway, [.. _named.Values]));
        if (_run.Exception?.InnerException is { } failure) Failures.Add(failure);
        var coordinator = _coordinator;
        if (_run.IsCompleted) _run = _turns.Start(() => coordinator.Run(CancellationToken.None));
        _turns.Pump();
    }
}
