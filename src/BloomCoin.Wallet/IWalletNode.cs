using BloomCoin.Chain;

namespace BloomCoin.Wallet;

/// <summary>What a wallet needs of a node. This package implements it over HTTP, and BloomCoin.Client over Orleans.</summary>
/// <remarks>
/// Every failure is a <see cref="NodeException"/>. Each call may reach another node of the network, or several of them.
/// </remarks>
public interface IWalletNode
{
    /// <summary>Returns the name of the node's network and its genesis hash.</summary>
    Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation);

    /// <summary>Returns what an address can pay with now, and the fee rate.</summary>
    Task<AvailableFacts> GetAvailable(Hash256 address, CancellationToken cancellation);

    /// <summary>Submits a transaction, and returns if the node has it now, pending or in a block.</summary>
    Task Submit(Transaction transaction, CancellationToken cancellation);

    /// <summary>
    /// Throws a refusal with the status 403 if the caller is known to lack the right to pay. A wallet calls this after
    /// <see cref="GetAvailable"/> and before it stores a transaction, because a refused submission does not free an id.
    /// </summary>
    Task CheckRightToPay(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Returns where a transaction is; null if it is neither pending nor on the best chain.</summary>
    Task<TransactionStatus?> Find(Hash256 txid, CancellationToken cancellation);

    /// <summary>Returns a transaction that is pending or on the best chain; null if there is none.</summary>
    Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation);

    /// <summary>Returns the receipt of a transaction. If there is none, the refusal says why.</summary>
    Task<Receipt> GetReceipt(Hash256 txid, CancellationToken cancellation);

    /// <summary>Returns what happens to the payments to an address after a position, until it is cancelled.</summary>
    IAsyncEnumerable<PaymentEventFacts> Follow(Hash256 address, string? after, CancellationToken cancellation);

    /// <summary>
    /// Returns true as soon as a transaction is final, or false after <paramref name="longest"/>. A node that cannot wait returns at once.
    /// </summary>
    Task<bool> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>Returns the fee of a transaction that the node has, in units; null if the node does not say.</summary>
    async Task<ulong?> FindFee(Transaction transaction, CancellationToken cancellation) => (await Find(transaction.Id, cancellation))?.Fee;

    /// <summary>Returns the time between blocks while payments wait; null if it is unknown.</summary>
    Task<TimeSpan?> FindBlockTime(CancellationToken cancellation) => Task.FromResult<TimeSpan?>(null);

    /// <summary>Returns whether the network demands a fee rate at a height. Without one, any fee is enough.</summary>
    Task<bool> HasFeeRate(int height, CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>
    /// Returns whether the sealers vote at a height. Only then does a wallet believe the first answer that names a final rival, and ask
    /// again for a receipt that a node lacks.
    /// </summary>
    Task<bool> HasVotes(int height, CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>Returns whether an address has paid in one of its newest 1000 transactions.</summary>
    Task<bool> HasPaid(Hash256 address, CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>Returns why the node cannot make payments final now, in one line; null if it knows no reason.</summary>
    Task<string?> FindTrouble(CancellationToken cancellation) => Task.FromResult<string?>(null);
}

/// <summary>Where a transaction is that a node has.</summary>
/// <param name="Block">Its block; null if it is pending.</param>
/// <param name="IsContested">Whether it is pending, and another node has accepted a transaction that spends the same output.</param>
/// <param name="Fee">Its fee in units; null if the node does not say.</param>
public sealed record TransactionStatus(BlockPlaceFacts? Block, bool IsContested, ulong? Fee);
