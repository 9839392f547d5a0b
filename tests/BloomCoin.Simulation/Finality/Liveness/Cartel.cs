using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality.Liveness;

/// <summary>Liars that act together to stop payments. They see every honest node, and their messages arrive when they wish.</summary>
internal sealed class Cartel(World world, Links links, List<Machine> liars, List<Machine> honest, Tactics tactics)
{
    private const int IdleConnections = 4;

    private readonly Forger _forger = new(world, liars, tactics.HasFlag(Tactics.Dates));
    private readonly HashSet<Hash256> _tips = [];

    /// <summary>A ballot for each honest prepare that the liars have not answered yet.</summary>
    private readonly List<Ballot> _prepares = [];

    /// <summary>The twins that the liars make for one height, and how many of them they send in a second.</summary>
    private readonly (int Count, int Rate) _twins =
        tactics.HasFlag(Tactics.TwinFlood) ? (128, 64) : tactics.HasFlag(Tactics.Twins) ? (100, 2) : (0, 0);

    private int _twinHeight, _preparedHeight;
    private bool _isGone;

    public void Begin()
    {
        world.Story?.Tell("", $"LIARS {string.Concat(liars.Select(liar => liar.Name))}: {tactics}");
        foreach (var liar in liars) (liar.IsLiar, liar.Seals, liar.IsMute) = (true, false, tactics.HasFlag(Tactics.WithheldBodies));
        foreach (var node in honest.Where(_ => tactics.HasFlag(Tactics.Dates))) node.ClockError = world.Between(0, 0.3);
        links.HasFalsePhases = tactics.HasFlag(Tactics.FalsePhases);
        links.OnTip += OnTip;
        links.OnVote += (_, vote) => OnVote(vote.Ballot);
        if (tactics.HasFlag(Tactics.WithheldBodies)) AnnounceNothing();
        if (tactics.HasFlag(Tactics.FalseClocks)) HoldIdleConnections();
    }

    public void Leave()
    {
        (_isGone, links.HasFalsePhases) = (true, false);
        foreach (var liar in liars) liar.Crash(TimeSpan.MaxValue);
    }

    private void OnTip(Silo silo)
    {
        if (_isGone || silo.Machine.IsLiar || silo.Database.State.Tip is not { Height: > 0 } tip || !_tips.Add(tip.Hash)) return;
        var (network, others) = (silo.Parameters.Definition!, Shuffle().FindAll(node => node != silo.Machine));
        var isHonest = !liars.Exists(liar => liar.Key.Address == tip.Stored.Block.Sealer);
        if (tactics.HasFlag(Tactics.Rivals) && isHonest && _forger.Forge(tip.Chain[^2], network, 30) is [var rival, ..])
        {
            // With the liars' prepares, these sealers are a quorum.
            foreach (var node in others.Take(liars.Count + 1)) Send(node, rival);
        }

        if (tactics.HasFlag(Tactics.Overtaking) && world.Chance(0.6))
        {
            foreach (var (node, block) in Shuffle().Zip(_forger.Forge(tip, network, world.Random.Next(1, honest.Count + 1))))
                world.Time.Schedule(world.Between(0, world.Pick([0, 0.3, 3])), () => Send(node, tip.Stored.Block, block));
        }

        if (_twins.Count > 0 && tip.Height >= _twinHeight && _forger.Forge(tip, network, _twins.Count) is [_, ..] twins)
        {
            _twinHeight = tip.Height + 1;
            foreach (var (index, node) in Shuffle().Index()) Send(node, tip.Stored.Block, twins[index % 2]);
            SendTwins(twins, next: 2, _twinHeight);
        }
    }

    private void SendTwins(List<Block> twins, int next, int height) => world.Time.Schedule(TimeSpan.FromSeconds(1) / _twins.Rate, () =>
    {
        if (next == twins.Count || honest.TrueForAll(node => node.Database.State.Tip?.Height > height)) return;
        foreach (var node in honest) Send(node, twins[next]);
        SendTwins(twins, next + 1, height);
    });

    private void OnVote(Ballot ballot)
    {
        if (ballot.Kind != VoteKind.Prepare) return;
        _prepares.Add(ballot);
        if (ballot.Height <= _preparedHeight) return;
        _preparedHeight = ballot.Height;
        if (tactics.HasFlag(Tactics.LateQuorums)) CompleteQuorum(below: ballot.Height);
        if (!tactics.HasFlag(Tactics.DoubleVotes)) return;
        foreach (var node in honest)
        {
            world.Time.Schedule(world.Between(0, world.Pick([0, 1, 4])), () =>
            {
                var height = ballot.Height + world.Random.Next(2);
                var known = node.Database.State.Arrivals.Where(block => block.Height == height).Select(block => block.Hash);
                Vote(node, ballot with { Height = height, Block = world.Pick([world.NewHash(), .. known]) });
            });
        }
    }

    private void CompleteQuorum(int below)
    {
        var reachable = _prepares.Where(ballot => ballot.Height < below).CountBy(ballot => ballot)
            .Where(one => one.Value > liars.Count).Select(one => one.Key).ToList();
        if (reachable is not [.., var late]) return;
        _prepares.RemoveAll(ballot => ballot.Height <= late.Height);
        var (nodes, told) = (Shuffle(), world.Pick([1, honest.Count]));
        Ballot[] decoys = [late with { Block = world.NewHash() }, late with { Block = world.NewHash() }];
        foreach (var node in nodes.Skip(told)) Array.ForEach(decoys, decoy => Vote(node, decoy));
        foreach (var node in nodes.Take(told)) Vote(node, late);
    }

    private void HoldIdleConnections()
    {
        if (_isGone) return;
        foreach (var (liar, node) in liars.SelectMany(liar => honest, (liar, node) => (liar, node)))
        {
            if (liar.Running?.Gateways is not [var from, ..] || node.Running?.Gateways is not [var to, ..]) continue;
            for (var held = to.Connections.Count(peer => peer.Remote == liar && peer.IsIdle); held < IdleConnections; held++)
                Connection.OpenIdle(from, to, clockLead: TimeSpan.FromMinutes(-1));
        }

        world.Time.Schedule(TimeSpan.FromSeconds(1), HoldIdleConnections);
    }

    private void AnnounceNothing()
    {
        foreach (var node in honest.Where(node => node.Running is not null))
        {
            var tip = node.Database.State.Tip!;
            var invented = tip.Stored.Block.Header with { PrevHash = world.NewHash() };
            Deliver(node, MessageType.Headers, Forger.Announce(invented, tip.Height + 2));
        }

        if (!_isGone) world.Time.Schedule(world.Between(0, 2), AnnounceNothing);
    }

    private void Send(Machine node, params Block[] blocks) =>
        Deliver(node, MessageType.Block, Array.ConvertAll(blocks, block => block.Bytes.ToArray()));

    private void Vote(Machine node, Ballot ballot)
    {
        if (!_isGone) node.Tell($"GETS THE LIARS' PREPARES for {ballot.Height}, {ballot.Block}");
        Deliver(node, MessageType.Votes, new VoteSet(ballot, liars.Select(liar => liar.Key.Vote(ballot, liar.Genesis))).ToArray());
    }

    /// <summary>Lets messages arrive at once, on one of the node's connections with a liar.</summary>
    private void Deliver(Machine node, MessageType type, params byte[][] payloads)
    {
        if (_isGone || node.Running?.Connections.FindAll(peer => peer.Remote.IsLiar && peer.HasNode) is not [_, ..] connections) return;
        var connection = world.Pick(connections);
        foreach (var payload in payloads) connection.Inject(type, payload);
    }

    private List<Machine> Shuffle() => [.. honest.OrderBy(_ => world.Random.Next())];
}
