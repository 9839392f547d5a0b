namespace BloomCoin.Wallet.Paying;

/// <summary>Tells what an order would still pay now, by the plan that a payment would make.</summary>
internal static class Estimates
{
    public static async Task<PayoutEstimate> Make(OrderGoal goal, OrderClaims claims, Payer payer, NodeView view)
    {
        var unpaid = await view.Rounds.Ask(async () =>
        {
            if (goal.Parts.Count > 0) await view.LookUp(claims);
            var numbers = Enumerable.Range(0, goal.Parts.Count).Where(number => !goal.IsPaidBy(number, claims[number])).ToList();
            return numbers.Select(number => claims[number]).FirstOrDefault(claim => claim?.IsFinal == true) is { } other
                ? throw await OrderSeries.Taken(view, claims, other)
                : numbers;
        });
        if (unpaid is not [var first, ..]) return new PayoutEstimate([], 0, 0, 0, null);

        var parts = unpaid.ConvertAll(number => goal.Parts[number]);
        var wish = new CoinWish(goal.Order, parts, goal.Key, goal.Version) { Follows = claims[first - 1]?.Txid };
        var fault = goal.Order.FindFault(parts.SelectMany(part => part.Payees));
        var (list, plan) = await view.Plan(claims.NameOf(first), goal.Order, funds =>
        {
            if (fault is not null) return CoinPlan.Lack(new(fault));
            var (stock, timed) = (payer.Reservations.Describe(funds.List, funds.Name), wish with { BlockTime = funds.BlockTime });
            var made = CoinPlan.Of(funds.List, timed, stock with { Calls = stock.Calls + 1 });
            return made.Shortfall == Shortfall.Taken ? CoinPlan.Of(funds.List, timed, CoinStock.Idle) : made;
        });
        return plan.ToEstimate(list, wish);
    }
}
