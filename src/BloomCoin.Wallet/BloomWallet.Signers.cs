using System.Buffers.Binary;
using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet;

// Changes of an address's signers, and the drafts by which several people sign (spec/payments 8).
public sealed partial class BloomWallet
{
    /// <summary>Replaces the wallet's key among the signers of its address, and returns when that is final.</summary>
    /// <remarks>
    /// Store the new key first, and keep both until this call has returned. After any exception or a crash, call it again. This wallet
    /// can pay nothing afterwards, so open one with the new key.
    /// </remarks>
    /// <param name="newKey">The new key, which names the wallet's address: see <see cref="PrivateKey.For"/>.</param>
    /// <param name="cancellation">Ends the wait, not the change.</param>
    /// <exception cref="ArgumentException">The new key names another address, or the wallet has not exactly one other key.</exception>
    /// <exception cref="PaymentException">The network lacks the rule, the address has no coin, or its key cannot sign alone.</exception>
    /// <exception cref="SignerException">The external signer of one of the keys has failed.</exception>
    public Task Rekey(PrivateKey newKey, CancellationToken cancellation = default) => Rekey(newKey, () => { }, cancellation);

    /// <summary>Gives the address other signers, and returns when that is final. After any exception or a crash, call it again.</summary>
    /// <param name="signers">All future signers.</param>
    /// <param name="newKeys">As many of their keys as their threshold. These sign first, so that no mistake locks the address.</param>
    /// <param name="cancellation">Ends the wait, not the change.</param>
    /// <exception cref="ArgumentException">There are too few of the new keys, or a signer is no public key.</exception>
    /// <exception cref="PaymentException">The network lacks the rule, or the coins or the keys are too few.</exception>
    /// <exception cref="SignerException">The external signer of one of the keys has failed.</exception>
    public async Task ChangeSigners(SignerSet signers, IEnumerable<PrivateKey> newKeys, CancellationToken cancellation = default)
    {
        new Keyring(_key.Address, [.. newKeys]).Prove(Keyring.Validate(signers));
        if (await PlanChange(_ => signers, cancellation) is var (id, order)) await Change(id, order, cancellation);
    }

    /// <summary>Writes what an order still has to pay into a draft, for other signers. Needs no key, and sends nothing.</summary>
    /// <remarks>The draft names its coins. If another payment spends one of them, write the draft anew with the same id.</remarks>
    /// <returns>Null if the order is paid.</returns>
    /// <exception cref="PaymentException">The order cannot be paid, or the id is cancelled or has another order.</exception>
    public async Task<OrderDraft?> Draft(string id, WalletOrder order, CancellationToken cancellation = default) =>
        await (await OpenDraft(id, order, cancellation)).Pay(order);

    /// <summary>Writes the cancellation of an id into a draft.</summary>
    /// <returns>Null if the id is paid or cancelled already: <see cref="FindOrder"/> says which.</returns>
    /// <exception cref="PaymentException">The address cannot pay the fee.</exception>
    public async Task<OrderDraft?> DraftCancellation(string id, PaymentFee? fee = null, CancellationToken cancellation = default) =>
        await (await OpenDraft(id, DraftContent.OwnOrder(_key.Address), cancellation)).Cancel(fee);

    /// <summary>Writes a change of the address's signers into a draft, which enough of the present and of the new ones must sign.</summary>
    /// <returns>Null if the address has these signers.</returns>
    /// <exception cref="ArgumentException">A signer is no public key.</exception>
    /// <exception cref="PaymentException">The network lacks the rule, or the address has too few coins.</exception>
    public async Task<OrderDraft?> DraftSigners(SignerSet signers, CancellationToken cancellation = default) =>
        await PlanChange(_ => Keyring.Validate(signers), cancellation) is var (id, order) ? await Draft(id, order, cancellation) : null;

    /// <summary>Submits a signed draft, and returns when its id is final. Needs no key, and may be repeated by anybody.</summary>
    /// <returns>For a cancellation, whether it has come in time. Any other result is <see cref="OrderState.Paid"/>.</returns>
    /// <exception cref="PaymentException">
    /// Signatures are missing, the draft must be written anew, the id is cancelled or has another order, or the node keeps failing.
    /// </exception>
    /// <exception cref="NodeException">The node does not answer. This call has submitted nothing.</exception>
    public async Task<OrderStatus> Submit(OrderDraft draft, CancellationToken cancellation = default)
    {
        var rounds = NewRounds(TimeSpan.MaxValue);
        await CheckNetwork(draft.Content.Order, rounds, cancellation);
        if (draft.Payer != _key.Address) throw new PaymentException($"the draft is for the address {draft.Payer}, not for {_key.Address}");
        if (Payer.Network is var (name, genesis) && genesis != $"{draft.Genesis}")
            throw new PaymentException($"the draft is for the network {draft.Genesis}, and the node is on {name}, which is {genesis}");

        var sender = new DraftSender(Payer, draft, rounds, cancellation);
        var run = new PaymentRun(Payer, draft.Id, draft.Content.Order, journaled: null, rounds, cancellation, sender);
        if (draft.Cancels) return await run.Cancel();
        RequireRecord(await run.Pay(TimeSpan.MaxValue), draft.NewSigners);
        return run.Status!;
    }

    /// <param name="newKey">The new key.</param>
    /// <param name="store">Stores the new key. It is called after the checks, and before the change is sent.</param>
    /// <param name="cancellation">Ends the wait.</param>
    internal async Task Rekey(PrivateKey newKey, Action store, CancellationToken cancellation)
    {
        if (newKey.Address != _key.Address) throw new ArgumentException($"the key must name the address {_key.Address}", nameof(newKey));
        if (_key.Keys is not [var old] || old.PublicKey == newKey.PublicKey)
            throw new ArgumentException("the wallet must have one key, and the new one must differ", nameof(newKey));

        newKey.Probe();
        var plan = await PlanChange(Replace, cancellation);
        if (plan is var (planned, change) && await Estimate(planned, change, cancellation) is { Refusal: { } refusal })
            throw new PaymentException(refusal);
        store();
        if (plan is var (id, order)) await Change(id, order, cancellation);

        // If neither key signs, the refusal comes from the attempt to sign.
        SignerSet Replace(SignerSet present) => SignerSet.TryCreate(
            present.Threshold, [.. present.Keys.Where(key => key != old.PublicKey).Union([newKey.PublicKey])], out var next, out _)
                ? next
                : SignerSet.Of(newKey.PublicKey);
    }

    /// <summary>Refuses the payment of one unit that somebody has made under the id of a change, without its record.</summary>
    private static void RequireRecord(Payout payout, SignerSet? signers)
    {
        if (signers?.Equals(SignerRecord.Read(payout.Parts[0].Transaction)) == false)
            throw new PaymentException("this change's id has another order: use other keys") { Failure = PaymentFailure.OtherOrder };
    }

    private async Task Change(string id, WalletOrder order, CancellationToken cancellation) =>
        RequireRecord(await Send(id, order, Timeout.InfiniteTimeSpan, cancellation), order.NewSigners);

    /// <summary>Returns the order that changes the signers; null as soon as it is final that they need no change.</summary>
    private async Task<(string Id, WalletOrder Order)?> PlanChange(Func<SignerSet, SignerSet> change, CancellationToken cancellation)
    {
        var rounds = NewRounds(TimeSpan.MaxValue);
        (string, WalletOrder)? plan = null;
        var final = 0;
        await rounds.Repeat(async () =>
        {
            var (funds, whyBehind) =
                (await rounds.AskEach(() => _node.GetFunds(_key.Address, [UInt128.Zero], cancellation), _ => false))[^1];
            if (whyBehind is not null) throw new NodeException(whyBehind);
            var (present, since) = (Keyring.ReadSigners(funds.Signers, _key.Address), funds.Signers?.Height ?? 0);
            var next = change(present);
            if (!next.Equals(present))
            {
                if (funds.CanSetSigners != true) throw new PaymentException(Keyring.LacksRule);
                var height = new byte[sizeof(int)];
                BinaryPrimitives.WriteInt32LittleEndian(height, since);
                var id = $"signers-{Convert.ToHexStringLower(SHA256.HashData([.. height, .. next.ToBytes()]), 0, Mark.HalfLength)}";
                plan = (id, DraftContent.OwnOrder(_key.Address, next));
                return Outcome.Done;
            }

            // The signers are read again after their block is final, because that may be another block of the same height.
            if (funds.PendingSigners is null && since <= final) return Outcome.Done;
            if (funds.PendingSigners is not null || !await _node.IsFinal(since, cancellation)) return Outcome.Waiting;
            final = since;
            return Outcome.Advanced;
        }, cancellation);
        return plan;
    }

    private async Task<DraftWriter> OpenDraft(string id, WalletOrder order, CancellationToken cancellation)
    {
        var (plain, rounds) = (Marks.Normalise(id), NewRounds(TimeSpan.MaxValue));
        await CheckNetwork(order, rounds, cancellation);
        return (await OpenJournal(id, order: null, cancellation))?.Parts.Any() == true
            ? throw new PaymentException($"the journal has a payment for {plain}, which no draft can continue")
            : new DraftWriter(Payer, plain, rounds, cancellation);
    }
}
