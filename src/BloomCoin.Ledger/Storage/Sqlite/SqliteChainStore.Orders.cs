using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

// What payers ask about their orders. Each question is one transaction, so all its rows come from one snapshot.
internal sealed partial class SqliteChainStore
{
    private const string SelectClaimedTip = "SELECT hash, height, work FROM tip WHERE claimed = hash";

    private const string HasAllHistory = "SELECT 1 FROM tip WHERE indexed = hash";

    /// <summary>The block, the txid and the address of the first output of the transaction at a place.</summary>
    private const string SelectClaimant = """
        SELECT h.hash, f.txid, coalesce(f.data, (SELECT address FROM owner WHERE id = f.owner_id))
        FROM entry y CROSS JOIN output f ON f.id = y.output_id AND f.height = y.height
        CROSS JOIN best_chain p ON p.height = y.height CROSS JOIN header h ON h.id = p.header_id
        WHERE y.height = @height AND y.position = @position LIMIT 1
        """;

    public override Task<StoredFunds?> ReadFunds(IReadOnlyList<PayerNames> payers, int count, CancellationToken cancellation = default) =>
        Read(db => Task.FromResult(FindFunds(db, payers, count)), cancellation);

    protected override Task<IReadOnlyDictionary<PayerClaim, StoredClaim?>?> FindInHistory(
        StoreSession db, IReadOnlyList<PayerClaim> claims)
    {
        using SqliteStatement hasHistory = new(db, HasAllHistory), row = new(db, SelectClaimant);
        if (!hasHistory.Run() || SqliteClaims.Find(db, claims) is not { } places)
            return Task.FromResult<IReadOnlyDictionary<PayerClaim, StoredClaim?>?>(null);
        var found = new Dictionary<PayerClaim, StoredClaim?>();
        foreach (var (claim, place) in claims.Zip(places))
        {
            if (place is not { Height: var height, Position: var position }) continue;
            found[claim] = row.With(height).With(position).Run()
                ? ClaimOf(claim.Name, row.Bytes(2), new Hash256(row.Bytes(1)), height, new Hash256(row.Bytes(0)))
                : null;
        }

        return Task.FromResult<IReadOnlyDictionary<PayerClaim, StoredClaim?>?>(found);
    }

    private static StoredFunds? FindFunds(StoreSession db, IReadOnlyList<PayerNames> payers, int count)
    {
        using var tip = new SqliteStatement(db, SelectClaimedTip);
        if (!tip.Run()) return null;
        List<PayerClaim> claims = [.. payers.SelectMany(one => one.Names, (one, name) => new PayerClaim(one.Payer, name))];
        var claimed = claims.Zip(SqliteClaims.Find(db, claims)!).Where(one => one.Second is not null).Select(one => one.First).ToHashSet();
        return new StoredFunds(
            new ChainTip(new Hash256(tip.Bytes(0)), (int)tip.Number(1), ChainWork.FromBytes(tip.Bytes(2))),
            [
                .. payers.Select(one => new StoredPayer(
                    SqliteQueries.ReadLargest(db, one.Payer, after: null, count),
                    Claimed: one.Names.Distinct().Count(name => claimed.Contains(new PayerClaim(one.Payer, name))))),
            ]);
    }
}
