using System.Diagnostics.Metrics;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Pool;

/// <summary>Verifies the signatures of transactions for the mempool.</summary>
internal interface ISignatureChecks
{
    /// <summary>Returns for each transaction the index of its first invalid signature; -1 if all are valid.</summary>
    /// <param name="transactions">The signatures of each transaction, at least one.</param>
    Task<int[]> FindInvalid(IReadOnlyList<IReadOnlyList<InputSignature>> transactions);
}

/// <summary>Verifies signatures in this process: a few at once, and more on all cores outside the grain's scheduler.</summary>
internal sealed class LocalSignatureChecks : ISignatureChecks
{
    /// <summary>For fewer transactions, waking other threads costs more than it saves.</summary>
    private const int LeastShared = 64;

    /// <summary>The most signatures that the caller's thread verifies itself: about a millisecond.</summary>
    private const int MostInPlace = 8;

    private long _verified;

    public LocalSignatureChecks(IMeterFactory meters) => meters.CreateBloomMeter().CreateObservableCounter(
        "bloom.mempool.verified", () => Interlocked.Read(ref _verified), "{transaction}",
        "Transactions whose signatures this silo has checked for the mempool.");

    public Task<int[]> FindInvalid(IReadOnlyList<IReadOnlyList<InputSignature>> transactions) =>
        transactions.Sum(toVerify => toVerify.Count) <= MostInPlace
            ? Task.FromResult(Check(transactions))
            : Task.Run(() => Check(transactions));

    private int[] Check(IReadOnlyList<IReadOnlyList<InputSignature>> transactions)
    {
        var invalid = transactions.Count < LeastShared ? [.. transactions.Select(FindInvalid)] : FindInvalidInParallel(transactions);
        Interlocked.Add(ref _verified, invalid.Length);
        return invalid;
    }

    private static int[] FindInvalidInParallel(IReadOnlyList<IReadOnlyList<InputSignature>> transactions)
    {
        var invalid = new int[transactions.Count];
        Parallel.For(0, invalid.Length, Cores.OnePerCore, index => invalid[index] = FindInvalid(transactions[index]));
        return invalid;
    }

    private static int FindInvalid(IReadOnlyList<InputSignature> toVerify)
    {
        for (var i = 0; i < toVerify.Count; i++)
        {
            if (!SignatureCheck.Verifies(toVerify[i])) return i;
        }

        return -1;
    }
}
