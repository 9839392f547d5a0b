using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Simulation.Finality.Stores;

/// <summary>The stores of the writer, the votes and the mempool, in memory. A test compares its answers with SQLite's.</summary>
/// <remarks>It has no history of addresses, which only clients read.</remarks>
internal class MemoryStore(Database database) : IChainStore, ICoinStore, IVoteStore, IMempoolStore, IWriterStore
{
    private StoreState State
    {
        get => database.State;
        set => database.Commit(value);
    }

    public Task<ChainTip?> ReadTip(CancellationToken cancellation = default) => Call(() => State.Tip?.Tip);

    public Task<bool> Append(ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) =>
        Call(() => Move(epoch: null, expected, blocks[^1].Hash, blocks) is not null);

    public Task<bool> Append(long epoch, ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) =>
        Call(() => Move(epoch, expected, blocks[^1].Hash, blocks) is not null);

    public Task StoreBranch(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) =>
        Call(() => State = State.Add(blocks));

    public Task<int?> Reorganise(
        ChainTip expected, Hash256 newTip, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) =>
        Call(() => Move(epoch: null, expected, newTip, blocks));

    public Task<int?> Reorganise(
        long epoch, ChainTip expected, Hash256 newTip, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) =>
        Call(() => Move(epoch, expected, newTip, blocks));

    public Task<StoredHeader?> FindHeader(Hash256 hash, CancellationToken cancellation = default) => Call(() =>
        Find(hash) is { } block ? new StoredHeader(hash, block.Height, block.Stored.Work, State.Tip!.Contains(block), block.Header) : null);

    public Task<BranchPath?> FindBranch(Hash256 hash, CancellationToken cancellation = default) => Call(() =>
        Find(hash) is { } block && State.FindFork(block) is var fork
            ? new BranchPath(fork, [.. block.Chain.Skip(fork + 1).Select(one => one.Hash)])
            : null);

    public Task<byte[]> ReadAncestors(Hash256 hash, int count, CancellationToken cancellation = default) =>
        Call(() => Join(ChainOf(hash).TakeLast(count)));

    public Task<byte[]> ReadHeaders(int start, int count, CancellationToken cancellation = default) =>
        Call(() => Join(State.Best.Skip(start).Take(count)));

    public Task<IReadOnlyList<byte[]?>> ReadBlocks(
        IReadOnlyList<Hash256> hashes, long maxBytes, CancellationToken cancellation = default) => Call<IReadOnlyList<byte[]?>>(() =>
    {
        var (blocks, bytes) = (new List<byte[]?>(), 0L);
        while (blocks.Count < hashes.Count && (blocks.Count == 0 || bytes < maxBytes))
        {
            blocks.Add(Find(hashes[blocks.Count])?.Stored.Bytes.ToArray());
            bytes += blocks[^1]?.Length ?? 0;
        }

        return blocks;
    });

    public Task<IReadOnlyList<BlockOutline>> ReadOutlines(int start, int count, CancellationToken cancellation = default) =>
        List(() => State.Best.Skip(start).Take(count).Select(OutlineOf));

    public Task<IReadOnlyList<BlockOutline>> ReadOutlines(Hash256 hash, int count, CancellationToken cancellation = default) =>
        List(() => ChainOf(hash).TakeLast(count).Select(OutlineOf));

    public Task<IReadOnlyList<StoredCoin?>> ReadCoins(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation = default) =>
        List(() => outputs.Select(output => State.Tip!.Coins.TryGetValue(output, out var coin) ? coin : (StoredCoin?)null));

    public async Task<StoredInputs> ReadInputs(
        IReadOnlyList<OutPoint> outputs, IReadOnlyList<UInt128> names, CancellationToken cancellation = default) =>
        new(outputs.Count == 0 ? [] : await ReadCoins(outputs, cancellation), MayBeClaimed: names.Count > 0);

    public Task<IReadOnlyList<TransactionPlace?>> ReadClaims(IReadOnlyList<PayerClaim> claims, CancellationToken cancellation = default) =>
        List(() =>
        {
            var rows = ClaimRow.Of(State.Best.Select(block => block.Stored)).ToLookup(
                row => new PayerClaim(State.Tip!.Coins[row.FirstInput].Coin.Address, row.Name), row => (TransactionPlace?)row.Place);
            return claims.Select(claim => rows[claim].FirstOrDefault());
        });

    public Task<IReadOnlyDictionary<Hash256, SignerChange>> ReadSignerRecords(
        IReadOnlyCollection<Hash256> addresses, int height, Hash256 block, CancellationToken cancellation = default) =>
        Call<IReadOnlyDictionary<Hash256, SignerChange>>(() => State.Best.Take(height + 1)
            .SelectMany(one => SignerRow.Of(one.Stored.Transactions, one.Stored.Height))
            .GroupBy(row => State.Tip!.Coins[row.FirstInput].Coin.Address, row => new SignerChange(row.Place.Height, row.Signers))
            .Where(records => addresses.Contains(records.Key)).ToDictionary(records => records.Key, records => records.Last()));

    public Task<ChainFence> TakeOver(CancellationToken cancellation = default) =>
        Call(() => (State = State with { Epoch = State.Epoch + 1 }).Fence);

    public Task<ChainFence> ReadFence(CancellationToken cancellation = default) => Call(() => State.Fence);

    public Task<StoredFinality> ReadState(CancellationToken cancellation = default) =>
        Call(() => new StoredFinality(State.Finality, State.Revision, State.IsRestored) { Place = $"place {database.Place}" });

    public Task<int?> Save(ChainFence expected, FinalityWrite write, CancellationToken cancellation = default) => Call<int?>(() =>
    {
        if (State.Fence != expected) return null;
        var (moved, quorums) = (State.MoveTo(write.Tip), State.Quorums.RemoveRange(State.Quorums.Keys.Where(at => at > write.StaysFinal)));
        foreach (var quorum in write.Quorums)
        {
            if (!quorums.ContainsKey(quorum.Ballot.Height)) quorums = quorums.Add(quorum.Ballot.Height, quorum);
        }

        var fork = State.FindFork(moved.Tip!);
        State = moved with
        {
            Revision = moved.Revision + 1,
            Finality = write.State,
            FinalHeight = write.FinalHeight,
            Quorums = quorums,
            Amendments = [.. moved.Amendments.UnionBy(write.Amendments, proof => proof.Block)],
            IsRestored = moved.IsRestored && !write.NotesRestore,
        };
        return fork;
    });

    public Task<int> ReadFinalHeight(CancellationToken cancellation = default) => Call(() => State.FinalHeight);

    public Task<VoteSet?> FindCommits(int height, CancellationToken cancellation = default) => Call(() => State.FindCommits(height));

    public Task<IReadOnlyList<byte[]>> ReadLaterHeaders(Hash256 block, int count, CancellationToken cancellation = default) =>
        List(() => State.Arrivals.SkipWhile(one => one.Hash != block).Skip(1).Take(count).Select(one => one.Header));

    public Task AddEvidence(
        Evidence evidence, ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other, CancellationToken cancellation = default) => Call(() =>
    {
        var first = State.Evidence.Find(known => known.Key == evidence.Key) ?? evidence;
        return State = State with { Evidence = State.Evidence.Remove(first).Add(first with { Seen = evidence.Seen }) };
    });

    public Task<IReadOnlyList<Evidence>> ReadEvidence(CancellationToken cancellation = default) => List(() => State.Evidence);

    public Task<IReadOnlyList<AmendmentProof>> ReadAmendments(CancellationToken cancellation = default) =>
        List(() => State.Amendments.OrderBy(proof => proof.Block));   // a real store promises no order

    public Task AddProposal(Proposal proposal, DateTimeOffset now, CancellationToken cancellation = default) => Call(() =>
    {
        var kept = State.Proposals.RemoveAll(
            one => one.Amendment.End < now.ToUnixTimeSeconds() || one.Amendment.Id == proposal.Amendment.Id);
        return State = State with { Proposals = kept.Add(proposal) };
    });

    public Task<IReadOnlyList<Proposal>> ReadProposals(CancellationToken cancellation = default) => List(() => State.Proposals);

    public Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default) =>
        List(() => State.Pool.Where(kept => kept.Number > after).Take(count));

    public Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default) => List(() =>
        State.Undone.OrderBy(block => block.Height).ThenBy(State.Arrivals.IndexOf).Take(count)
            .Select(block => new UndoneBlock(block.Hash, block.Height, block.Stored.Bytes.ToArray())));

    public Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default) => Call(() =>
    {
        Require(writer);
        var (pool, number) = (State.Pool, State.PoolNumber);
        foreach (var added in change.Added)
        {
            if (!pool.Exists(kept => kept.Id == added.Id)) pool = pool.Add(added with { Number = ++number });
        }

        return State = State with
        {
            Pool = pool.RemoveAll(kept => change.Removed.Contains(kept.Id)),
            PoolNumber = number,
            Undone = State.Undone.RemoveAll(block => change.Returned.Contains(block.Hash)),
        };
    });

    public Task<WriterEpoch> TakeOver(string writer, CancellationToken cancellation = default) => Call(() =>
    {
        State = State with { Writers = State.Writers.SetItem(writer, State.Writers.GetValueOrDefault(writer) + 1) };
        return new WriterEpoch(writer, State.Writers[writer]);
    });

    public Task Confirm(WriterEpoch writer, CancellationToken cancellation = default) => Call(() => Require(writer));

    public Task<int[]> Locate(IReadOnlyList<Hash256> hashes, CancellationToken cancellation = default) =>
        Call(() => hashes.Select(hash => Find(hash) is { } block && State.Tip!.Contains(block) ? block.Height : -1).ToArray());

    Task<string?> IChainStore.ProbeWrite(CancellationToken cancellation) => throw Unused();

    Task<int?> IVoteStore.FindGap(int start, int length, int end, CancellationToken cancellation) => throw Unused();

    Task<IReadOnlyList<StoredTransaction?>> ICoinStore.FindTransactions(IReadOnlyList<Hash256> txids, CancellationToken cancellation) =>
        throw Unused();

    Task<IReadOnlyList<StoredClaim>> ICoinStore.FindClaimants(IReadOnlyList<PayerClaim> claims, CancellationToken cancellation) =>
        throw Unused();

    Task<IReadOnlyDictionary<PayerClaim, StoredClaim?>?> ICoinStore.TryFindClaimants(
        IReadOnlyList<PayerClaim> claims, CancellationToken cancellation) => throw Unused();

    Task<IReadOnlyDictionary<int, BlockOutline>> IChainStore.ReadOutlinesAt(IReadOnlySet<int> heights, CancellationToken cancellation) =>
        throw Unused();

    Task<StoredFunds?> ICoinStore.ReadFunds(IReadOnlyList<PayerNames> payers, int count, CancellationToken cancellation) => throw Unused();

    Task<AddressBalance> ICoinStore.ReadBalance(Hash256 address, CancellationToken cancellation) => throw Unused();

    Task<IReadOnlyList<Unspent>> ICoinStore.ReadUnspent(Hash256 address, OutPoint? after, int count, CancellationToken cancellation) =>
        throw Unused();

    Task<IReadOnlyList<Unspent>> ICoinStore.ReadLargest(Hash256 address, Unspent? after, int count, CancellationToken cancellation) =>
        throw Unused();

    Task<AddressPayments> ICoinStore.ReadHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation) =>
        throw Unused();

    Task<IReadOnlyList<BlockPayment>> ICoinStore.ReadPayments(int start, int count, int perBlock, CancellationToken cancellation) =>
        throw Unused();

    Task<bool> ICoinStore.ExtendHistory(CancellationToken cancellation) => throw Unused();

    Task<Supply> ICoinStore.ReadSupply(CancellationToken cancellation) => throw Unused();

    /// <summary>Runs one transaction of the database.</summary>
    protected virtual Task<T> Call<T>(Func<T> transaction, [CallerMemberName] string method = "") => Task.FromResult(transaction());

    private static NotSupportedException Unused() => new("the writer, the votes and the mempool do not call this");

    private static byte[] Join(IEnumerable<LinkedBlock> blocks) => [.. blocks.SelectMany(block => block.Header)];

    private static BlockOutline OutlineOf(LinkedBlock block) =>
        new(block.Header, block.Stored.Bytes.Length, block.Stored.Block.Transactions.Count, block.Stored.Block.Sealer);

    private Task<IReadOnlyList<T>> List<T>(Func<IEnumerable<T>> query) => Call<IReadOnlyList<T>>(() => [.. query()]);

    private LinkedBlock? Find(Hash256 hash) => State.Blocks.GetValueOrDefault(hash);

    private ImmutableArray<LinkedBlock> ChainOf(Hash256 hash) => Find(hash)?.Chain ?? [];

    private int? Move(long? epoch, ChainTip? expected, Hash256 tip, IReadOnlyList<StoredBlock> blocks)
    {
        if (State.Tip?.Hash != expected?.Hash || (epoch ?? State.Epoch) != State.Epoch) return null;
        var moved = State.Add(blocks).MoveTo(tip);
        var fork = State.FindFork(moved.Tip!);
        State = moved;
        return fork;
    }

    private bool Require(WriterEpoch writer) =>
        State.Writers.GetValueOrDefault(writer.Name) == writer.Epoch ? true : throw new SupersededException(writer);
}
