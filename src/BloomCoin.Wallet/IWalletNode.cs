using BloomCoin.Chain;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Wallet;

/// <summary>What a wallet needs of a node. This package implements it over HTTP, and BloomCoin.Client over Orleans.</summary>
/// <remarks>Each call is one attempt, and may reach another node of the network. Every failure is a <see cref="NodeException"/>.</remarks>
internal interface IWalletNode
{
    /// <summary>The symbol of the network's currency, once <see cref="GetNetwork"/> has learned it; otherwise null.</summary>
    string? Symbol { get; }

    /// <summary>Whether all calls are known to reach the same node. Over HTTP, nothing rules out a balancer.</summary>
    bool IsOneNode => false;

    /// <summary>Whether one process has given all recent answers. A balancer can still gain another node at any time.</summary>
    bool SeemsOneNode => false;

    /// <summary>The explanation of a wait that all wallets on this connection share.</summary>
    SharedTrouble SharedTrouble { get; }

    /// <summary>The repeats of all wallets on this connection.</summary>
    RecentRepeats Repeats { get; }

    /// <summary>Returns the name of the node's network and its genesis hash.</summary>
    Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation);

    /// <summary>Returns the claims that a payer has among some names.</summary>
    Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation);

    /// <summary>Returns what a payer can pay with now, and its claims among some names.</summary>
    Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation);

    /// <summary>Submits a transaction, and returns if the node has it now, pending or in a block.</summary>
    Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation);

    /// <summary>Submits several transactions, and returns the txids of those that the node has now.</summary>
    Task<NodeAnswer<HashSet<Hash256>>> SubmitAll(Transaction[] transactions, CancellationToken cancellation);

    /// <summary>
    /// Throws a refusal with the status 403 if the caller is known to lack the right to pay. A wallet calls this after
    /// <see cref="GetFunds"/>, because a refused submission would leave the order undecided.
    /// </summary>
    Task CheckRightToPay(CancellationToken cancellation);

    /// <summary>Returns where a transaction is; null if it is neither pending nor on the best chain.</summary>
    Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation);

    /// <summary>Returns a transaction that is pending or on the best chain; null if there is none.</summary>
    Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation);

    /// <summary>Returns a block; null if the node lacks it.</summary>
    Task<Block?> ReadBlock(Hash256 hash, CancellationToken cancellation);

    /// <summary>Returns the first transaction within some heights by which one address pays another one; null if there is none.</summary>
    Task<Hash256?> FindFirstPayment(Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation);

    /// <summary>Returns for each transaction in an address's history, newest first, the signers that it sets; null if none.</summary>
    IAsyncEnumerable<SignersFacts?> ListChanges(Hash256 address, CancellationToken cancellation);

    /// <summary>Returns the keys and the rules of the node's network; null if it has no definition.</summary>
    Task<NetworkFacts?> DescribeNetwork(CancellationToken cancellation);

    /// <summary>Returns the receipt of a transaction. If there is none, the refusal says why.</summary>
    /// <remarks>On a private network it has a source only with <paramref name="withSource"/>.</remarks>
    Task<Receipt> GetReceipt(Hash256 txid, bool withSource, CancellationToken cancellation);

    /// <summary>Returns what happens to the payments to an address after a position, until it is cancelled.</summary>
    IAsyncEnumerable<PaymentEventFacts> Follow(Hash256 address, string? after, CancellationToken cancellation);

    /// <summary>
    /// Returns a transaction's block as soon as it is final, or null after <paramref name="longest"/>.
    /// A node that cannot wait returns at once.
    /// </summary>
    Task<FinalPlace?> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation);

    /// <summary>Returns all that the node tells of a final transaction in one answer; null if it is not final there.</summary>
    Task<FinalPlace?> FindFinal(Hash256 txid, CancellationToken cancellation);

    /// <summary>Returns whether the best chain has a final block at a height above 0.</summary>
    Task<bool> IsFinal(int height, CancellationToken cancellation);

    /// <summary>Returns the fee of a transaction that the node has, in units; null if the node does not say.</summary>
    Task<ulong?> FindFee(Transaction transaction, CancellationToken cancellation);

    /// <summary>Returns the time between blocks while payments wait; null if it is unknown.</summary>
    Task<TimeSpan?> FindBlockTime(CancellationToken cancellation);

    /// <summary>Returns whether the network demands a fee rate at a height. Without one, any fee is enough.</summary>
    Task<bool> HasFeeRate(int height, CancellationToken cancellation);

    /// <summary>Returns whether the sealers vote at a height. Only then does a wallet ask again for a receipt that a node lacks.</summary>
    Task<bool> HasVotes(int height, CancellationToken cancellation);

    /// <summary>Returns why the node cannot make payments final now, in one line; null if it knows no reason.</summary>
    Task<string?> FindTrouble(CancellationToken cancellation);
}

/// <summary>An answer of a node.</summary>
/// <param name="Value">The content.</param>
/// <param name="WhyBehind">Why the node says that it is not current; null if it does not.</param>
internal readonly record struct NodeAnswer<T>(T Value, string? WhyBehind = null);

/// <summary>Where a transaction is that a node has.</summary>
/// <param name="Block">Its block; null if it is pending.</param>
internal sealed record KnownTransaction(BlockPlaceFacts? Block);

/// <summary>The final block of a transaction.</summary>
/// <param name="Block">The block.</param>
/// <param name="Receipt">The transaction's receipt; null if it has not come with this answer.</param>
internal sealed record FinalPlace(BlockPlaceFacts Block, Receipt? Receipt = null)
{
    /// <summary>The transaction; null if it has not come with this answer.</summary>
    public Transaction? Transaction { get; init; }

    /// <summary>Its fee in units; null if it has not come with this answer.</summary>
    public ulong? Fee { get; init; }
}
