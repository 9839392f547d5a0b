using BloomCoin.Keys;
using BloomCoin.Wallet.Journals;

namespace BloomCoin.Wallet.Paying;

/// <summary>An id together with its rests, which callers see as one order (spec/payments 4).</summary>
/// <param name="Id">The normalised id.</param>
/// <param name="Orders">The status of the id itself, and of each rest that has a claim. All but the last one have ended.</param>
internal sealed record OrderSeries(string Id, IReadOnlyList<OrderStatus> Orders)
{
    /// <summary>The id of the last of the <see cref="Orders"/>.</summary>
    public string LastId => IdOf(Id, Orders.Count - 1);

    /// <summary>The status of all orders together. A rest that was cancelled before it paid anybody does not change the state.</summary>
    public OrderStatus Whole => Orders[^1] with
    {
        State = (Orders.LastOrDefault(one => one.State != OrderState.Cancelled) ?? Orders[0]).State,
        Transactions = [.. Orders.SelectMany(one => one.Transactions)],
        Paid = [.. Orders.SelectMany(one => one.Paid)],
        NextRest = Orders.All(one => one.State is OrderState.Paid or OrderState.PartlyPaid)
            && IdOf(Id, Orders.Count) is { Length: <= Marks.MaxIdLength } next ? next : null,
    };

    /// <summary>Asks a node for an id and its rests. Only what is decided is believed of a node that is behind.</summary>
    public static Task<OrderSeries> Find(NodeView view, string id, JournaledOrder? journaled)
    {
        var claims = new OrderClaims(id, journaled);
        return view.Rounds.Ask(async () =>
        {
            if (journaled is not null) await journaled.LookUp(view);
            var (whyBehind, lacksRest) = await view.LookUpWith(claims, Marks.NameOf(IdOf(id, 1), 0));
            if (whyBehind is not null && claims.Undecided.Any()) throw new NodeException(whyBehind);
            return lacksRest
                ? new OrderSeries(id, [claims.Describe()])
                : await Read(id, claims.Describe(), (name, before) => LookUpRest(view, name, before));
        });
    }

    /// <summary>Looks a rest up. After an order that is partly paid, a rest is too likely to believe a node that is behind.</summary>
    public static async Task<OrderStatus> LookUpRest(NodeView view, string name, OrderStatus before)
    {
        var rest = new OrderClaims(name);
        var (whyBehind, status) = (await view.LookUp(rest), rest.Describe());
        var isDoubtful = status.State == OrderState.Open || (status.State, before.State) is (OrderState.Unknown, OrderState.PartlyPaid);
        return whyBehind is not null && isDoubtful ? throw new NodeException(whyBehind) : status;
    }

    /// <summary>Returns the refusal of an order whose part has another final claim, with whom the id and its rests have paid.</summary>
    public static async Task<PaymentException> Taken(NodeView view, OrderClaims claims, Claim claim)
    {
        var whole = (await Read(claims.Id, claims.Describe(), (name, before) => LookUpRest(view, name, before))).Whole;
        var (failure, what) = claim.IsCancellation
            ? (PaymentFailure.Cancelled, $"was cancelled{claim.Block.Describe()}, and")
            : (PaymentFailure.OtherOrder, $"has a payment with other payees, amounts or sequence{claim.Block.Describe()}:");
        return new($"{claims.Id} {what} {whole.Summarise()}") { Failure = failure, Order = whole };
    }

    /// <summary>Reads on to the first rest without a claim, also past a cancelled one: version 0.15.0 may have paid a later one.</summary>
    /// <param name="id">The normalised id.</param>
    /// <param name="first">The status of the id itself.</param>
    /// <param name="find">Returns the status of a rest, from its id and the status of the order before it.</param>
    public static async Task<OrderSeries> Read(string id, OrderStatus first, Func<string, OrderStatus, Task<OrderStatus>> find)
    {
        List<OrderStatus> orders = [first];
        while (orders[^1].State is not (OrderState.Unknown or OrderState.Open)
            && await find(IdOf(id, orders.Count), orders[^1]) is { State: not OrderState.Unknown } rest)
            orders.Add(rest);
        return new(id, orders);
    }

    /// <summary>Returns the order for the payees that the series has not paid, and its id. The order is null if all are paid.</summary>
    /// <remarks>The payees are sorted, so that a table in any sequence gives the same order. An open rest is continued.</remarks>
    /// <exception cref="PaymentException">The id has not ended, has paid nobody or somebody else, or a rest was cancelled.</exception>
    public (string Id, WalletOrder? Order) FindRest(WalletOrder order)
    {
        if (Orders[0].State == OrderState.Open) throw Refuse($"{Id} has not ended: {Orders[0].Summarise()}");
        if (Orders[0].Paid.Count == 0) throw Refuse($"{Id} has paid nobody, so it has no rest");
        var (ended, unpaid) = (Orders.TakeWhile(one => one.State != OrderState.Open).ToList(), order.Payees);
        foreach (var status in ended)
        {
            (unpaid, var strangers) = Rest.Of(unpaid, status.Paid);
            if (strangers is [var first, ..])
                throw Refuse($"{Id} has paid {Amount.Format(first.Amount)} to {first.Address}, and the table has no such row");
            if (unpaid.Count == 0) return (Id, null);
        }

        if (ended.FindIndex(one => one.State == OrderState.Cancelled) is > 0 and var cancelled)
            throw Refuse($"{IdOf(Id, cancelled)} was cancelled{ended[cancelled].Block.Describe()}, so {Id} has no further rest");
        return IdOf(Id, ended.Count) is { Length: <= Marks.MaxIdLength } next
            ? (next, new WalletOrder(Marks.Sort(unpaid)) { Fee = order.Fee })
            : throw Refuse($"{Id} is too long to have a rest");
    }

    private static string IdOf(string id, int number) => number == 0 ? id : FormattableString.Invariant($"{id}#rest{number}");

    private PaymentException Refuse(string fault) => new(fault) { Failure = PaymentFailure.OtherOrder, Order = Whole };
}
