using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Storage;
using BloomCoin.Keys;
using Faults = BloomCoin.Chain.Rules.Fault;

namespace BloomCoin.Grains.Mempool;

/// <summary>Judges a batch of transactions against the best chain, the pool and each other, and adds the valid ones to the pool.</summary>
/// <remarks>
/// <list type="number">
/// <item>Finds the outputs that the batch spends (<see cref="BatchCoins"/>).</item>
/// <item>Checks rule 6 for each transaction alone. Double spends within the batch are not refused yet, because the other transaction may be a forged
/// copy with the same txid, or have an invalid signature. A transaction whose inputs are spent may itself be in a block; it is then confirmed.</item>
/// <item>Refuses the descendants of refused transactions before their signatures are verified.</item>
/// <item>Verifies signatures on all cores, outside the grain's scheduler, up to the first invalid one of each transaction.</item>
/// <item>Adds the transactions without a conflict to the pool, in the order of the batch, but parents before children.</item>
/// <item>Marks the transactions of the pool that conflict with a refused one, because either can be in a block.</item>
/// </list>
/// </remarks>
internal sealed class Admission(ICoinStore store, VerifiedTransactions verified)
{
    /// <summary>The transactions that blocks have made invalid.</summary>
    public LostTransactions Lost { get; } = new();

    /// <summary>Gives every open candidate its verdict and adds the accepted ones to the pool.</summary>
    /// <param name="pool">The pool.</param>
    /// <param name="candidates">The batch.</param>
    /// <param name="nextHeight">The height of the next block, by which the transactions are judged.</param>
    /// <returns>The evicted transactions. They can include some of this batch.</returns>
    public async Task<IReadOnlyCollection<PooledTransaction>> Admit(
        TransactionPool pool, IReadOnlyList<CandidateTransaction> candidates, int nextHeight)
    {
        foreach (var candidate in candidates.Where(one => one.IsOpen && pool.Contains(one.Transaction!.Id)))
            candidate.Refuse(new PoolRefusal(SubmitOutcome.AlreadyHeld, ""));

        var open = candidates.Where(one => one.IsOpen).ToList();
        if (open.Count == 0) return [];

        var coins = await BatchCoins.Find(open, pool, store, nextHeight);
        var view = new CoinView(coins.Find);
        foreach (var candidate in open) CheckSpending(candidate, view, nextHeight);
        RefuseDescendants(open, coins);
        await FindDecided(open.FindAll(candidate => candidate.Fault is Fault.AlreadySpent or Fault.MissingOutput), coins);
        foreach (var orphan in open.Where(one => one.IsOrphan)) ClaimConflicts(orphan, pool, coins);
        await Task.Run(() => VerifySignatures(open));
        var evicted = AddToPool(pool, [.. open], coins);
        foreach (var accepted in open.Where(one => one.IsAccepted)) verified.Add(accepted.Transaction!);
        foreach (var refused in open.Where(one => one.IsOrphan || one.Verdict!.Outcome == SubmitOutcome.Conflict)) refused.Contest(pool);
        return evicted;
    }

    /// <summary>Checks rule 6 for one transaction, as if the rest of the batch were valid.</summary>
    /// <remarks>
    /// The amounts of invalid parents may be made up, but cannot overflow the fee: a TX has at most 990 inputs of at most 21 000 000 BLOOM.
    /// </remarks>
    private static void CheckSpending(CandidateTransaction candidate, CoinView view, int nextHeight)
    {
        var violation = SpendingRules.Check(candidate.Transaction!, nextHeight, view, candidate.Claims, out var fee);
        if (violation is null) candidate.Fee = fee;
        else candidate.Refuse(violation);
    }

    /// <summary>Refuses all descendants of the refused transactions of the batch.</summary>
    /// <remarks>
    /// Without this, a peer could make up a parent and have this node verify the signatures of any number of children, at no cost to itself.
    /// </remarks>
    private static void RefuseDescendants(List<CandidateTransaction> candidates, BatchCoins coins)
    {
        var open = candidates.Where(one => one.IsOpen).CountBy(one => one.Transaction!.Id).ToDictionary();
        var refused = new Queue<Hash256>(candidates.Select(one => one.Transaction!.Id).Where(id => !open.ContainsKey(id)));
        if (refused.Count == 0) return;

        var children = candidates.Where(one => one.IsOpen)
            .SelectMany(one => one.Transaction!.Inputs.Where(input => coins.IsOnlyInBatch(input.Spends)).Select(input => (input.Spends.TxId, Child: one)))
            .ToLookup(link => link.TxId, link => link.Child);
        while (refused.TryDequeue(out var parent))
        {
            foreach (var child in children[parent].Where(one => one.IsOpen))
            {
                child.Refuse(MissingParent(child, coins));
                if (--open[child.Transaction!.Id] == 0) refused.Enqueue(child.Transaction.Id);
            }
        }
    }

    /// <summary>
    /// Finds the blocks that have decided about refused candidates: the one that contains the candidate, or the one that spends what it or an ancestor needs.
    /// </summary>
    /// <remarks>
    /// A candidate that is in a block already has spent its inputs itself. Unlike a double spend, it has outputs on the best chain, spent or not.
    /// </remarks>
    private async Task FindDecided(List<CandidateTransaction> refused, BatchCoins coins)
    {
        var wanted = new List<OutPoint>();
        var paths = new List<(CandidateTransaction Candidate, int Start, int End)>();
        foreach (var candidate in refused)
        {
            var id = candidate.Transaction!.Id;
            if (coins.FindUnusable(candidate.Transaction) is not { } input) continue;
            if (!candidate.IsNew) Lost.Add(id, input);
            var path = Lost.Follow(input);
            if (candidate.IsOrphan && path.Count == 1) continue;   // its parent was never here
            paths.Add((candidate, wanted.Count + 1, wanted.Count + 1 + path.Count));
            wanted.AddRange([new OutPoint(id, 0), .. path]);
        }

        if (wanted.Count == 0) return;
        var found = await store.ReadCoins(wanted);
        foreach (var (candidate, start, end) in paths)
        {
            if (found[start - 1] is { } own) candidate.Confirm(own.Coin.Height);
            else if (found.Take(start..end).FirstOrDefault(coin => coin is not null)?.SpentHeight is { } height) candidate.Lose(height);
        }
    }

    /// <summary>
    /// Leaves only the signatures that prove a double spend. The parent of an orphan may be the rival of another pending transaction, and never arrive here.
    /// </summary>
    private static void ClaimConflicts(CandidateTransaction orphan, TransactionPool pool, BatchCoins coins)
    {
        orphan.Claims.Clear();
        var claimed = new HashSet<(Hash256, Hash256, Hash256)>();   // all inputs of one owner have the same signature
        for (var i = 0; i < orphan.Transaction!.Inputs.Count; i++)
        {
            var input = orphan.Transaction.Inputs[i];
            if (pool.FindSpender(input.Spends) is not { IsContested: false } || coins.Find(input.Spends) is not { Status: not CoinStatus.Missing, Coin.Address: var owner }) continue;
            if (claimed.Add((owner, new Hash256(input.Signature.Span), new Hash256(input.Signature.Span[Hash256.Length..])))) orphan.Claims.Add(new SignatureClaim(orphan.Transaction, i, owner));
        }
    }

    private void VerifySignatures(List<CandidateTransaction> open) => Parallel.ForEach(
        open.FindAll(one => (one.IsOpen || one.IsOrphan) && !one.IsVerified && (one.IsNew || !verified.Contains(one.Transaction!))), candidate =>
        {
            foreach (var claim in candidate.Claims)
            {
                if (SignatureCheck.Verifies(claim)) continue;
                candidate.Refuse(claim.ToViolation());
                return;
            }
        });

    /// <summary>
    /// Adds the open candidates to the pool. Repeats until a pass adds nothing, because a child can precede its parent in the batch.
    /// </summary>
    private static List<PooledTransaction> AddToPool(TransactionPool pool, List<CandidateTransaction> open, BatchCoins coins)
    {
        var evicted = new List<PooledTransaction>();
        for (var added = -1; added != 0;)
        {
            open.RemoveAll(candidate => !candidate.IsOpen);
            added = open.Count(candidate => !IsWaiting(candidate, coins) && TryAdd(candidate, pool, evicted));
        }

        foreach (var candidate in open.Where(one => one.IsOpen)) candidate.Refuse(MissingParent(candidate, coins));
        return evicted;
    }

    /// <summary>Returns whether a parent of the candidate is in the batch and not in the pool.</summary>
    private static bool IsWaiting(CandidateTransaction candidate, BatchCoins coins) =>
        candidate.IsOpen && candidate.Transaction!.Inputs.Any(input => coins.IsOnlyInBatch(input.Spends));

    private static bool TryAdd(CandidateTransaction candidate, TransactionPool pool, List<PooledTransaction> evicted)
    {
        if (!candidate.IsOpen) return false;
        var entry = new PooledTransaction(candidate.Transaction!, candidate.Fee, candidate.Received, candidate.IsLocal) { IsContested = candidate.IsContested };
        var isAdded = pool.TryAdd(entry, candidate.IsNew, evicted, out var refusal);
        if (isAdded) candidate.Accept();
        else candidate.Refuse(refusal!);
        return isAdded;
    }

    private static RuleViolation MissingParent(CandidateTransaction candidate, BatchCoins coins)
    {
        var missing = candidate.Transaction!.Inputs.First(input => coins.IsOnlyInBatch(input.Spends)).Spends;
        return new RuleViolation(Fault.MissingOutput,
            $"{candidate.Transaction.Id} spends output {missing.Index} of {missing.TxId}, which was refused");
    }
}

/// <summary>A transaction that is being judged for the pool, and its verdict.</summary>
internal sealed class CandidateTransaction
{
    private CandidateTransaction(Transaction? transaction, DateTimeOffset received, bool isLocal, bool isNew) =>
        (Transaction, Received, IsLocal, IsNew) = (transaction, received, isLocal, isNew);

    /// <summary>The transaction; null if the bytes could not be parsed.</summary>
    public Transaction? Transaction { get; }

    public DateTimeOffset Received { get; }

    public bool IsLocal { get; }

    /// <summary>False for a transaction that was accepted before. The limits on new transactions do not apply to it.</summary>
    public bool IsNew { get; }

    /// <summary>
    /// True if this process has verified the signatures before. They are valid wherever the inputs exist: an input names its output by txid, and the
    /// txid covers the owner's address.
    /// </summary>
    public bool IsVerified { get; set; }

    /// <summary>True if it was contested while it was in the pool before.</summary>
    public bool IsContested { get; set; }

    /// <summary>True if it was refused because a pending transaction spends the same output, and this was not known of that transaction.</summary>
    public bool IsNewRival { get; private set; }

    /// <summary>The fee in units; known once rule 6 was checked.</summary>
    public ulong Fee { get; set; }

    /// <summary>The signatures to verify.</summary>
    public List<SignatureClaim> Claims { get; } = [];

    /// <summary>The verdict; null while the candidate is open.</summary>
    public SubmitVerdict? Verdict { get; private set; }

    /// <summary>The violation of a rule; null if there is none.</summary>
    public Fault? Fault { get; private set; }

    public bool IsOpen => Verdict is null;

    public bool IsAccepted => Verdict?.Outcome == SubmitOutcome.Accepted;

    /// <summary>True if it spends an unknown output, which may still arrive.</summary>
    public bool IsOrphan => Fault == Faults.MissingOutput;

    /// <summary>
    /// Reads a transaction from a peer or a client and checks the rules that need no outputs. Copies the bytes, because a view would keep their batch
    /// in memory.
    /// </summary>
    public static CandidateTransaction ReadNew(ReadOnlyMemory<byte> bytes, DateTimeOffset received, bool isLocal)
    {
        if (bytes.Length <= MempoolLimits.MaxTransactionLength) return Read(bytes.ToArray(), received, isLocal, isNew: true);
        var tooLong = Read(bytes, received, isLocal, isNew: true);
        if (tooLong.IsOpen)
        {
            tooLong.Refuse(PoolRefusal.Of(SubmitOutcome.NotRelayed,
                $"it has {bytes.Length} bytes; a TX message carries at most {MempoolLimits.MaxTransactionLength}"));
        }

        return tooLong;
    }

    /// <summary>Reads a transaction from the store.</summary>
    public static CandidateTransaction ReadStored(ReadOnlyMemory<byte> bytes, DateTimeOffset received, bool isLocal) =>
        Read(bytes, received, isLocal, isNew: false);

    /// <summary>Returns a copy without a verdict, to be judged again.</summary>
    public CandidateTransaction Reopen() => Read(Transaction!.Bytes, Received, IsLocal, IsNew, IsVerified);

    public void Accept() => Close(SubmitOutcome.Accepted, 0, "");

    public void Refuse(PoolRefusal refusal) => Close(refusal.Outcome, 0, refusal.Reason);

    public void Refuse(RuleViolation violation)
    {
        Fault = violation.Fault;
        Close(SubmitOutcome.Invalid, (int)violation.Rule, violation.Detail);
    }

    /// <summary>Adds to the refusal which block has spent one of its outputs, or one that an ancestor needs.</summary>
    public void Lose(int height) => Verdict = Verdict! with { RivalHeight = height };

    /// <summary>Marks the transactions of the pool with which this refused one conflicts. Its signatures for their outputs must have been verified.</summary>
    /// <remarks>
    /// A peer relays only what it has accepted, so another node holds it. A client that was refused pays with other outputs, and if it sends this
    /// transaction to another node all the same, a peer relays it.
    /// </remarks>
    public void Contest(TransactionPool pool) => IsNewRival = !IsLocal && pool.Contest(Transaction!);

    /// <summary>
    /// Closes the candidate as a transaction of the best chain. Replaces the earlier verdict that its inputs are spent, because it has spent them itself.
    /// </summary>
    public void Confirm(int height)
    {
        Fault = null;
        Verdict = new SubmitVerdict(Transaction!.Id, SubmitOutcome.Confirmed, 0, "", Height: height);
    }

    private static CandidateTransaction Read(
        ReadOnlyMemory<byte> bytes, DateTimeOffset received, bool isLocal, bool isNew, bool isVerified = false)
    {
        if (Transaction.TryParse(bytes, out var transaction, out var violation))
            violation = TransactionRules.Check(transaction) ?? CheckSpends(transaction);
        var candidate = new CandidateTransaction(transaction, received, isLocal, isNew) { IsVerified = isVerified };
        if (violation is not null) candidate.Refuse(violation);
        return candidate;
    }

    private static RuleViolation? CheckSpends(Transaction transaction) => transaction.IsCoinbase
        ? new RuleViolation(Faults.ExtraCoinbase, $"{transaction.Id} is a coinbase, which is valid only as the first transaction of a block")
        : null;

    private void Close(SubmitOutcome outcome, int rule, string reason) =>
        Verdict = new SubmitVerdict(Transaction?.Id, outcome, rule, reason, HasBadSignature: Fault == Faults.BadSignature);
}

/// <summary>The outputs that a batch may spend: those of transactions in the pool, on the best chain, and in the batch itself.</summary>
/// <remarks>
/// Outputs on the chain take precedence over those of the batch. So if the batch contains a transaction that is already in a block, its children are
/// judged by the outputs on the chain.
/// </remarks>
internal sealed class BatchCoins
{
    private readonly TransactionPool _pool;
    private readonly int _nextHeight;
    private readonly Dictionary<OutPoint, CoinState> _onChain = [];

    /// <summary>One transaction for each txid. Which one does not matter, because the txid covers the outputs.</summary>
    private readonly Dictionary<Hash256, Transaction> _batch = [];

    private BatchCoins(TransactionPool pool, int nextHeight) => (_pool, _nextHeight) = (pool, nextHeight);

    /// <summary>Finds the outputs of a batch; reads those that are not in the pool in one query.</summary>
    public static async Task<BatchCoins> Find(
        IReadOnlyCollection<CandidateTransaction> batch, TransactionPool pool, ICoinStore store, int nextHeight)
    {
        var coins = new BatchCoins(pool, nextHeight);
        var wanted = new HashSet<OutPoint>();
        foreach (var transaction in batch.Select(candidate => candidate.Transaction!))
        {
            coins._batch.TryAdd(transaction.Id, transaction);
            wanted.UnionWith(transaction.Inputs.Select(input => input.Spends).Where(output => !pool.Contains(output.TxId)));
        }

        if (wanted.Count > 0) await coins.Read([.. wanted], store);
        return coins;
    }

    /// <summary>Returns the state of an output, as if all transactions of the batch were valid.</summary>
    public CoinState Find(OutPoint output) =>
        _pool.TryFindOutput(output, _nextHeight, out var held) ? held
        : _onChain.TryGetValue(output, out var stored) ? stored
        : _batch.TryGetValue(output.TxId, out var maker) && output.Index < (uint)maker.Outputs.Count
            ? CoinState.Unspent(CoinOf(maker.Outputs[(int)output.Index]))
        : CoinState.Missing;

    /// <summary>Returns whether an output exists only in the batch: its transaction is neither on the chain nor, so far, in the pool.</summary>
    public bool IsOnlyInBatch(OutPoint output) =>
        _batch.ContainsKey(output.TxId) && !_onChain.ContainsKey(output) && !_pool.Contains(output.TxId);

    /// <summary>Returns an input of a refused transaction that is spent on the chain; otherwise one that does not exist, or null.</summary>
    public OutPoint? FindUnusable(Transaction refused)
    {
        OutPoint? missing = null;
        foreach (var output in refused.Inputs.Select(input => input.Spends))
        {
            var status = IsOnlyInBatch(output) ? CoinStatus.Missing : Find(output).Status;
            if (status == CoinStatus.Spent) return output;
            if (status == CoinStatus.Missing) missing ??= output;
        }

        return missing;
    }

    private async Task Read(IReadOnlyList<OutPoint> outputs, ICoinStore store)
    {
        var stored = await store.ReadCoins(outputs);
        for (var i = 0; i < outputs.Count; i++)
        {
            if (stored[i] is not { } coin) continue;
            _onChain[outputs[i]] = coin.SpentHeight is null ? CoinState.Unspent(coin.Coin) : CoinState.Spent(coin.Coin);
        }
    }

    private Coin CoinOf(TransactionOutput made) => new(made.Amount, made.Address, _nextHeight, IsCoinbase: false);
}

/// <summary>
/// Transactions that were valid once and lost an output to another transaction in a block, and those that depended on them. A payer may pay again only with the
/// proof that the first payment can never be in a block, and the chain alone has none for a transaction whose parent has vanished.
/// </summary>
/// <remarks>
/// It keeps one input of each. The inputs lead from a transaction over its lost ancestors to an output on the chain. If that output is spent, the ancestor that
/// wanted to spend it is not on the chain, or its own outputs would be. So an entry proves nothing by itself, and stays useful after a reorganisation.
/// </remarks>
internal sealed class LostTransactions
{
    /// <summary>The largest number of transactions. The oldest are forgotten first.</summary>
    public const int Limit = 10_000;

    /// <summary>The largest number of ancestors to follow. Only undone blocks can return longer chains.</summary>
    private const int MaxFollowed = 2 * MempoolLimits.MaxAncestors;

    private readonly Dictionary<Hash256, OutPoint> _inputs = [];
    private readonly Queue<Hash256> _oldest = new();

    public void Add(Hash256 txid, OutPoint lostInput)
    {
        if (!_inputs.TryAdd(txid, lostInput)) _inputs[txid] = lostInput;
        else _oldest.Enqueue(txid);
        if (_oldest.Count > Limit) _inputs.Remove(_oldest.Dequeue());
    }

    /// <summary>Adds a transaction that was removed from the pool because a block spends one of its outputs, and its descendants. Returns them.</summary>
    public IReadOnlyCollection<PooledTransaction> Add(IReadOnlyCollection<PooledTransaction> removed, OutPoint spent)
    {
        var ids = removed.Select(one => one.Id).ToHashSet();
        foreach (var one in removed)
        {
            var inputs = one.Transaction.Inputs.Select(input => input.Spends).ToList();
            Add(one.Id, inputs.Contains(spent) ? spent : inputs.Find(input => ids.Contains(input.TxId)));
        }

        return removed;
    }

    /// <summary>Returns an input, and then that of each lost ancestor.</summary>
    public IReadOnlyList<OutPoint> Follow(OutPoint input)
    {
        List<OutPoint> path = [input];
        while (path.Count < MaxFollowed && _inputs.TryGetValue(path[^1].TxId, out var next)) path.Add(next);
        return path;
    }
}
