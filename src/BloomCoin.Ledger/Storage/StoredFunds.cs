using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>A payer, and the names that it wants to claim.</summary>
public sealed record PayerNames(Hash256 Payer, UInt128[] Names);

/// <summary>The result of <see cref="ICoinStore.ReadFunds"/>.</summary>
/// <param name="Tip">The tip at which all of it is true.</param>
/// <param name="Payers">An entry for each payer, in the order given.</param>
public sealed record StoredFunds(ChainTip Tip, StoredPayer[] Payers);

/// <summary>What the best chain has of one payer.</summary>
/// <param name="Largest">Its largest unspent outputs.</param>
/// <param name="Claimed">How many different ones of the names it has claimed.</param>
public sealed record StoredPayer(IReadOnlyList<Unspent> Largest, int Claimed);
