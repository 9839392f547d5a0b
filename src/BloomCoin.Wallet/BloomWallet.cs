using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet;

/// <summary>Pays from one key, each order exactly once (spec/payments 4), and follows the payments to that key.</summary>
/// <remarks>All members are thread-safe. Disposing the wallet does not dispose its node, key or journal.</remarks>
/// <param name="node">The node. The same journal can be continued at any node of the network.</param>
/// <param name="key">The key that pays.</param>
/// <param name="journal">Where the signed transactions are stored.</param>
public sealed class BloomWallet(IWalletNode node, PrivateKey key, IPaymentJournal journal) : IDisposable
{
    /// <summary>The most characters of an id.</summary>
    public const int MaxIdLength = 200;

    /// <summary>The name of the <see cref="ActivitySource"/> that has a span for each call that pays.</summary>
    public const string TraceSource = "BloomCoin.Wallet";

    private static readonly ActivitySource Traces = new(TraceSource);

    private readonly Lock _lock = new();
    private Tuple<string, string>? _network;
    private Task? _journalCheck;

    /// <summary>Creates a wallet that uses the HTTP API of a node.</summary>
    public BloomWallet(NodeApi node, PrivateKey key, IPaymentJournal journal)
        : this(new HttpWalletNode(node), key, journal) => (Time, OnNote) = (node.Reader.Time, node.OnNote);

    /// <summary>The clock for pauses and time limits.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Receives a line whenever a payment has to wait, joins coins or is made again, and if the journal is new.</summary>
    /// <remarks>Over HTTP, it also receives the lines of <see cref="NodeApi.OnNote"/>, which is its default.</remarks>
    public Action<string>? OnNote
    {
        get;
        init
        {
            field = value;
            if (value is not null) (node as HttpWalletNode)?.SendNotesTo(value);
        }
    }

    /// <remarks>Created on first use, because it needs <see cref="Time"/>.</remarks>
    private SigningTurn Signing
    {
        get
        {
            lock (_lock) return field ??= new(node, key.Address, Time);
        }
    }

    /// <inheritdoc cref="Pay(string, WalletOrder, CancellationToken)"/>
    public Task<Payout> Pay(string id, Payee payee, CancellationToken cancellation = default) =>
        Pay(id, new WalletOrder(payee), cancellation);

    /// <summary>Pays an order, and returns when it is final, with its receipt if the network has votes.</summary>
    /// <remarks>The same id pays nothing more. After any exception, a cancellation or a crash, call it again with the same id.</remarks>
    /// <param name="id">Identifies the order, such as "refund-42": 1 to 200 characters. Blanks around it do not count.</param>
    /// <param name="order">Whom to pay.</param>
    /// <param name="cancellation">Ends the wait, not the payment.</param>
    /// <exception cref="PaymentException">
    /// The order cannot be paid, the id has another order, or the node has failed for a minute.
    /// </exception>
    /// <exception cref="NodeException">The node does not answer. This call has submitted nothing that can still be paid.</exception>
    /// <exception cref="SignerException">The external signer of the key has failed.</exception>
    /// <exception cref="InvalidDataException">The journal is damaged.</exception>
    public Task<Payout> Pay(string id, WalletOrder order, CancellationToken cancellation = default) =>
        Run(id, order, Timeout.InfiniteTimeSpan, withReceipts: true, cancellation);

    /// <summary>
    /// Pays an order as <see cref="Pay(string, WalletOrder, CancellationToken)"/> does, but may return before it is final.
    /// </summary>
    /// <remarks>The result has no receipts. An order that is not final can still be lost; repeat the id to complete it.</remarks>
    /// <param name="id">Identifies the order in the journal.</param>
    /// <param name="order">Whom to pay.</param>
    /// <param name="wait">
    /// How long to wait for finality after the node has accepted the order. The whole call ends after this time or a minute, whichever is
    /// longer; only requests that the node does not answer can delay that.
    /// </param>
    /// <param name="cancellation">Ends the wait, not the payment.</param>
    /// <exception cref="PaymentException">Also if the order is not sent in this time, or has a rival that is still undecided.</exception>
    public Task<Payout> Send(string id, WalletOrder order, TimeSpan wait, CancellationToken cancellation = default) =>
        Run(id, order, wait, withReceipts: false, cancellation);

    /// <summary>Returns what an order would still pay, and its fee, if the key makes no other payment meanwhile. Changes nothing.</summary>
    /// <exception cref="PaymentException">The id has another order, or a payee is on another network.</exception>
    public async Task<PayoutEstimate> Estimate(string id, WalletOrder order, CancellationToken cancellation = default)
    {
        var unpaid = (await Open(id, order, cancellation)).Unpaid;
        if (unpaid.Count == 0) return new([], 0, 0, 0, null);
        return await Signing.Run(EstimateWith, cancellation);

        // A list with too little money may come from a node that is behind.
        async Task<PayoutEstimate> EstimateWith(CoinList coins)
        {
            var estimate = (await Funds.Of(coins.Facts, node, key, order, cancellation)).Estimate(unpaid);
            var better = estimate.Refusal is null ? null : await Signing.ReadSeveral(cancellation);
            return better is null ? estimate : await EstimateWith(better);
        }
    }

    /// <summary>
    /// Returns the signed transaction for an order that fits in one, without storing or submitting it. Each call signs another payment.
    /// </summary>
    /// <exception cref="PaymentException">The order cannot be paid by one transaction.</exception>
    public async Task<PayoutPart> Sign(WalletOrder order, CancellationToken cancellation = default)
    {
        await GetGenesis(order, cancellation);
        var coins = new CoinList(await node.GetAvailable(key.Address, cancellation), Signing.Own);
        var steps = (await Funds.Of(coins.Unspent(), node, key, order, cancellation)).Plan(order.Payees, out var refusal);
        return refusal is null && steps is [var only]
            ? new PayoutPart(key.Sign(only.Payment.Transaction), 0, only.Payees) { Amount = only.Amount, Fee = only.Payment.Fee }
            : throw new PaymentException(
                refusal?.Reason ?? "one transaction cannot pay this: it needs too many coins, or has too many payees");
    }

    /// <summary>
    /// Returns the transactions of an id that are or may become final. Reads only the journal; an id without any has paid nobody. Of a
    /// transaction and its replacements with higher fees, one at most can become final.
    /// </summary>
    /// <exception cref="InvalidDataException">The journal is damaged.</exception>
    public async Task<IReadOnlyList<Transaction>> ListTransactions(string id, CancellationToken cancellation = default) =>
        JournalItem.FindTransactions(await journal.Read(await PaymentId.Find(journal, id, cancellation), cancellation))
        ?? throw PaymentRecord.Damaged(id);

    /// <summary>Returns what happens to the payments to the key's address, each with its payer, and waits for more.</summary>
    /// <remarks>
    /// After a lost connection it continues where it was, and over HTTP tells <see cref="OnNote"/> why. Nothing is missed, but an event
    /// can come twice.
    /// </remarks>
    /// <param name="after">The position of the last event; "0" for the first payment of all; null for those that are not final yet.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <exception cref="NodeException">The node does not answer at first, or its chain does not have the position.</exception>
    public IAsyncEnumerable<PaymentEventFacts> Follow(string? after = null, CancellationToken cancellation = default) =>
        node.Follow(key.Address, after, cancellation);

    public void Dispose() => Signing.Dispose();

    private async Task<Payout> Run(string id, WalletOrder order, TimeSpan wait, bool withReceipts, CancellationToken cancellation)
    {
        using var span = Traces.StartActivity("bloom.wallet.pay")?.SetTag("bloom.order", id);
        PaymentRun? run = null;
        try
        {
            run = await Prepare(id, order, cancellation);
            var payout = await run.Run(wait, withReceipts, cancellation);
            span?.SetTag("bloom.txid", payout.Parts[0].Transaction.Id.ToString()).SetTag("bloom.final", payout.IsFinal);
            return payout;
        }
        catch (Exception failure)
        {
            span?.SetStatus(ActivityStatusCode.Error, failure.Message);
            if (failure is PaymentException unpaid) unpaid.JoinFee = run?.JoinFee ?? 0;
            throw;
        }
    }

    private async Task<PaymentRun> Prepare(string id, WalletOrder order, CancellationToken cancellation)
    {
        var record = await Open(id, order, cancellation);
        Task check;
        lock (_lock) check = _journalCheck = _journalCheck is null or { IsFaulted: true } ? CheckJournal() : _journalCheck;
        await check.WaitAsync(cancellation);
        return new(node, key, order, record, Signing, Time, OnNote);
    }

    /// <summary>Writes the notes about the journal. The first calls share this task, so none of them may cancel it.</summary>
    private async Task CheckJournal()
    {
        if (OnNote is not null && journal.IsNew)
        {
            OnNote(await node.HasPaid(key.Address, CancellationToken.None)
                ? $"the journal {journal} is new, but this key has paid before: ids in a journal that was lost or moved are paid again"
                : $"the journal {journal} is new: if this key replaces another one, the ids in that key's journal are paid again");
        }

        if (journal.Warning is { } warning) OnNote?.Invoke(warning);
    }

    private async Task<PaymentRecord> Open(string id, WalletOrder order, CancellationToken cancellation)
    {
        var name = await PaymentId.Find(journal, id, cancellation);
        var record = new PaymentRecord(journal, name, order, key.Address, await GetGenesis(order, cancellation));
        if (!await record.Refresh(cancellation) && PaymentId.HasLostLetters(name))
            throw new PaymentException($"the id {name} has letters that are not UTF-8, so it cannot be told from others: nothing was sent");
        return record;
    }

    /// <summary>Returns the genesis hash of the node's network, unless a payee wants the money on another one.</summary>
    private async Task<string> GetGenesis(WalletOrder order, CancellationToken cancellation)
    {
        var (name, genesis) = _network ??= (await node.GetNetwork(cancellation)).ToTuple();
        return Payee.RefuseNetwork(order.Payees, name, genesis) is { } stranger ? throw new PaymentException(stranger) : genesis;
    }
}
