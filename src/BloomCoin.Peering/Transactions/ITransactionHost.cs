using BloomCoin.Abstractions;

namespace BloomCoin.Peering.Transactions;

/// <summary>The calls of a <see cref="TransactionRelay"/> to the node's mempool.</summary>
public interface ITransactionHost
{
    Task<SubmitReport> Submit(TransactionBatch transactions, Guid source);

    /// <summary>Returns those of some txids that the mempool does not have.</summary>
    Task<byte[]> FindUnknown(byte[] txids);

    /// <summary>Returns the txids with the highest fee rates, parents first.</summary>
    Task<byte[]> GetInventory(int count);
}
