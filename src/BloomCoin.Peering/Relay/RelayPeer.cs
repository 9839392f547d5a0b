using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>An established connection, as the <see cref="FinalityRelay"/> uses it, with the relay's state of it. Thread-safe.</summary>
public abstract class RelayPeer(IRelayHost host, SendLimits limits) : ILinkedPeer
{
    private PeerProofs? _proofs;
    private PeerIds? _ids;
    private int _requested;

    public SendLimits Limits => limits;

    public abstract Guid Id { get; }

    public abstract bool IsOpen { get; }

    /// <summary>The timestamp at which the handshake was complete.</summary>
    public abstract long EstablishedAt { get; }

    public abstract PeerRank Rank { get; }

    public abstract Hash256? Key { get; }

    /// <summary>Whether both ends have proved the key of a sealer.</summary>
    public abstract bool IsBetweenSealers { get; }

    public abstract IReadOnlySet<Hash256>? Links { get; set; }

    /// <summary>Whether the peer offers blocks.</summary>
    public virtual bool IsFullNode => true;

    public abstract bool KnowsVotes { get; }

    public abstract bool KnowsAmendments { get; }

    /// <summary>Whether both ends prove their node IDs.</summary>
    public abstract bool KnowsNodeIds { get; }

    /// <summary>A new object after each <see cref="NoteOtherDefinition"/>; null before the first.</summary>
    public abstract object? OtherDefinition { get; }

    /// <summary>The peer's last votes that had another list of sealers than this node; null if there were none.</summary>
    public OtherList? OtherList { get; internal set; }

    /// <summary>The timestamp at which the peer last was the first to deliver a vote; 0 if it never was.</summary>
    internal long LastFirstVote { get; set; }

    /// <summary>The timestamp at which the peer was last sent all open proposals; null if it never was.</summary>
    internal long? LastProposals { get; set; }

    /// <summary>The commits of the last final block that the peer was sent.</summary>
    internal VoteSet? LastCommits { get; set; }

    /// <summary>The keys in the last LINKS that the peer was sent; null before the first.</summary>
    internal IReadOnlySet<Hash256>? ReportedLinks { get; set; }

    /// <summary>The height that the peer's key has committed or passed, by its last vote on this connection.</summary>
    internal int CommittedHeight { get; set; }

    internal PeerProofs Proofs => _proofs ?? Interlocked.CompareExchange(ref _proofs, new(this, host), null) ?? _proofs;

    internal PeerIds Ids => _ids ?? Interlocked.CompareExchange(ref _ids, new(), null) ?? _ids;

    /// <summary>Returns the share of the send queue that would be used with some more bytes.</summary>
    public abstract double GetQueueLoad(int moreBytes);

    public abstract void Send<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct;

    public abstract void Send(SharedMessage message);

    /// <summary>Runs a call among the peer's requests, of which there is a bounded number.</summary>
    /// <param name="type">What the call sends, once the send queue has room; <see cref="MessageType.None"/> if it sends nothing.</param>
    /// <param name="answer">The call.</param>
    public abstract void Answer(MessageType type, Func<Task> answer);

    /// <summary>Closes the connection because a message breaks a rule.</summary>
    public abstract void Violate(MessageType type, string rule);

    /// <summary>Notes that the peer has sent something that does not fit this node's definition.</summary>
    public abstract void NoteOtherDefinition();

    internal void RequestVotes(int height)
    {
        Interlocked.Increment(ref _requested);
        Send(new GetVotesMessage((uint)height));
    }

    /// <summary>Returns true once for each <see cref="RequestVotes"/>. Called by the receive loop only.</summary>
    internal bool CompleteRequest() => Volatile.Read(ref _requested) > 0 && Interlocked.Decrement(ref _requested) >= 0;
}

/// <summary>A long message that all peers are sent from the same memory.</summary>
public sealed record SharedMessage(MessageType Type, ReadOnlyMemory<byte> Payload)
{
    public FrameHeader Header { get; } = FrameHeader.For(Type, Payload.Span);
}
