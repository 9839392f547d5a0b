using BloomCoin.Chain.Finality;

namespace BloomCoin.Chain.Amendments;

/// <summary>Finds the stop blocks among a node's stored blocks, and remembers what it has found. Used by one thread at a time.</summary>
/// <remarks>Only blocks with <see cref="Proposal.CarrierNonce"/>, and those above a stop block, are read as a whole.</remarks>
internal sealed class StopBlocks(IBlockSource blocks, Hash256 genesis, SignatureVerifier verifies)
{
    private const int MaxKnown = 1_000;

    /// <summary>For some blocks the stop block that they are or descend from; null if there is none.</summary>
    private readonly Dictionary<Hash256, BlockId?> _known = [];

    private NetworkDefinition? _knownUnder;

    /// <summary>Returns the stop block that a stored block is or descends from; null if there is none above the final block.</summary>
    public async Task<BlockId?> Find(NetworkDefinition network, BlockId final, BlockId block)
    {
        if (!ReferenceEquals(Interlocked.Exchange(ref _knownUnder, network), network)) _known.Clear();

        // Below a parent, every stop block is either adopted or void.
        var schedule = SealerSchedule.Of(network);
        var first = schedule.Restarts is [.., var restart] ? restart.From : schedule.FirstHeight ?? int.MaxValue;
        var floor = Math.Max(final.Height, first - 1);
        if (!_known.TryGetValue(block.Hash, out var stop))
            Remember(block.Hash, stop = await Search(network, block, Math.Min(block.Height - floor, AmendmentProof.MaxHeaders)));
        return stop?.Height > floor ? stop : null;
    }

    /// <summary>Returns whether a stored block competes: it is a retry block, or there is no stop block below it.</summary>
    public async Task<bool> Allows(NetworkDefinition network, BlockId final, TreeBlock block)
    {
        var stop = await Find(network, final, new BlockId(block.Id.Height - 1, block.Parent));
        if (stop is not null || !block.MayCarry) Remember(block.Id.Hash, stop);
        return stop is null || AmendmentRules.IsRetryBlock(await blocks.Read(block.Id.Hash), block.Id.Height, stop.Value, network);
    }

    /// <summary>Notes consecutive blocks that are stored now. That saves a query for each one whose commits came first.</summary>
    public void Note(IReadOnlyList<Block> stored)
    {
        if (stored.Count == 0 || !_known.TryGetValue(stored[0].Header.PrevHash, out var stop)) return;
        var plain = stored.TakeWhile(block => !MayCarry(block)).TakeLast(MaxKnown / 2).ToList();
        if (_known.Count + plain.Count > MaxKnown) _known.Clear();
        foreach (var block in plain) Remember(block.Hash, stop);
    }

    public static bool MayCarry(Block block) => block.Header.Nonce == Proposal.CarrierNonce;

    /// <summary>Makes the proof of a stop block from the commits for it or for a retry block.</summary>
    public async Task<AmendmentProof> Prove(BlockId stop, VoteSet commits) => AmendmentProof.Create(
        await blocks.Read(stop.Hash), await blocks.ReadHeaders(commits.Ballot.Block, commits.Ballot.Height - stop.Height + 1), commits);

    private async Task<BlockId?> Search(NetworkDefinition network, BlockId end, int count)
    {
        var headers = count > 0 ? (await blocks.ReadHeaders(end.Hash, count)).Chunk(BlockHeader.Length).ToList() : [];
        for (var i = 0; i < headers.Count; i++)
        {
            if (BlockHeader.Read(headers[i]).Nonce != Proposal.CarrierNonce) continue;
            var carrier = new BlockId(end.Height + 1 - headers.Count + i, BlockHeader.HashOf(headers[i]));
            if (AmendmentRules.IsStopBlock(await blocks.Read(carrier.Hash), carrier.Height, network, genesis, verifies)) return carrier;
        }

        return null;
    }

    private void Remember(Hash256 block, BlockId? stop)
    {
        if (_known.Count >= MaxKnown) _known.Clear();
        _known[block] = stop;
    }
}

/// <summary>The bytes of a node's stored blocks.</summary>
internal interface IBlockSource
{
    Task<Block> Read(Hash256 hash);

    /// <summary>Reads the headers of a block and of its ancestors, oldest first.</summary>
    Task<byte[]> ReadHeaders(Hash256 last, int count);
}
