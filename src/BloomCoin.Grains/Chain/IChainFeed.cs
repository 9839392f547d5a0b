using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;

namespace BloomCoin.Grains.Chain;

/// <summary>What the Sync grain and other silos need of the Chain grain. Key: 0.</summary>
[Alias("chain.feed.v1"), SilosOnly]
internal interface IChainFeed : IGrainWithIntegerKey
{
    /// <summary>
    /// Reports that a block descends, by its headers, from one that the chain has refused for contradicting the final block.
    /// </summary>
    [Alias("ignore")]
    Task Ignore(Hash256 descendant, Hash256 refused);

    /// <summary>
    /// Returns the proofs of amendments that the caller lacks, as soon as there are any; none after two seconds. Every other silo has one
    /// such call open.
    /// </summary>
    /// <param name="known">The hashes of the stop blocks whose proofs the caller has.</param>
    [Alias("proofs")]
    Task<AmendmentProof[]> WaitForProofs(Hash256[] known);

    /// <summary>Like <see cref="IChainGrain.Append"/>, for the tens of thousands of blocks that a sync gathers far below the tip.</summary>
    [Alias("append-gathered"), ResponseTimeout("00:03:00")]
    Task<AppendReport> AppendGathered(BlockBatch blocks);

    /// <summary>Returns the time since a block arrived; zero if that is not known.</summary>
    [Alias("age")]
    Task<TimeSpan> GetAge(Hash256 block);

    /// <summary>Waits, for up to a second, for blocks that are slow to store.</summary>
    [Alias("slow-blocks")]
    Task WaitForSlowBlocks();

    /// <summary>Reports when the pool had accepted the payments of a block.</summary>
    [Alias("accepted")]
    Task NoteAccepted(Hash256 block, DateTimeOffset[] accepted);
}
