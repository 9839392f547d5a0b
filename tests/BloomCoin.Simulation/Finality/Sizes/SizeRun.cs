using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Sizes;

/// <summary>A network under steady payments, which loses as many sealers as may fail, and may get them back.</summary>
internal sealed class SizeRun : IDisposable
{
    private const int MaxPayments = 990, HeavyOutputs = 1_000;

    /// <summary>The seconds until all sealers have met, and from the fault until the pace must be as before.</summary>
    private const int Starting = 8, Settling = 10;

    /// <summary>The silence after which a gateway closes a connection between sealers. The simulation has no PING.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly SizeSetting _setting;
    private readonly World _world;
    private readonly Links _links;
    private readonly PrivateKey _payer;
    private readonly List<Machine> _nodes;
    private readonly Payers _payers;
    private readonly List<(Transaction Payment, double At)> _open = [];
    private readonly List<(double At, double Took)> _paid = [];
    private long _messages, _votes;
    private int _sealed;
    private bool _isCut, _isTimedOut;

    public SizeRun(SizeSetting setting, int seed)
    {
        (_setting, _world) = (setting, new World(seed, tellsStory: false));
        _payer = _world.NewKey();
        var keys = Enumerable.Range(0, setting.Sealers).Select(_ => _world.NewKey()).ToList();
        var file = new NetworkDefinition("many", (uint)World.Start.ToUnixTimeSeconds() - 60, 2, keys.ConvertAll(key => key.Address), [], [])
        {
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Payers.Coin, _payer.Address), MaxPayments)],
            Quorum = setting.Quorum,
            MinBlockTimeMs = setting.HasFastBlocks ? 200 : null,
            IdleTime = 300,
        };
        _links = new Links { Delay = (from, to, _) => DelayOf(from, to), OnMessage = Carries, OnSealed = _ => _sealed++ };
        _nodes = [.. keys.Select((key, number) => new Machine(_world, _links, number, key, file))];
        foreach (var node in _nodes)
        {
            var others = _nodes.Except([node]);
            node.Dials.AddRange(setting.Dials is { } count ? others.OrderBy(_ => _world.Random.Next()).Take(count) : others);
        }

        _payers = new Payers(_world, _payer, file.CreateGenesisTransaction()!);
        _nodes[0].Database.Written += _ => NoteFinal();
    }

    private List<Machine> Lost => _nodes[_setting.Quorum..];

    private StoreState Chain => _nodes[0].Database.State;

    private double Now => _world.Time.Elapsed.TotalSeconds;

    /// <summary>The seconds between two payments.</summary>
    private double Interval => _setting.HasFastBlocks ? 0.1 : 0.8;

    /// <summary>The seconds of one median: about twenty blocks.</summary>
    private double Window => 50 * Interval;

    /// <summary>The seconds for which the sealers are lost. Liars need some rounds to show their lasting cost.</summary>
    private double Outage => Math.Max(Settling + Window, _setting.Loss == Loss.Lying ? 90 : _setting.Returns ? 25 : 0);

    public SizeResult Run()
    {
        RunUntil(Starting);
        Pay(_setting.HasFastBlocks ? 1 : Window);   // the difficulty needs time to settle
        var (began, cost, lost) = (Now, MeasureCost(), Now);
        if (_setting.Loss != Loss.None) Lose();
        var (back, backAfter) = (Now, _setting.Returns ? Return() : (double?)null);
        if (!_world.Time.RunUntil(() => _open.Count == 0, TimeSpan.FromSeconds(Now + 60))) _world.Fail("payments stay open");
        var longest = _paid.Select(one => one.Took).DefaultIfEmpty().Max();
        return new SizeResult(_setting, cost, Median(began, lost) ?? double.NaN, Median(lost + Settling, back), longest)
        {
            BackAfter = backAfter,
            Orphans = _sealed - _nodes.Max(node => node.Database.State.Tip!.Height),
            Fault = _world.Fault,
        };
    }

    public void Dispose()
    {
        _payer.Dispose();
        _nodes.ForEach(node => node.Key.Dispose());
    }

    /// <summary>Counts from one sealed block to a later one, so that the votes of no block count in part.</summary>
    private BlockCost MeasureCost()
    {
        PayUntilSealed();
        (var first, _votes, _messages, _links.SignatureChecks) = (Chain.FinalHeight, 0, 0, 0);
        Pay(Window);
        PayUntilSealed();
        var shares = (double)_nodes.Count * (Chain.FinalHeight - first);
        var block = Chain.Tip!.Stored.Block;
        var commits = Chain.Quorums.Values.Select(quorum => quorum.ToArray().Length).DefaultIfEmpty().Average();
        var bytes = block.Bytes.Length - block.Transactions.Skip(1).Sum(payment => payment.Bytes.Length) + commits;
        return new BlockCost(_votes / shares, _messages / shares, _links.SignatureChecks / shares, bytes);

        void PayUntilSealed()
        {
            var before = _sealed;
            PayUntil(() => _sealed > before);
        }
    }

    private void Lose()
    {
        foreach (var node in Lost)
        {
            if (_setting.Loss == Loss.Killed) node.Stop();
            if (_setting.Loss == Loss.Paused) node.Pause(TimeSpan.FromSeconds(Outage), isDeclaredDead: false);
            node.SkipsTurns = _setting.Loss == Loss.Lying;
        }

        _isCut = _setting.Loss == Loss.CutOff;
        if (_setting.Loss is Loss.Paused or Loss.CutOff) _world.Time.Schedule(Timeout, TimeOut);
        Pay(Outage);
    }

    private void TimeOut()
    {
        _isTimedOut = true;
        foreach (var silo in _nodes[.._setting.Quorum].Select(node => node.Running).OfType<Silo>())
        {
            foreach (var link in silo.Connections.Where(link => link.Remote.Number >= _setting.Quorum))
                silo.Process.After(TimeSpan.Zero, () => link.Disconnect("it is silent"));
        }
    }

    /// <summary>Ends the fault, and returns the seconds until every sealer has sealed a final block.</summary>
    private double Return()
    {
        (var since, var height, _isCut, _isTimedOut) = (Now, Chain.FinalHeight, false, false);
        foreach (var node in Lost)
        {
            node.Start();
            node.SkipsTurns = false;
        }

        while (_world.Fault is null && CountSealers() < _nodes.Count) Pay(10 * Interval);
        return Now - since;

        int CountSealers() => Chain.Best.Take((height + 1)..(Chain.FinalHeight + 1)).DistinctBy(block => block.Stored.Block.Sealer).Count();
    }

    private void Pay(double seconds)
    {
        var end = Now + seconds;
        PayUntil(() => Now >= end);
    }

    /// <remarks>Evenly spaced payments would come in step with the blocks.</remarks>
    private void PayUntil(Func<bool> isDone)
    {
        do
        {
            if (_open.Count + _paid.Count == MaxPayments) _world.Fail($"the run has not ended after {MaxPayments} payments");
            if (_world.Fault is not null) return;
            _open.Add((_payers.PayMany(_nodes[0], _setting.IsHeavy ? HeavyOutputs : 1), Now));
        }
        while (!_world.Time.RunUntil(isDone, _world.Time.Elapsed + (_world.Between(0.5, 1.5) * Interval)));
    }

    private void RunUntil(double second) => _world.Time.RunUntil(() => false, TimeSpan.FromSeconds(second));

    private bool Crosses(int from, int to) => from < _setting.Quorum != to < _setting.Quorum;

    /// <summary>Gives each pair of sealers its own delay, from half of the longest one up to all of it.</summary>
    private TimeSpan? DelayOf(int from, int to) => _isTimedOut && Crosses(from, to) ? null : TimeSpan.FromMilliseconds(
        (Math.Max(from, to) >= _setting.Sealers - _setting.Distant ? 150 : 2) * (0.5 + ((from + 1) * (to + 1) * 37 % 101 / 200.0)));

    private bool Carries(int from, int to, MessageType type)
    {
        _messages++;
        if (type == MessageType.Votes) _votes++;
        return !(_isCut && Crosses(from, to));
    }

    private void NoteFinal()
    {
        var done = _open.FindAll(one => Payers.IsFinal(one.Payment, _nodes[0]));
        _paid.AddRange(done.Select(one => (one.At, Now - one.At)));
        _open.RemoveAll(done.Contains);
    }

    private double? Median(double from, double to) =>
        new Distribution(_paid.Where(one => one.At >= from && one.At < to).Select(one => one.Took)) is { Count: > 0 } times
            ? times.Quantile(0.5)
            : null;
}
