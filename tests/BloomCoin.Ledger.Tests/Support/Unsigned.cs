using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>Unsigned transactions for the pool, which checks neither signatures nor amounts.</summary>
internal static class Unsigned
{
    /// <summary>Returns an output of no transaction in the pool, so the pool assumes that it is on the chain.</summary>
    public static OutPoint Coin(int number)
    {
        var id = new byte[Hash256.Length];
        BitConverter.TryWriteBytes(id, number + 1);
        return new OutPoint(new Hash256(id), 0);
    }

    public static OutPoint Output(PooledTransaction maker, uint index = 0) => new(maker.Id, index);

    /// <param name="fee">The fee in units.</param>
    /// <param name="spends">The outputs that it spends.</param>
    /// <param name="outputs">The number of outputs, of 40 bytes each.</param>
    /// <param name="salt">Distinguishes transactions with the same inputs and outputs.</param>
    /// <param name="to">The address of all outputs.</param>
    public static PooledTransaction Paying(ulong fee, IReadOnlyList<OutPoint> spends, int outputs = 1, uint salt = 0, Hash256 to = default)
    {
        var made = Enumerable.Range(0, outputs).Select(index => new TransactionOutput((ulong)index + 1, to));
        var inputs = spends.Select(output => new TransactionInput(output, default));
        var transaction = Transaction.Create([.. inputs], [.. made], lockTime: salt);
        return new PooledTransaction(transaction, fee, DateTimeOffset.UnixEpoch, isLocal: false);
    }

    public static PooledTransaction Paying(ulong fee, params OutPoint[] spends) => Paying(fee, spends, outputs: 1);
}
