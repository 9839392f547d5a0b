using System.Diagnostics.CodeAnalysis;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Makes the transactions of a <see cref="CoinPlan"/> from some coins, and joins those that are too small.</summary>
/// <param name="list">The node's answer.</param>
/// <param name="wish">What to pay.</param>
/// <param name="coins">The listed coins that may be spent.</param>
/// <param name="withUnlisted">Whether the plan may count on the coins beyond the node's list.</param>
internal sealed class CoinPlanner(CoinList list, CoinWish wish, IReadOnlyList<SpendableCoin> coins, bool withUnlisted = false)
{
    /// <summary>
    /// The inputs of a small join. Each signature covers all inputs, and blocks limit the signed bytes: a block has room for one join of
    /// 999 coins, but for 149 joins of this size.
    /// </summary>
    private const int SmallJoin = Payment.MaxInputs / 9;

    /// <summary>
    /// The longest block time for small joins. A payment can depend on only 25 pending joins, so it must wait for their block within the
    /// minute of <c>Send</c>.
    /// </summary>
    private static readonly TimeSpan QuickBlocks = TimeSpan.FromSeconds(20);

    private readonly WalletOrder _order = wish.Order;
    private readonly PaymentFee _fee = wish.FeeAt(list);
    private readonly Hash256 _address = wish.Key.Address;

    private readonly Purse _purse =
        new Purse(coins, Funds.Sum(coins) + (withUnlisted ? UInt128.Max(list.Facts.Available, list.Listed) - list.Listed : 0))
            .For(wish.Key.Keys);

    private JoinCosts Joins => new(_fee, list.Signers.Threshold);

    /// <summary>A fixed fee would be due for each of the many small joins.</summary>
    private bool JoinsInParallel => wish.BlockTime <= QuickBlocks && _fee.For(0) == 0 && MayNeedUnlisted(_purse);

    /// <summary>Returns the one transaction that pays the first part; null if there is none.</summary>
    /// <param name="required">The coins that it must spend.</param>
    /// <param name="keeps">The least number of coins in its change.</param>
    public CoinStep? Pay(IReadOnlyList<SpendableCoin> required, int keeps = 0) =>
        TryPay(_purse, OrderFor(wish.Parts[0], required, keeps), out var payment, out _) ? ToStep(payment, wish.Parts[0]) : null;

    /// <summary>Returns all transactions for the parts. Each spends the change of the one before, except after small joins.</summary>
    /// <param name="required">The coins that the first transaction must spend.</param>
    public CoinPlan Plan(IReadOnlyList<SpendableCoin> required)
    {
        if (wish.HasPendingJoins) return ContinueJoining(required);
        var needed = Funds.Sum(wish.Parts.SelectMany(part => part.Payees));
        if (wish.IsDraft && list.HasUnlisted && (_order.PaysAll || (list.Listed <= needed && needed < list.Facts.Available)))
        {
            return CoinPlan.Lack(new($"a draft spends only the {Payment.MaxInputs} largest coins, which hold {Amount.Format(list.Listed)}: "
                + "pay in smaller orders"));
        }

        var (steps, purse, ready) = (new List<CoinStep>(), _purse, 0);
        for (var paid = 0; paid < wish.Parts.Count;)
        {
            var next = Next(purse, wish.Parts[paid], required);
            if (next.Shortfall is { } lack)
            {
                var missing = wish.Parts.Skip(paid + 1).Aggregate(lack.Missing, (sum, part) => sum + CostOf(part));

                // The refusal of a later transaction would name only what is left of the coins.
                return missing is null ? next : CoinPlan.Lack(Insufficient(
                    steps.Count == 0 || _order.PaysAll ? lack.Reason : DescribeLack(needed), needed, BoundMissing() ?? missing.Value));
            }

            foreach (var step in next.Steps) (paid, purse) = (step.Part is null ? paid : paid + 1, purse.After(step.Payment));
            steps.AddRange(next.Steps);
            ready = ready == 0 ? steps.Count : ready;
            required = next.Steps is [var only] ? [.. only.Payment.ListChange().Take(list.Signers.Threshold)] : [];

            // Blocks confirm small joins while the next ones are made.
            if (next.Steps[0].Part is not null || !JoinsInParallel) continue;
            purse = new Purse(purse.Largest.Select(coin => coin with { IsPending = false }), purse.Total).For(wish.Key.Keys);
            required = [];
        }

        return new(steps) { Ready = ready };
    }

    /// <summary>Returns the one transaction that pays the whole order, without a mark.</summary>
    public CoinPlan PayUnmarked() =>
        TryPay(_purse, OrderFor(wish.Parts[0], []) with { Mark = null }, out var payment, out var reason)
            ? new([ToStep(payment, wish.Parts[0])])
            : CoinPlan.Lack(reason.Fault == PaymentFault.InsufficientFunds
                ? Insufficient(reason.Reason, Funds.Sum(_order.Payees), reason.Missing)
                : new("one transaction cannot pay this: it needs too many coins, or has too many payees"));

    private static bool HasUnlisted(Purse purse) => purse.Count >= Payment.MaxInputs && purse.Total > Funds.Sum(purse.Largest);

    private static CoinPlan Together(List<CoinStep> joins) => new(joins) { Ready = joins.Count };

    /// <summary>Returns whether small joins are worth their fees. The listed coins alone need at most four full joins.</summary>
    private bool MayNeedUnlisted(Purse purse) =>
        HasUnlisted(purse) && (_order.PaysAll || Funds.Sum(purse.Largest) < 2 * Funds.Sum(_order.Payees));

    private CoinPlan ContinueJoining(IReadOnlyList<SpendableCoin> required)
    {
        var next = Next(_purse, wish.Parts[0], required);
        if (next.Shortfall is { Missing: { } missing } lack)
            next = CoinPlan.Lack(Insufficient(lack.Reason, Funds.Sum(wish.Parts[0].Payees), BoundMissing() ?? missing));
        if (next is { Steps: [{ Part: not null }] } or { Shortfall: { Obstacle: null } }) return next;
        if (list.Facts.Waiting == 0 || !JoinsInParallel) return next.Shortfall is null ? next : CoinPlan.Lack(Shortfall.Joining);
        var needsMore = _order.PaysAll || Funds.Sum(coins) + list.Facts.Waiting < Funds.Sum(wish.Parts[0].Payees);
        return needsMore && SmallJoins(_purse) is [_, ..] joins ? Together(joins) : CoinPlan.Lack(Shortfall.Joining);
    }

    /// <summary>Returns the transaction that pays a part, or the joins that come before it. A lack counts only the purse.</summary>
    private CoinPlan Next(Purse purse, OrderPart part, IReadOnlyList<SpendableCoin> required)
    {
        if (TryPay(purse, OrderFor(part, required), out var payment, out var reason)) return new([ToStep(payment, part)]);
        if (reason.Fault == PaymentFault.InsufficientFunds) return CoinPlan.Lack(new(reason.Reason) { Missing = reason.Missing });
        if (reason.Fault == PaymentFault.TooManyInputs)
        {
            if (JoinsInParallel && MayNeedUnlisted(purse) && SmallJoins(purse) is [_, ..] joins) return Together(joins);
            if (Join(purse, required) is { } join) return new([join]);
        }

        return CoinPlan.Lack(new(reason.Reason));
    }

    /// <summary>Joins the confirmed coins in transactions that do not depend on each other.</summary>
    private List<CoinStep> SmallJoins(Purse purse) =>
    [
        .. purse.Largest.Where(coin => !coin.IsPending).Chunk(SmallJoin).Select(some => Join(new Purse(some).For(wish.Key.Keys), []))
            .OfType<CoinStep>(),
    ];

    private CoinStep? Join(Purse purse, IReadOnlyList<SpendableCoin> required) =>
        Payment.TryJoin(purse, new(_address, 0, _fee, _address) { Threshold = list.Signers.Threshold, Spends = required }, out var join)
            ? ToStep(join, part: null)
            : null;

    private CoinStep ToStep(Payment payment, OrderPart? part) => new(
        payment with { Transaction = Transaction.Create(payment.Transaction.Inputs, payment.Transaction.Outputs, version: wish.Version) },
        part);

    /// <remarks>A part that others follow keeps change for them to spend.</remarks>
    private PaymentOrder OrderFor(OrderPart part, IReadOnlyList<SpendableCoin> required, int keeps = 0)
    {
        var plain = Payee.Order(part.Payees, _fee, _address) with
        {
            Mark = part.Mark,
            Spends = required,
            Threshold = list.Signers.Threshold,
            KeptCoins = Math.Max(keeps, part.First + part.Payees.Count < _order.Payees.Count ? 1 : 0),
            Symbol = list.Network.Symbol,
        };
        return _order.NewSigners is { } next ? plain with { More = _order.ToRecord(), KeptCoins = next.Threshold } : plain;
    }

    private bool TryPay(
        Purse purse, PaymentOrder wanted, [NotNullWhen(true)] out Payment? payment, [NotNullWhen(false)] out PaymentRefusal? refusal)
    {
        if (!_order.PaysAll) return Payment.TryBuild(purse, wanted, out payment, out refusal);
        (payment, refusal) = (null, new(PaymentFault.InsufficientFunds, "not all coins can be spent now"));
        return list.Facts.Waiting == 0 && Payment.TryPayAll(purse, wanted, out payment, out refusal);
    }

    /// <summary>Returns the amounts and the fee of a part that spends only the change of the part before.</summary>
    private UInt128 CostOf(OrderPart part) => TryPay(new Purse(), OrderFor(part, []), out _, out var refusal) ? 0 : refusal.Missing;

    /// <summary>Returns a further coin that pays all parts and joins; null if one transaction will do, whose need is exact.</summary>
    /// <remarks>That coin changes which coins each transaction spends, so what the failed plan lacks need not be enough.</remarks>
    private UInt128? BoundMissing()
    {
        // The further coin can push the smallest one out of the node's list, and so out of a draft's reach.
        var (joins, threshold) = (Joins, list.Signers.Threshold);
        var listed = _purse.Largest.Take(withUnlisted ? Payment.MaxInputs : Payment.MaxInputs - 1).Where(joins.IsUseful).ToList();
        if (wish.Parts is [var only] && listed.Count + threshold < _purse.MostInputs(OrderFor(only, []).More.Count + 3 + threshold))
            return null;

        // If the node does not count the unlisted coins, each unit may be one.
        var unlisted = withUnlisted && list.HasUnlisted ? _purse.Total - Funds.Sum(listed) : 0;
        var count = list.Facts.Unlisted is { } known ? (ulong)(known + Payment.MaxInputs - listed.Count) : (ulong)unlisted;
        var needed = wish.Parts.Aggregate(joins.Of((ulong)listed.Count), (sum, part) => sum + CostOf(part));
        var held = Funds.Sum(listed) + joins.LeftOf(unlisted, count);
        return UInt128.Max(needed, held + 1) - held;
    }

    private string DescribeLack(UInt128 needed) =>
        $"the balance is {Describe(_purse.Total)}, which is not enough for {Describe(needed)} and the fees";

    /// <summary>Adds to a reason which coins of the key cannot be spent now.</summary>
    /// <param name="reason">The reason.</param>
    /// <param name="needed">The amounts without the fees.</param>
    /// <param name="missing">What the coins lack that can be spent now.</param>
    private Shortfall Insufficient(string reason, UInt128 needed, UInt128 missing)
    {
        var (immature, waiting) = (list.Facts.Immature, list.Facts.Waiting);
        if (list is { Facts: { Available: 0, Immature: 0, Waiting: 0 }, Network.Name: { } network })
            return new($"{reason}; the address {_address} has no coins on the network {network}") { Missing = missing };
        if (immature > 0)
        {
            reason += $"; a further {Describe(immature)} are in coinbase outputs that are less than "
                + $"{Constants.CoinbaseMaturity} blocks old (rule 6)";
        }

        if (waiting > 0) reason += $"; a further {Describe(waiting)} can be spent after the next block";
        if (!_order.PaysAll && _order.Payees is [var only] && only.Amount <= _purse.Total && waiting == 0)
            reason += "; the amount all pays everything less the fee";
        var coming = Joins.LeftOf(waiting, Payment.MaxInputs);
        return waiting > 0 && (_order.PaysAll || _purse.Total + waiting >= needed)
            ? new(reason, "too many unconfirmed payments in a row")
            : new(reason) { Missing = UInt128.Max(missing, coming + 1) - coming };
    }

    private string Describe(UInt128 units) => Amount.Describe(units, list.Network.Symbol);
}
