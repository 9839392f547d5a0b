using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Gossip;

namespace BloomCoin.Peering.Relay;

/// <summary>The gateway around a <see cref="FinalityRelay"/>: its connections, and its calls to the node's replica.</summary>
public interface IRelayHost : IRelayContext
{
    IEnumerable<RelayPeer> Peers { get; }

    /// <summary>The votes that this process has verified. A replica in the same process does not verify them again.</summary>
    SeenVotes Seen { get; }

    /// <summary>Where the node stands in finality; null before the replica has answered.</summary>
    VoteScope? Finality { get; set; }

    /// <inheritdoc cref="SignatureVerifier"/>
    bool Verifies(Hash256 key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature);

    /// <summary>Calls <see cref="FinalityRelay.Refresh"/> without waiting for the end of its period.</summary>
    void RefreshSoon();

    Task<FinalityView> ReadView();

    /// <summary>Returns the secret of this node's ID; null while the replica has none.</summary>
    Task<Hash256?> ReadIdSeed();

    /// <summary>Signs a <see cref="NodeIdProof"/> with that secret.</summary>
    Vote ProveNodeId(Hash256 seed, Hash256 challenge, uint finalHeight);

    Task<Proposal[]> ReadProposals();

    /// <summary>Counts votes, and returns whether any of them was new.</summary>
    Task<bool> AddVotes(VoteSet votes, Guid source);

    Task AddApprovals(Proposal proposal, Guid source);

    Task AddBlockRequest(byte[] request);

    Task AddProof(AmendmentProof proof);

    Task<bool> IsFinal(int height, Hash256 block);

    /// <summary>Returns the lowest stored quorum of commits at or above a height; null if there is none.</summary>
    Task<VoteSet?> FindCommits(int height);

    /// <summary>Returns the start of the next 2 000 heights without a stored quorum; null if there are none.</summary>
    Task<int?> FindMissing(int from);
}
