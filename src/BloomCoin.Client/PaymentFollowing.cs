using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Client;

/// <summary>Follows the payments to an address, as the backend of a shop does.</summary>
public static class PaymentFollowing
{
    /// <summary>
    /// Returns what happens to the payments to an address, and waits for more: rewards and the address's own change are left out. Without a position, it begins with
    /// the payments that are not final yet. When reading fails with <see cref="Connection.NodeUnreachableException"/>, or after a restart of the application, continue
    /// after the last position: nothing is missed, but news can come twice.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="address">The address that is paid.</param>
    /// <param name="after">The position of the last news; see also <see cref="PaymentPosition.At"/>.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public static IAsyncEnumerable<PaymentNews> FollowPayments(this IBloomClient node, Hash256 address, PaymentPosition? after = null, CancellationToken cancellation = default) =>
        new PaymentFollower(node, address, TimeProvider.System).Read(after, cancellation);
}

/// <summary>What has become of a payment.</summary>
/// <param name="State">The new state.</param>
/// <param name="Output">The output that pays the address. It identifies the payment: a transaction can have several.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Reference">What the payment is for; null if it has no reference.</param>
/// <param name="Height">The height of its block; null if it is in none.</param>
/// <param name="Position">The position at which to continue after this news.</param>
public sealed record PaymentNews(PaymentState State, OutPoint Output, ulong Amount, string? Reference, int? Height, PaymentPosition Position);

/// <summary>The states of a payment.</summary>
public enum PaymentState
{
    /// <summary>It waits for a block.</summary>
    Pending = 0,

    /// <summary>It is in a block, which can still be undone.</summary>
    InBlock = 1,

    /// <summary>More than half of the sealers have confirmed its block. On mainnet, which has no sealers, every block counts as final.</summary>
    Final = 2,

    /// <summary>Its block was undone, or another payment has spent its coins. If it waits for a block again, <see cref="Pending"/> follows.</summary>
    Undone = 3,
}

/// <summary>A position in the payments of an address. It refers to the chain, so every node of the network can continue at it, at any later time.</summary>
/// <param name="Final">Final payments are reported up to this height.</param>
/// <param name="Height">Payments in blocks are reported up to this height.</param>
/// <param name="Block">The hash of the block at <paramref name="Height"/>, by which a reorganisation is noticed; null if no block was reported.</param>
public readonly record struct PaymentPosition(int Final, int Height, Hash256? Block)
{
    /// <summary>Returns the position after a height; <c>At(0)</c> begins with the first payment of all.</summary>
    public static PaymentPosition At(int height) => new(height, height, null);

    /// <summary>Returns the position after the last final block, from which on payments are not final yet.</summary>
    public static async Task<PaymentPosition> Latest(IBloomClient node, CancellationToken cancellation = default) =>
        At(await node.Chain.FindFinal(0, (await node.Chain.GetTip(cancellation)).Height, cancellation));

    /// <summary>Reads the text of a position, or a height.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out PaymentPosition position)
    {
        position = default;
        var parts = text?.Split('-') ?? [];
        if (parts.Length is not (1 or 3) || !TryRead(parts[0], out var final)) return false;
        position = At(final);
        if (parts.Length == 1) return true;
        if (!TryRead(parts[1], out var height) || !Hash256.TryParse(parts[2], out var block)) return false;
        position = new(final, height, block);
        return true;

        static bool TryRead(string part, out int number) => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Returns a text that can be the id of a server-sent event.</summary>
    public override string ToString() => Block is { } block ? FormattableString.Invariant($"{Final}-{Height}-{block}") : FormattableString.Invariant($"{Final}");
}

/// <summary>
/// Compares the payments to an address with those that it has reported, whenever the node has news. The chain is the only truth, so it does not matter which
/// news were lost.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="address">The address.</param>
/// <param name="time">The clock for pauses.</param>
internal sealed class PaymentFollower(IBloomClient node, Hash256 address, TimeProvider time)
{
    /// <summary>The largest number of pending payments to remember. Others are reported when they are in a block.</summary>
    public const int MaxPending = 500;

    private const int Page = 1000, MaxBytes = 1 << 20;

    /// <summary>The number of transactions whose outputs are in memory at a time. Each has at most 2500.</summary>
    private const int AtOnce = 20;

    /// <summary>The shortest time between two looks at the node, and the longest one if the news of the node are lost.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(0.5), Patience = TimeSpan.FromMinutes(1);

    /// <summary>Lets one undone block be in memory at a time, because all followers of a process meet it at once.</summary>
    private static readonly SemaphoreSlim Turn = new(1, 1);

    private readonly Dictionary<OutPoint, PaymentNews> _pending = [];

    /// <summary>The pending transactions that pay the address, when they were last read.</summary>
    private HashSet<Hash256> _known = [];

    private PaymentPosition _position;

    public async IAsyncEnumerable<PaymentNews> Read(PaymentPosition? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        _position = after ?? await PaymentPosition.Latest(node, cancellation);
        while (true)
        {
            var start = await node.Events.GetPosition(cancellation);
            await foreach (var news in ReadMempool(cancellation)) yield return news;
            await foreach (var news in ReadChain(cancellation)) yield return news;
            await Task.Delay(Pause, time, cancellation);
            await WaitForNews(start, cancellation);
        }
    }

    private async Task WaitForNews(EventPosition after, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(Patience, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            await foreach (var what in node.Events.Read(after, end.Token))
            {
                if (what is TipMoved or TransactionsAccepted or EventsMissed) return;
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The event may have been lost.
        }
    }

    private async IAsyncEnumerable<PaymentNews> ReadMempool([EnumeratorCancellation] CancellationToken cancellation)
    {
        var (before, now) = (_known, (await node.Mempool.FindPaying(address, cancellation)).ToHashSet());
        _known = now;
        Hash256[] gone = [.. _pending.Keys.Select(output => output.TxId).Where(txid => !now.Contains(txid)).Distinct()], added = [.. now.Except(before)];
        var confirmed = await FindConfirmed([.. gone, .. added], cancellation);
        if (gone.Length > 0)
        {
            var waiting = (await ReadPending(gone, cancellation)).Select(transaction => transaction.Id).ToHashSet();
            foreach (var payment in _pending.Values.Where(payment => gone.Contains(payment.Output.TxId) && !waiting.Contains(payment.Output.TxId)).ToList())
            {
                _pending.Remove(payment.Output);
                if (!confirmed.Contains(payment.Output.TxId)) yield return payment with { State = PaymentState.Undone, Position = _position };
            }
        }

        foreach (var transaction in await ReadPending([.. added.Where(txid => !confirmed.Contains(txid))], cancellation))
        {
            foreach (var payment in PaymentsIn(transaction, PaymentState.Pending, height: null))
            {
                if (_pending.Count < MaxPending && _pending.TryAdd(payment.Output, payment)) yield return payment;
            }
        }
    }

    private async IAsyncEnumerable<PaymentNews> ReadChain([EnumeratorCancellation] CancellationToken cancellation)
    {
        var tip = await node.Chain.GetTip(cancellation);
        if (tip.Hash == _position.Block) yield break;
        if ((await node.Ledger.GetHistory(address, null, 1, cancellation)).IndexedHeight < tip.Height) yield break;   // the node still completes the history
        foreach (var payment in await Undo(cancellation)) yield return payment;

        var final = await node.Chain.FindFinal(_position.Final, tip.Height, cancellation);
        await foreach (var (height, payments) in ReadBlocks(_position.Final, final, PaymentState.Final, cancellation))
        {
            foreach (var payment in payments.SkipLast(1)) yield return payment;
            _position = _position with { Final = height };
            yield return payments[^1] with { Position = _position };
        }

        _position = _position with { Final = final };
        await foreach (var (height, payments) in ReadBlocks(Math.Max(final, _position.Height), tip.Height, PaymentState.InBlock, cancellation))
        {
            foreach (var payment in payments.SkipLast(1)) yield return payment;
            _position = _position with { Height = height, Block = await HashAt(height, cancellation) };
            yield return payments[^1] with { Position = _position };
        }

        _position = new(final, tip.Height, tip.Hash);
    }

    /// <summary>Goes back to the last block that is still on the best chain, and returns the payments that are in no block any more.</summary>
    private async Task<IReadOnlyList<PaymentNews>> Undo(CancellationToken cancellation)
    {
        var undone = new List<PaymentNews>();
        while (_position.Block is { } hash && await HashAt(_position.Height, cancellation) != hash)
        {
            await Turn.WaitAsync(cancellation);
            try
            {
                var lost = await node.Chain.FindBlock(hash, cancellation);
                var block = lost is not null && Block.TryParse(lost.Bytes, out var parsed, out _) ? parsed : null;
                undone.AddRange((block?.Transactions ?? []).Skip(1).SelectMany(transaction => PaymentsIn(transaction, PaymentState.Undone, height: null)));

                // A node that has never had the block cannot say what was in it.
                var height = block is null ? Math.Min(_position.Final, _position.Height) : _position.Height - 1;
                _position = new(Math.Min(_position.Final, height), height, block?.Header.PrevHash);
            }
            finally
            {
                Turn.Release();
            }
        }

        var confirmed = await FindConfirmed([.. undone.Select(payment => payment.Output.TxId).Distinct()], cancellation);
        return [.. undone.Where(payment => !confirmed.Contains(payment.Output.TxId)).Select(payment => payment with { Position = _position })];
    }

    /// <summary>Reads the payments in the blocks between two heights, oldest first. The first height does not belong to them.</summary>
    private async IAsyncEnumerable<(int Height, List<PaymentNews> Payments)> ReadBlocks(
        int after, int end, PaymentState state, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // The node lists payments newest first. So this asks for as many blocks as have a page of them.
        for (var blocks = end - after; after < end;)
        {
            var last = Math.Min(end, after + blocks);
            var page = await ReadPage(new TransactionPlace(last + 1, 0));
            if (page.Count == Page && last > after + 1)
            {
                blocks = Math.Max(1, (last - after) / 2);
                continue;
            }

            for (var more = page; more.Count == Page; page.AddRange(more)) more = await ReadPage(page[^1].Place);
            foreach (var block in page.Where(payment => payment is { Sent: 0, Place.Position: > 0 }).Reverse().GroupBy(payment => payment.Place.Height))
            {
                var payments = new List<PaymentNews>();
                foreach (var some in block.Select(payment => payment.Txid).Chunk(AtOnce))
                {
                    var outputs = await PaidOutputs.Read(node, some, int.MaxValue, cancellation);
                    payments.AddRange(some.SelectMany(txid => PaymentsIn(txid, [.. outputs[txid]], state, block.Key)));
                }

                if (payments.Count > 0) yield return (block.Key, payments);
            }

            (after, blocks) = (last, blocks * 2);
        }

        async Task<List<AddressPayment>> ReadPage(TransactionPlace before) =>
            [.. (await node.Ledger.GetHistory(address, before, Page, cancellation)).Transactions.TakeWhile(payment => payment.Place.Height > after)];
    }

    /// <summary>Returns the payments of a transaction to the address; none if the address itself has signed it.</summary>
    private IEnumerable<PaymentNews> PaymentsIn(Transaction transaction, PaymentState state, int? height) =>
        transaction.Outputs.Any(output => output.Address == address) && !SignatureCheck.Verifies(new SignatureClaim(transaction, 0, address))
            ? PaymentsIn(transaction.Id, transaction.Outputs, state, height)
            : [];

    private IEnumerable<PaymentNews> PaymentsIn(Hash256 txid, IReadOnlyList<TransactionOutput> outputs, PaymentState state, int? height) => outputs
        .Zip(PaymentReference.ReadAll(outputs), (output, reference) => (output, reference))
        .Select((one, index) => (one.output, News: new PaymentNews(state, new OutPoint(txid, (uint)index), one.output.Amount, one.reference, height, _position)))
        .Where(one => one.output.Address == address && one.output.Amount > 0)
        .Select(one => one.News);

    private async Task<Hash256?> HashAt(int height, CancellationToken cancellation)
    {
        var headers = await node.Chain.GetHeaders(height, 1, cancellation);
        return headers.Count > 0 ? BlockHeader.HashOf(headers[0]) : null;
    }

    /// <summary>Returns those of the transactions that are in a block of the best chain. Each has an output 0.</summary>
    private async Task<HashSet<Hash256>> FindConfirmed(Hash256[] txids, CancellationToken cancellation)
    {
        var found = new HashSet<Hash256>();
        foreach (var some in txids.Chunk(Page))
            found.UnionWith((await node.Ledger.FindOutputs(Array.ConvertAll(some, txid => new OutPoint(txid, 0)), cancellation)).Select(output => output.Output.TxId));
        return found;
    }

    /// <summary>Returns those of the transactions that are pending.</summary>
    private async Task<List<Transaction>> ReadPending(Hash256[] txids, CancellationToken cancellation)
    {
        var found = new List<Transaction>();
        while (txids.Length > 0)
        {
            var answer = await node.Mempool.Find(txids, MaxBytes, cancellation);
            foreach (var bytes in answer.Found.Split()) if (Transaction.TryParse(bytes, out var transaction, out _)) found.Add(transaction);
            txids = txids[Math.Max(1, answer.Answered)..];
        }

        return found;
    }
}
