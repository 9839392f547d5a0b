using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>The transactions that pay some parts of an order, or why there are none. Payments, drafts and estimates all use it.</summary>
/// <param name="Steps">The unsigned transactions, in their sequence.</param>
/// <param name="Shortfall">Why the parts cannot be paid now; null if they can.</param>
internal sealed record CoinPlan(IReadOnlyList<CoinStep> Steps, Shortfall? Shortfall = null)
{
    /// <summary>The most payees and coins of a usual payment. Choosing among all 999 coins takes longer than the rest of it.</summary>
    private const int FewPayees = 100, FewCoins = 16;

    /// <summary>The number of the first steps that can be submitted together: one, or several small joins.</summary>
    public int Ready { get; init; } = 1;

    public List<CoinStep> First => [.. Steps.Take(Ready)];

    /// <summary>The step that pays the lowest fee for each byte.</summary>
    public CoinStep Cheapest => Steps.MinBy(step => (double)step.Payment.Fee / step.Length)!;

    /// <summary>Chooses the coins. It makes no request and changes nothing, and the same arguments give the same plan.</summary>
    public static CoinPlan Of(CoinList list, CoinWish wish, CoinStock stock)
    {
        if (list.Facts.PendingSigners is not null && wish.Replaces is null) return Lack(Shortfall.SignersChange);
        if (!list.HasRule) return Lack(new(Marks.LacksRule));
        if (!wish.IsDraft && wish.Key.FindFault(list.Facts.Signers) is { } fault) return Lack(new(fault) { LacksSigners = true });
        if (wish.Replaces is { } pending)
            return With(list.Confirmed.Where(coin => !stock.IsTaken(coin.Output))).Pay(InputsOf(pending)) is { } rival
                ? new([rival])
                : Lack(new("the confirmed coins do not cover the higher fee"));

        List<SpendableCoin> link = wish.Proof is { } proof ? [proof] : wish.Follows is not { } before ? [] :
        [
            .. list.Coins.Where(coin => coin.Output.TxId == before && !stock.IsTaken(coin.Output))
                .OrderByDescending(coin => coin.Output.Index).Take(list.Signers.Threshold),
        ];
        if (wish.MustFollow && link.Count == 0) return Lack(Shortfall.Unlinked);

        var isUsual = link.Count == 0
            && wish is { IsDraft: false, Order: { PaysAll: false, NewSigners: null }, Parts: [{ Payees.Count: <= FewPayees }] };
        if (isUsual && PayUsually(list, wish, stock) is { } usual) return new([usual]);

        var free = Array.FindAll(list.Coins, coin => !stock.IsTaken(coin.Output));
        var plan = With(free).Plan(link);
        if (free.Length == list.Coins.Length || (plan.Shortfall is null && !wish.Order.PaysAll)) return plan;

        // The node lists coins that other calls have spent, so it lacks their change.
        var whole = Of(list, wish with { HasPendingJoins = false }, CoinStock.Idle);
        return whole.Shortfall is { Obstacle: null } ? whole : Lack(Shortfall.Taken);

        CoinPlanner With(IEnumerable<SpendableCoin> coins) => new(list, wish, [.. coins], withUnlisted: !wish.IsDraft);
    }

    /// <summary>Plans the one transaction that pays a whole order without an id. It needs no rule of the network.</summary>
    public static CoinPlan WithoutMark(CoinList list, CoinWish wish) => wish.Key.FindFault(list.Facts.Signers) is { } fault
        ? Lack(new(fault) { LacksSigners = true })
        : new CoinPlanner(list, wish, list.Coins, withUnlisted: true).PayUnmarked();

    public static CoinPlan Lack(Shortfall shortfall) => new([], shortfall);

    /// <summary>Returns what the plan for a wish costs.</summary>
    public PayoutEstimate ToEstimate(CoinList list, CoinWish wish)
    {
        // The bytes of a payment with one coin, its mark and change.
        const int UsualLength = Transaction.FixedLength + TransactionInput.Length + (3 * TransactionOutput.Length);
        List<Payee> payees = [.. wish.Parts.SelectMany(part => part.Payees)];
        var usual = PaymentFee.PerByte(Math.Max(list.Facts.FeeRate ?? 0, Payment.DefaultFeeRate));
        return Shortfall is { Reason: var reason }
            ? new(payees, wish.Order.PaysAll ? 0 : Funds.Sum(payees), wish.FeeAt(list).For(UsualLength), usual.For(UsualLength), reason)
            {
                MissingAmount = Shortfall.Missing,
            }
            : new(payees, Total(step => step.Amount), Total(step => step.Payment.Fee), Total(step => usual.For(step.Length)), null);

        UInt128 Total(Func<CoinStep, UInt128> of) => Steps.Aggregate(UInt128.Zero, (sum, step) => sum + of(step));
    }

    /// <summary>Returns the coins of a pending transaction. Only their sum is known, and only the sum matters.</summary>
    private static List<SpendableCoin> InputsOf(Claim pending)
    {
        var sum = ulong.CreateSaturating(Funds.Sum(pending.Transaction!.Outputs) + pending.Fee!.Value);
        return [.. pending.Transaction.Inputs.Select((input, at) => new SpendableCoin(input.Spends, at == 0 ? sum : 0))];
    }

    /// <summary>Pays a part with a few free coins, and splits or joins as the stock needs. Returns null if a few do not suffice.</summary>
    private static CoinStep? PayUsually(CoinList list, CoinWish wish, CoinStock stock)
    {
        var largest = Free(list.Coins, stock).Take(stock.IsCrowded ? 2 * FewCoins : FewCoins);
        if ((Pay(Draw(list, wish, stock)) ?? Pay([.. largest])) is not { } step) return null;
        if (wish.FeeAt(list).For(0) > 0) return step;   // a fixed fee does not cover more bytes

        var (cost, threshold) = (step.Amount + step.Payment.Fee, list.Signers.Threshold);
        var usable = CountFrom(list.Coins, cost / (uint)threshold);
        var growth = stock.FindGrowth(usable, threshold);
        if (growth == 0) return step;

        // Each new coin must be worth several such payments.
        var inputs = step.Payment.Transaction.Inputs.Select(input => input.Spends).ToList();
        var kept = growth > 0 ? (int)UInt128.Min((uint)(inputs.Count + growth), step.Payment.Change / (4 * cost)) : 0;
        var joined = list.Coins.Take(usable).Reverse()
            .Where(coin => !coin.IsPending && !stock.IsTaken(coin.Output) && !inputs.Contains(coin.Output)).Take(-growth);
        if (growth > 0 && kept <= inputs.Count) return step;
        List<SpendableCoin> all = [.. list.Coins.Where(coin => inputs.Contains(coin.Output)), .. joined];
        return new CoinPlanner(list, wish, all).Pay(all, kept) ?? step;

        CoinStep? Pay(List<SpendableCoin> coins) => coins.Count == 0 ? null : new CoinPlanner(list, wish, coins).Pay([]);
    }

    /// <summary>Returns as few free coins as the largest ones would need, from a random place on; none if there are too few.</summary>
    /// <remarks>Under load, a large pending coin is better than many small confirmed ones, because its change can be split.</remarks>
    private static List<SpendableCoin> Draw(CoinList list, CoinWish wish, CoinStock stock)
    {
        var (coins, threshold, payees) = (stock.IsCrowded ? list.Coins : list.Confirmed, list.Signers.Threshold, wish.Parts[0].Payees);
        var outputs = 1 + payees.Sum(payee => payee.ToOutputs().Length) + (threshold > 1 ? threshold : 0);
        for (var count = threshold; count <= Math.Min(coins.Length, FewCoins); count++)
        {
            var length = Transaction.FixedLength + (count * TransactionInput.Length) + (outputs * TransactionOutput.Length);
            var cost = Funds.Sum(payees) + wish.FeeAt(list).For(length);
            if (Funds.Sum(coins.Take(count)) < cost) continue;

            // Each coin is as large as one of the largest, or has twice its share of the payment, so that no tiny change is left.
            var suitable = CountFrom(coins, UInt128.Min(coins[count - 1].Amount, 2 * cost / (uint)count));
            var start = (int)(stock.Seed % suitable);
            List<SpendableCoin> drawn = [.. Free(coins.Take(start..suitable).Concat(coins.Take(start)), stock).Take(count)];
            return drawn.Count == count ? drawn : [];
        }

        return [];
    }

    /// <summary>Returns some confirmed coins that no other call has taken, and then the pending ones.</summary>
    private static IEnumerable<SpendableCoin> Free(IEnumerable<SpendableCoin> coins, CoinStock stock) =>
        coins.Where(coin => !coin.IsPending && !stock.IsTaken(coin.Output)).Take(FewCoins)
            .Concat(coins.Where(coin => coin.IsPending && !stock.IsTaken(coin.Output)));

    private static int CountFrom(SpendableCoin[] coins, UInt128 least) => Array.FindLastIndex(coins, coin => coin.Amount >= least) + 1;
}

/// <summary>What a plan must pay.</summary>
/// <param name="Order">The order.</param>
/// <param name="Parts">The parts for which the money must suffice. Who has too little for everybody pays nobody.</param>
/// <param name="Key">The address, and the keys that will sign.</param>
/// <param name="Version">The version of the transactions, which makes them those of one call or draft.</param>
internal sealed record CoinWish(WalletOrder Order, IReadOnlyList<OrderPart> Parts, Keyring Key, uint Version)
{
    /// <summary>The transaction of the part before. The first of the parts spends its change if that is free.</summary>
    public Hash256? Follows { get; init; }

    /// <summary>Whether that change is needed, because its transaction is not final.</summary>
    public bool MustFollow { get; init; }

    /// <summary>A pending claim whose coins the part must spend, so that its transaction is valid wherever that one is.</summary>
    public Claim? Replaces { get; init; }

    /// <summary>Whether joins of this call wait for a block. Their outputs count as joined already.</summary>
    public bool HasPendingJoins { get; init; }

    /// <summary>The time between blocks; null if it is unknown, or the order cannot need many joins.</summary>
    public TimeSpan? BlockTime { get; init; }

    /// <summary>Whether others sign all transactions at once. Those can spend only the listed coins, which have names.</summary>
    public bool IsDraft { get; init; }

    /// <summary>The coin that the first transaction of a draft must spend, because it proves the network.</summary>
    public SpendableCoin? Proof { get; init; }

    public PaymentFee FeeAt(CoinList list) => Order.Fee ?? PaymentFee.PerByte(list.Facts.FeeRate ?? Payment.DefaultFeeRate);
}

/// <summary>An unsigned transaction on the way to paying an order.</summary>
/// <param name="Payment">The transaction.</param>
/// <param name="Part">The part that it pays; null if it joins small coins into one.</param>
internal sealed record CoinStep(Payment Payment, OrderPart? Part)
{
    public int Length => Payment.Transaction.Bytes.Length;

    public UInt128 Amount => Part is null ? 0 : Payment.Inputs - Payment.Fee - Payment.Change;
}
