using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Sync;

/// <summary>
/// Fetches the newest blocks of the other sealers by their hashes, on a network that tolerates liars (spec/finality 2.4).
/// </summary>
/// <remarks>
/// The sync asks one peer at a time, and only for its best chain. So a liar can hold it up for seconds, and can replace a leader's tip
/// before the others have it. Here each sealer has requests of its own: one for what it announces, and one for what votes recommend.
/// </remarks>
internal sealed class SealerFetch(IChainLink chain, IChainStore store, ChainParameters parameters, TimeProvider time, ILogger log)
{
    /// <summary>The most blocks that are fetched for one hash: the block and its missing ancestors. Longer gaps are the sync's.</summary>
    // Tests: FaultySealerTests.
    public const int MaxDepth = 8;

    /// <summary>The head start of the sync, which usually brings an announced block.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, Sealer> _sealers = [];

    /// <summary>Takes over the connected peers, and fetches what the sealers among them have announced.</summary>
    /// <param name="peers">The peers.</param>
    /// <param name="height">The height of this node's tip.</param>
    public void Update(IEnumerable<SyncCandidate> peers, int height)
    {
        var list = parameters.Definition is { } network ? SealerList.At(network, height + 1) : null;
        var keys = Round.CountLiars(list) > 0 ? list!.Sealers.Select(key => key.ToString()).ToHashSet(StringComparer.Ordinal) : [];
        var connected = peers.Where(peer => keys.Contains(peer.Peer.Name!)).ToLookup(peer => peer.Peer.Name!, StringComparer.Ordinal);
        foreach (var gone in _sealers.Keys.Where(key => !connected.Contains(key)).ToList()) _sealers.Remove(gone);
        foreach (var connections in connected)
        {
            if (!_sealers.TryGetValue(connections.Key, out var sealer)) _sealers[connections.Key] = sealer = new Sealer();
            sealer.Connections = [.. connections];
            if (sealer.Announced.IsCompleted) sealer.Announced = Try(sealer, () => FetchAnnounced(sealer));
        }
    }

    /// <summary>Asks all sealers for a block that their votes recommend.</summary>
    public void Fetch(Hash256 block)
    {
        foreach (var sealer in _sealers.Values.Where(sealer => sealer.Recommended.IsCompleted))
            sealer.Recommended = Try(sealer, () => Fetch(sealer.Connections[0].Remote, block));
    }

    /// <summary>Waits until the clock shows a time. Returns false if that is further ahead than the clocks of sealers may differ.</summary>
    /// <remarks>Timers round down, and on Windows they can end a whole tick of the clock early.</remarks>
    internal static async Task<bool> WaitUntil(DateTimeOffset due, TimeProvider time)
    {
        while (due - time.GetUtcNow() is { Ticks: > 0 } early)
        {
            if (early > SealerWait.ClockMargin) return false;
            await Task.Delay(early + TimeSpan.FromMilliseconds(10), time);
        }

        return true;
    }

    private async Task FetchAnnounced(Sealer sealer)
    {
        while (Array.Find(sealer.Connections, IsNews) is { Peer: { Announced: { } block } peer } connection)
        {
            sealer.Tried.RemoveWhere(tried => !Array.Exists(sealer.Connections, one => one.Peer.Announced == tried));
            sealer.Tried.Add(block);
            await Task.Delay(HeadStart, time);
            if (peer.ReportedHeight <= (await chain.GetTip()).Height + MaxDepth) await Fetch(connection.Remote, block);
        }

        bool IsNews(SyncCandidate connection) => connection.Peer.Announced is { } block && !sealer.Tried.Contains(block);
    }

    /// <remarks>The chain keeps an orphan until its parent is stored. The sync judges a peer whose block is invalid.</remarks>
    private async Task Fetch(RemotePeer peer, Hash256 block)
    {
        for (var requests = 0; requests < MaxDepth && await store.FindHeader(block) is null; requests++)
        {
            var answer = await peer.RequestBlocks(BlockRequest.For([block], Constants.MaxBlockLength));
            if (answer.Split() is not [{ Length: >= BlockHeader.Length } bytes]) return;
            var header = BlockHeader.Read(bytes.Span[..BlockHeader.Length]);

            // A liar can date a block so that only the sealers with the faster clocks accept it at once.
            if (!await WaitUntil(DateTimeOffset.FromUnixTimeSeconds(header.Timestamp) - SealerWait.ClockMargin, time)) return;
            if ((await chain.Append(answer)).Refusal?.Kind != RefusalKind.Orphan) return;
            block = header.PrevHash;
        }
    }

    private async Task Try(Sealer sealer, Func<Task> fetch)
    {
        try
        {
            await fetch();
        }
        catch (Exception failure)
        {
            log.NothingToFollow(sealer.Connections[0].Remote.Address, failure.Message);
        }
    }

    private sealed class Sealer
    {
        public SyncCandidate[] Connections { get; set; } = [];

        /// <summary>The present announcements of its connections that need no further request.</summary>
        public HashSet<Hash256> Tried { get; } = [];

        public Task Announced { get; set; } = Task.CompletedTask;

        public Task Recommended { get; set; } = Task.CompletedTask;
    }
}
