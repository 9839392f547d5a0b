using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>
/// What the newest blocks and the pending transactions do to the addresses that somebody follows. <see cref="NewsReader"/> writes it, and
/// all subscriptions read it. Thread-safe.
/// </summary>
internal sealed class FollowedAddresses
{
    /// <summary>The number of blocks in memory. A follower that is further behind queries the node.</summary>
    // Memory: 40 MB of a gateway. Tests: AddressNewsTests.
    public const int MaxBlocks = 64;

    /// <summary>The most payments of these blocks, and as many pending ones.</summary>
    public const int MaxPayments = 50_000;

    /// <summary>The number of undone blocks from which a follower can go back without a query.</summary>
    private const int MaxUndone = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, Followed> _addresses = [];

    /// <summary>The newest blocks, each the parent of the next. The payments of the first one are not in memory.</summary>
    private readonly List<(NamedBlock Block, List<Followed> Paid)> _chain = [(default, [])];

    /// <summary>The parent of each block that has left the best chain.</summary>
    private readonly Dictionary<NamedBlock, NamedBlock> _undone = [];
    private NamedBlock? _final;
    private int _confirmed, _pending;
    private long _changes;

    public bool IsEmpty => Locked(() => _addresses.Count == 0);

    /// <summary>Whether somebody waits for a payment to become final.</summary>
    public bool IsAnyUnsettled => Locked(() => Subscriptions.Any(subscription => subscription.IsUnsettled));

    /// <summary>A number that rises with each block, pending transaction and query.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    public NamedBlock Tip => Locked(() => _chain[^1].Block);

    /// <summary>The height of the oldest block in memory that is not known to be final.</summary>
    public int FirstOpen => Locked(() => Math.Max(_chain[0].Block.Height, _final?.Height + 1 ?? 0));

    private IEnumerable<AddressSubscription> Subscriptions => _addresses.Values.SelectMany(followed => followed.Subscriptions);

    public bool Contains(NamedBlock block) => Locked(() => _chain.Exists(one => one.Block == block));

    /// <summary>Returns whether a block is in memory, or was until it was undone.</summary>
    public bool Knows(NamedBlock block) => Locked(() => Contains(block) || _undone.ContainsKey(block));

    /// <summary>Returns whether the blocks after one can be replaced in memory.</summary>
    public bool CanContinueAt(NamedBlock block) =>
        Locked(() => block == Tip || (Contains(block) && !(block.Height < _final?.Height) && _undone.Count < MaxUndone));

    /// <summary>Returns those of the transactions that pay a followed address.</summary>
    public List<Transaction> SelectPaying(List<Transaction> transactions) =>
        Locked(() => transactions.FindAll(transaction => transaction.Outputs.Any(output => _addresses.ContainsKey(output.Address))));

    public Hash256[] ListPending() => Locked(() => _addresses.Values.SelectMany(followed => followed.Pending.Keys).Distinct().ToArray());

    public void Add(AddressSubscription subscription)
    {
        using var locked = _lock.EnterScope();
        if (!_addresses.TryGetValue(subscription.Address, out var followed))
            _addresses[subscription.Address] = followed = new Followed { Since = Tip.Height };
        followed.Subscriptions.Add(subscription);
    }

    public void Remove(AddressSubscription subscription)
    {
        using var locked = _lock.EnterScope();
        if (!_addresses.TryGetValue(subscription.Address, out var followed) || !followed.Subscriptions.Remove(subscription)) return;
        if (followed.Subscriptions.Count > 0) return;
        _addresses.Remove(subscription.Address);
        _pending -= followed.Pending.Values.Sum(pending => pending.Weight);
    }

    /// <summary>Returns the state of an address, with the pending payments that have come after a version.</summary>
    /// <param name="address">The address.</param>
    /// <param name="after">The last version that the follower has seen.</param>
    /// <param name="last">The last block that it has seen.</param>
    public AddressState GetView(Hash256 address, long after, NamedBlock last = default)
    {
        using var locked = _lock.EnterScope();
        var followed = _addresses[address];
        while (_undone.TryGetValue(last, out var parent)) last = parent;
        PaymentNews[] pending = followed.Version <= after ? []
            : [.. followed.Pending.Values.Where(one => one.Version > after).OrderBy(one => one.Version).SelectMany(one => one.Payments)];
        return new(followed.Generation, followed.Version, _chain[^1].Block, _final, followed.Since, followed.Blocks, pending)
        {
            Fork = last,
            Newest = followed.Newest,
            HasChanged = followed.Version > after,
            HasPending = followed.Pending.Count > 0,
        };
    }

    /// <summary>Forgets all blocks, and goes on from another one. Every follower has to query the node.</summary>
    public void Restart(NamedBlock tip, bool wakes = true)
    {
        using var locked = _lock.EnterScope();
        _chain.Clear();
        _undone.Clear();
        _chain.Add((tip, []));
        (_final, _confirmed, _pending) = (null, 0, 0);
        foreach (var followed in _addresses.Values)
        {
            (followed.Since, followed.Blocks, followed.Newest) = (tip.Height, [], null);
            followed.Pending.Clear();
            if (wakes) followed.Invalidate();
        }
    }

    /// <summary>Replaces the blocks after a fork in one step, and returns the txids of the payments in the undone ones.</summary>
    public HashSet<Hash256> ContinueAt(NamedBlock fork, IReadOnlyList<(Hash256 Hash, uint Time, ResolvedTransaction[] Transactions)> blocks)
    {
        using var locked = _lock.EnterScope();
        var undone = fork == Tip ? [] : UndoAfter(fork);
        foreach (var (hash, time, transactions) in blocks)
            AddBlock(new NamedBlock(Tip.Height + 1, hash), DateTimeOffset.FromUnixTimeSeconds(time), transactions);
        return undone;
    }

    /// <summary>Notes that a block is final. Returns false if it is not among the blocks in memory.</summary>
    public bool TrySetFinal(NamedBlock block)
    {
        using var locked = _lock.EnterScope();
        if (!Contains(block)) return false;
        _final = block;
        WakeUnsettled();
        return true;
    }

    public void WakeUnsettled()
    {
        using var locked = _lock.EnterScope();
        _changes++;
        foreach (var subscription in Subscriptions.Where(subscription => subscription.IsUnsettled)) subscription.Wake();
    }

    /// <summary>Adds a transaction that is in no block. Beyond the limit, its payments are reported when it is in one.</summary>
    public void AddPending(ResolvedTransaction transaction)
    {
        using var locked = _lock.EnterScope();
        _changes++;
        foreach (var (address, followed) in FindFollowed(transaction.Payees, transaction))
        {
            followed.Change();
            if (_pending >= MaxPayments) continue;
            RemovePending(followed, transaction.Id);
            AddPending(followed, transaction.Id, new Pending(followed.Version, [.. transaction.PaymentsTo(address, height: null)]));
        }
    }

    /// <summary>Adds pending transactions that a follower has reported by itself, so that it learns when they vanish.</summary>
    public void Watch(Hash256 address, IEnumerable<Hash256> txids)
    {
        using var locked = _lock.EnterScope();
        _changes++;
        foreach (var txid in txids) AddPending(_addresses[address], txid, new Pending(0, []));
    }

    /// <summary>Applies what has become of pending transactions.</summary>
    /// <param name="confirmed">Those that have left the mempool for a block.</param>
    /// <param name="vanished">Those that are neither in the mempool nor in a block.</param>
    /// <param name="contested">Those that have a rival.</param>
    public void ReviewPending(HashSet<Hash256> confirmed, HashSet<Hash256> vanished, HashSet<Hash256> contested)
    {
        using var locked = _lock.EnterScope();
        foreach (var followed in _addresses.Values)
        {
            foreach (var (txid, pending) in followed.Pending)
            {
                if (confirmed.Contains(txid) || vanished.Contains(txid)) RemovePending(followed, txid);
                if (vanished.Contains(txid)) followed.Invalidate();
                if (pending.IsContested != contested.Contains(txid)) followed.Change();
                pending.IsContested = contested.Contains(txid);
            }
        }
    }

    public void Fail(Exception failure)
    {
        using var locked = _lock.EnterScope();
        foreach (var subscription in Subscriptions) subscription.Fail(failure);
    }

    /// <summary>Adds the child of the tip.</summary>
    private void AddBlock(NamedBlock block, DateTimeOffset time, ResolvedTransaction[] transactions)
    {
        _undone.Remove(block);
        Dictionary<Followed, List<PaymentNews>> concerned = [];
        foreach (var (position, transaction) in transactions.Index())
        {
            foreach (var (address, followed) in FindFollowed(transaction.Payees.Concat(transaction.Payers), transaction))
            {
                if (!concerned.TryGetValue(followed, out var payments)) concerned[followed] = payments = [];
                if (position > 0)
                    payments.AddRange(transaction.PaymentsTo(address, block.Height).Select(one => one with { Time = time }));
                followed.Newest = new TransactionPlace(block.Height, position);
                RemovePending(followed, transaction.Id);
            }
        }

        _chain.Add((block, []));
        foreach (var (followed, payments) in concerned)
        {
            followed.Change();
            if (payments.Count == 0) continue;
            followed.Blocks = [.. followed.Blocks, new PaidBlock(block, payments)];
            _chain[^1].Paid.Add(followed);
            _confirmed += payments.Count;
        }

        while (_chain.Count > MaxBlocks || _confirmed > MaxPayments) ForgetOldestPayments();
        WakeUnsettled();
    }

    private HashSet<Hash256> UndoAfter(NamedBlock fork)
    {
        HashSet<Hash256> txids = [];
        for (; Tip != fork; _chain.RemoveAt(_chain.Count - 1))
        {
            _undone[Tip] = _chain[^2].Block;
            foreach (var followed in _chain[^1].Paid)
            {
                txids.UnionWith(followed.Blocks[^1].Payments.Select(payment => payment.Output.TxId));
                _confirmed -= followed.Blocks[^1].Payments.Count;
                followed.Blocks = followed.Blocks[..^1];
            }
        }

        foreach (var followed in _addresses.Values.Where(one => one.Since > fork.Height || one.Newest?.Height > fork.Height))
        {
            (followed.Since, followed.Newest) = (Math.Min(followed.Since, fork.Height), null);
            followed.Change();
        }

        return txids;
    }

    /// <summary>Returns the followed ones among some addresses. Without its payers, a transaction leaves them to query the node.</summary>
    private IEnumerable<(Hash256, Followed)> FindFollowed(IEnumerable<Hash256> addresses, ResolvedTransaction transaction)
    {
        foreach (var address in addresses.Where(_addresses.ContainsKey).Distinct())
        {
            var followed = _addresses[address];
            if (transaction.IsComplete)
            {
                yield return (address, followed);
                continue;
            }

            followed.Since = _chain[^1].Block.Height + 1;
            followed.Invalidate();
        }
    }

    private void ForgetOldestPayments()
    {
        _chain.RemoveAt(0);
        foreach (var followed in _chain[0].Paid)
        {
            _confirmed -= followed.Blocks[0].Payments.Count;
            (followed.Since, followed.Blocks) = (Math.Max(followed.Since, _chain[0].Block.Height), followed.Blocks[1..]);
        }
    }

    private void AddPending(Followed followed, Hash256 txid, Pending pending)
    {
        if (followed.Pending.TryAdd(txid, pending)) _pending += pending.Weight;
    }

    private void RemovePending(Followed followed, Hash256 txid)
    {
        if (followed.Pending.Remove(txid, out var pending)) _pending -= pending.Weight;
    }

    private T Locked<T>(Func<T> read)
    {
        lock (_lock) return read();
    }

    /// <summary>One address. <see cref="AddressState"/> explains its members.</summary>
    private sealed class Followed
    {
        public readonly HashSet<AddressSubscription> Subscriptions = [];
        public readonly Dictionary<Hash256, Pending> Pending = [];
        public PaidBlock[] Blocks = [];
        public TransactionPlace? Newest;
        public long Generation, Version;
        public int Since;

        public void Change()
        {
            Version++;
            foreach (var subscription in Subscriptions) subscription.Wake();
        }

        public void Invalidate()
        {
            Generation++;
            Change();
        }
    }

    private sealed record Pending(long Version, PaymentNews[] Payments)
    {
        public bool IsContested { get; set; }

        public int Weight => Math.Max(1, Payments.Length);
    }
}

/// <summary>What is known of a followed address.</summary>
/// <param name="Generation">Rises when the news have a gap, so that followers must query the node.</param>
/// <param name="Version">Rises with every change of the address.</param>
/// <param name="Tip">The newest block that was read.</param>
/// <param name="Final">The newest final block; null if none of those that were read is final.</param>
/// <param name="Since">The height after which <paramref name="Blocks"/> has all payments to the address.</param>
/// <param name="Blocks">The blocks that pay the address, oldest first.</param>
/// <param name="NewPending">The pending payments that the follower has not seen.</param>
internal sealed record AddressState(
    long Generation, long Version, NamedBlock Tip, NamedBlock? Final, int Since, PaidBlock[] Blocks, PaymentNews[] NewPending)
{
    /// <summary>The newest transaction that pays the address or is paid by it, among the blocks that were read.</summary>
    public TransactionPlace? Newest { get; init; }

    /// <summary>Whether the follower has not seen this version.</summary>
    public bool HasChanged { get; init; }

    public bool HasPending { get; init; }

    /// <summary>The follower's last block, or its newest ancestor that is still on the best chain.</summary>
    public NamedBlock Fork { get; init; }
}

/// <summary>The payments of a block to one address.</summary>
internal sealed record PaidBlock(NamedBlock Block, IReadOnlyList<PaymentNews> Payments);
