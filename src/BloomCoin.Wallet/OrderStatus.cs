using BloomCoin.Chain;
using BloomCoin.Wallet.Journals;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet;

/// <summary>What has become of an id.</summary>
/// <param name="State">The state.</param>
/// <param name="Transactions">The ids of the transactions that the node has for it, in the order of the payees.</param>
/// <param name="Block">The block of the last of them, with its time; null if that one is pending, or if there is none.</param>
public sealed record OrderStatus(OrderState State, IReadOnlyList<Hash256> Transactions, BlockPlaceFacts? Block)
{
    /// <summary>Asks a node. Only final claims are believed of a node that is behind.</summary>
    internal static async Task<OrderStatus> Find(
        IWalletNode node, Claims claims, string id, JournaledOrder? journaled, Rounds rounds, CancellationToken cancellation)
    {
        var found = new List<Claim?>();
        await rounds.Repeat(async () =>
        {
            if (journaled is not null) await journaled.LookUp(node, cancellation);
            return Outcome.Done;
        }, cancellation);
        for (var (number, count) = (0, journaled?.IsComplete == true ? 0 : 1); number < count; number++)
        {
            var name = Marks.NameOf(id, number);
            found.Add(await rounds.Ask(async () => await claims.Find(name, cancellation) switch
            {
                (null or { IsFinal: false }, { } whyBehind) => throw new NodeException(whyBehind),
                var (claim, _) => claim,
            }, cancellation));
            if (found is [{ IsFinal: true } first]) count = Marks.CountParts(first.Digest);
        }

        return Of(journaled, found);
    }

    /// <param name="journaled">What a journal has of the id.</param>
    /// <param name="marked">The claim of each other part; null for a part that has none.</param>
    internal static OrderStatus Of(JournaledOrder? journaled, IEnumerable<Claim?> marked)
    {
        List<Claim?> parts =
            [.. (journaled?.Parts ?? []).Select(part => new Claim(part.Transaction.Id, UInt128.One, part.Block)), .. marked];
        var claims = parts.OfType<Claim>().ToList();
        var paid = claims.Count(claim => claim.Digest != Marks.Cancelled);
        var state = claims.Count == 0 ? OrderState.Unknown
            : claims.Count < parts.Count || claims.Exists(claim => !claim.IsFinal) ? OrderState.Open
            : paid == 0 ? OrderState.Cancelled
            : paid < claims.Count ? OrderState.PartlyPaid
            : OrderState.Paid;
        return new(state, claims.ConvertAll(claim => claim.Txid), claims.LastOrDefault()?.Block);
    }
}

/// <summary>The states of an id. <see cref="Paid"/>, <see cref="Cancelled"/> and <see cref="PartlyPaid"/> are final.</summary>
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

    /// <summary>The first payees of an order with several transactions were paid before the rest was cancelled.</summary>
    PartlyPaid = 4,
}
