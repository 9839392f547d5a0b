using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Workers;

/// <summary>Reads from the store how far blocks and transactions are final, and which votes prove it. Has no state.</summary>
internal sealed class BlockQueries(IChainStore chain, ICoinStore coins, IVoteStore votes, ChainParameters parameters, IGrainFactory grains)
{
    /// <summary>The most headers that a receipt adds to reach a <c>parent</c>: 370 KB of JSON.</summary>
    private const int RepairReach = 2_000;

    /// <summary>The number of blocks after a block that can confirm it: enough for each of 100 sealers to have had its turn.</summary>
    private const int MostConfirming = SealerHistory.Length;

    /// <summary>The most later headers of a <see cref="BlockProof"/>, which thousands of answers may repeat at once.</summary>
    private const int MostProofHeaders = 100;

    /// <summary>How often a transaction is read if a reorganisation comes each time.</summary>
    private const int MaxReads = 5;

    /// <inheritdoc cref="ILedgerGrain.ListBlocks"/>
    public async Task<BlockSummary[]> ListBlocks(int start, int count)
    {
        var final = await ReadFinalHeight();
        return await Describe(start, count, final, await chain.ReadOutlines(start, count + CountNext(start, count)));
    }

    /// <summary>Returns what <see cref="ListBlocks"/> says about the block at each of some heights. Usually makes two queries.</summary>
    public async Task<Dictionary<int, BlockSummary>> FindBlocks(IEnumerable<int> heights)
    {
        var (wanted, found) = (heights.ToHashSet(), new Dictionary<int, BlockSummary>());
        if (wanted.Count == 0) return found;
        var final = await ReadFinalHeight();
        var outlines = await chain.ReadOutlinesAt(wanted.SelectMany(WithNext).ToHashSet());
        foreach (var height in wanted)
        {
            BlockOutline[] window = [.. WithNext(height).TakeWhile(outlines.ContainsKey).Select(at => outlines[at])];
            if (await Describe(height, 1, final, window) is [var block]) found[height] = block;
        }

        return found;

        IEnumerable<int> WithNext(int height) => Enumerable.Range(height, 1 + CountNext(height, 1));
    }

    /// <remarks>
    /// A definition that came late has another list at some heights than the stored commits. These prove nothing under it, so the search
    /// goes on behind them, in steps that double.
    /// </remarks>
    public async Task<VoteSet?> FindCommits(int height)
    {
        for (var step = 1L; await votes.FindCommits(height) is { Ballot: var ballot } commits; step *= 2)
        {
            if (parameters.Definition is { } network && SealerList.At(network, ballot.Height)?.Hash == ballot.List) return commits;
            height = (int)Math.Min(ballot.Height + step, await votes.ReadFinalHeight());
            if (height <= ballot.Height) break;
        }

        return null;
    }

    /// <remarks>
    /// Shortly below a <c>parent</c> of the operators it returns the commits of that block, which show that the branch has not lost.
    /// </remarks>
    public async Task<ReceiptVotes?> FindReceiptVotes(int height)
    {
        var commits = await FindCommits(height);
        if (commits is null && await votes.FindCommits(height) is not null)
        {
            // The store has an amendment a moment before the other silos of a cluster hear of it.
            parameters.Adopt((await grains.GetGrain<IAmendmentGrain>(0).GetAmendments()).Adopted);
            commits = await FindCommits(height);
        }

        if (commits is null || parameters.Definition is not { } network) return null;
        var repair = network.Changes.LastOrDefault(entry => entry.Height - 1 - commits.Ballot.Height is > 0 and <= RepairReach
            && entry.Parent is { } parent && network.Amendments.All(proof => proof.Block != parent));
        if (repair is not null && await FindCommits(repair.Height - 1) is { } later && later.Ballot.Block == repair.Parent) commits = later;
        return new ReceiptVotes(commits, [.. network.Amendments.Where(proof => proof.Height < commits.Ballot.Height)])
        {
            IsPublic = network.Members is null,
        };
    }

    /// <summary>Returns transactions of the best chain with their blocks; null for one that is not there.</summary>
    public async Task<FoundTransaction?[]> FindTransactions(IReadOnlyList<Hash256> txids, CancellationToken cancellation)
    {
        var found = new Dictionary<Hash256, FoundTransaction>();
        for (var (read, wanted) = (0, txids); read < MaxReads && wanted.Count > 0; read++)
        {
            var stored = wanted.Zip(await coins.FindTransactions(wanted, cancellation), (txid, place) => (Txid: txid, Place: place!))
                .Where(one => BytesOf(one.Place) is not null).ToList();
            var blocks = parameters.Definition is null ? null : await FindBlocks(stored.Select(one => one.Place.Height));
            foreach (var (txid, place) in stored)
            {
                // A reorganisation can come between the two reads, and the confirmations would be those of another block.
                var block = blocks?.GetValueOrDefault(place.Height);
                if (blocks is null || block?.Header.AsSpan().SequenceEqual(place.Header) == true)
                    found[txid] = new FoundTransaction(BytesOf(place)!, place.Height, place.Header, block?.Confirmations);
            }

            wanted = [.. stored.Select(one => one.Txid).Where(txid => !found.ContainsKey(txid))];
        }

        return [.. txids.Select(found.GetValueOrDefault)];
    }

    /// <summary>Returns each of some stored claims with its block; null for one whose block a reorganisation has undone since.</summary>
    public async Task<Dictionary<StoredClaim, FoundClaim?>> Confirm(IReadOnlyCollection<StoredClaim> claims)
    {
        var blocks = await FindBlocks(claims.Select(claim => claim.Height));
        var hashes = blocks.ToDictionary(one => one.Key, one => BlockHeader.HashOf(one.Value.Header));
        return claims.ToDictionary(claim => claim, claim => hashes.GetValueOrDefault(claim.Height) == claim.Block
            ? new FoundClaim(claim.Mark.Name, claim.Mark.Digest, claim.Txid) { Block = blocks[claim.Height] }
            : null);
    }

    /// <summary>Returns the bytes of transactions of the best chain; null for one that is not there.</summary>
    public async Task<byte[]?[]> ReadTransactions(IReadOnlyList<Hash256> txids, CancellationToken cancellation) =>
        [.. (await coins.FindTransactions(txids, cancellation)).Select(BytesOf)];

    /// <summary>Returns the votes that prove a block, and the headers up to them; null if there are none, or if they are far.</summary>
    public async Task<BlockProof?> FindProof(int height, byte[] header)
    {
        if (height == 0 || await FindReceiptVotes(height) is not { Commits.Ballot: var ballot } found) return null;
        var later = ballot.Height - height;
        if (later > MostProofHeaders) return null;
        byte[][] headers = [header, .. (await chain.ReadHeaders(height + 1, later)).Chunk(BlockHeader.Length)];

        // The chain may have changed between the reads.
        var isLinked = headers.Zip(headers.Skip(1)).All(pair => BlockHeader.Read(pair.Second).PrevHash == BlockHeader.HashOf(pair.First));
        return isLinked && BlockHeader.HashOf(headers[^1]) == ballot.Block ? new(found, headers) : null;
    }

    /// <remarks>
    /// It must come before the blocks: those up to this height never change, but one that is read first could be replaced before its
    /// height is final.
    /// </remarks>
    private async Task<int> ReadFinalHeight() =>
        parameters.Definition is { } network && SealerSchedule.Of(network).FirstHeight is not null ? await votes.ReadFinalHeight() : 0;

    /// <summary>Returns how many blocks after a range are read with it. Every sealer that runs has a block among the next 2n.</summary>
    private int CountNext(int start, int count) =>
        Math.Min(MostConfirming, 2 * (parameters.Definition?.SealersAt((int)Math.Min(int.MaxValue, (long)start + count)).Count ?? 0));

    /// <summary>Summarises a range from its outlines and the next. Reads more only for blocks that votes have not made final.</summary>
    private async Task<BlockSummary[]> Describe(int start, int count, int final, IReadOnlyList<BlockOutline> outlines)
    {
        if (parameters.Definition is not { } network) return [.. outlines.Select((block, i) => Summarise(start + i, block))];
        var counts = CountSealers();
        if (outlines.Count == count + CountNext(start, count) && counts.Take(count).Where(MayRise).Any())
        {
            outlines = await chain.ReadOutlines(start, count + MostConfirming);
            counts = CountSealers();
        }

        return [.. outlines.Take(count).Select((block, i) => start + i == 0 ? Summarise(0, block) : Summarise(start + i, block) with
        {
            Sealer = block.Sealer,
            Confirmations = new Confirmations(counts[i], network.SealersAt(start + i).Count) { Quorum = network.QuorumAt(start + i) },
        })];

        int[] CountSealers() => Confirming.Count(network, start, [.. outlines.Select(block => block.Sealer)], final);

        bool MayRise(int sealers, int index) => start + index > final && sealers < network.SealersAt(start + index).Count;
    }

    private byte[]? BytesOf(StoredTransaction? found) =>
        found?.Bytes ?? (found?.Height == 0 ? parameters.GenesisTransaction?.Bytes.ToArray() : null);

    private BlockSummary Summarise(int height, BlockOutline block) =>
        new(height, block.Header, block.Length, height == 0 && parameters.GenesisTransaction is not null ? 1 : block.Transactions);
}

/// <summary>What all receipts of a block share.</summary>
/// <param name="Votes">The votes.</param>
/// <param name="Headers">The header of the block, and those after it up to the block with the votes.</param>
internal sealed record BlockProof(ReceiptVotes Votes, byte[][] Headers);
