using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Looks names up among the claims of a key, and of the keys that it succeeds (spec/payments 4). Thread-safe.</summary>
/// <remarks>Each request also asks for the next record of a predecessor, so a node that shows a moved coin shows its record.</remarks>
internal sealed class Claims(IWalletNode node, Hash256 payer)
{
    /// <summary>The most earlier keys whose claims count.</summary>
    private const int MaxKeys = 16;

    /// <summary>The names of the records. Each key has its own, so these are not looked up among the claims of earlier keys.</summary>
    private static readonly UInt128[] RecordNames =
        [.. Enumerable.Range(1, MaxKeys + 1).Select(number => Marks.NameOf(Marks.PredecessorId(number), 0))];

    private readonly Lock _lock = new();

    /// <summary>The payer comes first. The array is replaced, never changed.</summary>
    private volatile Key[] _keys = [new(payer, Since: 0, Records: [])];

    /// <summary>The number of keys whose claims count. A name that was looked up while there were fewer must be looked up again.</summary>
    public int Keys => _keys.Length;

    /// <summary>Returns the claim of a name; null if no key has one.</summary>
    public async Task<NodeAnswer<Claim?>> Find(UInt128 name, CancellationToken cancellation)
    {
        var answer = await node.FindClaims(payer, NamesFor(0, name), cancellation);
        var (claim, whyBehind) = (await Read(0, name, answer.Value, cancellation), answer.WhyBehind);
        for (var at = 1; claim is null && at < Keys && !RecordNames.Contains(name); at++)
        {
            var (funds, _) = await node.GetFunds(_keys[at].Address, NamesFor(at, name), cancellation);
            claim = await Read(at, name, funds.Claims, cancellation);
            if (claim is null && funds.Height < _keys[at].Since)
                throw NodeException.Lag("the node lacks the last blocks of an earlier key");
        }

        return new(claim, whyBehind);
    }

    /// <summary>Returns the payer's funds, and the claim of a name from the same answer.</summary>
    public async Task<(NodeAnswer<AvailableFacts> Funds, Claim? Claim)> FindWithFunds(UInt128 name, CancellationToken cancellation)
    {
        var funds = await node.GetFunds(payer, NamesFor(0, name), cancellation);
        return (funds, await Read(0, name, funds.Value.Claims, cancellation));
    }

    /// <summary>Returns the transaction that has a claim.</summary>
    public async Task<Transaction> Read(Claim claim, CancellationToken cancellation) =>
        await node.Read(claim.Txid, cancellation) ?? throw NodeException.Lag($"the node lacks transaction {claim.Txid}");

    /// <summary>Returns the number of the payer's record of a key, or else the first free number.</summary>
    public int NumberFor(Hash256 earlier) => _keys[0].Records is var records && records.IndexOf(earlier) is >= 0 and var at
        ? at + 1
        : records.Length + 1;

    private static Claim? Pick(IReadOnlyList<ClaimFacts> claims, UInt128 name) =>
        claims.FirstOrDefault(claim => claim.Name == Mark.ToText(name)) is not { } facts ? null
        : Mark.TryParseHalf(facts.Digest, out var digest) && Hash256.TryParse(facts.Txid, out var txid)
            ? new Claim(txid, digest, facts.Block) { Fee = facts.Fee }
            : throw new NodeException($"the node returned an invalid claim: {facts.Txid}");

    private UInt128[] NamesFor(int at, UInt128 name) => [.. ((UInt128[])[name, RecordNames[_keys[at].Records.Length]]).Distinct()];

    /// <summary>Returns the claim of a name in an answer about a key. A new record fails the round, because more may follow it.</summary>
    private async Task<Claim?> Read(int at, UInt128 name, IReadOnlyList<ClaimFacts>? claims, CancellationToken cancellation)
    {
        if (claims is null) throw NodeException.LacksLookUp();
        var known = _keys[at].Records.Length;
        if (Pick(claims, name) is { } claim) return claim;
        if (Pick(claims, RecordNames[known]) is not { } record)
            return claims.Count == 0 ? null : throw NodeException.Lag("another call has just found an earlier key");

        var earlier = (await Read(record, cancellation)).Outputs[1].Address;
        lock (_lock)
        {
            if (_keys[at].Records.Length == known)
            {
                if (_keys.Sum(key => key.Records.Length) == MaxKeys) throw new PaymentException($"the key succeeds over {MaxKeys} keys");
                Key[] keys = [.. _keys.Append(new(earlier, record.Block?.Height ?? 0, Records: [])).DistinctBy(key => key.Address)];
                keys[at] = keys[at] with { Records = [.. keys[at].Records, earlier] };
                _keys = keys;
            }
        }

        throw NodeException.Lag($"the ids of the earlier key {earlier} count too");
    }

    /// <param name="Address">The address.</param>
    /// <param name="Since">The height of the block that has recorded it. A node below that height may lack its claims.</param>
    /// <param name="Records">Its own predecessors, as far as they are known.</param>
    private sealed record Key(Hash256 Address, int Since, Hash256[] Records);
}

/// <summary>The transaction that has a name.</summary>
/// <param name="Txid">Its id.</param>
/// <param name="Digest">The digest in its mark.</param>
/// <param name="Block">Its block; null if it is pending.</param>
internal sealed record Claim(Hash256 Txid, UInt128 Digest, BlockPlaceFacts? Block)
{
    /// <summary>Its fee in units, if the node has said it.</summary>
    public ulong? Fee { get; init; }

    public bool IsFinal => Block?.IsFinal() == true;
}
