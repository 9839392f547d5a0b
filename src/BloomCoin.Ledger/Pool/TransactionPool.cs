using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// Unconfirmed transactions without double spends, ordered by fee rate and linked to those that they depend on. Independent of Orleans and of the
/// store.
/// </summary>
/// <remarks>
/// The pool does not check the rules of the chain; its caller has checked rule 6. It refuses a transaction that conflicts with one it holds (the
/// first one seen stays), that pays too little while the pool is full, or that would make a chain of unconfirmed transactions too long.
/// Two transactions with the same claim conflict on every network, so the pool needs no new judgement when a network adopts that rule.
/// </remarks>
internal sealed class TransactionPool(long maxBytes)
{
    /// <summary>The largest number of an address's outputs that one question reads. An exchange may have more, which are smaller.</summary>
    public const int MaxCounted = 10_000;

    /// <summary>The largest number of transactions whose ancestors and descendants one question follows.</summary>
    private const int MaxFollowed = 4 * MempoolLimits.MaxAncestors;

    private readonly Dictionary<Hash256, PooledTransaction> _entries = [];
    private readonly PendingOutputs _outputs = new();
    private readonly Dictionary<OutPoint, PooledTransaction> _spenders = [];
    private readonly Dictionary<PayerClaim, PooledTransaction> _claimants = [];
    private readonly Dictionary<Hash256, PooledTransaction> _changers = [];
    private readonly SortedSet<PooledTransaction> _byFeeRate = new(FeeRateOrder.BestFirst);

    /// <summary>The <see cref="PooledTransaction.Arrival"/> of the last transaction that was added.</summary>
    public long Arrivals { get; private set; }

    public int Count => _entries.Count;

    /// <summary>The memory that the transactions take, in bytes as <see cref="PooledTransaction.Cost"/> counts them.</summary>
    public long Bytes { get; private set; }

    /// <summary>The serialized size of all transactions, in bytes.</summary>
    public long Length { get; private set; }

    /// <summary>The part of <see cref="Length"/> that the clients of this node have sent.</summary>
    public long LocalLength { get; private set; }

    public long MaxBytes => maxBytes;

    /// <summary>The transactions by fee rate, highest first.</summary>
    public IReadOnlyCollection<PooledTransaction> BestFirst => _byFeeRate;

    /// <summary>The transactions by fee rate, but each after its ancestors, so that a receiver can validate each one at once.</summary>
    public IEnumerable<PooledTransaction> ParentsFirst => SelectForBlock(long.MaxValue);

    public bool Contains(Hash256 id) => _entries.ContainsKey(id);

    public PooledTransaction? Find(Hash256 id) => _entries.GetValueOrDefault(id);

    /// <summary>Returns the transaction of the pool that spends an output; null if there is none.</summary>
    public PooledTransaction? FindSpender(OutPoint output) => _spenders.GetValueOrDefault(output);

    /// <summary>Returns the transaction of the pool that has a claim; null if there is none.</summary>
    public PooledTransaction? FindClaimant(PayerClaim? claim) => claim is null ? null : _claimants.GetValueOrDefault(claim);

    /// <summary>Returns the transaction of the pool that sets the signers of an address; null if there is none.</summary>
    public PooledTransaction? FindChanger(Hash256? address) => address is { } known ? _changers.GetValueOrDefault(known) : null;

    /// <summary>
    /// Finds the output of a transaction in the pool, as a transaction in the next block would. Ignores whether another one in the pool spends it.
    /// </summary>
    /// <returns>Whether the pool holds the transaction.</returns>
    public bool TryFindOutput(OutPoint output, int nextHeight, out CoinState found)
    {
        found = CoinState.Missing;
        if (!_entries.TryGetValue(output.TxId, out var maker)) return false;
        if (output.Index >= (uint)maker.Transaction.Outputs.Count) return true;
        var made = maker.Transaction.Outputs[(int)output.Index];
        found = CoinState.Unspent(new Coin(made.Amount, made.Address, nextHeight, IsCoinbase: false));
        return true;
    }

    /// <summary>
    /// Marks the transactions that spend the same outputs as a rival whose signatures for these outputs are valid. Returns false if all of them were marked
    /// already. Also marks the one with the rival's <paramref name="claim"/>, which needs a valid signature of the first input.
    /// </summary>
    public bool Contest(Transaction rival, PayerClaim? claim = null)
    {
        var isNews = false;
        if (FindClaimant(claim) is { IsContested: false } claimant) claimant.IsContested = isNews = true;
        foreach (var input in rival.Inputs)
        {
            if (FindSpender(input.Spends) is not { IsContested: false } held) continue;
            held.IsContested = isNews = true;
        }

        return isNews;
    }

    /// <summary>Returns whether a transaction, or one that it depends on, is contested.</summary>
    public bool IsContested(Hash256 id) =>
        Find(id) is { } held && (held.IsContested || Reach(held, at => at.Parents, MempoolLimits.MaxAncestors).Any(ancestor => ancestor.IsContested));

    /// <summary>
    /// Returns the unspent outputs of an address that one new transaction can spend all together, largest first, and the sum of the others. Those have to
    /// wait for the next block, because the new transaction or one that it depends on would exceed the limits on ancestors and descendants, or because a
    /// rival can still undo them.
    /// </summary>
    public (List<PendingOutput> Available, ulong Waiting) FindUnspent(Hash256 address)
    {
        var (available, waiting, followed) = (new List<PendingOutput>(), 0ul, 0);
        var ancestors = new HashSet<PooledTransaction>();
        foreach (var output in _outputs.Of(address).Take(MaxCounted).Where(output => !_spenders.ContainsKey(output.Output)))
        {
            if (ancestors.Contains(output.Maker) || (followed++ < MaxFollowed && TryDependOn(output.Maker, ancestors))) available.Add(output);
            else waiting += output.Amount;
        }

        return (available, waiting);
    }

    /// <summary>Returns the txids of the transactions that pay an address, those with the largest amounts first.</summary>
    public IEnumerable<Hash256> FindPaying(Hash256 address) => _outputs.Of(address).Take(MaxCounted).Select(output => output.Maker.Id).Distinct();

    /// <summary>Adds a transaction whose inputs are in the pool or on the chain, and evicts others if the pool is full.</summary>
    /// <param name="entry">The transaction.</param>
    /// <param name="isNew">False for a transaction that was accepted before or was in an undone block. It may exceed the limits on ancestors and
    /// descendants.</param>
    /// <param name="evicted">Receives the evicted transactions.</param>
    /// <param name="refusal">Why the transaction was refused. The pool is then unchanged.</param>
    public bool TryAdd(
        PooledTransaction entry, bool isNew, ICollection<PooledTransaction> evicted, [NotNullWhen(false)] out PoolRefusal? refusal)
    {
        var replaced = isNew ? FindReplaced(entry) : null;
        refusal = Contains(entry.Id) ? new(SubmitOutcome.AlreadyHeld, "") : FindConflict(entry, replaced);
        if (refusal is not null) return false;

        // Linked first, because the limits count links. A refusal removes the links again.
        entry.Arrival = ++Arrivals;
        Link(entry);
        refusal = isNew ? CheckChain(entry) : null;
        var victims = refusal is null ? FindVictims(entry, out refusal) : [];
        if (refusal is not null)
        {
            Unlink(entry);
            return false;
        }

        if (replaced is not null)
        {
            victims.UnionWith(replaced);
            entry.IsContested = true;   // other nodes may still hold the earlier one
        }

        foreach (var victim in victims)
        {
            Remove(victim);
            evicted.Add(victim);
        }

        _entries.Add(entry.Id, entry);
        if (entry.Claim is { } claim) _claimants.Add(claim, entry);
        if (entry.Changes is { } address) _changers.Add(address, entry);
        foreach (var input in entry.Transaction.Inputs) _spenders.Add(input.Spends, entry);
        _byFeeRate.Add(entry);
        _outputs.Add(entry);
        Bytes += entry.Cost;
        Length += entry.Length;
        if (entry.IsLocal) LocalLength += entry.Length;
        return true;
    }

    /// <summary>Removes a transaction that is in a block now. Its descendants stay.</summary>
    public bool Confirm(Hash256 id)
    {
        if (!_entries.TryGetValue(id, out var entry)) return false;
        Remove(entry);
        return true;
    }

    /// <summary>Removes a transaction that is no longer valid, and its descendants. Returns all of them.</summary>
    public IReadOnlyCollection<PooledTransaction> Remove(Hash256 id)
    {
        if (!_entries.TryGetValue(id, out var entry)) return [];
        List<PooledTransaction> removed = [entry, .. DescendantsOf(entry)];
        foreach (var one in removed) Remove(one);
        return removed;
    }

    /// <summary>Selects transactions for a block by fee rate, each after all that it depends on.</summary>
    /// <param name="maxBytes">The size of the block's transaction list, which has a u32 length before each transaction.</param>
    public IEnumerable<PooledTransaction> SelectForBlock(long maxBytes) => new Selection(_byFeeRate).Take(maxBytes);

    /// <summary>Returns the transactions in the pool that depend on an entry, directly or indirectly.</summary>
    public static HashSet<PooledTransaction> DescendantsOf(PooledTransaction entry) => Reach(entry, at => at.Children, int.MaxValue);

    /// <summary>
    /// Returns the transaction with the same claim and its descendants, if an entry replaces them (spec/chain 4.4); otherwise null.
    /// </summary>
    private HashSet<PooledTransaction>? FindReplaced(PooledTransaction entry)
    {
        if (FindClaimant(entry.Claim) is not { } held || entry.Received - held.Received < MempoolLimits.ReplaceAfter) return null;
        var replaced = DescendantsOf(held);
        replaced.Add(held);
        var dependsOnThem = entry.Transaction.Inputs.Any(input => Find(input.Spends.TxId) is { } parent && replaced.Contains(parent));
        return !dependsOnThem && entry.Fee > replaced.Aggregate((UInt128)held.Fee, (sum, one) => sum + one.Fee) ? replaced : null;
    }

    private PoolRefusal? FindConflict(PooledTransaction entry, HashSet<PooledTransaction>? replaced)
    {
        for (var i = 0; i < entry.Transaction.Inputs.Count; i++)
        {
            var output = entry.Transaction.Inputs[i].Spends;
            if (_spenders.TryGetValue(output, out var other) && replaced?.Contains(other) != true)
            {
                return PoolRefusal.Of(SubmitOutcome.Conflict,
                    $"input {i} spends output {output.Index} of {output.TxId}, which {other.Id} spends");
            }
        }

        if (FindChanger(entry.Changes) is { } changer && replaced?.Contains(changer) != true)
            return PoolRefusal.Of(SubmitOutcome.Conflict, $"it sets the signers of {entry.Changes}, as {changer.Id} does");
        return replaced is null && FindClaimant(entry.Claim) is { } first
            ? PoolRefusal.Of(SubmitOutcome.Conflict, $"it claims the name {Mark.ToText(entry.Claim!.Name)}, which {first.Id} claims")
            : null;
    }

    /// <summary>
    /// Links an entry to its parents and children. Children can precede their parent when a reorganisation returns the parent to the pool.
    /// </summary>
    /// <remarks>
    /// A transaction that spends several outputs of another one has only one link to it. An existing link is found at once, because the new entry is
    /// the last one in the other transaction's list.
    /// </remarks>
    private void Link(PooledTransaction entry)
    {
        foreach (var input in entry.Transaction.Inputs)
        {
            if (!_entries.TryGetValue(input.Spends.TxId, out var parent) || IsLast(parent.Children, entry)) continue;
            entry.Parents.Add(parent);
            parent.Children.Add(entry);
        }

        for (var i = 0u; i < entry.Transaction.Outputs.Count; i++)
        {
            if (!_spenders.TryGetValue(new OutPoint(entry.Id, i), out var child) || IsLast(child.Parents, entry)) continue;
            entry.Children.Add(child);
            child.Parents.Add(entry);
        }
    }

    private static bool IsLast(List<PooledTransaction> links, PooledTransaction entry) => links.Count > 0 && links[^1] == entry;

    private static void Unlink(PooledTransaction entry)
    {
        foreach (var parent in entry.Parents) parent.Children.Remove(entry);
        foreach (var child in entry.Children) child.Parents.Remove(entry);
        entry.Parents.Clear();
        entry.Children.Clear();
    }

    private void Remove(PooledTransaction entry)
    {
        Unlink(entry);
        _entries.Remove(entry.Id);
        if (entry.Claim is { } claim) _claimants.Remove(claim);
        if (entry.Changes is { } address) _changers.Remove(address);
        foreach (var input in entry.Transaction.Inputs) _spenders.Remove(input.Spends);
        _byFeeRate.Remove(entry);
        _outputs.Remove(entry);
        Bytes -= entry.Cost;
        Length -= entry.Length;
        if (entry.IsLocal) LocalLength -= entry.Length;
    }

    /// <summary>
    /// Returns the entries that can be reached over links. Stops just above <paramref name="limit"/>, because undone blocks can return very long
    /// chains.
    /// </summary>
    private static HashSet<PooledTransaction> Reach(PooledTransaction entry, Func<PooledTransaction, List<PooledTransaction>> next, int limit)
    {
        var reached = new HashSet<PooledTransaction>();
        var open = new Stack<PooledTransaction>([entry]);
        while (open.TryPop(out var at))
        {
            foreach (var one in next(at))
            {
                if (reached.Count > limit) return reached;
                if (reached.Add(one)) open.Push(one);
            }
        }

        return reached;
    }

    /// <summary>Checks the limits on ancestors and descendants. The entry is already linked, so it counts as a descendant of its ancestors.</summary>
    private static PoolRefusal? CheckChain(PooledTransaction entry)
    {
        if (entry.Parents.Count == 0) return null;
        var ancestors = Reach(entry, at => at.Parents, MempoolLimits.MaxAncestors);
        if (ancestors.Count > MempoolLimits.MaxAncestors)
            return PoolRefusal.Of(SubmitOutcome.NotRelayed, $"it depends on more than {MempoolLimits.MaxAncestors} unconfirmed transactions");

        foreach (var ancestor in ancestors)
        {
            if (Reach(ancestor, at => at.Children, MempoolLimits.MaxDescendants).Count > MempoolLimits.MaxDescendants)
            {
                return PoolRefusal.Of(SubmitOutcome.NotRelayed,
                    $"with it, more than {MempoolLimits.MaxDescendants} unconfirmed transactions would depend on {ancestor.Id}");
            }
        }

        return null;
    }

    /// <summary>
    /// Adds a parent and its ancestors to the ancestors of a new transaction. Changes nothing and returns false if that would exceed a limit.
    /// </summary>
    private static bool TryDependOn(PooledTransaction parent, HashSet<PooledTransaction> ancestors)
    {
        if (ancestors.Count >= MempoolLimits.MaxAncestors) return false;
        var added = Reach(parent, at => at.Parents, MempoolLimits.MaxAncestors).Append(parent).Where(one => !ancestors.Contains(one)).ToList();
        if (ancestors.Count + added.Count > MempoolLimits.MaxAncestors || added.Exists(one => one.IsContested)) return false;
        if (added.Exists(one => Reach(one, at => at.Children, MempoolLimits.MaxDescendants).Count >= MempoolLimits.MaxDescendants)) return false;
        ancestors.UnionWith(added);
        return true;
    }

    /// <summary>
    /// Finds the transactions to evict for a new one: the lowest fee rates with their descendants, until the new one fits. Refuses the new one if the
    /// next fee rate is not lower than its own, or if it depends on a victim.
    /// </summary>
    private HashSet<PooledTransaction> FindVictims(PooledTransaction newcomer, out PoolRefusal? refusal)
    {
        refusal = null;
        var victims = new HashSet<PooledTransaction>();
        var excess = Bytes + newcomer.Cost - maxBytes;
        if (excess <= 0) return victims;

        foreach (var lowest in _byFeeRate.Reverse())
        {
            if (FeeRateOrder.BestFirst.Compare(newcomer, lowest) > 0) break;
            if (!victims.Add(lowest)) continue;
            if (!TryAddDescendants(lowest, newcomer, victims, ref excess)) break;
            if (excess <= 0) return victims;
        }

        refusal = PoolRefusal.Of(SubmitOutcome.FeeTooLow,
            $"the mempool is full, {Bytes} of {maxBytes} bytes, and a fee of {newcomer.Fee} units for {newcomer.Length} bytes is too low to evict others");
        return [];
    }

    /// <summary>Adds the descendants of a new victim to the victims.</summary>
    /// <returns>False if the new transaction is among them.</returns>
    private static bool TryAddDescendants(
        PooledTransaction victim, PooledTransaction newcomer, HashSet<PooledTransaction> victims, ref long excess)
    {
        var open = new Stack<PooledTransaction>([victim]);
        while (open.TryPop(out var at))
        {
            if (at == newcomer) return false;
            excess -= at.Cost;
            foreach (var child in at.Children.Where(victims.Add)) open.Push(child);
        }

        return true;
    }
}

/// <summary>The pool's refusal of a transaction that breaks no rule of the chain.</summary>
/// <param name="Outcome">The kind of refusal.</param>
/// <param name="Reason">The reason in words, with the numbers.</param>
internal sealed record PoolRefusal(SubmitOutcome Outcome, string Reason)
{
    public static PoolRefusal Of(SubmitOutcome outcome, FormattableString reason) =>
        new(outcome, reason.ToString(CultureInfo.InvariantCulture));
}
