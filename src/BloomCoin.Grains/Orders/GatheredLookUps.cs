using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Orders;

/// <inheritdoc cref="IGatheredLookUps"/>
/// <remarks>
/// For funds, the store answers from one snapshot, and then the mempool from one state. If both have the same tip, each transaction that
/// has lowered the funds is in exactly one of them, together with its claim. All reads begin after every caller has asked, and nothing is
/// kept.
/// </remarks>
internal sealed class GatheredLookUps : IGatheredLookUps
{
    /// <summary>The most payers of one call.</summary>
    public const int MaxPayers = 64;

    /// <summary>How often the store and the mempool are read if their tips differ each time.</summary>
    public const int MaxReads = 5;

    /// <summary>How long callers wait for an answer by default.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    private readonly ICoinStore _coins;
    private readonly BlockQueries _blocks;
    private readonly ClaimsRule _rule;
    private readonly ChainParameters _network;
    private readonly IGrainFactory _grains;
    private readonly StoreFailures _failures;
    private readonly LongerWays _longer;
    private readonly TimeProvider _time;
    private readonly GatheredCall<PayerNames, OrderFunds?> _funds;

    /// <summary>Begun orders look their claims up, so these do not wait behind the funds of new ones.</summary>
    private readonly GatheredCall<PayerNames, FoundClaim[]?> _claims;

    public GatheredLookUps(
        ICoinStore coins, BlockQueries blocks, ClaimsRule rule, ChainParameters network, IGrainFactory grains, StoreFailures failures,
        LongerWays longer, TimeProvider time)
    {
        (_coins, _blocks, _rule, _network, _grains, _failures) = (coins, blocks, rule, network, grains, failures);
        (_longer, _time) = (longer, time);
        _funds = new(time, MaxPayers, payers => Read(nameof(TryRead), payers, ReadFunds));
        _claims = new(time, MaxPayers, payers => Read(nameof(TryFindClaims), payers, ReadClaims));
    }

    private IMempoolFeed Mempool => field ??= _grains.GetGrain<IMempoolFeed>(0);

    public Task<OrderFunds?> TryRead(Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        Ask(_funds, payer, names, cancellation);

    public Task<FoundClaim[]?> TryFindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        Ask(_claims, payer, names, cancellation);

    /// <remarks>The Claims worker refuses too many names.</remarks>
    private static Task<T?> Ask<T>(GatheredCall<PayerNames, T?> call, Hash256 payer, UInt128[] names, CancellationToken cancellation)
        where T : class =>
        names is { Length: <= Mark.MaxLookedUp } ? call.Ask(new(payer, names), cancellation) : Task.FromResult<T?>(null);

    private static IEnumerable<PayerClaim> ClaimsOf(PayerNames asked) =>
        asked.Names.Distinct().Select(name => new PayerClaim(asked.Payer, name));

    /// <summary>A claim in a block hides a pending one of the same name.</summary>
    private static FoundClaim[] Join(FoundClaim[] stored, PendingPayer pending) =>
        [.. stored.Concat(pending.Claims).DistinctBy(claim => claim.Name)];

    private async Task<T?[]> Read<T>(
        string method, IReadOnlyList<PayerNames> payers, Func<IReadOnlyList<PayerNames>, CancellationToken, Task<T?[]>> read)
        where T : class
    {
        using var end = new CancellationTokenSource(QueryTimeout, _time);
        try
        {
            return await ReaderQueue.AsReader(() => read(payers, end.Token));
        }
        catch (StorageException exception)
        {
            throw _failures.Report($"{typeof(IGatheredLookUps).FullName}.{method}", exception);
        }
        catch (OrleansException)
        {
            // The mempool is moving to another silo. Callers repeat the longer way until it has arrived, and report a lasting failure.
            return _longer.Send<T>(payers.Count, LongerWay.NoMempool);
        }
    }

    /// <remarks>The mempool comes first, because a transaction is in the store before it leaves the mempool.</remarks>
    private async Task<FoundClaim[]?[]> ReadClaims(IReadOnlyList<PayerNames> payers, CancellationToken cancellation)
    {
        PayerQuestion[] questions = [.. payers.Select(one => new PayerQuestion(one.Payer, [], one.Names) { NeedsOnlyClaims = true })];
        var pending = await Mempool.LookUp(height: 0, questions).WaitAsync(cancellation);
        var stored = await ReadStoredClaims(payers, cancellation);
        return
        [
            .. stored.Zip(pending, (inBlocks, inPool) =>
                inBlocks is null ? null : inPool is null ? _longer.Send<FoundClaim[]>(LongerWay.ManyCoins) : Join(inBlocks, inPool)),
        ];
    }

    private async Task<OrderFunds?[]> ReadFunds(IReadOnlyList<PayerNames> payers, CancellationToken cancellation)
    {
        var mustWait = await _rule.MustWait();
        for (var reads = 0; reads < MaxReads; reads++)
        {
            if (await _coins.ReadFunds(payers, PayerQuestion.MaxCoins + 1, cancellation) is not var (tip, stored))
                return _longer.Send<OrderFunds>(payers.Count, LongerWay.Unindexed);
            var simple = (
                from one in stored.Index()
                where one.Item.Largest.Count <= PayerQuestion.MaxCoins
                let sum = FundsSum.OfAll(tip, one.Item.Largest)
                select new ReadPayer(one.Index, payers[one.Index], one.Item.Claimed, sum, sum.SelectMature(one.Item.Largest))).ToArray();
            var questions = Array.ConvertAll(
                simple, one => new PayerQuestion(one.Asked.Payer, Array.ConvertAll(one.Mature, coin => coin.Output), one.Asked.Names));
            var pending = simple.Length == 0 ? [] : await Mempool.LookUp(tip.Height, questions).WaitAsync(cancellation);
            if (pending.Any(one => one is not null && one.Funds.Tip != tip.Hash)) continue;

            var known = simple.Zip(pending).Where(one => one.Second is not null).ToList();
            var answers = new OrderFunds?[payers.Count];
            _longer.Count(payers.Count - known.Count, LongerWay.ManyCoins);
            if (known.Count == 0) return answers;
            var signers = await _coins.FindSigners(
                _network.Rules, known.Select(one => one.First.Asked.Payer), new(tip.Height, tip.Hash), cancellation);
            var claims = await ReadStoredClaims(
                known.ConvertAll(one => one.First.Claimed > 0 ? one.First.Asked : one.First.Asked with { Names = [] }), cancellation);
            foreach (var ((one, inPool), inBlocks) in known.Zip(claims))
            {
                if (inBlocks is null) continue;

                // A reorganisation may have taken away a claim whose transaction has lowered these funds.
                if (inBlocks.Count(claim => claim.Block!.Height <= tip.Height) != one.Claimed)
                {
                    _longer.Count(1, LongerWay.Reorganised);
                    continue;
                }

                one.Sum.Add(one.Mature, inPool!.Funds);
                var funds = one.Sum.ToFunds(inPool.Funds, hasAll: true, signers.GetValueOrDefault(one.Asked.Payer), _network);
                answers[one.Index] = new OrderFunds(funds, Join(inBlocks, inPool)) { MustWait = mustWait };
            }

            return answers;
        }

        return _longer.Send<OrderFunds>(payers.Count, LongerWay.TipsDiffer);
    }

    /// <summary>Returns the claims in blocks of each payer; null for a payer that must take the longer way.</summary>
    /// <remarks>An id has the same name for all payers, so only a payer and a name together identify a claim.</remarks>
    private async Task<FoundClaim[]?[]> ReadStoredClaims(IReadOnlyList<PayerNames> payers, CancellationToken cancellation)
    {
        List<PayerClaim> asked = [.. payers.SelectMany(ClaimsOf)];
        var stored = asked.Count == 0 ? null : await _coins.TryFindClaimants(asked, cancellation);
        var confirmed = await _blocks.Confirm([.. stored?.Values.OfType<StoredClaim>() ?? []]).WaitAsync(cancellation);
        return [.. payers.Select(Select)];

        FoundClaim[]? Select(PayerNames payer)
        {
            if (payer.Names.Length == 0) return [];
            if (stored is null) return _longer.Send<FoundClaim[]>(LongerWay.Unindexed);
            var own = ClaimsOf(payer).Where(stored.ContainsKey).Select(claim => stored[claim]).ToList();
            return own.Contains(null) ? _longer.Send<FoundClaim[]>(LongerWay.Unindexed)
                : own.Exists(claim => confirmed[claim!] is null) ? _longer.Send<FoundClaim[]>(LongerWay.Reorganised)
                : [.. own.Select(claim => confirmed[claim!]!)];
        }
    }

    /// <summary>What the store has of a payer with few coins.</summary>
    private sealed record ReadPayer(int Index, PayerNames Asked, int Claimed, FundsSum Sum, Unspent[] Mature);
}
