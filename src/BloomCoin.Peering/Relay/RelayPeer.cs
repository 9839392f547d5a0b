using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>An established connection, as the <see cref="FinalityRelay"/> uses it, with the relay's state of it. Thread-safe.</summary>
public abstract class RelayPeer(IRelayContext context)
{
    private PeerVotes? _votes;
    private PeerProofs? _proofs;
    private PeerApprovals? _approvals;

    public IRelayContext Context => context;

    public abstract Guid Id { get; }

    public abstract bool IsOpen { get; }

    /// <summary>The timestamp at which the handshake was complete.</summary>
    public abstract long EstablishedAt { get; }

    /// <summary>Whether the peer is trusted, or this node has dialled it.</summary>
    public abstract bool IsChosen { get; }

    public abstract KeyRole Role { get; }

    public abstract bool KnowsVotes { get; }

    public abstract bool KnowsAmendments { get; }

    /// <summary>A new object after each <see cref="NoteOtherDefinition"/>; null before the first.</summary>
    public abstract object? OtherDefinition { get; }

    /// <summary>The state of the peer's single votes; null while it only gets the commits of final blocks.</summary>
    public PeerVotes? KnownVotes => _votes;

    internal PeerVotes Votes => _votes ?? Interlocked.CompareExchange(ref _votes, new(this), null) ?? _votes;

    internal PeerProofs Proofs => _proofs ?? Interlocked.CompareExchange(ref _proofs, new(this), null) ?? _proofs;

    internal PeerApprovals Approvals => _approvals ?? Interlocked.CompareExchange(ref _approvals, new(this), null) ?? _approvals;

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
}

/// <summary>What all connections of a relay share.</summary>
public interface IRelayContext
{
    ChainParameters Network { get; }

    /// <summary>The messages that peers accept from this node in a minute.</summary>
    MessageRates PeerRates { get; }

    TimeProvider Time { get; }
}

/// <summary>A long message that all peers are sent from the same memory.</summary>
public sealed record SharedMessage(MessageType Type, ReadOnlyMemory<byte> Payload)
{
    public FrameHeader Header { get; } = FrameHeader.For(Type, Payload.Span);
}
