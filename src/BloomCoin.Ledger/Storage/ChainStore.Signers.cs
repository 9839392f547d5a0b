using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// The records of signers. They are written and undone with the outputs. The store does not know from which height they count.
internal abstract partial class ChainStore
{
    private const string CutRecords = "DELETE FROM signer_record WHERE height > @height";

    /// <summary>
    /// The tip, with the addresses that have a record where the best chain differs from a branch. Anywhere, if that is unknown.
    /// </summary>
    private const string SelectRecorded = Branch + """
        SELECT DISTINCT t.hash, r.address
        FROM tip t LEFT JOIN signer_record r ON r.height > coalesce((SELECT min(height) FROM branch), -1)
        WHERE t.hash IS NOT NULL LIMIT @count
        """;

    private const string SelectRecords = "SELECT address, height, signers, position FROM signer_record";

    private const string InRange = "height >= @first AND height <= @last";

    protected SignerFilter SignerFilter { get; } = new();

    public async Task<IReadOnlyDictionary<Hash256, SignerChange>> ReadSignerRecords(
        IReadOnlyCollection<Hash256> addresses, int height, Hash256 block, CancellationToken cancellation = default)
    {
        if (!SignerFilter.Covers(block)) await Read(CoverTip, cancellation);
        var wanted = SignerFilter.Select(addresses);
        var records = wanted.Count == 0 ? [] : await Read(db => FindLastRecords(db, wanted, height), cancellation);
        return records.ToDictionary(record => record.Address, record => new SignerChange(record.Place.Height, record.Signers));
    }

    public async Task<int?> CompareSignerRecords(IReadOnlyList<StoredBlock> blocks, IRuleSet rules, CancellationToken cancellation)
    {
        var rows = blocks.SelectMany(block => SignerRow.Of(block.Transactions, block.Height)).ToList();
        var inputs = rows.Count == 0 ? [] : await ReadCoins(rows.ConvertAll(row => row.FirstInput), cancellation);
        var derived =
            rows.Zip(inputs, (row, input) => new StoredRecord(input?.Coin.Address ?? default, row.Place, row.Signers)).ToHashSet();
        var stored = await Read(
            db => db.All($"{SelectRecords} WHERE {InRange}", RecordOf, ("@first", blocks[0].Height), ("@last", blocks[^1].Height)),
            cancellation);

        // A chain that an earlier version has stored lacks the records from before the rule.
        var missing = derived.Except(stored).Where(record => rules.HasSigners(record.Place.Height));
        return stored.Except(derived).Concat(missing).Min(record => (int?)record.Place.Height);
    }

    /// <summary>Returns the last record at or below a height of each address that has one.</summary>
    protected virtual async Task<IReadOnlyList<StoredRecord>> FindLastRecords(StoreSession db, IReadOnlyList<Hash256> addresses, int height)
    {
        const string SelectLast = $"{SelectRecords} WHERE address = @address AND height <= @height ORDER BY height DESC LIMIT 1";
        var found = new List<StoredRecord>();
        foreach (var address in addresses)
            found.AddRange(await db.All(SelectLast, RecordOf, ("@address", address.ToArray()), ("@height", height)));
        return found;
    }

    /// <summary>Reads the columns address, height, signers and position.</summary>
    protected static StoredRecord RecordOf(DbDataReader row)
    {
        try
        {
            return new StoredRecord(
                HashOf(row, 0), new TransactionPlace(row.GetInt32(1), row.GetInt32(3)), SignerSet.Read(BytesOf(row, 2)));
        }
        catch (FormatException e)
        {
            throw new ChainStoreException($"the signers of block {row.GetInt32(1)} are damaged", isTransient: false, e) { IsDamage = true };
        }
    }

    private async Task<bool> CoverTip(StoreSession db)
    {
        var rows = await db.All(
            SelectRecorded, row => (Tip: HashOf(row, 0), Address: row.IsDBNull(1) ? (Hash256?)null : HashOf(row, 1)),
            ("@hash", SignerFilter.Last.ToArray()), ("@count", SignerFilter.Limit));
        if (rows.Count > 0) SignerFilter.Cover(rows[0].Tip, [.. rows.Select(row => row.Address).OfType<Hash256>()]);
        return true;
    }

    /// <summary>Adds its records to a page of an address's history, which reaches up to a block.</summary>
    private async Task<AddressPayment[]> WithRecords(StoreSession db, Hash256 address, Hash256? block, AddressPayment[] page)
    {
        if (block is not { } last || Array.TrueForAll(page, row => row.Sent == 0)) return page;
        if (SignerFilter.Covers(last) && SignerFilter.Select([address]).Count == 0) return page;
        var records = (await db.All(
            $"{SelectRecords} WHERE address = @address AND {InRange}", RecordOf,
            ("@address", address.ToArray()), ("@first", page[^1].Place.Height), ("@last", page[0].Place.Height)))
            .ToDictionary(record => record.Place, record => record.Signers);
        return Array.ConvertAll(page, row => records.TryGetValue(row.Place, out var signers) ? row with { Signers = signers } : row);
    }

    protected sealed record StoredRecord(Hash256 Address, TransactionPlace Place, SignerSet Signers);
}

/// <summary>The record of signers of a transaction in a block. It is for the owner of <paramref name="FirstInput"/>.</summary>
internal readonly record struct SignerRow(SignerSet Signers, OutPoint FirstInput, TransactionPlace Place)
{
    public static IEnumerable<SignerRow> Of(IReadOnlyList<Transaction> transactions, int height)
    {
        for (var position = 0; position < transactions.Count; position++)
        {
            if (SignerRecord.Read(transactions[position]) is { } signers)
                yield return new SignerRow(signers, transactions[position].Inputs[0].Spends, new TransactionPlace(height, position));
        }
    }
}
