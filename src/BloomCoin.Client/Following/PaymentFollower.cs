using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Client.Facts;
using BloomCoin.Keys;

namespace BloomCoin.Client;

/// <summary>
/// Compares the payments to an address with those that it has reported. While it is up to date, it gets them from the blocks that were read
/// once for all followers. Otherwise it queries the node. The chain is the only truth, so it does not matter which news were lost.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="address">The address.</param>
/// <param name="time">The clock for pauses.</param>
internal sealed class PaymentFollower(IBloomClient node, Hash256 address, TimeProvider time)
{
    /// <summary>The most unsettled payments to remember. Further pending ones are reported when they are in a block.</summary>
    public const int MaxPending = 500;

    /// <summary>The same for all followers of a process. Each may still remember as many as fit into a position.</summary>
    public const int MaxPendingInAll = 100_000, AlwaysRemembered = 40;

    /// <summary>The newest blocks, whose payments a follower can lack and still be current.</summary>
    private const int RecentBlocks = 2;

    /// <summary>
    /// How long to wait for a current node that is behind a position. The node that made it may have had a block a moment earlier.
    /// </summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(3);

    /// <summary>How long a current node may lack a payment of the position before the payment counts as undone.</summary>
    public static readonly TimeSpan ArrivalTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Lets one undone block be in memory at a time, because all followers of a process meet it at once.</summary>
    private static readonly SemaphoreSlim Turn = new(1, 1);

    private static int _rememberedInAll;

    /// <summary>The payments that were last reported as pending or in a block.</summary>
    private readonly Dictionary<OutPoint, PaymentNews> _unsettled = [];

    /// <summary>The pending transactions that pay the address and have been read.</summary>
    private readonly HashSet<Hash256> _read = [];

    /// <summary>The transactions of the first position that this node has not shown yet. Another node may have reported them.</summary>
    private readonly HashSet<Hash256> _unseen = [];

    /// <summary>Ends the wait for <see cref="_unseen"/>; null while the node is not current.</summary>
    private Task? _arrivalTimeout;

    /// <summary>The blocks up to which payments were reported as final, and as in a block.</summary>
    private NamedBlock _final, _last;

    /// <summary>The height that must be final before every payment that was reported as in a block is.</summary>
    private int _awaited;

    /// <summary>
    /// The height up to which blocks may have reported payments that <see cref="_unsettled"/> lacks, or has without a height.
    /// </summary>
    private int _forgotten;

    /// <summary>Whether the last read could not finish, or found something that the mempool may not have followed yet.</summary>
    private bool _mustReadAgain;

    /// <summary>Admits a replay as a long read of a silo; null in an application.</summary>
    public Func<CancellationToken, Task<IReplay>>? AdmitReplay { get; init; }

    private bool HasRoom => _unsettled.Count < (Volatile.Read(ref _rememberedInAll) < MaxPendingInAll ? MaxPending : AlwaysRemembered);

    private PaymentPosition Position => PaymentPosition.Of(_final, _last, _unsettled.Values.OrderByDescending(payment => payment.State));

    /// <summary>Returns the position at which reading begins, with the hashes of its blocks. Waits for an outdated node.</summary>
    /// <exception cref="ChainReorganisedException">The node does not have the final block of the position.</exception>
    public async Task<PaymentPosition> FindStart(PaymentPosition? after, CancellationToken cancellation)
    {
        var position = after ?? await PaymentPosition.FindLatest(node, time, cancellation);
        if (after is not null) await AwaitHeight(Math.Max(position.Final, position.Height), cancellation);
        return await Turns.Of(node).Run(() => NameBlocks(position, cancellation), cancellation);
    }

    /// <exception cref="ChainReorganisedException">The node does not have the final block of the position.</exception>
    private async Task<PaymentPosition> NameBlocks(PaymentPosition position, CancellationToken cancellation)
    {
        position.TryReadDetails(out var finalBlock, out var unsettled);

        // Positions of earlier versions name at most their last block, which can be below the final one.
        var last = position.Block is { } block ? new NamedBlock(position.Height, block) : (NamedBlock?)null;
        var final = finalBlock is { } hash ? new NamedBlock(position.Final, hash)
            : last?.Height == position.Final ? last.Value
            : new NamedBlock(position.Final, await node.Chain.FindHashAt(position.Final, cancellation) ?? throw await Refuse(null));
        if (await node.Chain.FindHashAt(final.Height, cancellation) != final.Hash && await FindUndone(final, cancellation) is null)
            throw await Refuse(final.Hash);
        return PaymentPosition.Of(final, last?.Height > final.Height ? last.Value : final, unsettled);

        Task<ChainReorganisedException> Refuse(Hash256? missing) => node.Chain.DescribeMissing(position.Final, missing, cancellation);
    }

    public async IAsyncEnumerable<PaymentNews> Read(PaymentPosition? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var subscription = await AddressNews.Of(node, time).Subscribe(address, cancellation);
        var start = await FindStart(after, cancellation);
        start.TryReadDetails(out var finalBlock, out var unsettled);
        _last = new NamedBlock(start.Height, start.Block!.Value);
        (_final, _awaited) = (new NamedBlock(start.Final, finalBlock ?? _last.Hash), start.Height);
        _forgotten = start.Height;
        foreach (var payment in unsettled) _unsettled[payment.Output] = payment;
        _unseen.UnionWith(unsettled.Select(payment => payment.Output.TxId));
        if (_last != _final) await WaitUntil(HasDecidedLastBlock, cancellation);
        Interlocked.Add(ref _rememberedInAll, _unsettled.Count);
        try
        {
            while (true)
            {
                if (ReadNews(subscription) is { } view)
                {
                    foreach (var news in ReportNews(view)) yield return news;
                }
                else if (_mustReadAgain || !subscription.IsBehind(_last))
                {
                    using var replay = await NeedsReplay(subscription, cancellation)
                        ? AdmitReplay is null ? AddressNews.Of(node, time).StartReplay() : await AdmitReplay(cancellation)
                        : null;
                    await foreach (var news in subscription.ReadInParts(Query(subscription, cancellation), replay, cancellation))
                        yield return news;
                }

                var isUnsettled = !subscription.Continues(_last) || _unsettled.Count > 0 || _awaited > _final.Height;
                await (_mustReadAgain ? subscription.WaitToRetry(cancellation) : subscription.Wait(isUnsettled, cancellation));
            }
        }
        finally
        {
            Interlocked.Add(ref _rememberedInAll, -_unsettled.Count);
        }
    }

    /// <summary>Returns the shared news if they have every payment that is still to be reported; otherwise null.</summary>
    private AddressState? ReadNews(AddressSubscription subscription)
    {
        if (_mustReadAgain || !subscription.Continues(_last) || subscription.ReadNews(_last) is not { } view) return null;
        if (view.Fork.Height < Math.Max(_final.Height, Math.Min(_forgotten, _last.Height))) return null;
        return view.Since <= (_awaited > _final.Height ? _final : view.Fork).Height ? view : null;
    }

    /// <summary>Reports the shared news in the order of a query, without a call.</summary>
    private IEnumerable<PaymentNews> ReportNews(AddressState view)
    {
        _read.Clear();
        if (view.Fork != _last)
        {
            var confirmed = view.Blocks.SelectMany(paid => paid.Payments).Select(payment => payment.Output).ToHashSet();
            var lost = _unsettled.Values.Where(one => one.Height > view.Fork.Height && !confirmed.Contains(one.Output));
            foreach (var news in ReportLost([.. lost], _final, view.Fork)) yield return news;
            _mustReadAgain = false;   // the shared news say when they are pending again
        }

        foreach (var payment in view.NewPending.Where(one => HasRoom && !_unsettled.ContainsKey(one.Output))) yield return Report(payment);
        foreach (var (state, end) in new[] { (PaymentState.Final, view.Final ?? _final), (PaymentState.InBlock, view.Tip) })
        {
            var start = state == PaymentState.Final ? _final.Height : _last.Height;
            if (end.Height <= start) continue;
            var blocks = view.Blocks.Where(paid => paid.Block.Height > start && paid.Block.Height <= end.Height);
            foreach (var news in blocks.SelectMany(paid => ReportBlock(paid, state))) yield return news;
            Advance(state, end);
        }
    }

    /// <summary>Returns whether the address has transactions to report that are older than the newest blocks.</summary>
    private async Task<bool> NeedsReplay(AddressSubscription subscription, CancellationToken cancellation)
    {
        var older = subscription.Tip.Height - RecentBlocks;
        if (older <= _final.Height) return false;
        var page = await subscription.InTurn(() => node.Ledger.GetHistory(address, new(older + 1, 0), 1, cancellation), cancellation);
        return page.Transactions is [var newest] && newest.Place.Height > _final.Height;
    }

    /// <summary>Yields null after each step that has no news, so that its caller can let other readers run.</summary>
    private async IAsyncEnumerable<PaymentNews?> Query(
        AddressSubscription subscription, [EnumeratorCancellation] CancellationToken cancellation)
    {
        _mustReadAgain = false;
        subscription.BeginQuery();
        var tip = await node.Chain.GetTip(cancellation);
        if (tip.Height < _last.Height && !await CatchUp.Of(node, time).IsCurrent(reached: null, cancellation))
        {
            _mustReadAgain = true;   // the node has lost blocks in a failover, and gets them again from its peers
            yield break;
        }

        await foreach (var news in Rewind(cancellation)) yield return news;
        await foreach (var news in ReadMempool(cancellation)) yield return news;
        await foreach (var news in ReadChain(new NamedBlock(tip.Height, tip.Hash), cancellation)) yield return news;
        subscription.EndQuery(_unsettled.Values.Where(one => one.State == PaymentState.Pending).Select(one => one.Output.TxId));
    }

    /// <summary>Records the new state of a payment, and returns it with the position after it.</summary>
    private PaymentNews Report(PaymentNews payment)
    {
        var before = _unsettled.Count;
        if (payment.State is PaymentState.Final or PaymentState.Undone) _unsettled.Remove(payment.Output);
        else if (HasRoom || _unsettled.ContainsKey(payment.Output)) _unsettled[payment.Output] = payment;
        else _forgotten = Math.Max(_forgotten, payment.Height ?? 0);
        Interlocked.Add(ref _rememberedInAll, _unsettled.Count - before);
        if (payment.State == PaymentState.Undone)
        {
            _read.Remove(payment.Output.TxId);
            _mustReadAgain = true;
        }

        return payment with { Position = Position };
    }

    /// <summary>
    /// Waits until the node has a height and is not catching up, or is current and has had time to get the height. An outdated node would
    /// take the payments of a position for undone.
    /// </summary>
    private async Task AwaitHeight(int height, CancellationToken cancellation)
    {
        var catchUp = CatchUp.Of(node, time);
        do await catchUp.Wait(height, cancellation);
        while (!await WaitUntil(IsReached, cancellation) && !await catchUp.HasAllBlocks(cancellation));

        async Task<bool> IsReached(CancellationToken limit) => (await node.Chain.GetTip(limit)).Height >= height;
    }

    /// <summary>Returns false while the node has a rival of the last block that is not final, and so may still lose.</summary>
    private async Task<bool> HasDecidedLastBlock(CancellationToken cancellation) =>
        await node.Chain.ListBlocks(_last.Height, 1, cancellation) is not [var block]
        || BlockHeader.HashOf(block.Header) == _last.Hash || block.CountsAsFinal();

    /// <summary>Waits for a state of the chain. Returns false after <see cref="CatchUpTimeout"/>.</summary>
    private async Task<bool> WaitUntil(Func<CancellationToken, Task<bool>> isReached, CancellationToken cancellation)
    {
        if (await Ask(cancellation)) return true;
        using var subscription = await AddressNews.Of(node, time).Subscribe(address, cancellation);
        using var timeout = new CancellationTokenSource(CatchUpTimeout, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            while (!await Ask(end.Token)) await subscription.WaitToRetry(end.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }

        Task<bool> Ask(CancellationToken limit) => Turns.Of(node).Run(() => isReached(limit), limit);
    }

    /// <summary>Returns a block that has left the best chain; null if the node has never had it.</summary>
    private async Task<Block?> FindUndone(NamedBlock block, CancellationToken cancellation) =>
        await node.Chain.FindBlock(block.Hash, cancellation) is { } found && found.Height == block.Height ? found.Parse() : null;

    /// <summary>
    /// Goes back to the last block that is still on the best chain, and reports the payments that are in no block any more.
    /// </summary>
    private async IAsyncEnumerable<PaymentNews> Rewind([EnumeratorCancellation] CancellationToken cancellation)
    {
        var (final, last, lost) = (_final, _last, new List<PaymentNews>());
        while (await node.Chain.FindHashAt(last.Height, cancellation) != last.Hash)
        {
            await Turn.WaitAsync(cancellation);
            try
            {
                // If the node has never had the block, the position says what was in it.
                var block = await FindUndone(last, cancellation);
                if (block is null && last.Height <= final.Height)
                    throw await node.Chain.DescribeMissing(final.Height, final.Hash, cancellation);
                var undone = (block?.Transactions ?? []).Skip(1).Where(Pays).ToList();
                var payers = await SpentOutputs.FindPayers(node, undone.FindAll(IsLabelled), cancellation);
                lost.AddRange(undone.SelectMany(one => PaymentsIn(one, payers.GetValueOrDefault(one.Id), PaymentState.Undone)));
                last = block is null ? final : new NamedBlock(last.Height - 1, block.Header.PrevHash);
                if (last.Height <= final.Height) final = last;
            }
            finally
            {
                Turn.Release();
            }
        }

        var confirmed = await node.Ledger.FindConfirmed(lost.Select(payment => payment.Output.TxId), cancellation);
        lost.RemoveAll(payment => confirmed.Contains(payment.Output.TxId));

        foreach (var news in ReportLost(lost, final, last)) yield return news;
    }

    /// <summary>
    /// Reports undone payments, and goes back to earlier blocks. Only the last news moves the position, so that a reader who stops before
    /// it gets the others again.
    /// </summary>
    private IEnumerable<PaymentNews> ReportLost(List<PaymentNews> lost, NamedBlock final, NamedBlock last)
    {
        foreach (var payment in lost.SkipLast(1)) yield return Report(AsUndone(payment));
        (_final, _last, _awaited) = (final, last, Math.Min(_awaited, last.Height));
        if (lost.Count > 0) yield return Report(AsUndone(lost[^1]));

        PaymentNews AsUndone(PaymentNews payment) =>
            payment with
            {
                State = PaymentState.Undone,
                Height = null,
                Time = null,
                Payer = _unsettled.GetValueOrDefault(payment.Output)?.Payer,
            };
    }

    /// <summary>
    /// Reports the unsettled payments that are neither where they were reported nor in a block, and the new pending ones.
    /// </summary>
    private async IAsyncEnumerable<PaymentNews?> ReadMempool([EnumeratorCancellation] CancellationToken cancellation)
    {
        var paying = (await node.Mempool.FindPaying(address, cancellation)).ToHashSet();
        _read.IntersectWith(paying);

        // The mempool is read before the chain, so a transaction that enters a block meanwhile is found in one of them.
        var doubtful = _unsettled.Values.Where(one => one.State != PaymentState.Pending || !paying.Contains(one.Output.TxId)).ToList();
        var unlisted = doubtful.Where(one => one.State == PaymentState.Pending).Select(one => one.Output.TxId).Distinct();
        var waiting = (await node.Mempool.ReadTransactions([.. unlisted], cancellation)).Select(transaction => transaction.Id).ToHashSet();
        var confirmed = await node.Ledger.FindConfirmed(
            doubtful.Select(one => one.Output.TxId).Concat(paying.Except(_read)), cancellation);
        doubtful.RemoveAll(one => confirmed.Contains(one.Output.TxId) || waiting.Contains(one.Output.TxId));
        foreach (var payment in await SelectDecided(doubtful, cancellation))
            yield return Report(payment with { State = PaymentState.Undone, Height = null, Time = null });

        foreach (var txids in paying.Except(_read).Except(confirmed).ToArray().Chunk(PaymentHistory.AtOnce))
        {
            var transactions = await node.Mempool.ReadTransactions(txids, cancellation);
            _read.UnionWith(transactions.Select(transaction => transaction.Id));
            var payers = await SpentOutputs.FindPayers(node, transactions, cancellation);
            foreach (var payment in transactions.SelectMany(one => PaymentsIn(one, payers[one.Id], PaymentState.Pending)))
            {
                if (HasRoom && !_unsettled.ContainsKey(payment.Output))
                    yield return Report(payment with { Payer = payers[payment.Output.TxId] });
            }

            yield return null;
        }
    }

    /// <summary>
    /// Returns those of the missing payments that are undone. A node that is cut off may never have had any of them, and a current node
    /// may be a moment behind the one that has made the position.
    /// </summary>
    private async Task<List<PaymentNews>> SelectDecided(List<PaymentNews> missing, CancellationToken cancellation)
    {
        _unseen.IntersectWith(missing.Select(payment => payment.Output.TxId));
        if (missing.Count == 0) return missing;
        var isCurrent = await CatchUp.Of(node, time).IsCurrent(reached: null, cancellation);
        if (!isCurrent) _arrivalTimeout = null;
        else if (_unseen.Count > 0) _arrivalTimeout ??= Task.Delay(ArrivalTimeout, time, CancellationToken.None);
        if (_arrivalTimeout is { IsCompleted: true }) _unseen.Clear();
        var decided = missing.FindAll(payment => isCurrent && !_unseen.Contains(payment.Output.TxId));
        _mustReadAgain |= decided.Count < missing.Count;
        return decided;
    }

    /// <summary>Reports the payments that have become final, and then those in newer blocks.</summary>
    private async IAsyncEnumerable<PaymentNews?> ReadChain(NamedBlock tip, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (tip == _final) yield break;
        if (tip.Height < _last.Height || (await node.Ledger.GetHistory(address, null, 1, cancellation)).IndexedHeight < tip.Height)
        {
            _mustReadAgain = true;   // the tip has moved meanwhile, or the node still completes the history
            yield break;
        }

        var final = await node.Chain.FindFinal(_final.Height, tip.Height, cancellation);
        foreach (var (state, end) in new[] { (PaymentState.Final, final), (PaymentState.InBlock, tip.Height) })
        {
            var start = state == PaymentState.Final ? _final.Height : _last.Height;
            await foreach (var payments in PaymentHistory.Read(node, address, start, end, state, cancellation))
            {
                yield return null;
                if (payments.Count == 0) continue;
                var blocks = payments.GroupBy(payment => payment.Height!.Value).ToList();
                if (await FindOnChainOf(tip, blocks.ConvertAll(block => block.Key), cancellation) is not { } named) yield break;
                foreach (var news in named.Zip(blocks).SelectMany(one => ReportBlock(new PaidBlock(one.First, [.. one.Second]), state)))
                    yield return news;
            }

            if (end <= start) continue;
            if (await FindOnChainOf(tip, [end], cancellation) is not [var reached]) yield break;
            Advance(state, reached);
        }
    }

    /// <summary>Reports the payments of a block. Only the last one moves the position past the block.</summary>
    private IEnumerable<PaymentNews> ReportBlock(PaidBlock paid, PaymentState state)
    {
        foreach (var payment in paid.Payments.SkipLast(1)) yield return Report(payment with { State = state });
        Advance(state, paid.Block);
        _awaited = Math.Max(_awaited, paid.Block.Height);
        yield return Report(paid.Payments[^1] with { State = state });
    }

    private void Advance(PaymentState state, NamedBlock block)
    {
        if (state == PaymentState.Final) _final = block;
        if (block.Height > _last.Height) _last = block;
    }

    /// <summary>Returns the blocks at some heights; null if the tip has left the best chain, so that reads may have mixed chains.</summary>
    private async Task<List<NamedBlock>?> FindOnChainOf(NamedBlock tip, List<int> heights, CancellationToken cancellation)
    {
        var blocks = await node.Chain.FindBlocksAt(heights.FindAll(height => height != tip.Height), cancellation);
        if (heights[^1] == tip.Height) blocks.Add(tip);
        if (blocks.Count == heights.Count && await node.Chain.FindHashAt(tip.Height, cancellation) == tip.Hash) return blocks;
        _mustReadAgain = true;
        return null;
    }

    private static bool IsLabelled(Transaction transaction) => new InputSignature(transaction, 0, default).IsLabelled;

    private bool Pays(Transaction transaction) => transaction.Outputs.Any(output => output.Address == address);

    /// <summary>Returns the payments of a transaction to the address; none if the address itself pays.</summary>
    /// <remarks>
    /// A signature without a label shows its owner even if the node has lost the input. A signer's key may sign for any address.
    /// </remarks>
    private IEnumerable<PaymentNews> PaymentsIn(Transaction transaction, Hash256? payer, PaymentState state) =>
        Pays(transaction)
        && !(IsLabelled(transaction) ? payer == address : SignatureCheck.Verifies(new InputSignature(transaction, 0, address)))
            ? PaymentsIn(transaction.Id, transaction.Outputs, state)
            : [];

    private IEnumerable<PaymentNews> PaymentsIn(Hash256 txid, IReadOnlyList<TransactionOutput> outputs, PaymentState state) =>
        ResolvedTransaction.PaymentsAmong(txid, outputs, address, state);
}
