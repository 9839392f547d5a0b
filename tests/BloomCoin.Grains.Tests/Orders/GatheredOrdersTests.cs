using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Orders;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Grains.Tests.Orders;

/// <summary>The look-ups and the submissions that a silo gathers. The test acts between the store's answer and the mempool's.</summary>
public sealed class GatheredOrdersTests : IIncomingGrainCallFilter, IAsyncLifetime
{
    private const string LookUp = nameof(IMempoolFeed.LookUp), Singles = nameof(IMempoolFeed.SubmitSingles);

    /// <summary>What happens before each of the next gathered calls reaches the mempool.</summary>
    private readonly ConcurrentQueue<Func<Task>> _before = new();

    private readonly ConcurrentQueue<string> _calls = new();
    private ChainCluster _cluster = null!;

    private Hash256 Payer => _cluster.Miner.Address;

    private LongerWays Longer => _cluster.Services.GetRequiredService<LongerWays>();

    public async ValueTask InitializeAsync()
    {
        var network = Owner.NetworkOf(new Owner("miner")).Definition! with { HasClaims = true };
        _cluster = await ChainCluster.StartWith(all => all.AddSingleton<IIncomingGrainCallFilter>(this), ChainParameters.Sealed(network));
        await _cluster.Announce();
        await Append(_cluster.Branch, 1);
        _calls.Clear();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task The_answer_is_that_of_the_longer_way_with_rewards_pending_claims_and_an_unknown_payer()
    {
        Assert.True(await ReadAndCompare(Payer, 7) is { Funds: { Immature: > 0, Available: > 0 }, MustWait: false });
        var payment = _cluster.Miner.Claim(_cluster.Branch.Coinbase(1), 7);
        await _cluster.Submit(payment, _cluster.Pay(2, outputs: 3));
        Assert.Equal(payment.Id, Assert.Single((await ReadAndCompare(Payer, 6, 7, 7)).Claims).Txid);
        Assert.Empty((await ReadAndCompare(new Owner("stranger").Address, 7)).Funds.Outputs);
    }

    [Fact]
    public async Task One_id_of_many_payers_has_only_the_claim_of_each_and_all_share_the_reads()
    {
        // Of each three payers, one has its claim in a block, one has it pending, and one has none.
        var payers = Enumerable.Range(0, 12).Select(number => new Owner($"payer {number}")).ToList();
        var funding = _cluster.Miner.Key.Sign(Transaction.Create(
            [new(new(_cluster.Branch.Coinbase(1).Id, 0), default)],
            [.. payers.Select(payer => new TransactionOutput(10_000, payer.Address))]));
        var claims = payers.Select((payer, at) => payer.Claim(funding, 7, output: at)).ToList();
        await Append(_cluster.Branch.Mine(1, funding, claims[0], claims[3]).Mine(1, claims[6]).Mine(1, claims[9]), 21);
        await _cluster.Submit([.. claims.Where((_, at) => at % 3 == 1)]);
        var expected = claims.Select((claim, at) => at % 3 == 2 ? "" : $"{claim.Id} {at % 3 == 0}").ToList();

        Assert.Equal(expected, await AskTogether(async payer => (await Read(payer, 6, 7, 7))!.Claims));
        Assert.Equal(expected, await AskTogether(async payer => (await FindClaims(payer, 6, 7, 7))!));
        foreach (var payer in payers) await ReadAndCompare(payer.Address, 6, 7);

        async Task<IEnumerable<string>> AskTogether(Func<Hash256, Task<FoundClaim[]>> ask)
        {
            var before = _cluster.StoreCalls.Count;
            var (first, held) = await Hold(() => ask(payers[0].Address));
            var answers = Task.WhenAll([first, .. payers.Skip(1).Select(payer => ask(payer.Address))]);
            held.SetResult();
            var found = await answers;
            string[] reads = [nameof(ICoinStore.TryFindClaimants), nameof(IChainStore.ReadOutlinesAt), nameof(ICoinStore.FindClaimants)];
            Assert.Equal([reads[0], reads[1], reads[0], reads[1]], _cluster.StoreCalls.Skip(before).Where(reads.Contains));
            return found.Select(own => string.Join(' ', own.Select(claim => $"{claim.Txid} {claim.Block is not null}")));
        }
    }

    [Fact]
    public async Task Claims_read_no_coins_and_do_not_wait_behind_funds()
    {
        await _cluster.Submit(_cluster.Pay(2, outputs: PayerQuestion.MaxCoins + 1), _cluster.Miner.Claim(_cluster.Branch.Coinbase(1), 7));
        var (funds, held) = await Hold(() => Read(default));
        var before = _cluster.StoreCalls.Count;
        Assert.Null(Assert.Single((await FindClaims(Payer, 7))!).Block);
        Assert.DoesNotContain(nameof(ICoinStore.ReadFunds), _cluster.StoreCalls.Skip(before));
        held.SetResult();
        await funds;
    }

    [Fact]   // the store has shown the coins that the payment has left, and the mempool has not heard of the failover
    public async Task A_claim_that_leaves_the_store_after_the_funds_were_read_takes_the_longer_way()
    {
        await Append(_cluster.Branch.Mine(1, _cluster.Miner.Claim(_cluster.Branch.Coinbase(1), 6)), 21);
        await _cluster.Replicate();
        await Append(_cluster.Branch.Mine(1, _cluster.Miner.Claim(_cluster.Branch.Coinbase(2), 7)), 22);
        _before.Enqueue(() => Task.Run(_cluster.FailOver));
        Assert.Null(await Read(Payer, 6, 7));
        Assert.Equal(1, Longer[LongerWay.Reorganised]);
    }

    [Fact]
    public async Task Many_coins_and_too_many_names_are_left_to_the_longer_way()
    {
        Assert.Null(await Read(Payer, new UInt128[Mark.MaxLookedUp + 1]));
        Assert.Null(await FindClaims(Payer, new UInt128[Mark.MaxLookedUp + 1]));

        var split = _cluster.Pay(2, outputs: PayerQuestion.MaxCoins + 1);
        await _cluster.Submit(split);
        Assert.Null(await Read(Payer));
        await Append(_cluster.Branch.Mine(1, split), 21);
        Assert.Null(await Read(Payer));
        Assert.Equal(2, Longer[LongerWay.ManyCoins]);
    }

    [Fact]
    public async Task Look_ups_that_come_together_are_one_read_of_the_store_and_one_call()
    {
        var before = _cluster.StoreCalls.Count;
        var (first, held) = await Hold(() => Read(Payer, 7));
        var payers = Enumerable.Range(0, 1 + GatheredLookUps.MaxPayers).Select(at => at % 2 == 0 ? Payer : default).ToList();
        var answers = Task.WhenAll([first, .. payers.Skip(1).Select(payer => Read(payer, 7))]);
        held.SetResult();

        Assert.Equal(payers.Select(payer => payer == Payer), (await answers).Select(answer => answer!.Funds.Available > 0));
        Assert.Equal([LookUp, LookUp], _calls);
        string[] reads = [nameof(ICoinStore.ReadFunds), nameof(ICoinStore.ReadBalance), nameof(ICoinStore.FindClaimants)];
        Assert.Equal([reads[0], reads[0]], _cluster.StoreCalls.Skip(before).Where(reads.Contains));
    }

    [Fact]   // the store has shown the coin unspent and the name free, and the mempool no longer has the payment
    public async Task A_block_between_the_two_reads_hides_no_payment()
    {
        var payment = _cluster.Miner.Claim(_cluster.Branch.Coinbase(1), 7);
        await _cluster.Submit(payment);
        _before.Enqueue(() => Append(_cluster.Branch.Mine(1, payment), 21));
        Assert.Equal(21, Assert.Single((await ReadAndCompare(Payer, 7)).Claims).Block?.Height);

        _before.Enqueue(() => Append(_cluster.Branch.Mine(1, _cluster.Pay(2)), 22));
        Assert.Equal(22, (await ReadAndCompare(Payer, 8)).Funds.Height);
    }

    [Fact]   // the store has shown the change of a payment that the mempool shows as pending
    public async Task A_reorganisation_between_the_two_reads_counts_no_coin_twice()
    {
        await _cluster.DisposeAsync();   // an only sealer's blocks are final
        _cluster = await ChainCluster.StartWith(all => all.AddSingleton<IIncomingGrainCallFilter>(this));
        var (fork, payment) = (_cluster.Branch.ForkAt(20), _cluster.Miner.Claim(_cluster.Branch.Coinbase(1), 7));
        await Append(_cluster.Branch.Mine(1, payment), 1);
        _before.Enqueue(() => Append(fork.Extend(2, nonce: 2), 21));
        var funds = await ReadAndCompare(Payer, 8);
        Assert.Equal((22, true), (funds.Funds.Height, funds.MustWait));
        Assert.True(Assert.Single(funds.Funds.Outputs, output => output.Output.TxId == payment.Id).IsPending);
    }

    [Fact]
    public async Task A_failover_gives_the_answer_of_one_tip_or_none()
    {
        var payment = _cluster.Miner.Claim(_cluster.Branch.Coinbase(1), 7);
        await _cluster.Replicate();
        await Append(_cluster.Branch.Mine(1, payment), 21);
        var expected = await ReadAndCompare(Payer, 8);
        _before.Enqueue(() => Task.Run(_cluster.FailOver));
        AssertSame(expected, await Read(Payer, 8));

        // The standby lacks the block, and the mempool no longer has its payment.
        _calls.Clear();
        Assert.Null(await Read(Payer, 7));
        Assert.Equal((GatheredLookUps.MaxReads, 1), (_calls.Count, Longer[LongerWay.TipsDiffer]));
    }

    [Fact]
    public async Task A_mempool_that_has_not_heard_of_a_block_follows_it_within_the_call()
    {
        await _cluster.Submit(_cluster.Pay(1));
        var (tip, branch) = (await _cluster.Store.ReadTip(), _cluster.Branch.Mine(1, _cluster.Pay(1)));
        Assert.True(Block.TryParse(branch.Batch(21).Split()[0], out var block, out _));
        Assert.True(await _cluster.Store.Append(tip, [new StoredBlock(block, 21, tip!.Work)]));
        _calls.Clear();
        Assert.Equal(21, (await Read(Payer, 7))!.Funds.Height);
        Assert.Equal([LookUp], _calls);
    }

    [Fact]
    public async Task Single_payments_share_a_call_and_each_gets_its_own_verdict_but_large_ones_and_batches_go_alone()
    {
        var (first, held) = await Hold(() => Submit(_cluster.Pay(1).Bytes));
        ReadOnlyMemory<byte>[] singles = [_cluster.Pay(2).Bytes, Array.Empty<byte>(), _cluster.Pay(2, fee: 7).Bytes, _cluster.Pay(3).Bytes];
        var outcomes = Task.WhenAll([first, .. singles.Select(one => Submit(one))]);
        Assert.Equal(SubmitOutcome.Accepted, await Submit(_cluster.Pay(4, fee: 50_000, outputs: 200).Bytes));
        Assert.Equal(SubmitOutcome.Accepted, await Submit(_cluster.Pay(5).Bytes, _cluster.Pay(6).Bytes));
        held.SetResult();

        Assert.Equal(
            [SubmitOutcome.Accepted, SubmitOutcome.Accepted, SubmitOutcome.Invalid, SubmitOutcome.Conflict, SubmitOutcome.Accepted],
            await outcomes);
        Assert.Equal(["Submit", "Submit", Singles, Singles], _calls.Order(StringComparer.Ordinal));
        Assert.Equal(6, (await _cluster.KeptIds()).Length);
    }

    [Fact]
    public async Task A_call_that_hangs_holds_up_only_its_own_payments_and_a_caller_that_leaves_ends_no_call()
    {
        using var leave = new CancellationTokenSource();
        var submissions = _cluster.Services.GetRequiredService<IGatheredSubmissions>();
        var (sent, hanging) = await Hold(() => submissions.Submit(TransactionBatch.Of([_cluster.Pay(1).Bytes]), leave.Token));
        var unsent = submissions.Submit(TransactionBatch.Of([_cluster.Pay(2).Bytes]), leave.Token);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(sent, unsent));

        var (next, held) = await Hold(() => Submit(_cluster.Pay(3).Bytes), step: TimeSpan.FromMilliseconds(100));
        held.SetResult();
        Assert.Equal(SubmitOutcome.Accepted, await next);
        hanging.SetResult();
        await _cluster.AwaitHeld(_cluster.Pay(1).Id, _cluster.Pay(3).Id);
    }

    [Fact]
    public async Task A_lost_mempool_leaves_the_look_up_to_the_longer_way_and_one_that_hangs_ends_it()
    {
        _before.Enqueue(() => throw new SiloUnavailableException());
        Assert.Null(await Read(Payer, 7));

        var (hanging, held) = await Hold(() => Read(Payer, 7));
        _cluster.Time.Advance(TimeSpan.FromSeconds(10));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => hanging);
        await ReadAndCompare(Payer, 7);
        held.SetResult();
    }

    async Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context)
    {
        if (context.MethodName is LookUp or Singles or nameof(IMempoolGrain.Submit)) _calls.Enqueue(context.MethodName);
        if (context.MethodName is LookUp or Singles && _before.TryDequeue(out var before)) await Task.Run(before);
        await context.Invoke();
    }

    private static void AssertSame(OrderFunds expected, OrderFunds? found)
    {
        Assert.NotNull(found);
        Assert.Equal(expected.Funds.Outputs, found.Funds.Outputs);
        Assert.Equivalent(expected.Claims, found.Claims, strict: true);
        Assert.Equal(expected, found with { Claims = expected.Claims, Funds = found.Funds with { Outputs = expected.Funds.Outputs } });
    }

    /// <summary>Starts a request, and holds its call before the mempool. The clock advances in steps until the call has come.</summary>
    private async Task<(Task<T> Answer, TaskCompletionSource Held)> Hold<T>(Func<Task<T>> request, TimeSpan step = default)
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _before.Enqueue(() => held.Task);
        var answer = request();
        await Eventually.True("the call is held", () =>
        {
            _cluster.Time.Advance(step);
            return _before.IsEmpty;
        });
        return (answer, held);
    }

    private async Task Append(PayingBranch branch, int from)
    {
        await _cluster.Append(branch, from);
        await _cluster.Services.GetRequiredService<IGrainFactory>().GetGrain<IMempoolFeed>(0).FollowStore();
    }

    private Task<OrderFunds?> Read(Hash256 payer, params UInt128[] names) =>
        _cluster.Services.GetRequiredService<IGatheredLookUps>().TryRead(payer, names, CancellationToken.None);

    private Task<FoundClaim[]?> FindClaims(Hash256 payer, params UInt128[] names) =>
        _cluster.Services.GetRequiredService<IGatheredLookUps>().TryFindClaims(payer, names, CancellationToken.None);

    private async Task<OrderFunds> ReadAndCompare(Hash256 payer, params UInt128[] names)
    {
        var funds = await Read(payer, names);
        AssertSame(await _cluster.Grains.GetGrain<IClaimsGrain>(0).GetOrderFunds(payer, names), funds);
        return funds!;
    }

    private async Task<SubmitOutcome> Submit(params ReadOnlyMemory<byte>[] transactions)
    {
        var submissions = _cluster.Services.GetRequiredService<IGatheredSubmissions>();
        return (await submissions.Submit(TransactionBatch.Of(transactions), CancellationToken.None)).Verdicts[0].Outcome;
    }
}
