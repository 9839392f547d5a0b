using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Journals;

namespace BloomCoin.Wallet.Paying;

/// <summary>What a call knows of all parts of an id. Every answer about an order comes from here (spec/payments 4).</summary>
/// <param name="claims">The payer's claims.</param>
/// <param name="id">The normalised id.</param>
/// <param name="journaled">What a journal has of the id; null without a journal.</param>
/// <param name="rounds">The loop.</param>
/// <param name="cancellation">Ends the wait.</param>
internal sealed class OrderClaims(Claims claims, string id, JournaledOrder? journaled, Rounds rounds, CancellationToken cancellation)
{
    /// <summary>
    /// The claim of each part with its transaction, as many as the first one's digest says. Empty before the first answer.
    /// </summary>
    private readonly List<Claim?> _parts = [];

    /// <summary>The claim of a part; null if it has none.</summary>
    public Claim? this[int number] => _parts.ElementAtOrDefault(number);

    /// <summary>
    /// The numbers of the parts that can still be paid. A part without a claim cannot, if the one before it is never paid.
    /// </summary>
    public IEnumerable<int> Undecided
    {
        get
        {
            var isEnded = false;
            for (var number = 0; number < _parts.Count; number++)
            {
                if (_parts[number] is { } claim ? !claim.IsFinal : !isEnded) yield return number;
                if (_parts[number] is { } last) isEnded = last is { IsFinal: true, IsCancellation: true };
            }
        }
    }

    /// <summary>The claims that are not final, in the order of their parts.</summary>
    public IEnumerable<Claim> Open => _parts.OfType<Claim>().Where(claim => !claim.IsFinal);

    /// <summary>The fee that a mempool wants exceeded to replace the first pending part, and so the later ones (spec/chain 4.4).</summary>
    public ulong FeeToBeat => Open.Where(claim => claim.Block is null)
        .Select((claim, at) => (claim.Fee ?? 0) * (at == 0 ? 2ul : 1)).Aggregate(0ul, (sum, fee) => sum + fee);

    /// <summary>The order without its rests; null before the first answer.</summary>
    public OrderStatus? Status => _parts.Count == 0 && journaled?.IsComplete != true ? null : Describe();

    /// <summary>Asks a node for the id and its rests. Only what is decided is believed of a node that is behind.</summary>
    public async Task<OrderSeries> Find(IWalletNode node) => await rounds.Ask(async () =>
    {
        if (journaled is not null) await journaled.LookUp(node, rounds, cancellation);
        if (await LookUp() is { } whyBehind && Undecided.Any()) throw new NodeException(whyBehind);
        return await OrderSeries.Read(id, Describe(), FindRest);
    }, cancellation);

    /// <summary>Looks a rest up. After an order that is partly paid, a rest is too likely to believe a node that is behind.</summary>
    public async Task<OrderStatus> FindRest(string name, OrderStatus before)
    {
        var rest = new OrderClaims(claims, name, journaled: null, rounds, cancellation);
        var (whyBehind, status) = (await rest.LookUp(), rest.Describe());
        var isDoubtful = status.State == OrderState.Open || (status.State, before.State) is (OrderState.Unknown, OrderState.PartlyPaid);
        return whyBehind is not null && isDoubtful ? throw new NodeException(whyBehind) : status;
    }

    /// <summary>Looks up all parts that are not final. Returns why the answers may be out of date; null if they are current.</summary>
    /// <remarks>A claim that is not final counts only if each node has it, because a node that has it may be cut off.</remarks>
    public async Task<string?> LookUp()
    {
        string? whyBehind = null;
        for (var next = 0; journaled?.IsComplete != true && next < Math.Max(_parts.Count, 1);)
        {
            var count = Math.Max(_parts.Count, 1);
            int[] numbers = [.. Enumerable.Range(next, count - next).Where(at => this[at]?.IsFinal != true).Take(Claims.MaxNames)];
            if (numbers is not [.., var last]) break;
            var names = Array.ConvertAll(numbers, number => Marks.NameOf(id, number));
            var answers = await rounds.AskEach(
                () => claims.Find(names, rounds, cancellation), found => Array.TrueForAll(found, claim => claim?.IsFinal == true));
            foreach (var (at, number) in numbers.Index())
            {
                var seen = answers.ConvertAll(answer => answer.Value[at]);
                await Set(number, seen.Find(claim => claim?.IsFinal == true) ?? (seen.Contains(null) ? null : seen[^1]));
            }

            // Newly found parts are asked together with the first, so that one node describes them all.
            (next, whyBehind) = (_parts.Count > count ? 0 : last + 1, whyBehind ?? answers[0].WhyBehind);
        }

        return whyBehind;
    }

    /// <summary>Takes note of the claim of a part, and reads its transaction unless that is known.</summary>
    public async Task Set(int number, Claim? claim)
    {
        // A final part proves the digest of the first one, so an answer with another one is out of date.
        if (number == 0 && claim?.Digest != this[0]?.Digest && _parts.Exists(known => known?.IsFinal == true)) return;
        if (claim is { Transaction: null })
        {
            claim = this[number] is { } known && known.Txid == claim.Txid
                ? claim with { Transaction = known.Transaction, Fee = claim.Fee ?? known.Fee }
                : await claims.Read(claim, rounds, cancellation);
        }

        if (number == 0)
        {
            var count = Math.Max(claim is null ? 1 : Marks.CountParts(claim.Digest), 1);
            if (count < _parts.Count) _parts.RemoveRange(count, _parts.Count - count);
            _parts.AddRange(new Claim?[count - _parts.Count]);
        }

        if (number < _parts.Count) _parts[number] = claim;
    }

    /// <summary>Waits a moment until a transaction is final. If it has a claim here, the node's answer saves a look-up.</summary>
    public async Task<Outcome> Await(Hash256 txid)
    {
        if (_parts.FindIndex(claim => claim?.Txid == txid && !claim.IsFinal) is not (>= 0 and var number))
        {
            await rounds.AwaitFinal(txid, cancellation);
            return Outcome.Waiting;
        }

        if (await claims.AwaitFinal(txid, Marks.NameOf(id, number), rounds, cancellation) is not { } block) return Outcome.Waiting;
        _parts[number] = _parts[number]! with { Block = block };
        return Outcome.Advanced;
    }

    /// <summary>
    /// Takes note of a claim that has replaced a pending one. The pending later parts have left the mempool with that one.
    /// </summary>
    public Task Replace(int number, Claim claim)
    {
        for (var later = number + 1; later < _parts.Count; later++)
        {
            if (_parts[later] is { Block: null }) _parts[later] = null;
        }

        return Set(number, claim);
    }

    /// <summary>Returns the refusal of an order whose part has another final claim, with whom the id and its rests have paid.</summary>
    public async Task<PaymentException> Taken(Claim claim)
    {
        var whole = (await OrderSeries.Read(id, Describe(), FindRest)).Whole;
        var (failure, what) = claim.IsCancellation
            ? (PaymentFailure.Cancelled, $"was cancelled{claim.Block.Describe()}, and")
            : (PaymentFailure.OtherOrder, $"has a payment with other payees, amounts or sequence{claim.Block.Describe()}:");
        return new($"{id} {what} {whole.Summarise()}") { Failure = failure, Order = whole };
    }

    private OrderStatus Describe()
    {
        List<(Hash256 Txid, BlockPlaceFacts? Block, List<Payee> Payees)> sent =
        [
            .. (journaled?.Parts ?? []).Select(part =>
                (part.Transaction.Id, part.Block, Claim.ReadOutputs(part.Transaction).Take(part.Count).ToList())),
            .. _parts.OfType<Claim>().Select(claim => (claim.Txid, claim.Block, claim.ReadPayees())),
        ];
        var payees = sent.SelectMany(part => part.Payees, (part, payee) => (part.Block, Payee: payee))
            .ToLookup(one => one.Block?.IsFinal() == true, one => one.Payee);
        var state = sent.Count == 0 ? OrderState.Unknown
            : Undecided.Any() || journaled?.Undecided is not null ? OrderState.Open
            : !payees.Contains(true) ? OrderState.Cancelled
            : _parts.Exists(claim => claim?.IsCancellation != false) ? OrderState.PartlyPaid
            : OrderState.Paid;
        return new(state, sent.ConvertAll(part => part.Txid), sent.LastOrDefault().Block)
        {
            Paid = [.. payees[true]],
            Pending = [.. payees[false]],
            UnsentParts = state == OrderState.Unknown ? 0 : Undecided.Count(number => _parts[number] is null),
        };
    }
}
