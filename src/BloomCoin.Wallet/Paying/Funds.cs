using System.Diagnostics.CodeAnalysis;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>Chooses the transactions that pay an order with what its key can spend now.</summary>
internal sealed class Funds(AvailableFacts available, Keyring key, WalletOrder order, string symbol, TimeSpan? blockTime)
{
    /// <summary>
    /// The inputs of a small join. Each signature covers all inputs, and blocks limit the signed bytes: a block has room for one join of
    /// 999 coins, but for 149 joins of this size.
    /// </summary>
    private const int SmallJoin = Payment.MaxInputs / 9;

    /// <summary>The bytes of a payment with one coin, its mark and change.</summary>
    private const int UsualLength = Transaction.FixedLength + TransactionInput.Length + (3 * TransactionOutput.Length);

    /// <summary>
    /// The longest block time for small joins. A payment can depend on only 25 pending joins, so it must wait for their block within the
    /// minute of <c>Send</c>.
    /// </summary>
    private static readonly TimeSpan QuickBlocks = TimeSpan.FromSeconds(20);

    private readonly Purse _purse = new Purse(available.Outputs.Select(Convert), available.Available).For(key.Keys);
    private readonly PaymentFee _fee = order.Fee ?? PaymentFee.PerByte(available.FeeRate ?? Payment.DefaultFeeRate);

    private SignerSet Signers => field ??= Keyring.ReadSigners(available.Signers, key.Address);

    /// <summary>The name of the network if the key owns nothing there, as a key of another network does; otherwise null.</summary>
    private string? EmptyOn { get; init; }

    /// <summary>A fixed fee would be due for each of the many small joins.</summary>
    private bool JoinsInParallel => blockTime <= QuickBlocks && _fee.For(0) == 0;

    /// <summary>The coins that the next payment must spend.</summary>
    public IReadOnlyList<SpendableCoin> Required { get; set; } = [];

    /// <summary>The least number of coins in the change of the next payment.</summary>
    public int KeptCoins { get; init; }

    public static async Task<Funds> Of(AvailableFacts available, Payer payer, WalletOrder order, CancellationToken cancellation)
    {
        var isEmpty = available is { Available: 0, Immature: 0, Waiting: 0 };
        var funds = new Funds(available, payer.Key, order, payer.Symbol, blockTime: null)
        {
            EmptyOn = isEmpty ? payer.Network?.Item1 : null,
        };
        return funds.MayNeedUnlisted(funds._purse)
            ? new Funds(available, payer.Key, order, payer.Symbol, await payer.Node.FindBlockTime(cancellation))
            : funds;
    }

    /// <summary>Asks a node for the funds, including the coins that other calls have taken.</summary>
    public static async Task<Funds> Read(Payer payer, UInt128 name, WalletOrder order, CancellationToken cancellation) =>
        await Of((await payer.Node.GetFunds(payer.Key.Address, [name], cancellation)).Value, payer, order, cancellation);

    /// <summary>Returns why one of the payees cannot be paid, whatever the balance; null if all can.</summary>
    public static string? Check(IEnumerable<OrderPart> parts, WalletOrder order)
    {
        foreach (var payee in parts.SelectMany(part => part.Payees))
        {
            if (!order.HasCheckedAddresses && !PaymentRequest.TryParse($"{payee.Address}", out _, out var fault))
                return $"{payee.Address} {fault}";
            if (!order.PaysAll && Payment.CheckAmount(payee.Amount) is { } wrong) return wrong.Reason;
        }

        return null;
    }

    /// <summary>Returns the transaction that pays a part, or the joins that come before it; none if refused.</summary>
    /// <param name="part">The part.</param>
    /// <param name="hasPendingJoins">Whether joins of this call wait for a block. Their outputs count as joined already.</param>
    /// <param name="refusal">Why there is no transaction.</param>
    public List<FundsStep> Next(OrderPart part, bool hasPendingJoins, out FundsRefusal? refusal)
    {
        var steps = Next(_purse, part, Required, out refusal, KeptCoins);
        if (steps is [{ Part: not null }]) return steps;
        if (!hasPendingJoins || available.Waiting == 0 || !JoinsInParallel || refusal is { IsTemporary: false }) return steps;

        steps = HasUnlisted(_purse) && (order.PaysAll || Listed(_purse) + available.Waiting < Sum(part.Payees)) ? SmallJoins(_purse) : [];
        refusal = steps.Count > 0 ? null : new("the joined coins wait for a block", IsTemporary: true);
        return steps;
    }

    /// <summary>Returns all transactions that pay some parts, as far as the coins suffice.</summary>
    public List<FundsStep> Plan(IReadOnlyList<OrderPart> parts, out FundsRefusal? refusal)
    {
        var (steps, purse) = (new List<FundsStep>(), _purse);
        refusal = null;
        for (var paid = 0; refusal is null && paid < parts.Count;)
        {
            foreach (var step in Next(purse, parts[paid], steps.Count == 0 ? Required : [], out refusal))
            {
                steps.Add(step);
                (paid, purse) = (step.Part is null ? paid : paid + 1, purse.After(step.Payment));
            }

            // Blocks confirm small joins while the next ones are made, and the first part before the others.
            if (JoinsInParallel || (paid == 1 && steps[^1].Part is not null))
                purse = new Purse(purse.Largest.Select(coin => coin with { IsPending = false }), purse.Total).For(key.Keys);
        }

        if (refusal is not null && steps.Count > 0 && !order.PaysAll) refusal = InsufficientFor(parts);
        return steps;
    }

    /// <summary>Returns transactions for some parts that others can sign at once: each one spends the change of the one before.</summary>
    public List<FundsStep> Chain(IReadOnlyList<OrderPart> parts, uint version, out FundsRefusal? refusal)
    {
        // Only the listed coins have names.
        var (steps, purse) = (new List<FundsStep>(), new Purse(_purse.Largest).For(key.Keys));
        var needed = Sum(parts.SelectMany(part => part.Payees));
        refusal = available.PendingSigners is not null ? new(Keyring.SignersChange, IsTemporary: true)
            : HasUnlisted(_purse) && (order.PaysAll || (purse.Total <= needed && needed < _purse.Total))
                ? new($"a draft spends only the {Payment.MaxInputs} largest coins, which hold {Amount.Format(purse.Total)}: "
                    + "pay in smaller orders", IsTemporary: false)
            : null;
        for (var paid = 0; refusal is null && paid < parts.Count;)
        {
            var change = steps is [.., var last] ? last.Payment.ListChange() : Required;
            if (Next(purse, parts[paid], change, out refusal, keeps: paid < parts.Count - 1 ? 1 : 0) is not [var step]) break;
            steps.Add(step with { Payment = step.Payment with { Transaction = Payer.WithVersion(step.Payment.Transaction, version) } });
            (paid, purse) = (step.Part is null ? paid : paid + 1, purse.After(steps[^1].Payment));
        }

        if (refusal is not null && steps.Count > 0 && !order.PaysAll) refusal = InsufficientFor(parts);
        return steps;
    }

    /// <summary>Signs a transaction with the keys that the address needs now.</summary>
    public Transaction Sign(Payment payment) => key.Sign(payment.Transaction, Signers);

    /// <summary>Returns the one transaction that pays the whole order, without a mark.</summary>
    /// <exception cref="PaymentException">There is no such transaction.</exception>
    public Payment PayUnmarked()
    {
        if (Check([new(default, 0, order.Payees)], order) is { } fault) throw new PaymentException(fault);
        if (key.FindFault(available.Signers) is { } lack) throw new PaymentException(lack) { LacksSigners = true };
        if (TryPay(_purse, OrderFor(order.Payees), out var payment, out var reason)) return payment;
        throw new PaymentException(reason.Fault == PaymentFault.InsufficientFunds
            ? Insufficient(reason.Reason, order.Payees).Reason
            : "one transaction cannot pay this: it needs too many coins, or has too many payees");
    }

    /// <summary>Returns why nodes would refuse the fee of a transaction; null if the fee is high enough.</summary>
    public async Task<string?> CheckFee(FundsStep step, IWalletNode node, CancellationToken cancellation)
    {
        var (rate, fee) = (available.FeeRate ?? 0, step.Payment.Fee);
        var due = PaymentFee.PerByte(rate).For(step.Length);

        // A network without a rate takes any fee, although its nodes advise the default rate.
        return fee < due && (rate != Payment.DefaultFeeRate || await node.HasFeeRate(available.Height + 1, cancellation))
            ? $"the fee is too low: it is {fee} units, and {step.Length} bytes cost {due} at this network's fee rate of {rate}"
            : null;
    }

    public PayoutEstimate Estimate(IReadOnlyList<OrderPart> parts)
    {
        var fault = Check(parts, order)
            ?? (available is { MustSpend: null, MustWait: not true } ? null : Marks.LacksRule) ?? key.FindFault(available.Signers);
        var refusal = fault is null ? null : new FundsRefusal(fault, IsTemporary: false);
        var steps = refusal is null ? Plan(parts, out refusal) : [];
        List<Payee> payees = [.. parts.SelectMany(part => part.Payees)];
        var usual = PaymentFee.PerByte(Math.Max(available.FeeRate ?? 0, Payment.DefaultFeeRate));
        return refusal is not null
            ? new(payees, order.PaysAll ? 0 : Sum(payees), _fee.For(UsualLength), usual.For(UsualLength), refusal.Reason)
            : new(payees, Total(step => step.Amount), Total(step => step.Payment.Fee), Total(step => usual.For(step.Length)), null);

        UInt128 Total(Func<FundsStep, UInt128> of) => steps.Aggregate((UInt128)0, (sum, step) => sum + of(step));
    }

    public static UInt128 Sum(IEnumerable<Payee> payees) => payees.Aggregate((UInt128)0, (sum, payee) => sum + payee.Amount);

    public static SpendableCoin Convert(AvailableOutputFacts facts) => OutPoint.TryParse(facts.Output, out var output)
        ? new SpendableCoin(output, facts.Amount) { IsPending = facts.Pending }
        : throw new NodeException($"the node returned an invalid output: {facts.Output}");

    /// <summary>Returns the sum of the largest coins, as many as the node lists.</summary>
    private static UInt128 Listed(Purse purse) => purse.Largest.Aggregate((UInt128)0, (sum, coin) => sum + coin.Amount);

    private static bool HasUnlisted(Purse purse) => purse.Count >= Payment.MaxInputs && purse.Total > Listed(purse);

    /// <summary>Returns whether small joins are worth their fees. The listed coins alone need at most four full joins.</summary>
    private bool MayNeedUnlisted(Purse purse) => HasUnlisted(purse) && (order.PaysAll || Listed(purse) < 2 * Sum(order.Payees));

    /// <summary>Joins the confirmed coins in transactions that do not depend on each other.</summary>
    private List<FundsStep> SmallJoins(Purse purse) =>
    [
        .. purse.Largest.Where(coin => !coin.IsPending).Chunk(SmallJoin).Select(coins => new Purse(coins).For(key.Keys))
            .Select(coins => Payment.TryJoin(coins, JoinOrder(), out var join) ? new FundsStep(join, Part: null) : null)
            .OfType<FundsStep>(),
    ];

    private PaymentOrder JoinOrder() => new(key.Address, 0, _fee, key.Address) { Threshold = Signers.Threshold };

    /// <param name="payees">The payees.</param>
    /// <param name="keeps">The least number of coins in the change, whatever the threshold.</param>
    private PaymentOrder OrderFor(IReadOnlyList<Payee> payees, int keeps = 0)
    {
        var plain = Payee.Order(payees, _fee, key.Address) with { Threshold = Signers.Threshold, KeptCoins = keeps, Symbol = symbol };
        return order.NewSigners is { } next ? plain with { More = order.ToRecord(), KeptCoins = next.Threshold } : plain;
    }

    private bool TryPay(
        Purse purse, PaymentOrder wanted, [NotNullWhen(true)] out Payment? payment, [NotNullWhen(false)] out PaymentRefusal? refusal)
    {
        if (!order.PaysAll) return Payment.TryBuild(purse, wanted, out payment, out refusal);
        (payment, refusal) = (null, new(PaymentFault.InsufficientFunds, "not all coins can be spent now"));
        return available.Waiting == 0 && Payment.TryPayAll(purse, wanted, out payment, out refusal);
    }

    private List<FundsStep> Next(
        Purse purse, OrderPart part, IReadOnlyList<SpendableCoin> required, out FundsRefusal? refusal, int keeps = 0)
    {
        refusal = null;
        var wanted = OrderFor(part.Payees, keeps) with { Mark = part.Mark, Spends = required };
        if (TryPay(purse, wanted, out var payment, out var reason)) return [new(payment, part)];
        if (reason.Fault == PaymentFault.TooManyInputs)
        {
            if (JoinsInParallel && MayNeedUnlisted(purse) && SmallJoins(purse) is [_, ..] joins) return joins;
            if (Payment.TryJoin(purse, JoinOrder() with { Spends = required }, out var join))
                return [new(join, Part: null)];
        }

        refusal = reason.Fault == PaymentFault.InsufficientFunds
            ? Insufficient(reason.Reason, part.Payees)
            : new(reason.Reason, IsTemporary: false);
        return [];
    }

    /// <summary>Refuses several parts. The refusal of a later one would name only what is left of the coins.</summary>
    private FundsRefusal InsufficientFor(IReadOnlyList<OrderPart> parts)
    {
        List<Payee> payees = [.. parts.SelectMany(part => part.Payees)];
        var (held, needed) = (Amount.Describe(_purse.Total, symbol), Amount.Describe(Sum(payees), symbol));
        return Insufficient($"the balance is {held}, which is not enough for {needed} and the fees", payees);
    }

    /// <summary>Adds to a reason which coins of the key cannot be spent now.</summary>
    private FundsRefusal Insufficient(string reason, IReadOnlyList<Payee> payees)
    {
        if (EmptyOn is not null)
            return new($"{reason}; the address {key.Address} has no coins on the network {EmptyOn}", IsTemporary: false);
        if (available.Immature > 0)
        {
            reason += $"; a further {Amount.Describe(available.Immature, symbol)} are in coinbase outputs that are less than "
                + $"{Constants.CoinbaseMaturity} blocks old (rule 6)";
        }

        if (available.Waiting > 0) reason += $"; a further {Amount.Describe(available.Waiting, symbol)} can be spent after the next block";
        if (!order.PaysAll && order.Payees is [var only] && only.Amount <= _purse.Total && available.Waiting == 0)
            reason += "; the amount all pays everything less the fee";
        return new(reason, IsTemporary: available.Waiting > 0 && (order.PaysAll || _purse.Total + available.Waiting >= Sum(payees)));
    }
}

/// <summary>An unsigned transaction on the way to paying an order.</summary>
/// <param name="Payment">The transaction.</param>
/// <param name="Part">The part that it pays; null if it joins small coins into one.</param>
internal sealed record FundsStep(Payment Payment, OrderPart? Part)
{
    public int Length => Payment.Transaction.Bytes.Length;

    public UInt128 Amount => Part is null ? 0 : Payment.Inputs - Payment.Fee - Payment.Change;
}

/// <summary>Why payees cannot be paid now.</summary>
/// <param name="Reason">The reason in one line.</param>
/// <param name="IsTemporary">Whether the money is there, and can be spent after the next block.</param>
internal sealed record FundsRefusal(string Reason, bool IsTemporary);
