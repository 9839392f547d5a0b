using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Orders;

/// <inheritdoc cref="IGatheredLookUps"/>
/// <remarks>
/// The store answers from one snapshot, and then the mempool from one state. If both have the same tip, each transaction that has lowered
/// the funds is in exactly one of them, together with its claim. Both reads begin after every caller has asked, and nothing is kept.
/// </remarks>
internal sealed class GatheredLookUps : IGatheredLookUps
{
    /// <summary>The most payers of one call.</summary>
    public const int MaxPayers = 64;

    /// <summary>How often the store and the mempool are read if their tips differ each time.</summary>
    private const int MaxReads = 2;

    /// <summary>How long callers wait for an answer by default.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    private readonly ICoinStore _coins;
    private readonly ClaimsRule _rule;
    private readonly ChainParameters _network;
    private readonly IGrainFactory _grains;
    private readonly StoreFailures _failures;
    private readonly TimeProvider _time;
    private readonly GatheredCall<PayerNames, OrderFunds> _call;

    public GatheredLookUps(
        ICoinStore coins, ClaimsRule rule, ChainParameters network, IGrainFactory grains, StoreFailures failures, TimeProvider time)
    {
        (_coins, _rule, _network, _grains, _failures, _time) = (coins, rule, network, grains, failures, time);
        _call = new(time, MaxPayers, payers => ReaderQueue.AsReader(() => ReadAll(payers)));
    }

    /// <remarks>The Claims worker refuses too many names.</remarks>
    public Task<OrderFunds?> TryRead(Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        names is { Length: <= Mark.MaxLookedUp } ? _call.TryAsk(new(payer, names), cancellation) : Task.FromResult<OrderFunds?>(null);

    private async Task<OrderFunds?[]> ReadAll(IReadOnlyList<PayerNames> payers)
    {
        using var end = new CancellationTokenSource(QueryTimeout, _time);
        try
        {
            var mustWait = await _rule.MustWait();
            for (var reads = 0; reads < MaxReads; reads++)
            {
                if (await ReadOnce(payers, mustWait, end.Token) is { } answers) return answers;
            }
        }
        catch (StorageException exception)
        {
            throw _failures.Report($"{typeof(IGatheredLookUps).FullName}.{nameof(TryRead)}", exception);
        }
        catch (OrleansException)
        {
            // The mempool is moving to another silo. Callers repeat the longer way until it has arrived, and report a lasting failure.
        }

        return new OrderFunds?[payers.Count];
    }

    /// <summary>Returns null if the mempool has another tip than the store.</summary>
    private async Task<OrderFunds?[]?> ReadOnce(IReadOnlyList<PayerNames> payers, bool mustWait, CancellationToken cancellation)
    {
        var answers = new OrderFunds?[payers.Count];
        if (await _coins.ReadFunds(payers, PayerQuestion.MaxCoins + 1, cancellation) is not var (tip, stored)) return answers;
        var simple = (
            from one in stored.Index()
            where one.Item is { HasClaim: false, Largest.Count: <= PayerQuestion.MaxCoins }
            let sum = FundsSum.OfAll(tip, one.Item.Largest)
            select (one.Index, Asked: payers[one.Index], Sum: sum, Mature: sum.SelectMature(one.Item.Largest))).ToArray();
        if (simple.Length == 0) return answers;

        var questions = Array.ConvertAll(
            simple, one => new PayerQuestion(one.Asked.Payer, Array.ConvertAll(one.Mature, coin => coin.Output), one.Asked.Names));
        var pending = await _grains.GetGrain<IMempoolFeed>(0).LookUp(tip.Height, questions).WaitAsync(cancellation);
        if (pending.Any(one => one is not null && one.Funds.Tip != tip.Hash)) return null;

        var signers = await _coins.FindSigners(_network.Rules, questions.Select(one => one.Payer), new(tip.Height, tip.Hash), cancellation);
        foreach (var ((index, asked, sum, mature), found) in simple.Zip(pending))
        {
            if (found is null) continue;
            sum.Add(mature, found.Funds);
            var funds = sum.ToFunds(found.Funds, hasAll: true, signers.GetValueOrDefault(asked.Payer), _network);
            answers[index] = new OrderFunds(funds, [.. found.Claims.DistinctBy(claim => claim.Name)]) { MustWait = mustWait };
        }

        return answers;
    }
}
