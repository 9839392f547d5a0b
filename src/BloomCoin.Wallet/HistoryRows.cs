namespace BloomCoin.Wallet;

/// <summary>A page of the transactions of an address, each with its payments and their references.</summary>
/// <param name="Transactions">The transactions, newest first. Long ones shorten the page.</param>
/// <param name="Next">The value of <c>before</c> for the next page, such as 2500:1; null for the last page.</param>
/// <param name="Incomplete">Whether the node has left pending transactions out, or its index still lacks final blocks.</param>
public sealed record HistoryRows(IReadOnlyList<HistoryFacts> Transactions, string? Next, bool Incomplete);
