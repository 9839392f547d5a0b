using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Signing;

/// <summary>Submits the transactions of a signed draft. It signs nothing, so any number of programs may submit one draft.</summary>
internal sealed class DraftSender(Payer payer, OrderDraft draft, Rounds rounds, CancellationToken cancellation) : ISender
{
    private readonly List<DraftStep> _steps = draft.Content.Steps;

    /// <summary>The position of each part's transaction among the steps, by the part's name.</summary>
    private readonly Dictionary<UInt128, int> _positions = draft.Content.Steps.Index().Where(step => step.Item.Part is not null)
        .ToDictionary(step => draft.Content.Parts[step.Item.Part!.Value].Mark.Name, step => step.Index);

    /// <summary>Why the transactions that are in no block can never be; null while they can.</summary>
    private string? _whyStale;

    public UInt128 JoinFee => 0;

    public string Obstacle { get; private set; } = "";

    public Hash256? Undecided { get; private set; }

    public ulong? FindFee(Hash256 txid) => null;

    /// <remarks>The fees of a draft are signed.</remarks>
    public Task<Claim?> Replace(OrderPart part, Claim pending, PaymentFee fee) => Task.FromResult<Claim?>(null);

    public void Close(UInt128 name, Claim claim)
    {
        if (!_positions.TryGetValue(name, out var at)) return;
        if (_steps[at].Transaction.Id == Undecided) Undecided = null;
        if (_steps[at].Transaction.Id != claim.Txid) _whyStale = "another transaction has paid a part of this order";
    }

    public async Task<(Claim? Claim, Outcome Otherwise)> Send(IReadOnlyList<OrderPart> parts, Hash256? follows)
    {
        var mark = parts[0].Mark;
        var answers = await rounds.AskEach(async () =>
        {
            var (answer, claims) = await payer.Claims.FindWithFunds([mark.Name], rounds, cancellation);
            return new NodeAnswer<(AvailableFacts Funds, Claim? Claim)>((answer.Value, claims[0]), answer.WhyBehind);
        }, found => found.Claim is { IsFinal: true });
        if (answers.TrueForAll(answer => answer.Value.Claim is not null)) return (answers[^1].Value.Claim, Outcome.Waiting);

        if (!_positions.TryGetValue(mark.Name, out var last) && draft.Content.Parts.Exists(part => part.Mark.Name == mark.Name))
            throw NodeException.Lag($"the node lacks the parts of {draft.Id} that were paid before this draft");
        var funds = answers.MaxBy(answer => answer.Value.Funds.Height).Value.Funds;
        if (FindRefusal(funds, mark.Name) is { } refusal)
        {
            // The parts before come first, and another node may know more.
            if (follows is not null) return (null, Outcome.Waiting);
            if (rounds.AsksAll) throw refusal;
            rounds.AskAll();
            return (null, Outcome.Advanced);
        }

        if (funds.PendingSigners is not null) return (null, Wait(Keyring.SignersChange));
        var first = last == 0 ? 0 : _steps.FindLastIndex(last - 1, step => step.Part is not null) + 1;
        if (follows is not null && (first == 0 || follows != _steps[first - 1].Transaction.Id)) return (null, Outcome.Waiting);
        return await Submit(first, last, mark);
    }

    private PaymentException? FindRefusal(AvailableFacts funds, UInt128 name)
    {
        var stale = !_positions.ContainsKey(name) ? "a further part of the order has been paid meanwhile"
            : !Keyring.ReadSigners(funds.Signers, draft.Payer).Equals(draft.Signers) ? $"the signers of {draft.Payer} have changed"
            : _whyStale;
        var advice = draft.NewSigners is null ? " with the same id, which pays nobody twice"
            : $", and cancel the id {draft.Id} unless the new draft has it too, because its signatures stay valid";
        return stale is not null
            ? new($"{stale}: write the draft anew into a new file{advice}") { NeedsNewDraft = true, Undecided = Undecided }
            : draft.Missing is { } missing
                ? new($"the draft must be signed by {missing}: pass it on for bloom sign") { LacksSigners = true }
            : draft.NewSigners is not null && funds.CanSetSigners != true ? new(Keyring.LacksRule)
            : null;
    }

    /// <summary>Submits the transaction of a part, after the joins before it.</summary>
    private async Task<(Claim? Claim, Outcome Otherwise)> Submit(int first, int last, Mark mark)
    {
        await payer.Node.CheckRightToPay(cancellation);
        (Undecided, rounds.IsPatient) = (_steps[last].Transaction.Id, true);
        try
        {
            foreach (var signed in Enumerable.Range(first, last - first + 1).Select(draft.Attach))
                await rounds.AskEach(() => payer.Node.Submit(signed, cancellation), _ => false);
            rounds.NoteProgress();
            var claim = new Claim(draft.Payer, Undecided.Value, mark.Digest, Block: null) { Transaction = draft.Attach(last) };
            return (claim, Outcome.Waiting);
        }
        catch (NodeException refusal) when (refusal.IsForGood)
        {
            // The next look-up tells whether the rival is this very order.
            (_whyStale, Undecided) = ("a coin of this draft has been spent otherwise", null);
            return (null, Outcome.Advanced);
        }
        catch (NodeException refusal)
            when (refusal is { Outcome: NodeException.Conflict or NodeException.NotRelayed } or { Rival: not null })
        {
            return (null, Wait(refusal.Outcome == NodeException.NotRelayed ? "too many payments are pending" : "a rival spends its coins"));
        }
    }

    private Outcome Wait(string obstacle)
    {
        rounds.Note($"{Obstacle = obstacle}: waiting for the next block");
        return Outcome.Waiting;
    }
}
