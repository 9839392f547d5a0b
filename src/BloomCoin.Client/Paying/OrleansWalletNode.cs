using System.Net;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Facts;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Client;

/// <summary>Answers a wallet as the HTTP API would, and turns the failures of the client into those of that API.</summary>
internal class OrleansWalletNode(IBloomClient node) : IWalletNode
{
    private readonly KnownToWallets _known = KnownToWallets.Of(node);

    public string? Symbol { get; private set; }

    /// <summary>A client's gateways are silos of one node.</summary>
    public bool IsOneNode => true;

    public SharedTrouble SharedTrouble => _known.Trouble;

    public RecentRepeats Repeats => _known.Repeats;

    public async Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation)
    {
        var identity = await Translate(_known.GetIdentity(cancellation));
        Symbol = identity.Symbol;
        return (identity.Network, identity.Genesis.ToString());
    }

    public virtual async Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(
        Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        new([.. (await Translate(node.Ledger.FindClaims(payer, names, cancellation))).Select(ClaimFacts.Of)]);

    public virtual async Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation)
    {
        var funds = AvailableFacts.Of(payer.ToString(), await Translate(node.Ledger.GetOrderFunds(payer, names, cancellation)));
        if (funds.Available == 0) await ThrowIfBehind(cancellation);
        return new(funds);
    }

    public Task CheckRightToPay(CancellationToken cancellation) => WithRightToPay(_known.CheckRightToPay(cancellation));

    public async Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation)
    {
        var (verdict, rival) = await WithRightToPay(node.SubmitOne(transaction.Bytes, cancellation));
        if (verdict.IsHeld()) return new(transaction.Id);
        if (verdict.Outcome == SubmitOutcome.Invalid) await ThrowIfBehind(cancellation);
        throw new NodeException($"the transaction was rejected: {verdict.Explain()}")
        {
            Status = HttpStatusCode.UnprocessableEntity,
            Outcome = verdict.Outcome.ToString(),
            Rule = verdict.Rule,
            Rival = rival,
            Cause = verdict.FindCause(),
        };
    }

    public async Task<NodeAnswer<HashSet<Hash256>>> SubmitAll(Transaction[] transactions, CancellationToken cancellation)
    {
        var batch = TransactionBatch.Of([.. transactions.Select(one => one.Bytes)]);
        var report = await WithRightToPay(node.Transactions.Submit(batch, cancellation));
        return new([.. transactions.Zip(report.Verdicts).Where(one => one.Second.IsHeld()).Select(one => one.First.Id)]);
    }

    public async Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) =>
        await ReadPending(txid, cancellation) is not null ? new(Block: null)
        : await Translate(node.Chain.FindTransaction(txid, cancellation)) is { } found
            ? new(BlockPlaceFacts.Of(found.Height, found.Header, found.Confirmations))
            : null;

    public async Task<FinalPlace?> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation) =>
        await Translate(node.Chain.FindWhenFinal(txid, longest, cancellation)) is { } final ? PlaceOf(final) : null;

    public async Task<FinalPlace?> FindFinal(Hash256 txid, CancellationToken cancellation) =>
        await Translate(node.Chain.FindWhenFinal(txid, TimeSpan.Zero, cancellation)) is { } final
            ? PlaceOf(final) with { Transaction = final.Found.Parse(), Fee = final.Fee }
            : null;

    public async Task<bool> IsFinal(int height, CancellationToken cancellation) =>
        await Translate(node.Chain.ListBlocks(height, 1, cancellation)) is [var block] && block.CountsAsFinal();

    public async Task<ulong?> FindFee(Transaction transaction, CancellationToken cancellation) =>
        TransactionFacts.Of(transaction, (await Translate(SpentOutputs.Resolve(node, [transaction], cancellation)))[0].Spent).Fee;

    public async Task<TimeSpan?> FindBlockTime(CancellationToken cancellation) => (await FindDefinition(cancellation))?.BusyBlockTime;

    public async Task<bool> HasFeeRate(int height, CancellationToken cancellation) =>
        (await FindDefinition(cancellation))?.FeeRateAt(height) is not null;

    public virtual async Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation)
    {
        if (await ReadPending(txid, cancellation) is { } pending) return pending;
        return (await Translate(node.Chain.FindTransaction(txid, cancellation)))?.Parse();
    }

    public async Task<Block?> ReadBlock(Hash256 hash, CancellationToken cancellation) =>
        (await Translate(node.Chain.FindBlock(hash, cancellation)))?.Parse();

    public async Task<Hash256?> FindFirstPayment(
        Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation)
    {
        Hash256? first = null;
        for (TransactionPlace? before = new(toHeight + 1, 0); before?.Height >= fromHeight;)
        {
            var page = (await Translate(node.Ledger.GetHistory(payer, before, count: 100, cancellation))).Transactions;
            first = page.LastOrDefault(one => one.Place.Height >= fromHeight && one.Sent > 0 && one.Other == payee)?.Txid ?? first;
            before = page.LastOrDefault()?.Place;
        }

        return first;
    }

    public async IAsyncEnumerable<SignersFacts?> ListChanges(Hash256 address, [EnumeratorCancellation] CancellationToken cancellation)
    {
        TransactionPlace? before = null;
        while ((await Translate(node.Ledger.GetHistory(address, before, count: 1000, cancellation))).Transactions is [.., var last] page)
        {
            foreach (var row in page) yield return SignersFacts.Of(row.Signers);
            before = last.Place;
        }
    }

    public async Task<NetworkFacts?> DescribeNetwork(CancellationToken cancellation) =>
        await FindDefinition(cancellation) is { } definition ? NetworkFacts.Of(ChainParameters.Sealed(definition)) : null;

    public async Task<Receipt> GetReceipt(Hash256 txid, bool withSource, CancellationToken cancellation)
    {
        var (receipt, whyNot) = await Translate(node.Chain.FindReceipt(txid, withSource, cancellation));
        if (receipt is null) await ThrowIfBehind(cancellation);
        return receipt ?? throw new NodeException($"there is no receipt: {whyNot}") { Status = HttpStatusCode.NotFound };
    }

    /// <remarks>A node that lacks the block is behind, so asking again is right for it too.</remarks>
    public async Task<bool> HasVotes(int height, CancellationToken cancellation) =>
        await Translate(node.Chain.ListBlocks(height, 1, cancellation)) is [] or [{ Confirmations.Quorum: not null }];

    public async Task<string?> FindTrouble(CancellationToken cancellation) =>
        (await Translate(node.Sync.GetStatus(cancellation))).WhyNotCurrent();

    public async IAsyncEnumerable<PaymentEventFacts> Follow(
        Hash256 address, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        PaymentPosition? position = after is null ? null
            : PaymentPosition.TryParse(after, out var known) ? known
            : throw new NodeException($"{after} is neither the position of an event nor a height") { Status = HttpStatusCode.BadRequest };
        if (node.Events is not EventsClient { WaitsForNode: true })
            position ??= await Translate(PaymentPosition.Latest(node, cancellation));
        await using var news = node.FollowThroughOutages(address, position, cancellation).GetAsyncEnumerator(cancellation);
        while (await Translate(news.MoveNextAsync().AsTask())) yield return PaymentEventFacts.Of(news.Current);
    }

    private static FinalPlace PlaceOf(FinalTransaction final) =>
        new(BlockPlaceFacts.Of(final.Found.Height, final.Found.Header, final.Found.Confirmations), final.ToReceipt());

    private static async Task<T> Translate<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (ChainReorganisedException failure)
        {
            throw new NodeException(failure.Message, failure) { Status = HttpStatusCode.Conflict };
        }
        catch (Exception failure) when (Outages.IsOutage(failure))
        {
            throw new NodeException(failure.Message, failure);
        }
    }

    private async Task<T> WithRightToPay<T>(Task<T> submission)
    {
        try
        {
            return await Translate(submission);
        }
        catch (UnauthorizedAccessException refusal)
        {
            _known.DropRightToPay();
            throw new NodeException(refusal.Message, refusal) { Status = HttpStatusCode.Forbidden };
        }
    }

    private Task<NetworkDefinition?> FindDefinition(CancellationToken cancellation) => Translate(node.Chain.FindDefinition(cancellation));

    /// <summary>Makes the wallet ask again, because the missing blocks may bring its money.</summary>
    private async Task ThrowIfBehind(CancellationToken cancellation)
    {
        if ((await Translate(node.Sync.GetStatus(cancellation))) is { MissingBlocks: > 1 } status)
            throw new NodeException(status.WhyNotCurrent()!) { Status = HttpStatusCode.ServiceUnavailable };
    }

    private async Task<Transaction?> ReadPending(Hash256 txid, CancellationToken cancellation) =>
        (await Translate(node.Mempool.Find([txid], Payment.MaxLength, cancellation))).Found.Split() is [var bytes]
            && Transaction.TryParse(bytes, out var transaction, out _) ? transaction : null;
}
