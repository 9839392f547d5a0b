using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>The outputs that a batch may spend: those of transactions in the pool, on the best chain, and in the batch itself.</summary>
/// <remarks>
/// Outputs on the chain take precedence over those of the batch. So if the batch contains a transaction that is already in a block, its children are
/// judged by the outputs on the chain.
/// </remarks>
internal sealed class BatchCoins
{
    private readonly TransactionPool _pool;
    private readonly int _nextHeight;
    private readonly Dictionary<OutPoint, CoinState> _onChain = [];

    /// <summary>One transaction for each txid. Which one does not matter, because the txid covers the outputs.</summary>
    private readonly Dictionary<Hash256, Transaction> _batch = [];

    private BatchCoins(TransactionPool pool, int nextHeight) => (_pool, _nextHeight) = (pool, nextHeight);

    /// <inheritdoc cref="StoredInputs.MayBeClaimed"/>
    public bool MayBeClaimed { get; private set; }

    /// <summary>Finds the outputs of a batch. Reads those that are not in the pool, and the names of its marks, in one query.</summary>
    public static async Task<BatchCoins> Find(List<CandidateTransaction> batch, TransactionPool pool, ICoinStore store, int nextHeight)
    {
        var coins = new BatchCoins(pool, nextHeight);
        var (wanted, names) = (new HashSet<OutPoint>(batch.Count), new List<UInt128>(batch.Count));
        coins._batch.EnsureCapacity(batch.Count);
        foreach (var candidate in batch)
        {
            var transaction = candidate.Transaction!;
            coins._batch.TryAdd(transaction.Id, transaction);
            if (Mark.Of(transaction) is { } mark) names.Add(mark.Name);
            foreach (var (output, _) in transaction.Inputs)
            {
                if (!pool.Contains(output.TxId)) wanted.Add(output);
            }
        }

        if (wanted.Count + names.Count > 0) await coins.Read([.. wanted], names, store);
        return coins;
    }

    /// <summary>Returns the state of an output, as if all transactions of the batch were valid.</summary>
    public CoinState Find(OutPoint output) =>
        _pool.TryFindOutput(output, _nextHeight, out var held) ? held
        : _onChain.TryGetValue(output, out var stored) ? stored
        : _batch.TryGetValue(output.TxId, out var maker) && output.Index < (uint)maker.Outputs.Count
            ? CoinState.Unspent(CoinOf(maker.Outputs[(int)output.Index]))
        : CoinState.Missing;

    /// <summary>Returns the lowest height of a block that may contain a valid transaction of the batch (rule 6).</summary>
    public int FindLowestHeight(Transaction transaction)
    {
        var lowest = (int)transaction.LockTime;
        for (var i = 0; i < transaction.Inputs.Count; i++)
        {
            if (_onChain.GetValueOrDefault(transaction.Inputs[i].Spends).Coin is { IsCoinbase: true } coin)
                lowest = Math.Max(lowest, coin.Height + Constants.CoinbaseMaturity);
        }

        return lowest;
    }

    /// <summary>Returns whether an output exists only in the batch: its transaction is neither on the chain nor, so far, in the pool.</summary>
    public bool IsOnlyInBatch(OutPoint output) =>
        _batch.ContainsKey(output.TxId) && !_onChain.ContainsKey(output) && !_pool.Contains(output.TxId);

    /// <summary>Returns whether a transaction spends an output that <see cref="IsOnlyInBatch"/>.</summary>
    public bool NeedsBatch(Transaction transaction)
    {
        for (var i = 0; i < transaction.Inputs.Count; i++)
        {
            if (IsOnlyInBatch(transaction.Inputs[i].Spends)) return true;
        }

        return false;
    }

    /// <summary>Returns the owner of each input of a transaction whose inputs exist.</summary>
    public Hash256[] FindOwners(Transaction transaction)
    {
        var owners = new Hash256[transaction.Inputs.Count];
        for (var i = 0; i < owners.Length; i++) owners[i] = Find(transaction.Inputs[i].Spends).Coin.Address;
        return owners;
    }

    /// <summary>Returns an input of a refused transaction that is spent on the chain; otherwise one that does not exist, or null.</summary>
    public OutPoint? FindUnusable(Transaction refused)
    {
        OutPoint? missing = null;
        foreach (var output in refused.Inputs.Select(input => input.Spends))
        {
            var status = IsOnlyInBatch(output) ? CoinStatus.Missing : Find(output).Status;
            if (status == CoinStatus.Spent) return output;
            if (status == CoinStatus.Missing) missing ??= output;
        }

        return missing;
    }

    private async Task Read(OutPoint[] outputs, List<UInt128> names, ICoinStore store)
    {
        (var stored, MayBeClaimed) = await store.ReadInputs(outputs, names);
        _onChain.EnsureCapacity(outputs.Length);
        for (var i = 0; i < outputs.Length; i++)
        {
            if (stored[i] is not { } coin) continue;
            _onChain[outputs[i]] = coin.SpentHeight is null ? CoinState.Unspent(coin.Coin) : CoinState.Spent(coin.Coin);
        }
    }

    private Coin CoinOf(TransactionOutput made) => new(made.Amount, made.Address, _nextHeight, IsCoinbase: false);
}
