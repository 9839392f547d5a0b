using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>Tells what an order would still pay, by the plan that a payment would make. It refuses only where a payment would.</summary>
internal static class Estimates
{
    public static async Task<PayoutEstimate> Make(OrderGoal goal, OrderClaims claims, Payer payer, NodeView view)
    {
        var (estimate, isLookedUp) = (new PayoutEstimate([], 0, 0, 0, null), goal.Parts.Count == 0);
        return await view.Rounds.Repeat(Round) ? estimate : throw new PaymentException(
            $"no block has decided about {claims.Id} within {view.Rounds.Limit.TotalSeconds:0} s, or the nodes disagree")
        {
            Failure = PaymentFailure.TimedOut,
            Undecided = claims.Open.FirstOrDefault()?.Txid,
        };

        async Task<Outcome> Round()
        {
            if (!isLookedUp) await view.LookUp(claims);
            var unpaid = Enumerable.Range(0, goal.Parts.Count).Where(number => !goal.IsPaidBy(number, claims[number])).ToList();
            if (unpaid.Select(number => claims[number]).FirstOrDefault(claim => claim?.IsFinal == true) is { } other)
                throw await OrderSeries.Taken(view, claims, other);
            if (unpaid is not [var first, ..]) return Outcome.Done;

            var funds = await view.ReadFunds(claims.NameOf(first), goal.Order);
            isLookedUp = funds.Claim is null;
            if (funds.Claim is { } claim && claim.Txid != claims[first]?.Txid) return Outcome.Waiting;
            var wish = new CoinWish(goal.Order, unpaid.ConvertAll(number => goal.Parts[number]), goal.Key, goal.Version)
            {
                Follows = claims[first - 1]?.Txid,
                BlockTime = funds.BlockTime,
            };
            var fault = goal.Order.FindFault(wish.Parts.SelectMany(part => part.Payees))
                ?? (first == 0 && ReservedIds.Forbids(claims.Id, isPayment: goal.Order.NewSigners is null) ? ReservedIds.Refusal : null);
            var stock = payer.Reservations.Describe(funds.List, funds.Name);
            var plan = fault is null ? Plan(funds.List, wish, stock) : CoinPlan.Lack(new(fault));
            if (plan.Shortfall is null && await view.FindFeeFault(funds.List, plan.Cheapest) is { } cheap) plan = CoinPlan.Lack(new(cheap));
            if (plan.Shortfall is { } lack && OrderStep.Doubt(funds, lack) is { } doubt) return view.Rounds.End(doubt);
            estimate = plan.ToEstimate(funds.List, wish);
            return Outcome.Done;
        }
    }

    /// <summary>Plans with the coins that a payment would have after its wait, because that wait may be long.</summary>
    private static CoinPlan Plan(CoinList list, CoinWish wish, CoinStock stock)
    {
        var plan = CoinPlan.Of(list, wish, stock with { Calls = stock.Calls + 1 });
        if (plan.Shortfall?.Obstacle is null) return plan;

        // A pending change of signers may be made or lost, so either set of signers is enough.
        var signers = wish.Key.FindFault(list.Facts.Signers) is null ? list.Facts.Signers : list.Facts.PendingSigners ?? list.Facts.Signers;
        return CoinPlan.Of(list.AfterNextBlock(signers), wish, CoinStock.Idle);
    }
}
