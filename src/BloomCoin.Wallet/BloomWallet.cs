using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Journals;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet;

/// <summary>Pays from one address, each order exactly once (spec/payments 4), and follows the payments to that address.</summary>
/// <remarks>
/// The network remembers the ids, so any number of programs can share a key and nothing else. All members are thread-safe. Disposing the
/// wallet does not dispose its node, key or journal.
/// </remarks>
public sealed partial class BloomWallet : IDisposable
{
    /// <summary>The most characters of an id.</summary>
    public const int MaxIdLength = Marks.MaxIdLength;

    /// <summary>The name of the <see cref="ActivitySource"/> that has a span for each call that pays.</summary>
    public const string TraceSource = "BloomCoin.Wallet";

    private static readonly ActivitySource Traces = new(TraceSource);

    private readonly Lock _lock = new();
    private readonly IWalletNode _node;
    private readonly Keyring _key;
    private readonly IPaymentJournal? _journal;
    private string? _journalWarning;

    /// <summary>Creates a wallet that uses the HTTP API of a node.</summary>
    /// <param name="node">The node.</param>
    /// <param name="key">The key that pays.</param>
    public BloomWallet(NodeApi node, PrivateKey key)
        : this(node, key, journal: null)
    {
    }

    /// <inheritdoc cref="BloomWallet(NodeApi, PrivateKey)"/>
    /// <param name="node">The node.</param>
    /// <param name="key">The key that pays.</param>
    /// <param name="journal">The journal of the ids that were paid without marks; null if there are none.</param>
    public BloomWallet(NodeApi node, PrivateKey key, IPaymentJournal? journal)
        : this(node, key.Address, [key], journal)
    {
    }

    /// <summary>Creates a wallet for an address with several signers. Without enough of their keys, it works with drafts.</summary>
    /// <param name="node">The node.</param>
    /// <param name="address">The address that pays.</param>
    /// <param name="keys">The keys at hand, whatever addresses they name.</param>
    public BloomWallet(NodeApi node, Hash256 address, IEnumerable<PrivateKey> keys)
        : this(node, address, keys, journal: null)
    {
    }

    internal BloomWallet(NodeApi node, Hash256 address, IEnumerable<PrivateKey> keys, IPaymentJournal? journal)
        : this(new HttpWalletNode(node), address, keys, journal) => (Time, OnNote) = (node.Reader.Time, node.OnNote);

    internal BloomWallet(IWalletNode node, PrivateKey key, IPaymentJournal? journal = null)
        : this(node, key.Address, [key], journal)
    {
    }

    internal BloomWallet(IWalletNode node, Hash256 address, IEnumerable<PrivateKey> keys, IPaymentJournal? journal = null) =>
        (_node, _key, _journal) = (node, new Keyring(address, [.. keys]), journal);

    /// <summary>The clock for pauses and time limits.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Receives a line whenever a payment has to wait, joins coins or is tried again.</summary>
    /// <remarks>Over HTTP, it also receives the lines of <see cref="NodeApi.OnNote"/>, which is its default.</remarks>
    public Action<string>? OnNote
    {
        get;
        init
        {
            field = value;
            if (value is not null) (_node as HttpWalletNode)?.SendNotesTo(value);
        }
    }

    /// <inheritdoc cref="Payer.Random"/>
    internal Random Random { get; init; } = new SystemRandom();

    /// <remarks>Created on first use, because it needs <see cref="Time"/>.</remarks>
    private Payer Payer
    {
        get
        {
            lock (_lock) return field ??= new(_node, _key, Time, Random);
        }
    }

    /// <inheritdoc cref="Pay(string, WalletOrder, CancellationToken)"/>
    public Task<Payout> Pay(string id, Payee payee, CancellationToken cancellation = default) =>
        Pay(id, new WalletOrder(payee), cancellation);

    /// <summary>Pays an order, and returns when it is final, with its receipt if the network has votes.</summary>
    /// <remarks>The same id pays nothing more. After any exception or a crash, call it again with the same id.</remarks>
    /// <param name="id">
    /// Identifies the order among those of the key, such as "refund-42": 1 to 200 characters. Blanks around it do not count. It must not
    /// begin with "bloom:". Everybody can test a guessed id against the chain, so it must contain no secret.
    /// </param>
    /// <param name="order">Whom to pay.</param>
    /// <param name="cancellation">Ends the wait, not the payment.</param>
    /// <exception cref="PaymentException">
    /// The order cannot be paid, the id is cancelled or has another order, or the node has failed for a minute.
    /// </exception>
    /// <exception cref="NodeException">The node does not answer. This call has submitted nothing that can still be paid.</exception>
    /// <exception cref="SignerException">The agent of the key has failed.</exception>
    /// <exception cref="InvalidDataException">The journal is damaged.</exception>
    public Task<Payout> Pay(string id, WalletOrder order, CancellationToken cancellation = default) =>
        Run(id, order, TimeSpan.MaxValue, withReceipts: true, cancellation);

    /// <summary>
    /// Pays an order as <see cref="Pay(string, WalletOrder, CancellationToken)"/> does, but may return before it is final.
    /// </summary>
    /// <remarks>The result has no receipts. An order that is not final can still be lost; repeat the id to complete it.</remarks>
    /// <param name="id">Identifies the order.</param>
    /// <param name="order">Whom to pay.</param>
    /// <param name="wait">
    /// How long to wait for finality after the node has accepted the order. The whole call ends after this time or a minute, whichever is
    /// longer; only requests that the node does not answer can delay that.
    /// </param>
    /// <param name="cancellation">Ends the wait, not the payment.</param>
    /// <exception cref="PaymentException">Also if the order is not sent in this time.</exception>
    public Task<Payout> Send(string id, WalletOrder order, TimeSpan wait, CancellationToken cancellation = default) =>
        Run(id, order, wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : wait, withReceipts: false, cancellation);

    /// <summary>Returns whether an id is paid, and whom it and its rests have paid. Pays nothing.</summary>
    /// <exception cref="NodeException">The node does not answer, or says that it is behind.</exception>
    public async Task<OrderStatus> FindOrder(string id, CancellationToken cancellation = default) =>
        (await FindSeries(id, cancellation)).Whole;

    /// <summary>
    /// Cancels what an id and its begun rests have not paid yet, unless the payment is faster, and returns the result. This costs a fee.
    /// </summary>
    /// <remarks>
    /// After any exception or a crash, call it again. A corrected order needs a new id. To replace a payment that waits in a mempool, the
    /// cancellation pays a little more than twice that payment's fee.
    /// </remarks>
    /// <exception cref="PaymentException">The key cannot pay the fee, or the node has failed for a minute.</exception>
    /// <exception cref="NodeException">The node does not answer.</exception>
    public Task<OrderStatus> Cancel(string id, CancellationToken cancellation = default) => Cancel(id, fee: null, cancellation);

    /// <summary>Cancels as <see cref="Cancel(string, CancellationToken)"/> does, with a fee of your choice.</summary>
    public async Task<OrderStatus> Cancel(string id, PaymentFee? fee, CancellationToken cancellation = default)
    {
        var (plain, order) = (Marks.Normalise(id), DraftContent.OwnOrder(_key.Address) with { Fee = fee });
        var view = await Begin(order, cancellation);
        var first = await new OrderRun(Payer, view, plain, order, await OpenJournal(id, order: null, cancellation)).Cancel();
        return (await OrderSeries.Read(plain, first, async (name, before) =>
            await view.Rounds.Ask(() => OrderSeries.LookUpRest(view, name, before)) is { State: not OrderState.Open } rest
                ? rest
                : await new OrderRun(Payer, view, name, order).Cancel())).Whole;
    }

    /// <summary>Returns what an order would still pay, and its fee, if the key makes no other payment meanwhile. Changes nothing.</summary>
    /// <remarks>If the order needs money that can be spent only after the next block, its fee can turn out higher.</remarks>
    /// <exception cref="PaymentException">
    /// The id is cancelled, has another order, or stays undecided for a minute; or a payee is on another network.
    /// </exception>
    /// <exception cref="NodeException">The node does not answer, or finds too little money while it is behind.</exception>
    public async Task<PayoutEstimate> Estimate(string id, WalletOrder order, CancellationToken cancellation = default)
    {
        var (plain, view) = (Marks.Normalise(id), await Begin(order, cancellation, Rounds.Patience));
        return await new OrderRun(Payer, view, plain, order, await OpenJournal(id, order, cancellation)).Estimate();
    }

    /// <summary>
    /// Returns the signed transaction for an order that fits in one, without submitting it. It has no id: each call signs another payment.
    /// </summary>
    /// <exception cref="PaymentException">The order cannot be paid by one transaction.</exception>
    public async Task<PayoutPart> Sign(WalletOrder order, CancellationToken cancellation = default)
    {
        var view = await Begin(order, cancellation);
        if (order.FindFault(order.Payees) is { } fault) throw new PaymentException(fault);
        var wish = new CoinWish(order, [new(default, 0, order.Payees)], _key, Payer.DrawVersion());
        var (list, plan) = await view.PlanUnmarked(order, funds => CoinPlan.WithoutMark(funds.List, wish));
        if (plan.Shortfall is { } lack) throw lack.ToRefusal();
        var (payment, amount) = (plan.Steps[0].Payment, plan.Steps[0].Amount);
        return new(_key.Sign(payment.Transaction, list.Signers), 0, order.Payees.Count) { Amount = amount, Fee = payment.Fee };
    }

    /// <summary>Returns what happens to the payments to the key's address, each with its payer, and waits for more.</summary>
    /// <remarks>
    /// After a lost connection it continues where it was, and over HTTP tells <see cref="OnNote"/> why. Nothing is missed, but an event
    /// can come twice.
    /// </remarks>
    /// <param name="after">The position of the last event; "0" for the first payment of all; null for those that are not final yet.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <exception cref="NodeException">The node does not answer at first, or its chain does not have the position.</exception>
    public IAsyncEnumerable<PaymentEventFacts> Follow(string? after = null, CancellationToken cancellation = default) =>
        _node.Follow(_key.Address, after, cancellation);

    /// <remarks>A wallet holds nothing that must be released.</remarks>
    public void Dispose()
    {
    }

    /// <inheritdoc cref="OrderSeries.FindRest"/>
    internal async Task<(string Id, WalletOrder? Order)> FindRest(string id, WalletOrder order, CancellationToken cancellation) =>
        (await FindSeries(id, cancellation)).FindRest(order);

    /// <summary>Returns the status of an id, and that of each of its rests.</summary>
    internal async Task<OrderSeries> FindSeries(string id, CancellationToken cancellation)
    {
        var journaled = await OpenJournal(id, order: null, cancellation);
        return await OrderSeries.Find(NewView(cancellation), Marks.Normalise(id), journaled);
    }

    /// <summary>Returns what a node has of an id without a journal, even if the node is behind.</summary>
    internal async Task<OrderState> FindState(string id, CancellationToken cancellation)
    {
        var (view, claims) = (NewView(cancellation), new OrderClaims(Marks.Normalise(id)));
        await view.Rounds.Ask(() => view.LookUp(claims));
        return claims.Status!.State;
    }

    private async Task<Payout> Run(string id, WalletOrder order, TimeSpan wait, bool withReceipts, CancellationToken cancellation)
    {
        using var span = Traces.StartActivity("bloom.wallet.pay")?.SetTag("bloom.order", id);
        Payer.Reservations.BeginCall();
        try
        {
            var (plain, view) = (Marks.Normalise(id), await Begin(order, cancellation, wait > Rounds.Patience ? wait : Rounds.Patience));
            view.WantsReceipts = withReceipts;
            var payout = await new OrderRun(Payer, view, plain, order, await OpenJournal(id, order, cancellation)).Pay(wait);
            span?.SetTag("bloom.txid", payout.Parts[0].Transaction.Id.ToString()).SetTag("bloom.final", payout.IsFinal);
            return withReceipts ? await payout.AddReceipts(Payer, view) : payout;
        }
        catch (Exception failure)
        {
            span?.SetStatus(ActivityStatusCode.Error, failure.Message);
            throw;
        }
        finally
        {
            Payer.Reservations.EndCall();
        }
    }

    private NodeView NewView(CancellationToken cancellation, TimeSpan? limit = null) =>
        new(Payer.Reads, new(_node, Time, Random, OnNote, cancellation) { Limit = limit ?? TimeSpan.MaxValue });

    /// <summary>Learns the node's network, and refuses an order with a payee who wants the money on another one.</summary>
    private async Task<NodeView> Begin(WalletOrder order, CancellationToken cancellation, TimeSpan? limit = null)
    {
        var view = NewView(cancellation, limit);
        var (name, genesis) = Payer.Reads.Network ?? await view.Rounds.Ask(() => Payer.Reads.FindNetwork(cancellation));
        return Payee.RefuseNetwork(order.Payees, name, genesis) is { } stranger ? throw new PaymentException(stranger) : view;
    }

    private async Task<JournaledOrder?> OpenJournal(string id, WalletOrder? order, CancellationToken cancellation)
    {
        if (_journal is null) return null;
        var stored = await JournaledOrder.Open(
            _journal, id, order is null ? null : (order, _key.Address, Payer.Reads.Network!.Item2), cancellation);
        if (_journal.Warning is { } warning && Interlocked.Exchange(ref _journalWarning, warning) is null) OnNote?.Invoke(warning);
        return stored;
    }
}
