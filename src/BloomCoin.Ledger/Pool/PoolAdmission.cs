using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>Judges a batch of transactions against the best chain, the pool and each other, and adds the valid ones to the pool.</summary>
/// <remarks>
/// <list type="number">
/// <item>Finds the outputs that the batch spends (<see cref="BatchCoins"/>).</item>
/// <item>Checks rule 6 for each transaction alone. Double spends within the batch are not refused yet, because the other transaction may be a forged
/// copy with the same txid, or have an invalid signature. A transaction whose inputs are spent may itself be in a block; it is then confirmed.</item>
/// <item>Refuses those whose claim is on the chain, also on a network whose blocks may repeat one.</item>
/// <item>Checks the policy of the network for new transactions: their fee, and that they spend no output of amount 0.</item>
/// <item>Refuses the descendants of refused transactions before their signatures are verified.</item>
/// <item>Verifies signatures (<see cref="ISignatureChecks"/>), up to the first invalid one of each transaction.</item>
/// <item>Adds the transactions without a conflict to the pool, in the order of the batch, but parents before children.</item>
/// <item>Marks the transactions of the pool that conflict with a refused one, because either can be in a block.</item>
/// </list>
/// </remarks>
internal sealed class PoolAdmission(
    ICoinStore store, ISignatureChecks signatures, VerifiedTransactions verified, ChainParameters network, DisplacedTransactions displaced,
    FormerFeeRate formerRate)
{
    /// <summary>The transactions that blocks have made invalid.</summary>
    private readonly LostTransactions _lost = new();

    /// <summary>Gives every open candidate its verdict and adds the accepted ones to the pool.</summary>
    /// <param name="pool">The pool.</param>
    /// <param name="candidates">The batch.</param>
    /// <param name="tip">The tip. The transactions are judged for the block after it.</param>
    /// <returns>The evicted transactions. They can include some of this batch.</returns>
    public async Task<IReadOnlyCollection<PooledTransaction>> Admit(
        TransactionPool pool, IReadOnlyList<CandidateTransaction> candidates, ChainTip tip)
    {
        var nextHeight = tip.Height + 1;
        foreach (var candidate in candidates.Where(one => one.IsOpen && pool.Contains(one.Transaction!.Id)))
            candidate.Refuse(new PoolRefusal(SubmitOutcome.AlreadyHeld, ""));

        var open = candidates.Where(one => one.IsOpen).ToList();
        if (open.Count == 0) return [];

        var coins = await BatchCoins.Find(open, pool, store, nextHeight);
        var inputs = open.SelectMany(one => one.Transaction!.Inputs, (_, input) => coins.Find(input.Spends));
        var signers = await FindSigners(inputs.Where(input => input.Status != CoinStatus.Missing).Select(input => input.Coin.Address), tip);
        var view = new CoinView(coins.Find, isClaimedBelow: null, signers.GetValueOrDefault);
        foreach (var candidate in open) CheckSpending(candidate, view, nextHeight);
        await CheckClaims(open, coins);
        foreach (var candidate in open.Where(one => one.IsOpen && one.IsNew)) CheckInputs(candidate, coins);
        var atFormerRate = await CheckFees(open, nextHeight);
        RefuseDescendants(open, coins);
        await FindDecided(open.FindAll(candidate => candidate.Fault is Fault.AlreadySpent or Fault.MissingOutput), coins);
        foreach (var orphan in open.Where(one => one.IsOrphan)) CollectConflicting(orphan, pool, view);
        await VerifySignatures(open);
        var evicted = AddToPool(pool, [.. open], coins);
        formerRate.Count(atFormerRate);
        foreach (var accepted in open.Where(one => one.IsAccepted)) verified.Add(accepted.Transaction!, accepted.LabelledKeys);
        foreach (var refused in open.Where(one => one.IsOrphan || one.Verdict!.Outcome == SubmitOutcome.Conflict)) refused.Contest(pool);
        open.ForEach(TrackDisplaced);
        return evicted;
    }

    /// <summary>Removes and returns the transaction that needs an output which a block has spent or undone, and its descendants.</summary>
    public IReadOnlyCollection<PooledTransaction> RemoveSpender(TransactionPool pool, OutPoint output) =>
        pool.FindSpender(output) is { } spender ? Displace(_lost.Add(pool.Remove(spender.Id), output)) : [];

    /// <summary>Removes and returns the transactions with the claims of other transactions in blocks, and their descendants.</summary>
    public async Task<IReadOnlyCollection<PooledTransaction>> RemoveClaimants(TransactionPool pool, IReadOnlyList<ClaimRow> confirmed)
    {
        var inputs = await store.ReadCoins([.. confirmed.Select(claim => claim.FirstInput)]);
        var removed = new List<PooledTransaction>();
        foreach (var (claim, input) in confirmed.Zip(inputs))
        {
            if (input is { Coin.Address: var payer } && pool.FindClaimant(new PayerClaim(payer, claim.Name)) is { } rival)
                removed.AddRange(pool.Remove(rival.Id));
        }

        return Displace(removed);
    }

    /// <summary>Removes and returns the transactions that the signers at a tip have not signed, and their descendants.</summary>
    /// <param name="pool">The pool.</param>
    /// <param name="tip">The tip.</param>
    /// <param name="records">The first inputs of the new records, whose owners alone have changed; null if any address may have.</param>
    public async Task<IReadOnlyCollection<PooledTransaction>> RemoveUnsigned(TransactionPool pool, ChainTip tip, OutPoint[]? records)
    {
        // An input is missing only if a reorganisation has undone it meanwhile. Its owner is then unknown.
        var inputs = records is null ? null : await store.ReadCoins(records);
        var changed = inputs is null || inputs.Contains(null) ? null : inputs.Select(input => input!.Value.Coin.Address).ToHashSet();
        var affected = pool.BestFirst.Where(held => changed?.Overlaps(held.Signers.Owners) != false).ToList();
        var signers = await FindSigners(affected.SelectMany(held => held.Signers.Owners), tip);
        var unsigned = affected.FindAll(held => !held.Signers.Hold(held.Transaction, signers));
        return Displace([.. unsigned.SelectMany(held => pool.Remove(held.Id))]);
    }

    private Task<IReadOnlyDictionary<Hash256, SignerChange>> FindSigners(IEnumerable<Hash256> owners, ChainTip tip) =>
        store.FindSigners(network.Rules, owners, new BlockId(tip.Height, tip.Hash));

    private IReadOnlyCollection<PooledTransaction> Displace(IReadOnlyCollection<PooledTransaction> removed)
    {
        foreach (var one in removed) displaced.Add(new KeptTransaction(0, one.Id, one.Received, one.IsLocal, one.Transaction.Bytes));
        return removed;
    }

    /// <summary>Keeps a transaction that was accepted before, and that only a rival or a change of signers keeps out now.</summary>
    private void TrackDisplaced(CandidateTransaction candidate)
    {
        var (id, outcome) = (candidate.Transaction!.Id, candidate.Verdict!.Outcome);
        if (outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld) displaced.Release(id);
        else if (outcome == SubmitOutcome.Confirmed) displaced.Drop(id);
        else if (!candidate.IsNew
            && (outcome == SubmitOutcome.Conflict
                || candidate.Fault is Fault.AlreadySpent or Fault.MissingOutput or Fault.AlreadyClaimed or Fault.WrongSigners))
            displaced.Add(candidate.ToKept());
    }

    /// <summary>Checks rule 6 for one transaction, as if the rest of the batch were valid.</summary>
    /// <remarks>
    /// The amounts of invalid parents may be made up, but cannot overflow the fee: a TX has at most 990 inputs of at most 21 000 000 BLOOM.
    /// </remarks>
    private void CheckSpending(CandidateTransaction candidate, CoinView view, int nextHeight)
    {
        var violation = SpendingRules.Check(candidate.Transaction!, nextHeight, view, candidate.Signatures, out var fee);
        candidate.Fee = fee;
        if ((violation ?? SignerRules.CheckRecord(candidate.Transaction!)) is { } broken) candidate.Refuse(broken);
        else if (SignerRecord.IsIn(candidate.Transaction!) && !network.Rules.HasSigners(nextHeight))
            candidate.Refuse(new PoolRefusal(SubmitOutcome.NotRelayed, "it sets signers, and this network has not adopted that rule"));
    }

    /// <summary>Refuses the candidates whose claim a block has. That block can be newer than their inputs, and contain them.</summary>
    private async Task CheckClaims(List<CandidateTransaction> candidates, BatchCoins coins)
    {
        var find = coins.Find;
        foreach (var candidate in candidates.Where(one => one.IsOpen)) candidate.Claim = PayerClaim.Of(candidate.Transaction!, find);
        if (!coins.MayBeClaimed) return;
        var marked = candidates.FindAll(one => one.Claim is not null);
        if (marked.Count == 0) return;
        var places = await store.ReadClaims(marked.ConvertAll(one => one.Claim!));
        var late = marked.Zip(places).Where(one => one.Second is not null).ToList();
        if (late.Count == 0) return;
        var own = await store.ReadCoins(late.ConvertAll(one => new OutPoint(one.First.Transaction!.Id, 0)));
        foreach (var (index, (candidate, place)) in late.Index())
        {
            candidate.Refuse(SpendingRules.Repeated(candidate.Transaction!, candidate.Claim!));
            if (own[index] is { Coin.Height: var height }) candidate.Confirm(height);
            else candidate.Lose(place!.Value.Height);
        }
    }

    /// <summary>
    /// Refuses a valid transaction that spends an output of amount 0 (spec/payments 7). Blocks may contain it all the same.
    /// </summary>
    private void CheckInputs(CandidateTransaction candidate, BatchCoins coins)
    {
        if (network.Definition is null) return;
        var transaction = candidate.Transaction!;
        foreach (var (output, _) in transaction.Inputs)
        {
            if (coins.Find(output).Coin.Amount > 0) continue;
            candidate.Refuse(
                PoolRefusal.Of(SubmitOutcome.NotRelayed, $"it spends output {output.Index} of {output.TxId}, whose amount is 0"));
            return;
        }
    }

    /// <summary>Refuses new transactions below the fee rate. Returns those that pass only because they pay a former one.</summary>
    private async Task<List<CandidateTransaction>> CheckFees(List<CandidateTransaction> candidates, int nextHeight)
    {
        if (network.Definition is not { } definition || definition.FeeRateAt(nextHeight) is not { } rate) return [];
        var cheap = candidates.FindAll(one => one.IsOpen && one.IsNew && one.Fee < rate * (ulong)one.Transaction!.Bytes.Length);
        if (cheap.Count == 0) return [];
        var allowed = await formerRate.Select(cheap, definition, nextHeight);
        foreach (var candidate in cheap.Except(allowed))
        {
            var length = candidate.Transaction!.Bytes.Length;
            candidate.Refuse(PoolRefusal.Of(SubmitOutcome.FeeTooLow,
                $"it pays {candidate.Fee} units, and {length} bytes cost {rate * (ulong)length} at this network's fee rate of {rate}"));
        }

        return allowed;
    }

    /// <summary>Refuses all descendants of the refused transactions of the batch.</summary>
    /// <remarks>
    /// Without this, a peer could make up a parent and have this node verify the signatures of any number of children, at no cost to itself.
    /// </remarks>
    private static void RefuseDescendants(List<CandidateTransaction> candidates, BatchCoins coins)
    {
        if (candidates.TrueForAll(one => one.IsOpen)) return;
        var open = candidates.Where(one => one.IsOpen).CountBy(one => one.Transaction!.Id).ToDictionary();
        var refused = new Queue<Hash256>(candidates.Select(one => one.Transaction!.Id).Where(id => !open.ContainsKey(id)));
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
            if (!candidate.IsNew) _lost.Add(id, input);
            var path = _lost.Follow(input);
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
    private static void CollectConflicting(CandidateTransaction orphan, TransactionPool pool, CoinView view)
    {
        var inputs = orphan.Transaction!.Inputs;
        var owners = inputs.Select(input => view.Find(input.Spends))
            .Select(found => found.Status == CoinStatus.Missing ? (Hash256?)null : found.Coin.Address).ToArray();
        var conflicting = owners.Where((_, i) => pool.FindSpender(inputs[i].Spends) is { IsContested: false }).ToHashSet();
        orphan.Signatures.Clear();
        orphan.IsUnproved = SignerRules.Check(
            orphan.Transaction, Array.ConvertAll(owners, owner => conflicting.Contains(owner) ? owner : null), view.FindSigners,
            orphan.Signatures)
            is not null;
        if (orphan.IsUnproved) orphan.Signatures.Clear();
    }

    private async Task VerifySignatures(List<CandidateTransaction> open)
    {
        var unverified = open.FindAll(one => (one.IsOpen || one.IsOrphan) && one.Signatures.Count > 0
            && !(one.IsVerified && one.LabelledKeys.Length == 0) && (one.IsNew || !verified.Contains(one.Transaction!, one.LabelledKeys)));
        if (unverified.Count == 0) return;
        var invalid = await signatures.FindInvalid(unverified.ConvertAll(one => one.Signatures));
        foreach (var (index, candidate) in unverified.Index())
        {
            if (invalid[index] >= 0) candidate.Refuse(candidate.Signatures[invalid[index]].ToViolation());
        }
    }

    /// <summary>
    /// Adds the open candidates to the pool. Repeats until a pass adds nothing, because a child can precede its parent in the batch.
    /// </summary>
    private List<PooledTransaction> AddToPool(TransactionPool pool, List<CandidateTransaction> open, BatchCoins coins)
    {
        var evicted = new List<PooledTransaction>();
        for (var added = -1; added != 0;)
        {
            open.RemoveAll(candidate => !candidate.IsOpen);
            added = open.Count(candidate => !coins.NeedsBatch(candidate.Transaction!) && TryAdd(candidate, pool, coins, evicted));
        }

        foreach (var candidate in open.Where(one => one.IsOpen)) candidate.Refuse(MissingParent(candidate, coins));
        return evicted;
    }

    private bool TryAdd(CandidateTransaction candidate, TransactionPool pool, BatchCoins coins, List<PooledTransaction> evicted)
    {
        if (!candidate.IsOpen) return false;

        // An earlier transaction of the batch can have evicted or replaced a parent.
        if (evicted.Count > 0 && coins.FindUnusable(candidate.Transaction!) is { } lost)
        {
            candidate.Refuse(new RuleViolation(
                Fault.MissingOutput, $"{candidate.Transaction!.Id} spends output {lost.Index} of {lost.TxId}, which was evicted"));
            return false;
        }

        var entry = new PooledTransaction(candidate.Transaction!, candidate.Fee, candidate.Received, candidate.IsLocal)
        {
            Claim = candidate.Claim,
            IsContested = candidate.IsContested,
            Signers = VerifiedSigners.Of(coins.FindOwners(candidate.Transaction!), candidate.LabelledKeys),
            ValidFrom = Math.Max(
                coins.FindLowestHeight(candidate.Transaction!),
                SignerRecord.IsIn(candidate.Transaction!) ? network.Definition?.SignersFrom ?? 0 : 0),
        };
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
