using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>The recent transactions of a wallet, which a node may lack (spec/payments 4, "A node may be a moment behind").</summary>
/// <remarks>
/// This memory only keeps the wallet's payments from conflicting; paying once rests on the journal alone. Any call may submit a remembered
/// transaction, so one that is not in the journal yet is only reserved. All members are thread-safe.
/// </remarks>
internal sealed class OwnPayments(Hash256 payer, TimeProvider time)
{
    /// <summary>How long a node may be behind.</summary>
    public static readonly TimeSpan LongestLag = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, Entry> _entries = [];
    private readonly Dictionary<OutPoint, Entry> _spenders = [];
    private readonly Dictionary<Hash256, TaskCompletionSource> _reserved = [];

    /// <summary>The transactions that final blocks have ruled out, and when that was proved.</summary>
    private readonly Dictionary<Hash256, (Transaction Transaction, long Since)> _lost = [];

    private long _pruned = time.GetTimestamp(), _changes;

    /// <summary>A number that grows whenever the wallet takes coins, or has submitted a transaction.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    /// <summary>Takes the coins of a signed transaction until <see cref="EndReservation"/>.</summary>
    public void Reserve(Transaction transaction)
    {
        lock (_lock)
        {
            Add(transaction);
            _reserved[transaction.Id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Frees the coins of a transaction, unless it was remembered meanwhile.</summary>
    public void EndReservation(Transaction transaction)
    {
        lock (_lock)
        {
            if (_entries.GetValueOrDefault(transaction.Id) is { IsSent: false } unsent) Remove(unsent);
            Interlocked.Increment(ref _changes);
            if (_reserved.Remove(transaction.Id, out var reservation)) reservation.SetResult();
        }
    }

    /// <summary>Returns when the present reservations have ended.</summary>
    public async Task WaitForReservations(CancellationToken cancellation)
    {
        TaskCompletionSource[] reservations;
        lock (_lock) reservations = [.. _reserved.Values];
        foreach (var reservation in reservations) await reservation.Task.WaitAsync(cancellation);
    }

    /// <summary>Remembers a transaction that some node may have.</summary>
    public void Remember(Transaction transaction)
    {
        lock (_lock)
        {
            // A wallet that only repeats ids never reads its coins, which would prune too.
            if (time.GetElapsedTime(_pruned) > LongestLag) Prune();
            Add(transaction).IsSent = true;
        }
    }

    /// <summary>Applies what a node has said about a transaction, if it is one of this wallet.</summary>
    public void Update(Fate fate)
    {
        lock (_lock)
        {
            if (fate is { Kind: FateKind.Lost, Refusal: null }) _lost.TryAdd(fate.Transaction.Id, (fate.Transaction, time.GetTimestamp()));
            if (!_entries.TryGetValue(fate.Transaction.Id, out var entry)) return;
            if (fate.Kind == FateKind.Final && entry.FinalHeight is null)
                (entry.FinalHeight, entry.Since, entry.IsLacked) = (fate.Block!.Height, time.GetTimestamp(), false);
            var mayBeLag = fate.Refusal?.Outcome is NodeException.Invalid or NodeException.NotRelayed && !IsOld(entry.Since);
            if (fate.Kind == FateKind.Lost || (fate.Kind == FateKind.Refused && !mayBeLag)) RemoveWithDescendants(entry);
        }
    }

    /// <summary>Returns a remembered transaction; null if there is none.</summary>
    public (Transaction Transaction, bool IsFinal)? Find(Hash256 txid)
    {
        lock (_lock)
            return _entries.GetValueOrDefault(txid) is { IsSent: true } entry ? (entry.Transaction, entry.FinalHeight is not null) : null;
    }

    public bool Spends(OutPoint coin)
    {
        lock (_lock) return _spenders.ContainsKey(coin);
    }

    /// <summary>Returns whether a list has all coins of a lost transaction, so that its node lacks a final block.</summary>
    public bool Disproves(IReadOnlySet<OutPoint> listed)
    {
        lock (_lock) return _lost.Values.Any(lost => lost.Transaction.Inputs.All(input => listed.Contains(input.Spends)));
    }

    /// <summary>Forgets the old transactions, except those that are not final and whose coins a node still lists.</summary>
    public void Compare(CoinList list)
    {
        lock (_lock)
        {
            foreach (var entry in _entries.Values) entry.IsLacked = false;
            foreach (var spender in SpendersOf(list)) spender.IsLacked = spender.FinalHeight is null;
            Prune();
        }
    }

    /// <summary>
    /// Returns the transactions that the node of a list may lack: it lists one of their coins, or does not show their change. Also returns
    /// all change that is not listed.
    /// </summary>
    public (List<Transaction> Transactions, List<SpendableCoin> Change) FindLacked(CoinList list)
    {
        lock (_lock)
        {
            var (lacked, change) = (SpendersOf(list).Where(entry => entry.IsSent).ToHashSet(), new List<SpendableCoin>());
            foreach (var entry in _entries.Values.Where(entry => entry.IsSent && !(entry.FinalHeight <= list.Facts.Height)))
            {
                foreach (var coin in entry.Change.Where(coin => !_spenders.ContainsKey(coin.Output) && !list.Lists(coin)))
                {
                    if (list.WouldList(coin)) lacked.Add(entry);
                    change.Add(coin);
                }
            }

            return ([.. lacked.OrderBy(entry => entry.Number).Select(entry => entry.Transaction)], change);
        }
    }

    private IEnumerable<Entry> SpendersOf(CoinList list) =>
        list.Coins.Select(coin => _spenders.GetValueOrDefault(coin.Output)).OfType<Entry>();

    private bool IsOld(long since) => time.GetElapsedTime(since) > LongestLag;

    private void Prune()
    {
        _pruned = time.GetTimestamp();
        foreach (var entry in _entries.Values.Where(entry => entry.IsSent && IsOld(entry.Since) && !entry.IsLacked).ToList()) Remove(entry);
        foreach (var (txid, _) in _lost.Where(lost => IsOld(lost.Value.Since))) _lost.Remove(txid);
    }

    private Entry Add(Transaction transaction)
    {
        if (_entries.TryGetValue(transaction.Id, out var known)) return known;
        var entry = new Entry(transaction, payer, Interlocked.Increment(ref _changes)) { Since = time.GetTimestamp() };
        foreach (var input in transaction.Inputs) _spenders[input.Spends] = entry;
        return _entries[transaction.Id] = entry;
    }

    private void Remove(Entry entry)
    {
        _entries.Remove(entry.Transaction.Id);
        foreach (var coin in entry.Transaction.Inputs.Select(input => input.Spends))
        {
            if (_spenders.GetValueOrDefault(coin) == entry) _spenders.Remove(coin);
        }
    }

    private void RemoveWithDescendants(Entry ancestor)
    {
        for (var open = new Stack<Entry>([ancestor]); open.TryPop(out var entry);)
        {
            Remove(entry);
            foreach (var child in entry.Change.Select(coin => _spenders.GetValueOrDefault(coin.Output)).OfType<Entry>().Distinct())
                open.Push(child);
        }
    }

    private sealed class Entry(Transaction transaction, Hash256 payer, long number)
    {
        public Transaction Transaction => transaction;

        /// <summary>Orders the entries by their age.</summary>
        public long Number => number;

        /// <summary>Its outputs to the wallet's own address.</summary>
        public SpendableCoin[] Change { get; } =
        [
            .. transaction.Outputs.Index().Where(output => output.Item.Address == payer && output.Item.Amount > 0)
                .Select(output => new SpendableCoin(new OutPoint(transaction.Id, (uint)output.Index), output.Item.Amount)),
        ];

        /// <summary>When it was signed or found, or else when it was first called final.</summary>
        public long Since { get; set; }

        public bool IsSent { get; set; }

        /// <summary>Whether it is not final, and the latest list has one of its coins.</summary>
        public bool IsLacked { get; set; }

        public int? FinalHeight { get; set; }
    }
}
