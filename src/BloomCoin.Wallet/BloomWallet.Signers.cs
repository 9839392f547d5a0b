using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Sharing;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet;

// Changes of an address's signers, and the drafts by which several people sign (spec/payments 8).
public sealed partial class BloomWallet
{
    /// <summary>Makes a new key the only signer of the wallet's address, and returns when that is final.</summary>
    /// <remarks>
    /// Store the new key first, and keep both until this call has returned. After any exception or a crash, call it again. This wallet
    /// can pay nothing afterwards, so open one with the new key. Any further signers lose their power too, because a thief may have added
    /// them. The old key still signs for other addresses that name it.
    /// </remarks>
    /// <param name="newKey">A key that was never used, and that names the wallet's address: see <see cref="PrivateKey.For"/>.</param>
    /// <param name="cancellation">Ends the wait, not the change.</param>
    /// <exception cref="ArgumentException">The new key names another address, or the wallet has not exactly one other key.</exception>
    /// <exception cref="PaymentException">
    /// The network lacks the rule, the address has no coin, the old key cannot sign alone or is a node's, or the new key was used before.
    /// </exception>
    /// <exception cref="SignerException">The agent of one of the keys has failed.</exception>
    public Task Rekey(PrivateKey newKey, CancellationToken cancellation = default) =>
        Rekey(newKey, isGenerated: false, _ => Task.CompletedTask, cancellation);

    /// <summary>Gives the address other signers, and returns when that is final. After any exception or a crash, call it again.</summary>
    /// <param name="signers">All future signers.</param>
    /// <param name="newKeys">
    /// Every key that the change adds, and at least as many as the new threshold. These sign first, so that no mistake locks the address.
    /// </param>
    /// <param name="cancellation">Ends the wait, not the change.</param>
    /// <exception cref="ArgumentException">There are too few of the new keys, or a signer is no public key.</exception>
    /// <exception cref="PaymentException">
    /// The network lacks the rule, the coins or the keys are too few, or a signer is an address with other signers.
    /// </exception>
    /// <exception cref="SignerException">The agent of one of the keys has failed.</exception>
    public async Task ChangeSigners(SignerSet signers, IEnumerable<PrivateKey> newKeys, CancellationToken cancellation = default)
    {
        if (await PlanChange(Keyring.Validate(signers), keys => keys.FindAddress(signers), cancellation) is not { } plan) return;
        new Keyring(_key.Address, [.. newKeys]).Prove(signers, plan.Present);
        await Change(plan, cancellation);
    }

    /// <summary>Returns the number of the address's next change of signers. See <see cref="OrderDraft.ChangeNumber"/>.</summary>
    /// <exception cref="NodeException">The node does not answer, or says that it is behind.</exception>
    public async Task<int> FindNextChange(CancellationToken cancellation = default)
    {
        var view = NewView(cancellation);
        return (await view.Rounds.Ask(() => FindNextChange(view))).Number;
    }

    /// <summary>Writes what an order still has to pay into a draft, for other signers. Needs no key, and sends nothing.</summary>
    /// <remarks>The draft names its coins. If another payment spends one of them, write the draft anew with the same id.</remarks>
    /// <returns>Null if the order is paid.</returns>
    /// <exception cref="PaymentException">The order cannot be paid, or the id is cancelled or has another order.</exception>
    public async Task<OrderDraft?> Draft(string id, WalletOrder order, CancellationToken cancellation = default) =>
        await (await OpenDraft(id, order, cancellation)).Pay(order);

    /// <summary>Writes the cancellation of an id into a draft; or that of its rest, if the id has ended and the rest is open.</summary>
    /// <returns>Null if the id is paid or cancelled already: <see cref="FindOrder"/> says which.</returns>
    /// <exception cref="PaymentException">The address cannot pay the fee.</exception>
    public async Task<OrderDraft?> DraftCancellation(string id, PaymentFee? fee = null, CancellationToken cancellation = default)
    {
        var last = (await FindSeries(id, cancellation)).LastId;
        return await (await OpenDraft(last, DraftContent.OwnOrder(_key.Address), cancellation)).Cancel(fee);
    }

    /// <summary>Writes a change of signers into a draft. Enough of the present and new signers sign it, and every added key.</summary>
    /// <returns>Null if the address has these signers.</returns>
    /// <exception cref="ArgumentException">A signer is no public key.</exception>
    /// <exception cref="PaymentException">
    /// The network lacks the rule, the address has too few coins, or a signer is an address with other signers.
    /// </exception>
    public async Task<OrderDraft?> DraftSigners(SignerSet signers, CancellationToken cancellation = default) =>
        await PlanChange(Keyring.Validate(signers), keys => keys.FindAddress(signers), cancellation) is { } plan
            ? await Draft(plan.Id, plan.Order, cancellation) ?? throw TakenByAnotherChange(plan.Id)
            : null;

    /// <summary>Submits a signed draft, and returns when its id is final. Needs no key, and may be repeated by anybody.</summary>
    /// <returns>For a cancellation, what <see cref="FindOrder"/> says afterwards. Otherwise <see cref="OrderState.Paid"/>.</returns>
    /// <exception cref="PaymentException">
    /// Signatures are missing, the draft must be written anew, the id is cancelled or has another order, or the node keeps failing.
    /// A change of signers is also refused while a lower number is free.
    /// </exception>
    /// <exception cref="NodeException">The node does not answer. This call has submitted nothing.</exception>
    public async Task<OrderStatus> Submit(OrderDraft draft, CancellationToken cancellation = default)
    {
        var view = await Begin(draft.Content.Order, cancellation);
        if (draft.Payer != _key.Address) throw new PaymentException($"the draft is for the address {draft.Payer}, not for {_key.Address}");
        if (Payer.Reads.Network is var (name, genesis) && genesis != $"{draft.Genesis}")
            throw new PaymentException($"the draft is for the network {draft.Genesis}, and the node is on {name}, which is {genesis}");

        if (draft.ChangeNumber is > 1 and var number) await RequireNextNumber(view, number);
        var run = new OrderRun(Payer, view, draft.Id, draft.Content.Order, draft: draft);
        if (draft.Cancels)
        {
            await run.Cancel();
            return await FindOrder(draft.Id, cancellation);
        }

        RequireRecord(await run.Pay(TimeSpan.MaxValue), draft.Id, draft.NewSigners);
        return run.Claims.Status!;
    }

    /// <param name="newKey">The new key.</param>
    /// <param name="isGenerated">Whether the new key was generated just now, so that it cannot have been used.</param>
    /// <param name="prepare">Gets the further signers that will lose their power. Runs after the checks, before anything is sent.</param>
    /// <param name="cancellation">Ends the wait.</param>
    internal async Task Rekey(PrivateKey newKey, bool isGenerated, Func<Hash256[], Task> prepare, CancellationToken cancellation)
    {
        if (newKey.Address != _key.Address) throw new ArgumentException($"the key must name the address {_key.Address}", nameof(newKey));
        if (_key.Keys is not [var old] || old.PublicKey == newKey.PublicKey)
            throw new ArgumentException("the wallet must have one key, and the new one must differ", nameof(newKey));

        newKey.Probe();
        var plan = await PlanChange(
            SignerSet.Of(newKey.PublicKey), keys => keys.FindRekeyFault(old.PublicKey, newKey.PublicKey, isGenerated), cancellation);
        if (plan is { Present: { Threshold: > 1 } shared } && shared.Keys.Contains(old.PublicKey))
            throw new PaymentException($"{_key.Address} needs the signatures of {shared}: use bloom signers") { LacksSigners = true };
        if (plan is not null && await Estimate(plan.Id, plan.Order, cancellation) is { Refusal: { } refusal, MissingAmount: var missing })
            throw new PaymentException(refusal) { LacksSigners = !plan.Present.Keys.Contains(old.PublicKey), MissingAmount = missing };
        await prepare([.. plan?.Present.Keys.Except([old.PublicKey]) ?? []]);
        if (plan is not null) await Change(plan, cancellation);
    }

    private static PaymentException TakenByAnotherChange(string id) =>
        new($"another change has taken the id {id}, so this one can never be made: see bloom balance, and begin anew if it is still wanted")
        {
            Failure = PaymentFailure.OtherOrder,
            NeedsNewDraft = true,
        };

    /// <summary>Compares the record, because all changes pay the same unit, and so have the same digest.</summary>
    private static void RequireRecord(Payout payout, string id, SignerSet? signers)
    {
        if (signers?.Equals(SignerRecord.Read(payout.Parts[0].Transaction)) == false) throw TakenByAnotherChange(id);
    }

    private async Task Change(ChangePlan plan, CancellationToken cancellation) =>
        RequireRecord(await Send(plan.Id, plan.Order, Timeout.InfiniteTimeSpan, cancellation), plan.Id, plan.Order.NewSigners);

    /// <summary>Returns the first number whose id has no final claim, and whether it has a pending one.</summary>
    private static async Task<(int Number, bool IsPending)> FindNextChange(NodeView view)
    {
        for (var first = 1; ;)
        {
            var numbers = Enumerable.Range(first, Math.Min(4 * first, SharedReads.MaxNames));
            var claims = await view.FindClaims([.. numbers.Select(at => Marks.NameOf(ReservedIds.OfChange(at), 0))]);
            if (Array.FindIndex(claims, claim => claim?.IsFinal != true) is >= 0 and var free)
                return (first + free, claims[free] is not null);
            first += claims.Length;
        }
    }

    /// <summary>Refuses a change that has no claim and skips a number. A change that was signed for that number could undo it.</summary>
    private static Task<bool> RequireNextNumber(NodeView view, int number) => view.Rounds.Repeat(async () =>
    {
        if (await HasClaim(view, number)) return Outcome.Done;
        var (free, _) = await FindNextChange(view);
        if (free >= number) return Outcome.Done;
        if (await HasClaim(view, free))
            return view.Rounds.End(Next.WaitFor($"{ReservedIds.OfChange(free)} has a transaction that is not final"));
        return !view.Rounds.AsksAll ? Outcome.Doubtful : throw new PaymentException(
            $"this is change {number}, but the number {free} is still free, and a change that was signed for it could undo this one: "
            + $"write the draft anew into a new file, and cancel the id {ReservedIds.OfChange(number)} after that change is final, "
            + "because the signatures of this draft stay valid")
        {
            NeedsNewDraft = true,
        };
    });

    private static async Task<bool> HasClaim(NodeView view, int change)
    {
        var claims = new OrderClaims(ReservedIds.OfChange(change));
        await view.LookUp(claims);
        return claims[0] is not null;
    }

    /// <summary>Returns the order that changes the signers; null as soon as it is final that they need no change.</summary>
    /// <param name="next">The future signers.</param>
    /// <param name="findFault">Returns what speaks against their keys; null if nothing does.</param>
    /// <param name="cancellation">Ends the wait.</param>
    private async Task<ChangePlan?> PlanChange(SignerSet next, Func<NewKeys, Task<string?>> findFault, CancellationToken cancellation)
    {
        var view = NewView(cancellation);
        ChangePlan? plan = null;
        var final = 0;
        await view.Rounds.Repeat(async () =>
        {
            // The number is read first. If a change comes between the two answers, the chain refuses the number.
            var (number, isPending) = await FindNextChange(view);
            var funds = await view.AskCurrent(() => _node.GetFunds(_key.Address, [UInt128.Zero], cancellation));
            if (isPending || funds.PendingSigners is not null)
            {
                view.Rounds.Note($"{Keyring.SignersChange}: waiting until a block decides");
                return Outcome.Waiting;
            }

            var (keys, since) = (new NewKeys(_node, _key.Address, funds, cancellation), funds.Signers?.Height ?? 0);
            if (!next.Equals(keys.Present))
            {
                if (funds.CanSetSigners != true) throw new PaymentException(Keyring.LacksRule);
                if (await findFault(keys) is { } fault) throw new PaymentException(fault);
                plan = new(ReservedIds.OfChange(number), DraftContent.OwnOrder(_key.Address, next), keys.Present);
                return Outcome.Done;
            }

            // The signers are read again after their block is final, because that may be another block of the same height.
            if (since <= final) return Outcome.Done;
            if (!await _node.IsFinal(since, cancellation)) return Outcome.Waiting;
            final = since;
            return Outcome.Advanced;
        });
        return plan;
    }

    private async Task<DraftWriter> OpenDraft(string id, WalletOrder order, CancellationToken cancellation)
    {
        var (plain, view) = (Marks.Normalise(id), await Begin(order, cancellation));
        return (await OpenJournal(id, order: null, cancellation))?.Parts.Any() == true
            ? throw new PaymentException($"the journal has a payment for {plain}, which no draft can continue")
            : new DraftWriter(Payer, view, plain);
    }

    private sealed record ChangePlan(string Id, WalletOrder Order, SignerSet Present);
}
