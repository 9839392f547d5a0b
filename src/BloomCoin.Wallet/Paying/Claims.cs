using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Wallet.Paying;

/// <summary>Looks names up among the claims of a payer (spec/payments 4). Thread-safe.</summary>
internal sealed class Claims(IWalletNode node, Hash256 payer)
{
    /// <summary>The most names of one look-up. The request has one more, for a record of a predecessor.</summary>
    public const int MaxNames = Mark.MaxLookedUp - 1;

    /// <summary>The most names of a look-up that may share a request: that of one part, and the record's.</summary>
    private const int FewNames = 2;

    private readonly Predecessors _predecessors = new(node, payer);
    private readonly SharedWaits _waits = new();

    private readonly Gathering<UInt128[], IReadOnlyList<ClaimFacts>> _lookUps = new(
        Mark.MaxLookedUp / FewNames,
        (names, cancellation) => node.FindClaims(payer, names, cancellation),
        async all =>
            [.. Enumerable.Repeat(await node.FindClaims(payer, [.. all.SelectMany(names => names).Distinct()], default), all.Length)]);

    /// <summary>Returns the claim of each name, from one node; null for a name that has none.</summary>
    public async Task<NodeAnswer<Claim?[]>> Find(UInt128[] names, Rounds rounds, CancellationToken cancellation)
    {
        var (answer, claims) = await _predecessors.LookUp(
            names, all => all.Length <= FewNames ? _lookUps.Ask(all, cancellation) : node.FindClaims(payer, all, cancellation),
            found => found.Value, rounds, cancellation);
        return new(claims, answer.WhyBehind);
    }

    /// <summary>Waits a moment for the transaction that claims a name, and returns its block if it is final by then.</summary>
    public Task<BlockPlaceFacts?> AwaitFinal(Hash256 txid, UInt128 name, Rounds rounds, CancellationToken cancellation) =>
        _waits.AwaitFinal(txid, async () => (await rounds.AskAny(() => Find([name], rounds, cancellation))).Value[0], rounds, cancellation);

    /// <summary>Returns the payer's funds, and the claims of some names from the same answer.</summary>
    public Task<(NodeAnswer<AvailableFacts> Funds, Claim?[] Claims)> FindWithFunds(
        UInt128[] names, Rounds rounds, CancellationToken cancellation) =>
        _predecessors.LookUp(names, all => node.GetFunds(payer, all, cancellation), funds => funds.Value.Claims, rounds, cancellation);

    /// <summary>Returns a claim with its transaction.</summary>
    public Task<Claim> Read(Claim claim, Rounds rounds, CancellationToken cancellation) => claim.Read(node, rounds, cancellation);
}

/// <summary>The transaction that has a name.</summary>
/// <param name="Payer">The owner of its first input.</param>
/// <param name="Txid">Its id.</param>
/// <param name="Digest">The digest in its mark.</param>
/// <param name="Block">Its block; null if it is pending.</param>
internal sealed record Claim(Hash256 Payer, Hash256 Txid, UInt128 Digest, BlockPlaceFacts? Block)
{
    /// <summary>Its fee in units, if the node has said it.</summary>
    public ulong? Fee { get; init; }

    /// <summary>The transaction itself; null until it is read.</summary>
    public Transaction? Transaction { get; init; }

    public bool IsFinal => Block?.IsFinal() == true;

    public bool IsCancellation => Digest == Marks.Cancelled;

    /// <summary>Returns the claim of a name in an answer about a payer; null if it has none.</summary>
    public static Claim? Of(Hash256 payer, IReadOnlyList<ClaimFacts>? claims, UInt128 name)
    {
        var text = Mark.ToText(name);
        return (claims ?? throw NodeException.LacksLookUp()).FirstOrDefault(claim => claim.Name == text) is not { } facts ? null
            : Mark.TryParseHalf(facts.Digest, out var digest) && Hash256.TryParse(facts.Txid, out var txid)
                ? new Claim(payer, txid, digest, facts.Block) { Fee = facts.Fee }
                : throw new NodeException($"the node returned an invalid claim: {facts.Txid}");
    }

    /// <summary>Returns every output with an amount as a payee, the change included.</summary>
    public static IEnumerable<Payee> ReadOutputs(Transaction transaction) => transaction.Outputs
        .Zip(PaymentReference.ReadAll(transaction.Outputs), (output, reference) => new Payee(output.Address, output.Amount, reference))
        .Where(payee => payee.Amount > 0);

    /// <summary>Returns the claim with its transaction.</summary>
    public async Task<Claim> Read(IWalletNode node, Rounds rounds, CancellationToken cancellation) => this with
    {
        Transaction = await rounds.AskAny(async () =>
            await node.Read(Txid, cancellation) ?? throw NodeException.Lag($"the node lacks transaction {Txid}")),
    };

    /// <summary>Returns whom the transaction pays. The last outputs are change if they pay the payer without a reference.</summary>
    public List<Payee> ReadPayees()
    {
        List<Payee> paid = IsCancellation ? [] : [.. ReadOutputs(Transaction!)];
        while (paid is [_, .., { Reference: null } last] && last.Address == Payer) paid.RemoveAt(paid.Count - 1);
        return paid;
    }

    /// <summary>Returns whether the transaction pays a part. The digest alone proves nothing, because no node checks it.</summary>
    public bool Pays(OrderPart part, bool paysAll) => Digest == part.Mark.Digest && (paysAll
        ? Transaction!.Outputs[1].Address == part.Payees[0].Address
        : part.Payees.SelectMany(payee => payee.ToOutputs()).ToList() is var due
            && Transaction!.Outputs.Skip(1).Take(due.Count).SequenceEqual(due));
}
