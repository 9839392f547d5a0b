using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet;

/// <summary>What has become of an id, with all its transactions and those of its rests, such as <c>ID#rest1</c>.</summary>
/// <param name="State">The state.</param>
/// <param name="Transactions">The ids of the transactions that the node has for it, in the order of the payees.</param>
/// <param name="Block">The block of the last of them, with its time; null if that one is pending, or if there is none.</param>
public sealed record OrderStatus(OrderState State, IReadOnlyList<Hash256> Transactions, BlockPlaceFacts? Block)
{
    /// <summary>The payees whom final transactions have paid under the id.</summary>
    /// <remarks>It lacks the payments to the payer itself that end a transaction and have no reference: they look like change.</remarks>
    public IReadOnlyList<Payee> Paid { get; init => field = value ?? []; } = [];

    /// <summary>The payees of the transactions that are not final. They are probably paid, unless a cancellation wins.</summary>
    public IReadOnlyList<Payee> Pending { get; init => field = value ?? []; } = [];

    /// <summary>The number of transactions that the order still needs, and that the node does not have.</summary>
    public int UnsentParts { get; init; }

    /// <summary>The id under which <c>bloom pay --rest</c> can still pay further rows; null if no rest can begin now.</summary>
    /// <remarks>
    /// Cancel it before you pay such rows under a new id. It does not mean that anybody is unpaid: a paid id has one too, because rows can
    /// be added to its table.
    /// </remarks>
    public string? NextRest { get; init; }

    /// <summary>Returns the name of the state in the API, such as partly_paid.</summary>
    internal string NameState() => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{State}");

    /// <summary>Returns the answer of the API and of bloom.</summary>
    internal OrderStatusFacts ToFacts(string id)
    {
        return new(id, NameState(), [.. Transactions.Select(txid => $"{txid}")], Block, List(Paid), List(Pending), UnsentParts, NextRest);

        static OrderPayeeFacts[] List(IEnumerable<Payee> payees) =>
            [.. payees.Select(payee => new OrderPayeeFacts($"{payee.Address}", payee.Amount, payee.Reference))];
    }

    /// <summary>Returns who is paid and what is undecided, in a few words.</summary>
    internal string Summarise() => string.Join(", ", ((string?[])
    [
        Paid.Count switch { 0 => "nobody is paid", 1 => "1 payee is paid", var count => $"{count} payees are paid" },
        Pending.Count == 0 ? null : $"the payment to {Pending.Count} is not final",
        UnsentParts == 0 ? null : $"{UnsentParts} of its {Transactions.Count + UnsentParts} transactions can still be sent",
    ]).OfType<string>());
}

/// <summary>
/// The states of an id. <see cref="Cancelled"/> is final. After <see cref="Paid"/> and <see cref="PartlyPaid"/>, only
/// <see cref="OrderStatus.NextRest"/> can pay more.
/// </summary>
public enum OrderState
{
    /// <summary>The node has no transaction for the id. Another node may have one; only a cancellation rules that out.</summary>
    Unknown = 0,

    /// <summary>A payment or a cancellation has begun, and is not final, or not complete. Repeat it, or cancel the id.</summary>
    Open = 1,

    /// <summary>All payees are paid.</summary>
    Paid = 2,

    /// <summary>Nobody was paid, and nobody ever will be under this id.</summary>
    Cancelled = 3,

    /// <summary>The payees in <see cref="OrderStatus.Paid"/> were paid, and a cancellation has stopped the rest of the order.</summary>
    PartlyPaid = 4,
}
