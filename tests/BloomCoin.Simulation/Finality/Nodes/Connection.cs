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
using BloomCoin.Peering.Relay.Blocks;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>One end of a connection. It carries the messages of the relays and the sync.</summary>
/// <remarks>A message that the link loses ends the connection, as with TCP. Unlike with TCP, votes overtake each other.</remarks>
internal sealed class Connection : RelayPeer, IPeerLink
{
    private readonly Gateway _own, _other;
    private readonly PeerAccess _access;

    /// <summary>Each ends one request that has no answer yet.</summary>
    private readonly List<Action> _requests = [];

    private Connection _back;
    private TimeSpan _lastArrival;
    private object? _otherDefinition;

    private Connection(Gateway own, Gateway other, bool isEncrypted, TimeSpan clockLead = default)
        : base(own, new SendLimits(own.PeerRates, own.Time))
    {
        (_own, _other, _back) = (own, other, this);
        (Id, EstablishedAt, Clock) = (Node.Links.NewConnectionId(), own.Time.GetTimestamp(), new PeerClock(own.Time));
        Key = isEncrypted ? Remote.NodeKey : null;
        (Role, _access) = (own.Keys.RoleOf(Key), AccessRules.Judge(own.Keys, Key));
        IsOutbound = Node.Dials.Contains(Remote) || Node.Seeds.Contains(Remote);
        Nonce = other.Silo.Nonce;
        (Blocks, Payments) = (new BlockLink(this, own) { ReportedHeight = (uint)other.Tip.Height }, new PaymentLink(this, own));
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

    /// <summary>The liar that speaks instead of the other side; null if a node does.</summary>
    public IPuppeteer? Puppeteer { get; private init; }

    /// <summary>Whether a node reads and writes at the other side.</summary>
    public bool HasNode => !IsIdle && Puppeteer is null;

    public BlockLink Blocks { get; }

    public PaymentLink Payments { get; }

    public bool IsOutbound { get; }

    public override Guid Id { get; }

    public override long EstablishedAt { get; }

    public KeyRole Role { get; }

    public override bool IsOpen => _own.Connections.Contains(this);

    public override PeerRank Rank => PeerRanks.Of(Role, hasTrustedAddress: false, IsOutbound);

    public override bool IsFullNode => !IsIdle;

    public override bool KnowsVotes => true;

    public override bool KnowsAmendments => _own.Network.Definition!.HasVotes;

    public override object? OtherDefinition => _otherDefinition;

    public override bool KnowsNodeIds => HasNode && Silo.Amending is not null && _other.Silo.Amending is not null;

    /// <inheritdoc cref="SyncPeer.Node"/>
    public string? Identity => Key is null ? null : field ??= $"{Key}:{Nonce}";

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
            if (end._access == PeerAccess.None || end._back._access == PeerAccess.None) end.Node.LastRefusal = end.World.Time.Elapsed;
            else end.Begin();
        }
    }

    /// <summary>Opens a connection on which a liar proves its key with a new nonce and a false clock, and then stays silent.</summary>
    public static void OpenIdle(Gateway from, Gateway to, TimeSpan clockLead)
    {
        var nonce = (ulong)to.Silo.Process.World.Random.Next();
        new Connection(to, from, isEncrypted: true, clockLead) { IsIdle = true, Nonce = nonce }.Begin();
    }

    /// <summary>Opens a further connection with a liar's key, on which the liar speaks itself.</summary>
    public static void OpenPuppet(Gateway from, Gateway to, IPuppeteer liar)
    {
        var end = new Connection(to, from, isEncrypted: true) { Puppeteer = liar };
        if (end._access != PeerAccess.None) end.Begin();
    }

    public static byte[] Encode<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        var payload = new byte[message.Length];
        message.Write(payload);
        return payload;
    }

    public void CheckDeadlines()
    {
        _own.Relay.Proofs.CheckDeadlines(this);
        _own.Relay.Ids.SendDue(this);
        _own.Payments.RequestInventory(Payments);
        if (!_other.Silo.IsUp || _own.Keys.RoleOf(Key) != Role || AccessRules.Judge(_own.Keys, Key) != _access) Close();
    }

    /// <summary>Lets a message of a liar arrive at once.</summary>
    public void Inject(MessageType type, byte[] payload) => Silo.Begin(() => Receive(type, payload));

    /// <summary>Closes the connection because of what the peer has done.</summary>
    public void Disconnect(string detail)
    {
        World.Story?.Tell(Silo.Process.Name, $"disconnects {Remote.Name}: {detail}");
        Close();
    }

    public override void Send<TMessage>(scoped TMessage message) => Send(TMessage.Type, Encode(message));

    public override void Send(SharedMessage message) => Send(message.Type, message.Payload);

    public override double GetQueueLoad(int moreBytes) => 0;

    public override void Answer(MessageType type, Func<Task> answer) => Silo.Begin(answer);

    public override void Violate(MessageType type, string rule) => World.Fail($"{Node.Name} punishes {Remote.Name} for {type}: {rule}");

    public override void NoteOtherDefinition() => _otherDefinition = new object();

    public Task<BlockBatch> RequestBlocks(byte[] hashes) => Ask(
        MessageType.GetBlocks, MessageType.Block, BlockBatch.Empty,
        () => BatchOf(Hash256.Split(hashes).TakeWhile(Remote.Database.State.Blocks.ContainsKey)
            .Select(hash => Remote.Database.State.Blocks[hash].Stored.Block)));

    Task<HeaderRange> IPeerLink.RequestHeaders(PeerSocket socket, int start, int count) => Ask(
        MessageType.GetHeaders, MessageType.Headers, new HeaderRange(start, default), () => _other.ReadHeaders(start, count));

    async Task<BlockBatch> IPeerLink.RequestBlocks(PeerSocket socket, BlockRequest request)
    {
        _own.SyncRequests.Add(request);
        try
        {
            return await RequestBlocks(request.Hashes);
        }
        finally
        {
            _own.SyncRequests.Remove(request);
        }
    }

    public Task NoteViolation(PeerEvent what, string detail) => Note(what, 1);

    public Task Note(PeerEvent what, int count)
    {
        if (what == PeerEvent.SlowResponse) Node.Links.OnPenalty?.Invoke(Node, Remote);
        return Task.CompletedTask;
    }

    Task IPeerLink.Disconnect(PeerSocket socket, PeerFault fault, string detail)
    {
        Disconnect(detail);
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

    private void Begin()
    {
        _own.Connections.Add(this);
        Silo.Begin(Greet);
    }

    private Task Greet()
    {
        _own.ReportSoon();
        if (!IsOpen) return Task.CompletedTask;
        _own.Relay.OnEstablished(this);
        _own.Payments.OnEstablished(Payments);
        if (_own.ReadHeaders(_own.Tip.Height, 1) is not { Count: 1 } tip) return Task.CompletedTask;
        Blocks.Known.Add(BlockHeader.HashOf(tip[0]));
        Blocks.SendHeaders(tip);
        return Task.CompletedTask;
    }

    private void Close()
    {
        foreach (var end in (Connection[])[this, _back])
        {
            if (!end._own.Connections.Remove(end)) continue;
            end._own.Relay.Votes.OnEnded(end);
            end._own.Payments.OnEnded(end.Payments);
            end._own.ReportSoon();
            foreach (var fail in end._requests) end.Silo.Process.After(TimeSpan.Zero, fail);
        }
    }

    /// <summary>Sends a message. Its handler gets the other end.</summary>
    private void Send(MessageType type, Func<Connection, Task> arrives, VoteKind? kind = null)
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

    private void Send(MessageType type, ReadOnlyMemory<byte> payload)
    {
        if (Puppeteer is not null) Puppeteer.Hear(Inject, type, payload);
        else Send(type, to => to.Receive(type, payload), type == MessageType.Votes ? (VoteKind)payload.Span[0] : null);
    }

    private Task<T> Ask<T>(MessageType request, MessageType reply, T nothing, Func<T> read)
    {
        var answer = new TaskCompletionSource<T>();
        _requests.Add(Fail);
        if (!IsOpen) Fail();
        if (Puppeteer is null)
        {
            Send(request, asked =>
            {
                var found = read();
                asked.Send(reply, _ => Complete(found));
                return Task.CompletedTask;
            });
        }
        else if (Puppeteer.PlanAnswer(request) is var (delay, isRefused))
        {
            Silo.Process.After(delay, () => _ = Complete(isRefused ? nothing : read()));
        }

        return answer.Task;

        Task Complete(T found) => Task.FromResult(_requests.Remove(Fail) && answer.TrySetResult(found));

        void Fail() => answer.TrySetException(new PeerUnavailableException("the connection has ended"));
    }

    private Task Receive(MessageType type, ReadOnlyMemory<byte> payload)
    {
        if (IsOpen || Puppeteer is null) Dispatch(type, payload.Span);
        return Task.CompletedTask;
    }

    private void Dispatch(MessageType type, ReadOnlySpan<byte> payload)
    {
        var (votes, payments) = (_own.Relay, _own.Payments);
        switch (type)
        {
            case MessageType.Block:
                _own.Blocks.OnBlock(Blocks, Read<BlockMessage>(payload));
                break;
            case MessageType.Headers:
                _own.Blocks.OnAnnounced(Blocks, Read<HeadersMessage>(payload));
                break;
            case MessageType.Tx:
                payments.OnTransaction(Payments, Read<TxMessage>(payload));
                break;
            case MessageType.NotFound:
                payments.OnNotFound(Payments, Read<NotFoundMessage>(payload).Hashes);
                break;
            case MessageType.Mempool when !payload.IsEmpty:
                payments.OnInventory(Payments, Read<MempoolMessage>(payload).Txids);
                break;
            case MessageType.Mempool:
                Silo.Begin(Payments.ServeInventory);
                break;
            case var _ when _own.Drops():
                break;
            case MessageType.GetTx:
                var txids = Read<GetTxMessage>(payload).Txids.Bytes.ToArray();
                _ = Silo.Try(() => Payments.Serve(txids));
                break;
            case MessageType.Votes:
                votes.Votes.OnVotes(this, Read<VotesMessage>(payload));
                break;
            case MessageType.GetVotes:
                votes.Votes.OnQuestion(this, Read<GetVotesMessage>(payload));
                break;
            case MessageType.NeedBlock:
                votes.Votes.Requests.OnRequest(this, Read<NeedBlockMessage>(payload));
                break;
            case MessageType.Links:
                votes.Votes.Audience.Links.OnLinks(this, Read<LinksMessage>(payload));
                break;
            case MessageType.GetNodeId:
                votes.Ids.OnQuestion(this, Read<GetNodeIdMessage>(payload));
                break;
            case MessageType.NodeId:
                if (votes.Ids.OnAnswer(this, Read<NodeIdMessage>(payload))) _own.ReportSoon();
                break;
            case MessageType.Approvals:
                votes.Approvals.OnApprovals(this, Read<ApprovalsMessage>(payload));
                break;
            case MessageType.Amendment:
                votes.Proofs.OnProof(this, Read<AmendmentMessage>(payload));
                break;
            case MessageType.GetAmendment:
                votes.Proofs.OnQuestion(this, Read<GetAmendmentMessage>(payload));
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(type), type, "is not simulated");
        }
    }
}

/// <summary>One end of a connection as a peer of the relay of blocks. Memory and scores are not simulated.</summary>
internal sealed class BlockLink(Connection connection, Gateway gateway) : BlockPeer(connection)
{
    private readonly List<Task> _asked = [];

    public override string Address => connection.Address;

    public override bool IsOutbound => connection.IsOutbound;

    public override bool IsSending => false;

    public override uint ReportedHeight { get; set; }

    public override PeerClock Clock => connection.Clock;

    public override PeerMerits Merits { get; } = new(gateway.Time);

    public override string Host { get; } = connection.Remote.Host;

    public override string? Node => connection.Identity;

    public override bool OffersFastSync => true;

    public override BlockArrival Match(Hash256 hash, BlockMessage block) => gateway.Drops() ? BlockArrival.OverLimit : BlockArrival.Pushed;

    public override bool TryPush(Hash256 hash, byte[] block)
    {
        if (connection.Remote.GetsOnlyHeaders || !Link.Limits.TryTake(MessageType.Block)) return false;
        Link.Send(new BlockMessage(block));
        return true;
    }

    public override bool TryAsk(Hash256 announced, out Task<BlockBatch> answer)
    {
        _asked.RemoveAll(one => one.IsCompleted);
        var mayAsk = _asked.Count < BlockSources<BlockPeer>.MaxUnanswered;
        _asked.Add(answer = mayAsk ? connection.RequestBlocks(announced.ToArray()) : Task.FromResult(BlockBatch.Empty));
        return mayAsk;
    }

    public override bool TryBeginValidation(int length) => true;

    public override void EndValidation(int length)
    {
    }

    public override void Note(PeerEvent what, int count) => _ = connection.Note(what, count);

    public override void Punish(string reason) => connection.Disconnect(reason);
}

/// <summary>One end of a connection as a peer of the relay of payments. It also answers the other end's requests.</summary>
internal sealed class PaymentLink(Connection connection, Gateway gateway) : TransactionPeer(connection.Limits, gateway.Time)
{
    public override Guid Connection => connection.Id;

    public override bool IsOpen => connection.IsOpen;

    public override PeerRank Rank => connection.Rank;

    public override RelayRates Pace => gateway.Network.MinBlockTime is null ? RelayRates.WithWindow(Rank) : RelayRates.WithFastBlocks(Rank);

    public override Hash256? Key => connection.Key;

    public override IReadOnlySet<Hash256>? Links => connection.Links;

    public override ReceiveLimits Received { get; } = new RandomLimits(gateway.Drops);

    public override bool IsBetweenSealers => connection.IsBetweenSealers;

    public override bool HasMempool => !connection.IsIdle;

    public override uint ReportedHeight => connection.Blocks.ReportedHeight;

    public override void Push(ReadOnlyMemory<byte> transaction) => connection.Send(new TxMessage(transaction.Span));

    public override void Announce(byte[] txids) => connection.Send(new MempoolMessage(new HashList(txids)));

    public override void Request(byte[] txids) => connection.Send(new GetTxMessage(new HashList(txids)));

    public async Task ServeInventory()
    {
        gateway.Payments.OnRequest(this);
        gateway.Payments.AnswerWithInventory(this, await gateway.Silo.Pool.GetInventory(MempoolMessage.MaxCount));
    }

    public async Task Serve(byte[] txids)
    {
        gateway.Payments.OnRequest(this);
        var answer = await gateway.Silo.Pool.Find(txids, int.MaxValue);
        var rivals = Hash256.Split(answer.Missing).Select(txid => (Txid: txid, Bytes: gateway.Payments.Rivals.Find(txid))).ToList();
        foreach (var transaction in answer.Found.Split()) Push(transaction);
        foreach (var rival in rivals.Where(one => one.Bytes is not null)) Push(rival.Bytes!.Value);
        if (Hash256.Join([.. rivals.Where(one => one.Bytes is null).Select(one => one.Txid)]) is { Length: > 0 } missing)
            connection.Send(new NotFoundMessage(MessageType.Tx, new HashList(missing)));
    }

    protected override void SendInventoryRequest() => connection.Send(MempoolMessage.Request);

    /// <summary>Drops messages by chance, as a gateway does with those over a limit.</summary>
    private sealed class RandomLimits(Func<bool> drops) : ReceiveLimits
    {
        public override bool Admits(MessageType type) => !drops();

        public override bool AdmitsPush() => !drops();
    }
}
