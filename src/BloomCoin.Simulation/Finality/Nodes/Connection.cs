using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sync;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>One end of a connection. It carries the messages of the relays and the sync.</summary>
/// <remarks>A message that the link loses ends the connection, as with TCP. Unlike with TCP, votes overtake each other.</remarks>
internal sealed class Connection : RelayPeer, IPeerLink
{
    private readonly Gateway _own, _other;
    private readonly PeerAccess _access;
    private readonly bool _isOutbound;

    /// <summary>Each ends one request that has no answer yet.</summary>
    private readonly List<Action> _requests = [];

    private Connection _back = null!;
    private TimeSpan _lastArrival;
    private object? _otherDefinition;
    private Hash256? _announced;
    private int _height;

    private Connection(Gateway own, Gateway other, bool isEncrypted, TimeSpan clockLead = default)
        : base(own, new SendLimits(own.PeerRates, own.Time))
    {
        (_own, _other, _height) = (own, other, other.TipHeight);
        (Id, EstablishedAt, Clock) = (Node.Links.NewConnectionId(), own.Time.GetTimestamp(), new PeerClock(own.Time));
        Key = isEncrypted ? Remote.NodeKey : null;
        (Role, _access, _isOutbound) = (own.Keys.RoleOf(Key), AccessRules.Judge(own.Keys, Key), Node.Dials.Contains(Remote));
        Nonce = other.Silo.Nonce;
        Clock.Told((ulong)(other.Time.GetUtcNow() + clockLead).ToUnixTimeSeconds());
    }

    public Machine Remote => _other.Silo.Machine;

    public override Hash256? Key { get; }

    public override bool IsBetweenSealers => Role == KeyRole.Sealer && _own.Keys.RoleOf(Node.NodeKey) == KeyRole.Sealer;

    public override IReadOnlySet<Hash256>? Links { get; set; }

    /// <summary>Identifies it in the sync, and in the story.</summary>
    public string Address => field ??= $"{Remote.Name}:{Id.ToString()[4..8]}";

    public ulong Nonce { get; private init; }

    /// <summary>Whether the other side only holds the connection: it offers no service, and ignores all messages.</summary>
    public bool IsIdle { get; private init; }

    public PeerClock Clock { get; }

    public PaymentLink Payments => field ??= new(this, _own);

    public KnownHashes KnownBlocks { get; } = new(BlockSpread.MaxKnown);

    public override Guid Id { get; }

    public override long EstablishedAt { get; }

    public KeyRole Role { get; }

    public override bool IsOpen => _own.Connections.Contains(this);

    public override PeerRank Rank => PeerRanks.Of(Role, hasTrustedAddress: false, _isOutbound);

    public override bool KnowsVotes => true;

    public override bool KnowsAmendments =>
        Silo.Amending is not null && _other.Silo.Amending is not null && _own.Network.Definition!.HasVotes;

    public override object? OtherDefinition => _otherDefinition;

    private string Name => field ??= Key?.ToString() ?? Remote.Name;

    private Silo Silo => _own.Silo;

    private Machine Node => Silo.Machine;

    private World World => Silo.Process.World;

    /// <summary>Connects two gateways, unless one of them refuses the other's key.</summary>
    public static void Open(Gateway from, Gateway to)
    {
        var isEncrypted = from.Silo.Machine.NodeKey is not null;
        Connection[] ends = [new(from, to, isEncrypted), new(to, from, isEncrypted)];
        (ends[0]._back, ends[1]._back) = (ends[1], ends[0]);
        foreach (var end in ends)
        {
            if (end._access == PeerAccess.None || end._back._access == PeerAccess.None)
            {
                end.Node.LastRefusal = end.World.Time.Elapsed;
                continue;
            }

            end._own.Connections.Add(end);
            end._own.Payments.Spread.Begin(end.Payments);
            end.Silo.Begin(end.Greet);
        }
    }

    /// <summary>Opens a connection on which a liar proves its key with a new nonce and a false clock, and then stays silent.</summary>
    public static void OpenIdle(Gateway from, Gateway to, TimeSpan clockLead)
    {
        var nonce = (ulong)to.Silo.Process.World.Random.Next();
        var end = new Connection(to, from, isEncrypted: true, clockLead) { IsIdle = true, Nonce = nonce };
        end._back = end;
        to.Connections.Add(end);
        to.Payments.Spread.Begin(end.Payments);
    }

    public SyncPeer ToSyncPeer() => new(Address, Id, (uint)_height, _announced, Rank.IsTrusted())
    {
        Name = Name,
        IsChosen = Rank.IsChosen(),
        OffersFastSync = true,
    };

    public void CheckDeadlines()
    {
        _own.Relay.Proofs.CheckDeadlines(this);
        if (!_other.Silo.IsUp || _own.Keys.RoleOf(Key) != Role || AccessRules.Judge(_own.Keys, Key) != _access) Close();
    }

    /// <summary>Sends a block, and returns whether the link has held.</summary>
    public bool Push(Block block)
    {
        Send(MessageType.Block, to => to.OnBlock(block));
        return IsOpen;
    }

    /// <summary>Sends the header of the tip.</summary>
    public void Announce()
    {
        var tip = Silo.Writer.Tip;
        Send(MessageType.Headers, to => to.OnAnnounced(tip.Hash, tip.Height));
    }

    public void AnnounceIfUnknown()
    {
        if (KnownBlocks.Add(Silo.Writer.Tip.Hash)) Announce();
    }

    public override void Send<TMessage>(scoped TMessage message)
    {
        var payload = new byte[message.Length];
        message.Write(payload);
        Send(TMessage.Type, payload);
    }

    public override void Send(SharedMessage message) => Send(message.Type, message.Payload);

    /// <summary>Sends a message. Its handler gets the other end.</summary>
    public void Send(MessageType type, Func<Connection, Task> arrives, VoteKind? kind = null)
    {
        if (!IsOpen || IsIdle || Node.IsMute || !AccessRules.MaySend(type, _access, AccessRules.Judge(_own.Keys, Key))) return;
        if (!_other.Silo.IsUp || Node.Links.Delay(Node.Number, Remote.Number, kind) is not { } delay)
        {
            Close();
            return;
        }

        if (Node.Links.OnMessage?.Invoke(Node.Number, Remote.Number, type) == false) return;
        var arrival = World.Time.Elapsed + delay;
        if (kind is null) arrival = _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        if (AccessRules.MayReceive(type, _back._access))
            _other.Silo.Process.After(arrival - World.Time.Elapsed, () => _ = _other.Silo.Try(() => arrives(_back)));
    }

    public override double GetQueueLoad(int moreBytes) => 0;

    public override void Answer(MessageType type, Func<Task> answer) => Silo.Begin(answer);

    public override void Violate(MessageType type, string rule) => World.Fail($"{Node.Name} punishes {Remote.Name} for {type}: {rule}");

    public override void NoteOtherDefinition() => _otherDefinition = new object();

    Task<HeaderRange> IPeerLink.RequestHeaders(PeerSocket socket, int start, int count) => Ask(
        MessageType.GetHeaders, MessageType.Headers,
        () => new HeaderRange(start, Remote.Database.State.Best.Skip(start).Take(count).SelectMany(block => block.Header).ToArray()));

    Task<BlockBatch> IPeerLink.RequestBlocks(PeerSocket socket, BlockRequest request) => Ask(
        MessageType.GetBlocks, MessageType.Block,
        () => BatchOf(Hash256.Split(request.Hashes).TakeWhile(Remote.Database.State.Blocks.ContainsKey)
            .Select(hash => Remote.Database.State.Blocks[hash].Stored.Block)));

    Task IPeerLink.Note(PeerEvent what, int count) => Task.CompletedTask;

    Task IPeerLink.Disconnect(PeerSocket socket, PeerFault fault, string detail)
    {
        World.Story?.Tell(Silo.Process.Name, $"disconnects {Remote.Name}: {detail}");
        Close();
        return Task.CompletedTask;
    }

    bool IPeerLink.IsLostCall(Exception exception) => false;

    private static BlockBatch BatchOf(IEnumerable<Block> blocks)
    {
        var batch = new BlockBatchBuilder();
        foreach (var block in blocks) batch.Add(block.Bytes.Span);
        return batch.Build();
    }

    private static TMessage Read<TMessage>(ReadOnlySpan<byte> payload)
        where TMessage : IMessage<TMessage>, allows ref struct =>
        TMessage.TryRead(payload, out var message, out var violation) ? message : throw new FormatException($"{violation}");

    private async Task Greet()
    {
        _own.ReportSoon();
        _own.Relay.OnEstablished(this);
        Announce();
        Payments.SendInventory(await Silo.Pool.GetInventory(int.MaxValue));
    }

    private void Close()
    {
        foreach (var end in (Connection[])[this, _back])
        {
            if (!end._own.Connections.Remove(end)) continue;
            end._own.Relay.Votes.OnEnded(end);
            end._own.Payments.Spread.End(end.Payments);
            end._own.ReportSoon();
            foreach (var fail in end._requests) end.Silo.Process.After(TimeSpan.Zero, fail);
        }
    }

    private void Send(MessageType type, ReadOnlyMemory<byte> payload) =>
        Send(type, to => to.Receive(type, payload.Span), type == MessageType.Votes ? (VoteKind)payload.Span[0] : null);

    private Task<T> Ask<T>(MessageType request, MessageType reply, Func<T> read)
    {
        var answer = new TaskCompletionSource<T>();
        _requests.Add(Fail);
        if (!IsOpen) Fail();
        Send(request, asked =>
        {
            var found = read();
            asked.Send(reply, _ => Task.FromResult(_requests.Remove(Fail) && answer.TrySetResult(found)));
            return Task.CompletedTask;
        });
        return answer.Task;

        void Fail() => answer.TrySetException(new PeerUnavailableException("the connection has ended"));
    }

    public Task Receive(MessageType type, ReadOnlySpan<byte> payload)
    {
        var relay = _own.Relay;
        if (_own.Drops()) return Task.CompletedTask;
        if (type == MessageType.Votes) relay.Votes.OnVotes(this, Read<VotesMessage>(payload));
        if (type == MessageType.GetVotes) relay.Votes.OnQuestion(this, Read<GetVotesMessage>(payload));
        if (type == MessageType.NeedBlock) relay.Votes.Requests.OnRequest(this, Read<NeedBlockMessage>(payload));
        if (type == MessageType.Links) relay.Votes.Audience.Links.OnLinks(this, Read<LinksMessage>(payload));
        if (type == MessageType.Approvals) relay.Approvals.OnApprovals(this, Read<ApprovalsMessage>(payload));
        if (type == MessageType.Amendment) relay.Proofs.OnProof(this, Read<AmendmentMessage>(payload));
        if (type == MessageType.GetAmendment) relay.Proofs.OnQuestion(this, Read<GetAmendmentMessage>(payload));
        return Task.CompletedTask;
    }

    public async Task OnBlock(Block block)
    {
        AppendReport? report = null;
        KnownBlocks.Add(block.Hash);
        Clock.Announced(block.Header.Timestamp);
        if (!_own.Drops()) await Silo.Try(async () => report = await Silo.Writer.Offer(BatchOf([block]), Id));
        if (report?.Refusal?.Kind == RefusalKind.UnknownSealer) NoteOtherDefinition();
        if (report is not { Refusal: null }) await OnAnnounced(block.Hash, _height);
    }

    public Task OnAnnounced(Hash256 block, int height)
    {
        KnownBlocks.Add(block);
        (_announced, _height) = (block, Math.Max(_height, height));
        _own.ReportSoon();
        return Task.CompletedTask;
    }
}

/// <summary>Carries MEMPOOL, GET_TX, TX and NOT_FOUND over one end of a connection.</summary>
internal sealed class PaymentLink(Connection connection, Gateway gateway) : TransactionPeer(connection.Limits, gateway.Time)
{
    public override Guid Connection => connection.Id;

    public override bool IsOpen => connection.IsOpen;

    public override RelayPace Pace => gateway.Network.MinBlockTime is null ? RelayPace.WithWindow(Rank) : RelayPace.WithFastBlocks(Rank);

    public override Hash256? Key => connection.Key;

    public override IReadOnlySet<Hash256>? Links => connection.Links;

    private PaymentRelay Relay => gateway.Payments;

    public override void Push(ReadOnlyMemory<byte> transaction) => connection.Send(
        MessageType.Tx,
        to => Transaction.TryParse(transaction, out var pushed, out _) && !gateway.Drops()
            ? to.Payments.OnTransaction(pushed.Id.ToArray(), transaction)
            : Task.CompletedTask);

    public override void Announce(byte[] txids) => connection.Send(MessageType.Mempool, to => to.Payments.OnInventory(txids));

    public override void Request(byte[] txids) => connection.Send(MessageType.GetTx, to => to.Payments.OnRequest(txids));

    private Task OnInventory(byte[] txids)
    {
        foreach (var txid in Hash256.Split(txids)) Known.Add(txid);
        if (txids.Length == 0) OnAcknowledged();
        else if (gateway.Drops()) Relay.Requests.Acknowledge(this, txids.Length / Hash256.Length);
        else Relay.Requests.Announced(this, txids);
        Relay.SendDue();
        return Task.CompletedTask;
    }

    private async Task OnRequest(byte[] txids)
    {
        if (gateway.Drops()) return;
        foreach (var txid in txids.Chunk(Hash256.Length))
        {
            var held = (await gateway.Silo.Pool.Find(txid, int.MaxValue)).Found.Split();
            if ((held is [var pending] ? pending : Relay.Rivals.Find(new Hash256(txid))) is { } transaction)
                connection.Send(MessageType.Tx, to => to.Payments.OnTransaction(txid, transaction));
            else
                connection.Send(MessageType.NotFound, to => Task.FromResult(to.Payments.Relay.Requests.Missing(to.Payments, txid)));
        }
    }

    private async Task OnTransaction(byte[] txid, ReadOnlyMemory<byte> transaction)
    {
        var isRequested = Relay.Requests.Deliver(this, txid);
        if (!Relay.Spread.NoteSender(new Hash256(txid), this) && !isRequested) return;
        var isJudged = await gateway.Silo.Try(async () =>
        {
            var outcome = (await gateway.Silo.Pool.Submit(TransactionBatch.Of([transaction]), Connection)).Verdicts[0].Outcome;
            if (outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld or SubmitOutcome.Confirmed)
                Relay.Requests.Complete(txid, isNew: outcome == SubmitOutcome.Accepted);
            else Relay.Requests.Retry(txid, isInvalid: outcome == SubmitOutcome.Invalid);
        });
        if (!isJudged) Relay.Requests.Postpone(txid);
    }
}
