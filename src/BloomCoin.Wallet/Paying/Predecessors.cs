using System.Collections.Concurrent;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>
/// Reads the records of succession on the chain, by which the claims of earlier keys count for a payer (spec/payments 4).
/// </summary>
/// <remarks>
/// No wallet writes such a record. Each look-up also asks for the payer's next record, so a node that shows the coins of an earlier key
/// shows its record too. A record counts only below the height of the rule of signers, because a thief can leave one before the key is
/// replaced. Thread-safe.
/// </remarks>
internal sealed class Predecessors(IWalletNode node, Hash256 payer)
{
    /// <summary>Within how many blocks after a record the coins must have moved.</summary>
    private const int MoveWithin = 1000;

    /// <summary>The earlier keys whose last block can no longer change, by the txids of their records; null for a false record.</summary>
    private readonly ConcurrentDictionary<Hash256, EarlierKey?> _settled = [];

    /// <summary>The payer's final records. The array is replaced by a longer one, never changed.</summary>
    private Claim[] _records = [];

    /// <summary>
    /// Makes a request about the payer's claims. Returns its answer, and the claim of each name among all keys that count.
    /// </summary>
    public async Task<(T Answer, Claim?[] Claims)> LookUp<T>(
        UInt128[] names, Func<UInt128[], Task<T>> ask, Func<T, IReadOnlyList<ClaimFacts>?> claimsOf, CancellationToken cancellation)
    {
        for (var records = _records; ;)
        {
            var next = NameOfRecord(records.Length + 1);
            var answer = await ask([.. names.Append(next).Distinct()]);
            if (Claim.Of(payer, claimsOf(answer), next) is { IsFinal: true } record)
            {
                Interlocked.CompareExchange(ref _records, [.. records, record], records);
                records = _records;
                continue;
            }

            var claims = Array.ConvertAll(names, name => Claim.Of(payer, claimsOf(answer), name));
            var (waiting, seen) = (new Queue<Claim>(records), new HashSet<Hash256>());
            while (claims.Contains(null) && waiting.TryDequeue(out var recorded))
            {
                if (!seen.Add(recorded.Txid) || await Resolve(recorded, cancellation) is not { } key) continue;
                var earlier = await Find(key, names, cancellation);
                for (var at = 0; at < names.Length; at++) claims[at] ??= earlier[at];
                key.Records.ForEach(waiting.Enqueue);
            }

            return (answer, claims);
        }
    }

    /// <summary>Makes a request up to three times, so that one faulty node behind a balancer does not fail every look-up.</summary>
    private static async Task<T> Insist<T>(Func<Task<T>> ask, int tries = 3)
    {
        try
        {
            return await ask();
        }
        catch (NodeException failure) when (failure.MaySpareOtherNodes && tries > 1)
        {
            return await Insist(ask, tries - 1);
        }
    }

    private static UInt128 NameOfRecord(int number) =>
        Marks.NameOf(FormattableString.Invariant($"{Marks.ReservedPrefix} predecessor {number}"), 0);

    /// <summary>Returns the key that a record names; null if it is an ordinary payment under the id of a record, or too late.</summary>
    private async Task<EarlierKey?> Resolve(Claim record, CancellationToken cancellation)
    {
        if (_settled.TryGetValue(record.Txid, out var known)) return known;
        var transaction = await Insist(async () =>
            await node.Read(record.Txid, cancellation) ?? throw NodeException.Lag($"the node lacks transaction {record.Txid}"));
        var (named, height) = (transaction.Outputs[1], record.Block!.Height);
        if (record.IsCancellation || named.Amount != 1 || named.Address == payer) return _settled[record.Txid] = null;
        if (height >= (await Insist(() => node.DescribeNetwork(cancellation)))?.SignersFrom) return _settled[record.Txid] = null;

        var move = await Insist(() => node.FindFirstPayment(named.Address, record.Payer, height, height + MoveWithin, cancellation));
        var moved = move is not { } txid ? null : await Insist(async () =>
            (await node.Find(txid, cancellation))?.Block ?? throw NodeException.Lag($"the node lacks transaction {txid}"));
        var key = new EarlierKey(named.Address, moved?.Height ?? height, []);
        for (var first = 1; key.Records.Count == first - 1; first += Mark.MaxLookedUp)
        {
            var found = await Find(key, [.. Enumerable.Range(first, Mark.MaxLookedUp).Select(NameOfRecord)], cancellation);
            key.Records.AddRange(found.TakeWhile(claim => claim is not null)!);
        }

        return moved?.IsFinal() == true ? _settled[record.Txid] = key : key;
    }

    /// <summary>Returns the claims of an earlier key that count. Whoever has that key can add others at any time.</summary>
    private Task<Claim?[]> Find(EarlierKey key, UInt128[] names, CancellationToken cancellation) => Insist(async () =>
    {
        var (funds, _) = await node.GetFunds(key.Address, names, cancellation);
        if (funds.Height < key.LastBlock) throw NodeException.Lag("the node lacks the last blocks of an earlier key");
        return Array.ConvertAll(
            names, name => Claim.Of(key.Address, funds.Claims, name) is var claim && claim?.Block?.Height <= key.LastBlock ? claim : null);
    });

    /// <param name="Address">The address.</param>
    /// <param name="LastBlock">The height of the last block in which its claims count.</param>
    /// <param name="Records">Its own records up to that block.</param>
    private sealed record EarlierKey(Hash256 Address, int LastBlock, List<Claim> Records);
}
