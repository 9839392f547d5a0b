using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Wallet.Paying;

/// <summary>Reads the node for one call, and decides what to believe of answers that may come from several nodes.</summary>
internal sealed class NodeView(SharedReads reads, Rounds rounds)
{
    /// <summary>How often a refusal is checked while one process gives all answers. A balancer may just have gained a node.</summary>
    private const int ChecksOfOneNode = 2;

    private readonly CancellationToken _cancellation = rounds.Cancellation;

    /// <summary>Why an only node was not current when it was last asked; null if it was.</summary>
    private string? _trouble;

    public IWalletNode Node => reads.Node;

    public Rounds Rounds => rounds;

    /// <summary>Whether the call returns receipts. A final transaction is then read together with its receipt and its fee.</summary>
    public bool WantsReceipts { get; set; }

    /// <summary>
    /// Makes a request several times in a row, so that a balancer gives it to several nodes. Returns at least one answer.
    /// </summary>
    /// <remarks>
    /// The first answer of a current node is enough, unless the round asks all. An answer that says it is behind counts only if no current
    /// node answers.
    /// </remarks>
    /// <param name="ask">Makes the request once.</param>
    /// <param name="settles">Returns whether an answer is true whichever node has given it.</param>
    /// <param name="checksRefusal">Whether the answers only confirm a refusal, for which fewer of an only node are enough.</param>
    public async Task<List<NodeAnswer<T>>> AskEach<T>(Func<Task<NodeAnswer<T>>> ask, Func<T, bool> settles, bool checksRefusal = false)
    {
        var answers = new List<NodeAnswer<T>>();
        for (var (tries, most) = (1, rounds.MostTries); tries <= most; tries++)
        {
            try
            {
                var answer = await ask();
                if (settles(answer.Value) || (answer.WhyBehind is null && !rounds.AsksAll)) return [answer];
                answers.Add(answer);
                if (checksRefusal && answers.Count == ChecksOfOneNode && Node.SeemsOneNode) break;
            }
            catch (NodeException failure) when (failure.MaySpareOtherNodes
                && (answers.Count > 0 || (tries < most && (tries == 1 || rounds.HasTime))))
            {
                rounds.Note($"{failure.Message}; trying again");
            }
        }

        return answers.FindAll(answer => answer.WhyBehind is null) is [_, ..] current ? current : answers;
    }

    /// <summary>Makes a request until a node answers it, but only a few times in a row.</summary>
    public async Task<T> AskAny<T>(Func<Task<T>> ask) => (await AskEach(async () => new NodeAnswer<T>(await ask()), _ => true))[0].Value;

    /// <summary>Returns the answer of a current node.</summary>
    /// <exception cref="NodeException">Each node says that it is behind.</exception>
    public async Task<T> AskCurrent<T>(Func<Task<NodeAnswer<T>>> ask)
    {
        var (value, whyBehind) = (await AskEach(ask, _ => false))[^1];
        return whyBehind is null ? value : throw new NodeException(whyBehind);
    }

    /// <summary>Returns the claims that a current node has of some names.</summary>
    public Task<Claim?[]> FindClaims(UInt128[] names) => AskCurrent(() => reads.FindClaims(names, _cancellation));

    /// <summary>Returns the coins for an order, with the claim of a name.</summary>
    /// <remarks>The list with the most blocks counts. Among those, a node without the claim comes first: it needs a transaction.</remarks>
    /// <param name="name">The name.</param>
    /// <param name="order">The order.</param>
    /// <param name="mayBeRecent">Whether the list that other calls have just got is enough.</param>
    public async Task<FundsFacts> ReadFunds(UInt128 name, WalletOrder order, bool mayBeRecent = false)
    {
        var isOfAll = rounds.AsksAll;
        var need = isOfAll ? ListNeed.WithClaim : mayBeRecent ? ListNeed.Recent : ListNeed.New;
        var answers = await AskEach(async () =>
        {
            // An answer over Orleans does not say that its node is behind, so a list that may confirm a refusal needs this question.
            if (Node.IsOneNode && (isOfAll || _trouble is not null)) _trouble = await Node.FindTrouble(_cancellation);
            var ((list, claim), whyBehind) = await reads.FindFunds(name, need, _cancellation);
            whyBehind ??= _trouble;
            var isBehind = whyBehind is null && reads.IsBehind(list.Facts.Height);
            var funds = new FundsFacts(name, list, claim) { WhyBehind = whyBehind, IsBehind = isBehind, IsOfAll = isOfAll };
            return new NodeAnswer<FundsFacts>(funds, isBehind ? "the node is behind another one" : whyBehind);
        }, funds => funds.Claim?.IsFinal == true, rounds.ChecksRefusal);
        var best = answers.Select(answer => answer.Value)
            .MaxBy(funds => (funds.List.Facts.Height, funds.Claim is null, funds.List.Facts.Available))!;
        return best.List.HasUnlisted && (order.PaysAll || best.List.Listed < 2 * Funds.Sum(order.Payees))
            ? best with { BlockTime = await AskAny(() => Node.FindBlockTime(_cancellation)) }
            : best;
    }

    /// <summary>Plans a payment without an id. The plan has a shortfall only if all nodes were asked, and a current one agrees.</summary>
    public async Task<(CoinList List, CoinPlan Plan)> PlanUnmarked(WalletOrder order, Func<FundsFacts, CoinPlan> make)
    {
        (CoinList, CoinPlan) result = default;
        await rounds.Repeat(async () =>
        {
            var funds = await ReadFunds(UInt128.Zero, order) with { Claim = null };
            var plan = make(funds);
            result = (funds.List, plan);
            return plan.Shortfall is null ? Outcome.Done : OrderStep.Doubt(funds)?.End() ?? Outcome.Done;
        });
        return result;
    }

    /// <summary>Returns why nodes would refuse the fee of a transaction; null if the fee is high enough.</summary>
    public async Task<string?> FindFeeFault(CoinList list, CoinStep step)
    {
        var (rate, fee) = (list.Facts.FeeRate ?? 0, step.Payment.Fee);
        var due = PaymentFee.PerByte(rate).For(step.Length);

        // A network without a rate takes any fee, although its nodes advise the default rate.
        return fee < due && (rate != Payment.DefaultFeeRate || await AskAny(() => Node.HasFeeRate(list.Facts.Height + 1, _cancellation)))
            ? $"the fee is too low: it is {fee} units, and {step.Length} bytes cost {due} at this network's fee rate of {rate}"
            : null;
    }

    /// <summary>Looks up all parts that are not final. Returns why the answers may be out of date; null if they are current.</summary>
    /// <remarks>A claim that is not final counts only if each node has it, because a node that has it may be cut off.</remarks>
    public async Task<string?> LookUp(OrderClaims claims)
    {
        string? whyBehind = null;
        for (var next = 0; !claims.IsJournaled && next < Math.Max(claims.Count, 1);)
        {
            var count = Math.Max(claims.Count, 1);
            int[] numbers = [.. Enumerable.Range(next, count - next).Where(at => claims[at]?.IsFinal != true).Take(SharedReads.MaxNames)];
            if (numbers is not [.., var last]) break;
            var names = Array.ConvertAll(numbers, claims.NameOf);
            var answers = await AskEach(
                () => reads.FindClaims(names, _cancellation), found => Array.TrueForAll(found, claim => claim?.IsFinal == true));
            foreach (var (at, number) in numbers.Index()) await Note(claims, number, Believe(answers, at));

            // Newly found parts are asked together with the first, so that one node describes them all.
            (next, whyBehind) = (claims.Count > count ? 0 : last + 1, whyBehind ?? answers[0].WhyBehind);
        }

        return whyBehind;
    }

    /// <summary>
    /// Looks up an order, and with its first part another name. Returns what <see cref="LookUp"/> does, and whether one answer
    /// of a current node has shown the whole order as final and that name as free.
    /// </summary>
    public async Task<(string? WhyBehind, bool IsFree)> LookUpWith(OrderClaims claims, UInt128 other)
    {
        if (claims.IsJournaled || claims.Count > 0 || rounds.AsksAll) return (await LookUp(claims), false);
        var answers = await AskEach(() => reads.FindClaims([claims.NameOf(0), other], _cancellation), found => found[0]?.IsFinal == true);
        await Note(claims, 0, Believe(answers, 0));
        return claims.Count > 1 ? (await LookUp(claims) ?? answers[0].WhyBehind, false)
            : (answers[0].WhyBehind, answers is [{ WhyBehind: null, Value: [{ IsFinal: true }, null] }]);
    }

    /// <summary>Takes note of the claim of a part, and reads its transaction unless that is known.</summary>
    public async Task Note(OrderClaims claims, int number, Claim? claim) => claims.Set(number, claim switch
    {
        not { Transaction: null } => claim,
        _ when claims[number] is { } known && known.Txid == claim.Txid => claim with
        {
            Transaction = known.Transaction,
            Fee = claim.Fee ?? known.Fee,
            Receipt = known.Block?.Hash == claim.Block?.Hash ? known.Receipt : null,
        },
        { IsFinal: true } when WantsReceipts && await TryReadFinal(claim) is { } whole => whole,
        _ => claim with { Transaction = await AskAny(() => reads.Read(claim.Txid, _cancellation)) },
    });

    /// <summary>Waits a moment until the claim of a part is final. The node's answer then saves a look-up.</summary>
    /// <param name="claims">The claims.</param>
    /// <param name="number">The part.</param>
    /// <param name="findLeft">Returns the time that the caller has left for waiting; null if only the limit of the rounds counts.</param>
    public async Task<Outcome> Await(OrderClaims claims, int number, Func<TimeSpan>? findLeft = null)
    {
        var (claim, name) = (claims[number]!, claims.NameOf(number));
        var final = await reads.Waits.AwaitFinal(
            claim.Txid, () => AwaitFinal(claim.Txid, findLeft?.Invoke() ?? TimeSpan.MaxValue),
            async () => (await AskAny(() => reads.FindClaims([name], _cancellation))).Value[0], _cancellation);
        if (final is null) return Outcome.Waiting;
        claims.Set(number, claim with { Block = final.Block, Receipt = final.Receipt });
        return Outcome.Advanced;
    }

    /// <summary>Waits at the node instead of pausing, and returns the block of a transaction if it is final by then.</summary>
    /// <param name="txid">The transaction.</param>
    /// <param name="left">The time that the caller has left for waiting.</param>
    public async Task<FinalPlace?> AwaitFinal(Hash256 txid, TimeSpan left)
    {
        try
        {
            return await Node.WaitUntilFinal(txid, rounds.FitWait(left), _cancellation);
        }
        catch (NodeException failure) when (failure is { IsLasting: false, IsCrowded: false })
        {
            rounds.Note($"{failure.Message}; trying again");   // a proxy may fail only this request
            return null;
        }
    }

    /// <summary>Returns the claim that counts among the answers about a name.</summary>
    private static Claim? Believe(List<NodeAnswer<Claim?[]>> answers, int at)
    {
        var seen = answers.ConvertAll(answer => answer.Value[at]);
        return seen.Find(claim => claim?.IsFinal == true) ?? (seen.Contains(null) ? null : seen[^1]);
    }

    /// <summary>Completes a final claim with one request. Returns null unless the answer is about its transaction in its block.</summary>
    private async Task<Claim?> TryReadFinal(Claim claim)
    {
        try
        {
            if (await Node.FindFinal(claim.Txid, _cancellation) is not { } final || final.Block.Hash != claim.Block!.Hash) return null;
            var transaction = final.Transaction ?? await reads.Read(claim.Txid, _cancellation);
            return transaction.Id == claim.Txid ? claim with { Transaction = transaction, Fee = final.Fee, Receipt = final.Receipt } : null;
        }
        catch (NodeException)
        {
            return null;   // the caller must learn that the order is paid even from a node that fails to make receipts
        }
    }
}
