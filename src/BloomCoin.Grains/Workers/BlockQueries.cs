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
        if (parameters.Definition is not { } network)
            return [.. (await chain.ReadOutlines(start, count)).Select((block, i) => Summarise(start + i, block))];

        // Before the blocks: those up to this height never change, but one that is read first could be replaced before its height is final.
        var final = SealerSchedule.Of(network).FirstHeight is null ? 0 : await votes.ReadFinalHeight();

        // Every sealer that runs has a block among the next 2n. More are read only for blocks that votes have not made final.
        var next = Math.Min(MostConfirming, 2 * network.SealersAt((int)Math.Min(int.MaxValue, (long)start + count)).Count);
        var outlines = await chain.ReadOutlines(start, count + next);
        var counts = CountSealers();
        if (outlines.Count == count + next && counts.Take(count).Where(MayRise).Any())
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

    /// <inheritdoc cref="ILedgerGrain.FindTransaction"/>
    public async Task<FoundTransaction?> FindTransaction(Hash256 txid, CancellationToken cancellation)
    {
        for (var read = 0; read < MaxReads && await coins.FindTransaction(txid, cancellation) is { } found; read++)
        {
            if (BytesOf(found) is not { } bytes) return null;
            if (parameters.Definition is null) return new FoundTransaction(bytes, found.Height, found.Header, Confirmations: null);

            // A reorganisation can come between the two reads, and the confirmations would be those of another block.
            if (await ListBlocks(found.Height, 1) is [var block] && block.Header.AsSpan().SequenceEqual(found.Header))
                return new FoundTransaction(bytes, found.Height, found.Header, block.Confirmations);
        }

        return null;
    }

    /// <summary>Returns the bytes of transactions of the best chain; null for one that is not there.</summary>
    public async Task<byte[]?[]> ReadTransactions(IReadOnlyList<Hash256> txids) =>
        [.. (await coins.FindTransactions(txids)).Select(BytesOf)];

    /// <summary>Returns the votes that prove a block, and the headers up to them; null if there are none, or if they are far.</summary>
    public async Task<BlockProof?> FindProof(BlockSummary block)
    {
        if (block.Height == 0 || await FindReceiptVotes(block.Height) is not { Commits.Ballot: var ballot } found) return null;
        var later = ballot.Height - block.Height;
        if (later > MostProofHeaders) return null;
        byte[][] headers = [block.Header, .. (await chain.ReadHeaders(block.Height + 1, later)).Chunk(BlockHeader.Length)];

        // The chain may have changed between the reads.
        var isLinked = headers.Zip(headers.Skip(1)).All(pair => BlockHeader.Read(pair.Second).PrevHash == BlockHeader.HashOf(pair.First));
        return isLinked && BlockHeader.HashOf(headers[^1]) == ballot.Block ? new(found, headers) : null;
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
