using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Orders;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Waiting;

/// <summary>Asks the store about single transactions, for all callers of a moment together. Keeps nothing. Thread-safe.</summary>
internal sealed class GatheredQueries(BlockQueries queries, ICoinStore coins, TimeProvider time)
{
    /// <summary>The most inputs of a transaction whose spent outputs are read together with those of others.</summary>
    public const int MaxInputs = 16;

    /// <summary>The most questions of one call. A transaction has up to 100 KB, and each may be in a block of its own.</summary>
    private const int MostPlaces = 1000, MostTransactions = 100;

    /// <summary>How long callers wait for an answer by default.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    private readonly GatheredCall<Hash256, int?> _heights = Gather<Hash256, int?>(time, MostPlaces, async (txids, end) =>
        [.. (await coins.ReadCoins([.. txids.Select(txid => new OutPoint(txid, 0))], end)).Select(found => found?.Coin.Height)]);

    private readonly GatheredCall<Hash256, FoundTransaction?> _transactions =
        Gather<Hash256, FoundTransaction?>(time, MostTransactions, queries.FindTransactions);

    private readonly GatheredCall<Hash256, byte[]?> _bytes = Gather<Hash256, byte[]?>(time, MostTransactions, queries.ReadTransactions);

    private readonly GatheredCall<PlacedHeader, BlockProof?> _proofs = Gather<PlacedHeader, BlockProof?>(time, MostTransactions,
        (blocks, end) => Task.WhenAll(blocks.Select(one => queries.FindProof(one.Height, one.Bytes))).WaitAsync(end));

    private readonly GatheredCall<OutPoint, StoredCoin?> _outputs =
        Gather<OutPoint, StoredCoin?>(time, MostPlaces, async (outputs, end) => [.. await coins.ReadCoins(outputs, end)]);

    /// <summary>Returns the height of a transaction of the best chain; null if there is none.</summary>
    public Task<int?> FindHeight(Hash256 txid, CancellationToken cancellation) => _heights.Ask(txid, cancellation);

    /// <inheritdoc cref="ILedgerGrain.FindTransaction"/>
    public Task<FoundTransaction?> FindTransaction(Hash256 txid, CancellationToken cancellation) => _transactions.Ask(txid, cancellation);

    /// <summary>Returns the bytes of a transaction of the best chain; null if there is none.</summary>
    public Task<byte[]?> ReadBytes(Hash256 txid, CancellationToken cancellation) => _bytes.Ask(txid, cancellation);

    /// <inheritdoc cref="BlockQueries.FindProof"/>
    public Task<BlockProof?> FindProof(int height, byte[] header, CancellationToken cancellation) =>
        _proofs.Ask(new(height, header), cancellation);

    /// <summary>Returns the outputs that a transaction spends; null if they are many, or not all on the best chain.</summary>
    public async Task<TransactionOutput?[]?> ReadSpent(Transaction transaction, CancellationToken cancellation)
    {
        if (transaction.CreatesCoins || transaction.Inputs.Count > MaxInputs) return null;
        var found = await Task.WhenAll(transaction.Inputs.Select(input => _outputs.Ask(input.Spends, cancellation)));
        return found.Contains(null)
            ? null
            : [.. found.Select(one => new TransactionOutput(one!.Value.Coin.Amount, one.Value.Coin.Address))];
    }

    /// <summary>Returns a call that asks equal questions once, as a reader, and ends when its callers no longer wait.</summary>
    private static GatheredCall<TQuestion, TAnswer> Gather<TQuestion, TAnswer>(
        TimeProvider time, int most, Func<IReadOnlyList<TQuestion>, CancellationToken, Task<TAnswer[]>> ask)
        where TQuestion : notnull => new(time, most, async questions =>
    {
        using var end = new CancellationTokenSource(QueryTimeout, time);
        TQuestion[] distinct = [.. questions.Distinct()];
        var answers = distinct.Zip(await ReaderQueue.AsReader(() => ask(distinct, end.Token))).ToDictionary();
        return [.. questions.Select(question => answers[question])];
    });

    /// <summary>The header of the block at a height. Equal bytes make it equal.</summary>
    private sealed record PlacedHeader(int Height, byte[] Bytes)
    {
        public bool Equals(PlacedHeader? other) => other is not null && Bytes.AsSpan().SequenceEqual(other.Bytes);

        public override int GetHashCode() => Height;
    }
}
