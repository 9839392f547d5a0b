using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>The links between all nodes, each of which has all others as configured peers.</summary>
internal sealed class Links(int nodes)
{
    public int Nodes => nodes;

    public List<Gateway> Gateways { get; } = [];

    /// <summary>Returns how long a message from one node to another takes; null if it is lost. Only votes have a kind.</summary>
    public Func<int, int, VoteKind?, TimeSpan?> Delay { get; set; } = (_, _, _) => TimeSpan.Zero;

    /// <summary>Sees every vote that a node casts.</summary>
    public Action<Gateway, VoteSet>? OnVote { get; set; }

    /// <summary>Sees every new tip of a node.</summary>
    public Action<Gateway>? OnTip { get; set; }
}

/// <summary>A model of a silo's gateway and sync. It sends what they send, and repeats no more than they do.</summary>
/// <remarks>
/// A lost message ends its connection, as with TCP. Unlike with TCP, messages overtake each other. It verifies no signatures.
/// </remarks>
internal sealed class Gateway : ISiloPeers
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Links _links;
    private readonly World _world;
    private readonly List<Peer> _peers = [];

    /// <summary>The time from which a peer that does not answer counts as absent.</summary>
    private readonly TimeSpan _dialsUntil;

    private bool _isSyncing, _isBehind;
    private TimeSpan _requestedUntil;
    private int _connections, _lastHeight, _turn;
    private (BlockId? Block, TimeSpan Until) _searched;

    public Gateway(Machine node, Links links, VirtualProcess process)
    {
        (Node, _links, _world, Key, IsLiar) = (node.Number, links, process.World, node.Key.Address, node.IsLiar);
        _dialsUntil = _world.Time.Elapsed + (10 * Second);
        Silo = new Silo(process, node, this);
        links.Gateways.RemoveAll(gateway => !gateway.Silo.Process.IsAlive);
        links.Gateways.Add(this);
        Silo.Start();
        Silo.Every(Second, Beat);
        Silo.Every(2 * Second, RepeatVotes);
        Silo.Every(10 * Second, RepeatApprovals);
        Silo.Begin(FollowDefinition);
    }

    public int Node { get; }

    public Hash256 Key { get; }

    public Silo Silo { get; }

    /// <summary>Whether it belongs to a liar, whose own lies do not bind it when they come back.</summary>
    public bool IsLiar { get; }

    public SyncStatus Status => new(_isSyncing, null, Writer.Tip.Height, Writer.Tip.Height, _peers.Count)
    {
        HasTriedPeers = (_peers.Count >= _links.Nodes - 1 || _world.Time.Elapsed >= _dialsUntil) && _peers.TrueForAll(one => one.WasTried),
        HasAllChains = _peers.Where(peer => peer.IsExamined).DistinctBy(peer => peer.Remote.Node).Count() >= _links.Nodes - 1,
        Examined = [.. _peers.Where(peer => peer.IsExamined).Select(peer => $"node {peer.Remote.Node}").Distinct()],
        IsBehind = _isBehind,
        IsBlockRequested = _world.Time.Elapsed < _requestedUntil,
    };

    private ChainWriter Writer => Silo.Writer;

    private IReadOnlyList<AmendmentProof> Proofs => Silo.Parameters.Definition!.Amendments;

    public void Send(TipChange change)
    {
        _links.OnTip?.Invoke(this);
        foreach (var peer in _peers.FindAll(peer => peer.Id != change.Source))
        {
            if (change.Blocks is [var block] && !change.IsByVotes) Send(peer, null, (to, from) => to.OnBlock(from, block.Bytes));
            else Send(peer, null, (to, from) => to.OnAnnounced(from));
        }
    }

    public void Send(VoteNews news)
    {
        foreach (var own in news.Source is null ? news.Votes : []) _links.OnVote?.Invoke(this, own);
        foreach (var votes in news.Votes) Send(votes, news.Source);
        if (news.Final is { } final) Send(final, source: null);
    }

    public void Send(Proposal proposal, Guid? source)
    {
        foreach (var peer in _peers.FindAll(peer => peer.Id != source)) Send(peer, proposal);
    }

    public void Fetch(BlockId block)
    {
        if (block == _searched.Block && _world.Time.Elapsed < _searched.Until) return;
        _searched = (block, _world.Time.Elapsed + (5 * Second));
        Reconsider();
    }

    public void Send(VoteSet votes, Guid? source)
    {
        foreach (var peer in _peers.FindAll(peer => peer.Id != source)) Send(peer, votes);
    }

    /// <summary>Sends a block that is not this node's tip.</summary>
    public void Send(Block block)
    {
        foreach (var peer in _peers.ToList()) Send(peer, null, (to, from) => to.OnBlock(from, block.Bytes));
    }

    public void Send(TransactionNews news)
    {
        foreach (var peer in _peers.FindAll(peer => peer.Id != news.Source))
        {
            var txids = Hash256.Split(news.Txids).Where(txid => peer.Known.Add(txid) || news.Again).ToArray();
            if (txids.Length > 0) Send(peer, null, (to, from) => to.OnInventory(from, Hash256.Join(txids), news.Rivals));
        }
    }

    private static BlockBatch BatchOf(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var batch = new BlockBatchBuilder();
        foreach (var block in blocks) batch.Add(block.Span);
        return batch.Build();
    }

    private void Send(Peer peer, VoteSet votes) => Send(peer, votes.Ballot.Kind, (to, from) => to.OnVotes(from, votes));

    private void Send(Peer peer, Proposal proposal) =>
        Send(peer, null, (to, from) => to.Silo.Amending?.AddApprovals(proposal, from.Id) ?? Task.CompletedTask);

    /// <summary>Sends a message. Its handler gets the receiver, and the sender as a peer of that.</summary>
    private void Send(Peer peer, VoteKind? kind, Func<Gateway, Peer, Task> arrives)
    {
        if (!_peers.Contains(peer)) return;
        if (peer.Remote.Silo.IsUp && _links.Delay(Node, peer.Remote.Node, kind) is { } delay)
        {
            peer.Remote.Silo.Process.After(delay, () => _ = peer.Remote.Silo.Try(() => arrives(peer.Remote, peer.Back)));
            return;
        }

        _peers.Remove(peer);
        peer.Remote._peers.Remove(peer.Back);
    }

    private Task Beat()
    {
        if (!Silo.IsUp) return Task.CompletedTask;
        _peers.RemoveAll(peer => !peer.Remote.Silo.IsUp);
        foreach (var other in _links.Gateways.Where(other => other.Node != Node && other.Silo is { IsUp: true, Process.IsPaused: false }))
        {
            if (!_peers.Exists(peer => peer.Remote == other) && _links.Delay(Node, other.Node, null) is not null) Connect(other);
        }

        if (IsLiar && Silo.Votes.State.Wait is not null) Silo.Begin(Silo.Voting.Resume);
        Silo.Begin(Sync);
        return Task.CompletedTask;
    }

    private void Connect(Gateway other)
    {
        var (ours, theirs) = (Add(other), other.Add(this));
        (ours.Back, theirs.Back) = (theirs, ours);
        Silo.Begin(() => Greet(ours));
        other.Silo.Begin(() => other.Greet(theirs));
    }

    private Peer Add(Gateway other)
    {
        _peers.Add(new Peer(other, new Guid(++_connections, 0, 0, new byte[8])));
        return _peers[^1];
    }

    private async Task Greet(Peer peer)
    {
        Silo.Begin(Sync);
        foreach (var votes in Silo.Voting.GetView().Greeting) Send(peer, votes);
        SendApprovals(peer);
        AskForProof(peer);
        if (await Silo.Pool.GetInventory(int.MaxValue) is not { Length: > 0 } txids) return;
        peer.Known.UnionWith(Hash256.Split(txids));
        Send(peer, null, (to, from) => to.OnInventory(from, txids, rivals: null));
    }

    /// <summary>Repeats the votes while the tip is not final. If it has not changed either, asks the next peer for its commits.</summary>
    private Task RepeatVotes()
    {
        if (!Silo.IsUp) return Task.CompletedTask;
        var (view, before) = (Silo.Voting.GetView(), _lastHeight);
        var height = _lastHeight = view.Scope.TipHeight;
        foreach (var peer in view.NeedsBlock ? _peers.ToList() : []) Send(peer, null, (to, _) => to.OnBlockRequested());
        foreach (var peer in view.NeedsProof ? _peers.ToList() : []) AskForProof(peer);
        if (view.IsTipFinal) return Task.CompletedTask;
        foreach (var votes in view.Greeting) Send(votes, source: null);
        if (height == before && _peers.Count > 0) Send(_peers[_turn++ % _peers.Count], null, (to, from) => to.OnGetVotes(from, height));
        return Task.CompletedTask;
    }

    /// <summary>
    /// Sends each new proof to all peers. After any change of the definition it asks them for theirs, and for their chains.
    /// </summary>
    private async Task FollowDefinition()
    {
        for (var before = Proofs; Silo.Process.IsAlive; before = Proofs)
        {
            await Silo.Parameters.Redefined;
            Reconsider();
            foreach (var peer in _peers.ToList())
            {
                foreach (var proof in Proofs.Except(before)) Send(peer, null, (to, _) => to.OnProof(proof));
                AskForProof(peer);
            }
        }
    }

    private Task RepeatApprovals()
    {
        foreach (var peer in _peers.ToList()) SendApprovals(peer);
        return Task.CompletedTask;
    }

    private void SendApprovals(Peer peer)
    {
        foreach (var proposal in Silo.Amending?.GetView().Open ?? []) Send(peer, proposal);
    }

    /// <summary>Asks for the first proof that the node lacks.</summary>
    private void AskForProof(Peer peer)
    {
        if (Silo.Amending is null) return;
        var known = Proofs.Select(proof => proof.Block).ToList();
        Send(peer, null, (asked, asker) =>
        {
            if (asked.Proofs.FirstOrDefault(proof => !known.Contains(proof.Block)) is { } next)
                asked.Send(asker, null, (to, _) => to.OnProof(next));
            return Task.CompletedTask;
        });
    }

    private Task OnProof(AmendmentProof proof) => Silo.Amending?.AddProof(proof) ?? Task.CompletedTask;

    private Task OnBlockRequested()
    {
        _requestedUntil = _world.Time.Elapsed + (3 * Second);
        return Task.CompletedTask;
    }

    private Task OnGetVotes(Peer from, int height)
    {
        if ((Silo.Database.State.FindCommits(height) ?? Silo.Votes.State.Commits) is { } commits) Send(from, commits);
        return Task.CompletedTask;
    }

    private async Task OnVotes(Peer from, VoteSet votes)
    {
        var (height, block) = (votes.Ballot.Height, votes.Ballot.Block);
        var isQuorum = SealerList.At(Silo.Parameters.Definition!, height)?.IsQuorum(votes.Keys) == true;
        if (Silo.Voting.Scope.Screen(Silo.Parameters.Definition!, votes).Verdict == VoteVerdict.OtherList) AskForProof(from);
        if (IsLiar && !isQuorum && votes.Keys.Contains(Key)) return;
        if (!isQuorum || !await Silo.Voting.IsFinal(height, block)) await Silo.Voting.AddVotes(votes, from.Id);
    }

    private async Task OnInventory(Peer from, byte[] txids, TransactionBatch? rivals)
    {
        from.Known.UnionWith(Hash256.Split(txids));
        if (await Silo.Pool.FindUnknown(txids) is not { Length: > 0 } unknown) return;
        Send(from, null, async (sender, asker) =>
        {
            var found = rivals ?? (await sender.Silo.Pool.Find(unknown, int.MaxValue)).Found;
            if (found.Blob.Length > 0) sender.Send(asker, null, (_, source) => Silo.Pool.Submit(found, source.Id));
        });
    }

    private async Task OnBlock(Peer from, ReadOnlyMemory<byte> block)
    {
        AppendReport? report = null;
        await Silo.Try(async () => report = await Writer.Offer(BatchOf([block]), from.Id));
        if (report is null || report.Refusal is not null) await OnAnnounced(from);
    }

    private Task OnAnnounced(Peer from)
    {
        from.HasNews = true;
        return Sync();
    }

    public void Reconsider()
    {
        foreach (var peer in _peers) (peer.HasNews, peer.IsExamined) = (true, false);
    }

    private async Task Sync()
    {
        if (_isSyncing) return;
        _isSyncing = true;
        while (_peers.Find(one => one.HasNews && one.PausedUntil <= _world.Time.Elapsed) is { } peer)
        {
            (peer.HasNews, var pause) = (false, Second);
            await Silo.Try(async () => pause = await Examine(peer));
            (_isBehind, peer.WasTried, peer.PausedUntil) = (false, true, _world.Time.Elapsed + pause);
            if (pause == TimeSpan.Zero) peer.IsExamined = true;
            else peer.HasNews = true;
        }

        _isSyncing = false;
    }

    /// <summary>Fetches the best chain of a peer if it is better or has the wanted block, and else only its first new block.</summary>
    /// <returns>The time until the peer is asked again; zero if the node has all that it needs of it.</returns>
    private async Task<TimeSpan> Examine(Peer peer)
    {
        var answer = new TaskCompletionSource<LinkedBlock?>();
        Silo.Process.After(5 * Second, () => answer.TrySetResult(null));
        Send(peer, null, (asked, asker) =>
        {
            var tip = asked.Silo.Database.State.Tip;
            asked.Send(asker, null, (_, _) => Task.FromResult(answer.TrySetResult(tip)));
            return Task.CompletedTask;
        });
        if (!_peers.Contains(peer) || await answer.Task is not { } theirs) return 10 * Second;

        var missing = theirs.Chain.SkipWhile(block => Silo.Database.State.Blocks.ContainsKey(block.Hash)).ToList();
        var matters = Silo.Parameters.Rules.IsBetter(theirs.Tip, Writer.Tip)
            || missing.Exists(one => one.Hash == Silo.Votes.Voter.Wanted?.Hash);
        _isBehind = matters && missing.Count > 1;
        if (missing.Count > 0) await Silo.Process.Delay(_world.Between(0, 0.5));   // the blocks come after the headers
        var batches = missing.Take(matters ? missing.Count : 1).Select(block => block.Stored.Bytes).Chunk(_world.Random.Next(1, 6));
        var reports = await Task.WhenAll(batches.Select(batch => Writer.Append(BatchOf(batch))));
        var refusal = reports.Select(report => report.Refusal).FirstOrDefault(one => one is not null);
        if (refusal is null) return TimeSpan.Zero;
        if (refusal.Kind != RefusalKind.NotNews) return (refusal.Kind == RefusalKind.TooEarly ? 60 : 10) * Second;
        if (missing.Find(block => block.Hash == Silo.Votes.Voter.Wanted?.Hash) is { } wanted)
            await Silo.Voting.Ignore(wanted.Hash, refusal.Hash!.Value);
        return TimeSpan.Zero;
    }

    /// <summary>One end of a connection.</summary>
    private sealed class Peer(Gateway remote, Guid id)
    {
        public Gateway Remote => remote;

        public Guid Id => id;

        /// <summary>The other end.</summary>
        public Peer Back { get; set; } = null!;

        /// <summary>The transactions that are not announced to it again.</summary>
        public HashSet<Hash256> Known { get; } = [];

        public bool HasNews { get; set; } = true;

        public bool WasTried { get; set; }

        public bool IsExamined { get; set; }

        public TimeSpan PausedUntil { get; set; }
    }
}
