using System.Net;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Tells the caller how an order has ended.</summary>
internal static class Payouts
{
    /// <summary>Describes an order whose payees all have a transaction: with a claim, or in a journal.</summary>
    public static async Task<Payout> Describe(OrderGoal goal, OrderFacts facts, IEnumerable<PayoutPart> stored, NodeView view)
    {
        var (order, own) = (goal.Order, facts.Sent.ToDictionary(sent => sent.Signed.Id, sent => sent.Fee));
        var marked = goal.Parts.Select((part, number) => ToPart(part, facts.Claims[number]!)).ToList();
        var parts = new List<PayoutPart>();
        foreach (var part in marked.Concat(stored).OrderBy(part => part.First))
        {
            var amount = order.PaysAll
                ? Funds.Sum(part.Transaction.Outputs.Where(output => output.Address == order.Payees[0].Address))
                : Funds.Sum(order.Payees.Skip(part.First).Take(part.Count));
            parts.Add(part with { Amount = amount, Fee = part.Fee ?? await FindFee(part.Transaction, view) });
        }

        return new(parts) { IsRepeated = marked is not [.., var last] || !own.ContainsKey(last.Transaction.Id) };

        PayoutPart ToPart(OrderPart part, Claim claim) => new(claim.Transaction!, part.First, part.Payees.Count)
        {
            Fee = claim.Fee ?? own.GetValueOrDefault(claim.Txid),
            Block = claim.Block,
            Receipt = claim.Receipt,
        };
    }

    /// <summary>Describes the failure of a node after a payee was paid, or while a transaction may still become final.</summary>
    public static PaymentException Unanswered(NodeException failure, Hash256? undecided)
    {
        var (kind, message) = (failure, undecided) switch
        {
            (_, null) => (PaymentFailure.NoAnswer, failure.Message),
            ({ Outcome: not null }, var txid) => (PaymentFailure.Vanished, $"{failure.Message}; another node may have transaction {txid}"),
            ({ IsLasting: true }, var txid) =>
                (PaymentFailure.NoAnswer, $"{failure.Message}; the node may have accepted transaction {txid}"),
            (_, var txid) => (PaymentFailure.NoAnswer, $"no answer from the node, which may have accepted transaction {txid}"),
        };
        return new PaymentException(message, failure) { Failure = kind, Undecided = undecided };
    }

    /// <summary>Adds the receipts to a final payout. The order is paid, so a node that keeps failing costs only a receipt.</summary>
    public static async Task<Payout> AddReceipts(this Payout payout, Payer payer, NodeView view)
    {
        var (parts, whyNot) = (new List<PayoutPart>(), (string?)null);
        foreach (var part in payout.Parts)
        {
            try
            {
                parts.Add(whyNot is null ? await AddReceipt(part, payer, view) : part with { WhyNoReceipt = whyNot });
            }
            catch (NodeException failure)
            {
                parts.Add(part with { WhyNoReceipt = whyNot = failure.Message });
            }
        }

        return payout with { Parts = parts };
    }

    private static async Task<ulong?> FindFee(Transaction transaction, NodeView view)
    {
        try
        {
            return await view.Node.FindFee(transaction, view.Rounds.Cancellation);
        }
        catch (NodeException)
        {
            return null;   // the order is paid, which matters more to the caller than the fee
        }
    }

    private static Task<PayoutPart> AddReceipt(PayoutPart part, Payer payer, NodeView view)
    {
        var (cancellation, hasVotes) = (view.Rounds.Cancellation, (bool?)null);
        return view.Rounds.Ask(async () =>
        {
            try
            {
                var expected = payer.IsBusy ? payer.Reservations.Calls : 1;
                return part with { Receipt = await payer.Receipts.Get(part, expected, cancellation) };
            }
            catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
            {
                // With votes, a final block has a receipt, so this node is behind the one that has called it final.
                hasVotes ??= await view.AskAny(() => payer.Node.HasVotes(part.Block!.Height, cancellation));
                return hasVotes.Value ? throw NodeException.Lag(missing.Message) : part with { WhyNoReceipt = missing.Message };
            }
        });
    }
}
