using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Simulation.Finality.Model;

/// <summary>The fast model of a node: the real <see cref="Voter"/>, from which a rule can be taken, with empty blocks.</summary>
internal sealed class VotingNode
{
    /// <summary>Votes are repeated at one of so many ticks only. That is harder for the rules, and saves most of the messages.</summary>
    private const int RepeatEvery = 4;

    /// <summary>The interval at which a node repeats its votes and reconnects.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(2);

    private static readonly byte[] Signature = new byte[Vote.SignatureLength];

    private readonly VotingNetwork _network;

    /// <summary>The peers to which a message was lost. That ends a TCP connection, and the next one begins with a greeting.</summary>
    private readonly HashSet<VotingNode> _lost = [];

    private Voter _voter = null!;
    private TimeSpan _tipSince;
    private bool _isStopped;

    public VotingNode(VotingNetwork network, NetworkDefinition file, Hash256 key)
    {
        (_network, File, Key, Store) = (network, file, key, new NodeStore(network.Genesis));
        Store.State = Store.State with { Key = key };
        Start();
        network.Time.Schedule(Tick * network.Random.NextDouble(), Repeat);
    }

    public Hash256 Key { get; }

    public NetworkDefinition File { get; private set; }

    public NodeStore Store { get; private set; }

    public bool IsUp { get; private set; }

    /// <summary>How far its clock is ahead.</summary>
    public TimeSpan Skew { get; set; }

    private DateTimeOffset Now => _network.Time.GetUtcNow() + Skew;

    private RuleOfFinality Without => _network.Without;

    /// <summary>Starts with nothing in memory.</summary>
    public void Start()
    {
        var without = Enum.TryParse<Safeguards>(Without.ToString(), out var safeguard) ? safeguard : Safeguards.None;
        _voter = new Voter(Store.State, new VoteSigner(Key, _ => new Vote(Key, Signature))) { Without = without };
        (IsUp, _tipSince) = (true, _network.Time.Elapsed);
        Store.Ignored.Clear();
        foreach (var peer in _network.Nodes)
        {
            Lose(peer);
            peer.Lose(this);
        }

        Settle();
    }

    public void Restore(NodeStore backup)
    {
        Store = backup;
        Store.IsRestored = Without != RuleOfFinality.WaitAfterRestore;
        Start();
    }

    public void Empty()
    {
        Store = new NodeStore(_network.Genesis);
        Start();
    }

    /// <summary>Loses the memory, and starts again after a time.</summary>
    public void Crash(TimeSpan down)
    {
        IsUp = false;
        _network.Time.Schedule(down, () =>
        {
            if (!IsUp && !_isStopped) Start();
        });
    }

    /// <summary>Stops for good.</summary>
    public void Stop() => (IsUp, _isStopped) = (false, true);

    public void Lose(VotingNode peer) => _lost.Add(peer);

    public void Redefine(NetworkDefinition file)
    {
        if (Without == RuleOfFinality.ParentForMovedEntry) _voter.Reset(Store.State = Store.State with { Used = [] });
        if (Store.State.FindFault(file) is not null) return;
        File = file;
        Store.Ignored.Clear();
        if (IsUp) Settle();
    }

    /// <summary>Seals a block if the node may. Stands for a bloom.</summary>
    public void Bloom()
    {
        if (!IsUp) return;
        var pause = _network.Pauses ? DueBlocks.GetPause(File, Store.State.Final.Height, Store.Tip.Height) : TimeSpan.Zero;
        if (_voter.MaySeal(File) && _network.Time.Elapsed - _tipSince >= pause && _network.Allows(File, Store.Tip.Hash, Key))
            Receive(_network.Seal(Store.Tip, Key, Now).Id);
    }

    /// <summary>Takes an announced block. Like the sync, it fetches the first block that it lacks, and more only if they matter.</summary>
    private void Receive(BlockId announced)
    {
        if (Store.Blocks.ContainsKey(announced.Hash)) return;
        var missing = _network.Walk(announced.Hash).TakeWhile(block => !Store.Blocks.ContainsKey(block.Id.Hash)).Reverse().ToList();
        var standing = _voter.Judge(File, Store, Store.Blocks[missing[0].Parent].Id).Result;
        if (standing == BranchStanding.Ignored)
        {
            Store.Ignored.UnionWith(missing.Select(block => block.Id.Hash));
            return;
        }

        var matters = BestChain.IsBetter(announced, Store.Tip) || missing.Exists(block => block.Id == _voter.Wanted);
        foreach (var block in missing.Take(matters ? missing.Count : 1))
        {
            var isEarly = DateTimeOffset.FromUnixTimeSeconds(block.Timestamp) > Now + SealerWait.ClockMargin;
            if (isEarly || !_network.Allows(File, block.Parent, block.Sealer)) break;
            Store.Blocks[block.Id.Hash] = block;
            if (standing == BranchStanding.Competes && BestChain.IsBetter(block.Id, Store.Tip)) MoveTip(block.Id);
        }

        Settle();
    }

    private void Receive(VoteSet votes)
    {
        if (Without == RuleOfFinality.ListHash && SealerList.At(File, votes.Ballot.Height) is { } own)
            votes = new VoteSet(votes.Ballot with { List = own.Hash }, votes.Votes);
        var count = _voter.Count(File, Store.Tip, votes);
        foreach (var news in _network.Relays ? count.Relay : []) Broadcast(news);
        if (count.NeedsDecision) Settle();
    }

    /// <summary>Decides, stores and sends until nothing changes.</summary>
    private void Settle()
    {
        while (IsUp)
        {
            var before = Store.State;
            var circumstances = new Circumstances(Now, FindContact()) { Doubt = Store.IsRestored ? WaitCause.Restored : null };
            var step = _voter.Decide(File, Store, circumstances).Result;
            if (Store.IsRestored && Without == RuleOfFinality.ClockMargin)
                step = step with { State = step.State with { Wait = new SealerWait(WaitCause.Restored, Now - SealerWait.ClockMargin) } };

            var isCrash = step.Votes.Count > 0 && _network.Random.NextDouble() < _network.CrashRate;
            if (!isCrash || Without != RuleOfFinality.StoreBeforeSending) Save(step);
            if (!isCrash || Without == RuleOfFinality.StoreBeforeSending) Publish(step, before);
            if (isCrash) Crash(_network.Between(0, 2));
            _voter.Apply(File, step);
            if (ReferenceEquals(step.State, before)) return;
        }
    }

    private void Save(FinalityStep step)
    {
        var (before, state) = (Store.State, step.State);
        (Store.State, Store.IsRestored) = (state, false);
        Store.Quorums.AddRange(step.Quorums);
        if (step.Tip != Store.Tip) MoveTip(step.Tip);
        if (state.Final != before.Final) _network.Judge(this, state.Final);
        if (state.Anchor != before.Anchor && Without == RuleOfFinality.SecondVote) _network.Judge(this, state.Anchor);
        if (!Store.Descends(Store.Tip, state.Final).Result)
            _network.Fault ??= $"the final block {state.Final.Height} has left a best chain";
    }

    private void Publish(FinalityStep step, FinalityState before)
    {
        foreach (var votes in step.Votes) Broadcast(votes);
        if (step.State.Commits is { } commits && commits != before.Commits) Broadcast(commits);
    }

    private void MoveTip(BlockId tip)
    {
        (Store.Tip, _tipSince) = (tip, _network.Time.Elapsed);
        Broadcast(null, peer => peer.Receive(tip));
    }

    /// <summary>Greets peers after a lost connection, repeats the votes while the tip is not final, and asks for a wanted block.</summary>
    private void Repeat()
    {
        _network.Time.Schedule(Tick, Repeat);
        if (!IsUp) return;
        if (Store.State.Wait is not null) Settle();
        var (tip, greeting) = (Store.Tip, _voter.GetGreeting());
        var repeats = tip != Store.State.Final && _network.Random.Next(RepeatEvery) == 0;
        foreach (var peer in _network.Nodes.Where(peer => _lost.Remove(peer) || repeats))
        {
            _network.Send(this, peer, null, to => to.Receive(tip));
            foreach (var votes in greeting) _network.Send(this, peer, votes.Ballot.Kind, to => to.Receive(votes));
        }

        if (_voter.Wanted is null) return;
        foreach (var (peer, theirs) in _network.Nodes.Where(peer => peer.IsUp).Select(peer => (peer, peer.Store.Tip)))
            _network.Send(peer, this, null, to => to.Receive(theirs));
    }

    private PeerContact FindContact() => Store.State.Wait is not null
        && _network.Nodes.TrueForAll(
            peer => peer == this || (peer.IsUp && !peer._lost.Contains(this) && Store.Blocks.ContainsKey(peer.Store.Tip.Hash)))
        ? PeerContact.Complete
        : PeerContact.Trying;

    private void Broadcast(VoteSet votes) => Broadcast(votes.Ballot.Kind, peer => peer.Receive(votes));

    private void Broadcast(VoteKind? kind, Action<VotingNode> arrives)
    {
        foreach (var peer in _network.Nodes) _network.Send(this, peer, kind, arrives);
    }
}
