using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>The state of the relay of votes for one peer. A peer that only gets the commits of final blocks needs none.</summary>
public sealed class PeerVotes(RelayPeer session)
{
    private readonly Lock _lock = new();
    private TokenBucket? _allowed;
    private int _requested;

    public RelayPeer Session => session;

    /// <summary>The timestamp at which the peer last was the first to deliver a vote; 0 if it never was.</summary>
    public long LastFirst { get; set; }

    /// <summary>The peer's last votes that had another list of sealers than this node; null if there were none.</summary>
    public OtherList? OtherList { get; set; }

    /// <summary>Sends single votes, unless the peer's limit is nearly used up. The rest of it is for the commits of final blocks.</summary>
    public void Send(ReadOnlySpan<byte> votes)
    {
        var perMinute = session.Context.PeerRates.PerMinute(MessageType.Votes) * 4 / 5;
        lock (_lock)
        {
            if (_allowed?.Size != perMinute) _allowed = new TokenBucket(perMinute, session.Context.Time);
            if (!_allowed.TryTake()) return;
        }

        session.Send(new VotesMessage(votes));
    }

    /// <summary>Sends GET_VOTES.</summary>
    public void Request(int height)
    {
        Interlocked.Increment(ref _requested);
        session.Send(new GetVotesMessage((uint)height));
    }

    /// <summary>Returns true once for each request. Called by the receive loop only.</summary>
    public bool CompleteRequest() => Volatile.Read(ref _requested) > 0 && Interlocked.Decrement(ref _requested) >= 0;
}

/// <summary>Votes with another list hash than this node's.</summary>
/// <param name="Height">Their height.</param>
/// <param name="Definition">This node's definition at that time.</param>
public sealed record OtherList(int Height, NetworkDefinition Definition)
{
    /// <summary>Whether it still holds this node up: the height has not become final, and the definition is the same.</summary>
    public bool IsCurrent(int finalHeight, NetworkDefinition definition) => Height > finalHeight && ReferenceEquals(Definition, definition);
}
