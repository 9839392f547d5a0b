using BloomCoin.Abstractions;
using BloomCoin.Chain;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// The claims of marked transactions. The table has exactly those of the branch that ends in tip.claimed. That is the tip, unless a program
// that does not know claims has written blocks. Rules depend on the answers, so a reader then completes the table first.
internal abstract partial class ChainStore
{
    /// <summary>The condition on the row of the tip that the table has the claims of the best chain.</summary>
    internal const string ClaimsReachTip = "claimed IS NOT DISTINCT FROM hash";

    internal const string HasAllClaims = $"SELECT {ClaimsReachTip} FROM tip";

    /// <summary>The number of claims after which one transaction adds no further block, so that other writers do not wait long.</summary>
    private const int ClaimsAtOnce = 5_000;

    private const string SelectClaimed = "SELECT h.hash FROM tip t JOIN header h ON h.hash = t.claimed";

    private const string SetClaimed = "UPDATE tip SET claimed = @hash";

    private const string SelectBranchBlocks = Branch + """
        SELECT h.bytes, y.bytes FROM branch b JOIN header h ON h.id = b.id JOIN body y ON y.header_id = b.id WHERE b.height > @height
        """;

    public abstract Task<StoredInputs> ReadInputs(
        IReadOnlyList<OutPoint> outputs, IReadOnlyList<UInt128> names, CancellationToken cancellation = default);

    public abstract Task<StoredFunds?> ReadFunds(IReadOnlyList<PayerNames> payers, int count, CancellationToken cancellation = default);

    public async Task<IReadOnlyList<TransactionPlace?>> ReadClaims(
        IReadOnlyList<PayerClaim> claims, CancellationToken cancellation = default)
    {
        var places = claims.Count == 0 ? [] : await Read(db => FindClaims(db, claims), cancellation);
        while (places is null)
        {
            await WriteBlocks(async db =>
            {
                if (await ExtendClaims(db)) places = await FindClaims(db, claims);   // under the lock, or the tip could move again
                return true;
            }, cancellation);
        }

        return places;
    }

    public async Task<IReadOnlyList<StoredClaim>> FindClaimants(IReadOnlyList<PayerClaim> claims, CancellationToken cancellation = default)
    {
        if (claims.Count == 0) return [];
        if (await TryFindClaimants(claims, cancellation) is { } known && !known.Values.Contains(null))
            return [.. known.Values.OfType<StoredClaim>()];

        // Only the blocks say which transaction is at a place that the history lacks.
        while ((await ReadClaims(claims, cancellation)).Any(place => place is not null))
        {
            // The places are read again, because a reorganisation can have put other transactions there.
            if (await ReadSnapshot(async db => await FindClaims(db, claims) is { } places ? await ReadClaimants(db, places) : null,
                cancellation) is { } found) return found;
        }

        return [];
    }

    public Task<IReadOnlyDictionary<PayerClaim, StoredClaim?>?> TryFindClaimants(
        IReadOnlyList<PayerClaim> claims, CancellationToken cancellation = default) =>
        Read(db => FindInHistory(db, [.. claims.Distinct()]), cancellation);

    /// <summary>Returns the first place of each claim; null if the table does not reach the tip.</summary>
    protected abstract Task<IReadOnlyList<TransactionPlace?>?> FindClaims(StoreSession db, IReadOnlyList<PayerClaim> claims);

    /// <summary>Returns the result of <see cref="TryFindClaimants"/> for claims that differ from each other.</summary>
    protected abstract Task<IReadOnlyDictionary<PayerClaim, StoredClaim?>?> FindInHistory(
        StoreSession db, IReadOnlyList<PayerClaim> claims);

    /// <summary>Returns a transaction's claim, from the address of its first output; null unless that is a mark with the name.</summary>
    protected static StoredClaim? ClaimOf(UInt128 name, ReadOnlySpan<byte> mark, Hash256 txid, int height, Hash256 block) =>
        Mark.ReadHalf(mark) == name ? new StoredClaim(new Mark(name, Mark.ReadHalf(mark[Mark.HalfLength..])), txid, height, block) : null;

    /// <summary>Adds the claims of blocks whose outputs are stored, if <c>tip.claimed</c> is the last of them.</summary>
    protected abstract Task WriteClaims(StoreSession db, IReadOnlyList<ClaimRow> claims, Hash256 last);

    /// <summary>Deletes the claims with these names above a height.</summary>
    protected abstract Task DeleteClaims(StoreSession db, byte[][] names, int height);

    private async Task<List<StoredClaim>> ReadClaimants(StoreSession db, IReadOnlyList<TransactionPlace?> places)
    {
        var found = new List<StoredClaim>();
        foreach (var block in places.OfType<TransactionPlace>().GroupBy(place => place.Height, place => place.Position))
        {
            var (header, body) = await db.First(
                SelectBestBlocks, row => (BytesOf(row, 0), BytesOf(row, 1)), ("@start", block.Key), ("@count", 1));
            foreach (var position in block)
            {
                if (body is null || !Transaction.TryParse(ReadTransaction(db, body, position), out var transaction, out _)
                    || Mark.Of(transaction) is not { } mark)
                    throw new ChainStoreException($"block {block.Key} lacks a stored claim", isTransient: false, null) { IsDamage = true };
                found.Add(new StoredClaim(mark, transaction.Id, block.Key, BlockHeader.HashOf(header)));
            }
        }

        return found;
    }

    /// <summary>Removes the claims of undone blocks, and adds those of the next blocks. Returns whether the table reaches the tip.</summary>
    private async Task<bool> ExtendClaims(StoreSession db)
    {
        var last = await db.First<Hash256?>(SelectClaimed, row => HashOf(row, 0));
        var height = last is { } known ? await UndoClaims(db, known) : -1;
        if (last is null) await db.Execute("DELETE FROM claim");

        // Begins with the block at that height, whose hash is the last one if no block follows.
        var (claims, next) = (new List<ClaimRow>(), Math.Max(0, height));
        await foreach (var block in BestBlocks(db, next, Chunk))
        {
            if (next > height) claims.AddRange(ClaimRow.Of(block.Transactions, next));
            (last, next) = (block.Hash, next + 1);
            if (claims.Count >= ClaimsAtOnce) break;
        }

        await db.Execute(SetClaimed, ("@hash", last?.ToArray()));
        if (claims.Count > 0) await WriteClaims(db, claims, last!.Value);
        return await db.First(HasAllClaims, row => row.GetBoolean(0));
    }

    /// <summary>Removes the claims of the blocks by which a branch differs from the best chain, and returns the fork's height.</summary>
    private async Task<int> UndoClaims(StoreSession db, Hash256 last)
    {
        var (fork, names) = (await ForkOf(db, last), new SortedSet<UInt128>());
        var undone = db.Rows(
            SelectBranchBlocks, row => BlockOf(ReadBlock(db, BytesOf(row, 0), BytesOf(row, 1))),
            ("@hash", last.ToArray()), ("@height", fork));
        await foreach (var block in undone) names.UnionWith(ClaimRow.Of(block.Transactions, fork).Select(claim => claim.Name));
        if (names.Count > 0) await DeleteClaims(db, [.. names.Select(Mark.ToBytes)], fork);
        return fork;
    }
}

/// <summary>The claim of a transaction in a block. Its payer is the owner of <paramref name="FirstInput"/>.</summary>
internal readonly record struct ClaimRow(UInt128 Name, OutPoint FirstInput, TransactionPlace Place)
{
    public static List<ClaimRow> Of(IEnumerable<StoredBlock> blocks) =>
        [.. blocks.SelectMany(block => Of(block.Transactions, block.Height))];

    public static IEnumerable<ClaimRow> Of(IReadOnlyList<Transaction> transactions, int height)
    {
        for (var position = 0; position < transactions.Count; position++)
        {
            if (Mark.Of(transactions[position]) is { } mark)
                yield return new ClaimRow(mark.Name, transactions[position].Inputs[0].Spends, new TransactionPlace(height, position));
        }
    }
}
