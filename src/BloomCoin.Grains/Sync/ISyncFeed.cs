using BloomCoin.Abstractions;
using BloomCoin.Chain;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Sync;

/// <summary>What the Chain grain tells the Sync grain, and asks it. Key: 0.</summary>
[Alias("sync.feed.v1"), SilosOnly]
internal interface ISyncFeed : IGrainWithIntegerKey
{
    /// <summary>
    /// Fetches a block with those before it, even if they are not better than the tip. Repeated every second while it is missing.
    /// </summary>
    [Alias("fetch"), OneWay]
    Task Fetch(int height, Hash256 block);

    /// <summary>Asks the other sealers for a block that their votes recommend.</summary>
    [Alias("fetch.sealers"), OneWay]
    Task FetchFromSealers(Hash256 block);

    /// <summary>
    /// Examines the chains of all peers again, because the tip may have become worse: by votes, or by a loss of the store.
    /// </summary>
    [Alias("reconsider"), OneWay]
    Task Reconsider();

    /// <summary>Returns the status without reading the tip. The chain of a sealer asks every two seconds what its peers report.</summary>
    /// <remarks>
    /// A Chain grain that is ending answers no calls, and waits for this one. So this call must not wait long for the Sync grain's own
    /// calls of the chain.
    /// </remarks>
    [Alias("news"), AlwaysInterleave, ResponseTimeout("00:00:05")]
    Task<SyncStatus> GetNews();
}
