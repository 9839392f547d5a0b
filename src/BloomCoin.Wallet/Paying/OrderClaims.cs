using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>What a call knows of all parts of an id. Every answer about an order comes from here (spec/payments 4).</summary>
/// <param name="id">The normalised id.</param>
/// <param name="journaled">What a journal has of the id; null without a journal.</param>
internal sealed class OrderClaims(string id, IStoredOrder? journaled = null)
{
    /// <summary>
    /// The claim of each part with its transaction, as many as the first one's digest says. Empty before the first answer.
    /// </summary>
    private readonly List<Claim?> _parts = [];

    private UInt128? _firstName;

    public string Id => id;

    public int Count => _parts.Count;

    /// <summary>Whether a journal has transactions for the whole order, so that no part has a name.</summary>
    public bool IsJournaled => journaled?.IsComplete == true;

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
    public OrderStatus? Status => _parts.Count == 0 && !IsJournaled ? null : Describe();

    public UInt128 NameOf(int number) => number == 0 ? _firstName ??= Marks.NameOf(id, 0) : Marks.NameOf(id, number);

    /// <summary>Takes note of the claim of a part, which has its transaction.</summary>
    public void Set(int number, Claim? claim)
    {
        // A final part proves the digest of the first one, so an answer with another one is out of date.
        if (number == 0 && claim?.Digest != this[0]?.Digest && _parts.Exists(known => known?.IsFinal == true)) return;
        if (number == 0)
        {
            var count = Math.Max(claim is null ? 1 : Marks.CountParts(claim.Digest), 1);
            if (count < _parts.Count) _parts.RemoveRange(count, _parts.Count - count);
            _parts.AddRange(new Claim?[count - _parts.Count]);
        }

        if (number < _parts.Count) _parts[number] = claim;
    }

    /// <summary>
    /// Takes note of a claim that has replaced a pending one. The pending later parts have left the mempool with that one.
    /// </summary>
    public void Replace(int number, Claim claim)
    {
        for (var later = number + 1; later < _parts.Count; later++)
        {
            if (_parts[later] is { Block: null }) _parts[later] = null;
        }

        Set(number, claim);
    }

    public OrderStatus Describe()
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
            : Undecided.Any() || journaled?.Parts.Any(part => !part.IsFinal) == true ? OrderState.Open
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

/// <summary>The transactions that a journal has stored for an id.</summary>
internal interface IStoredOrder
{
    /// <summary>Those that can be in a block, in the order of their payees.</summary>
    IEnumerable<PayoutPart> Parts { get; }

    /// <summary>Whether they pay the whole order.</summary>
    bool IsComplete { get; }
}
