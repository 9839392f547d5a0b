using System.Reflection;
using System.Threading.Channels;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Waiting;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.TestingHost;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>What becomes of questions about the ledger while the store answers one of them slowly.</summary>
public sealed class LedgerQuestionTests
{
    private readonly ICoinStore _coins = DispatchProxy.Create<ICoinStore, SlowStore>();

    [Fact]
    public async Task A_question_ends_in_the_store_when_its_caller_has_given_up()
    {
        var time = new FakeTimeProvider();
        var question = new LedgerGrain(null!, _coins, null!, null!, null!, null!, ChainParameters.Mainnet, time).GetSupply();
        await ((SlowStore)_coins).Asked(1);
        Assert.False(question.IsCompleted);

        time.Advance(TimeSpan.FromMinutes(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => question.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task Slow_questions_do_not_delay_the_others()
    {
        await using var cluster = await TestSilos.Prepare(1, checksSerializers: true, configure: silo => silo.Services
            .AddSingleton(_coins).AddSingleton(DispatchProxy.Create<IChainStore, SlowStore>()).AddSingleton(ChainParameters.Mainnet)
            .AddSingleton(DispatchProxy.Create<IVoteStore, SlowStore>()).AddSingleton<TimeProvider>(new FakeTimeProvider())
            .AddSingleton(new LocalBalances(_coins, ChainParameters.Mainnet, null!))
            .AddSingleton<BlockQueries>().AddSingleton<GatheredQueries>()
            .AddSingleton(DispatchProxy.Create<IFinalTransactions, SlowStore>())
            .UseTimeProviderForBackgroundAreas(TimeProvider.System)).WithPatientCalls().Start();
        var ledger = cluster.Client.GetGrain<ILedgerGrain>(0);

        var slow = Enumerable.Range(0, 4 * Environment.ProcessorCount).Select(_ => ledger.GetSupply()).ToList();
        await ((SlowStore)_coins).Asked(slow.Count);
        Assert.Equal(5ul, (await ledger.GetBalance(default)).Total);
        Assert.DoesNotContain(slow, question => question.IsCompleted);

        ((SlowStore)_coins).Answer();
        await Task.WhenAll(slow);
    }
}

/// <summary>A store that answers questions for a balance at once, and those for the supply when the test says so.</summary>
public class SlowStore : DispatchProxy
{
    private readonly TaskCompletionSource _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Channel<bool> _asked = Channel.CreateUnbounded<bool>();

    public void Answer() => _answer.SetResult();

    /// <summary>Completes when the supply was asked for a number of times.</summary>
    public async Task Asked(int times)
    {
        for (; times > 0; times--) await _asked.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
    {
        nameof(ICoinStore.ReadBalance) => Task.FromResult(new AddressBalance(null, 5, 0, 1)),
        nameof(ICoinStore.ReadSupply) => ReadSupply((CancellationToken)args![0]!),
        _ => throw new NotSupportedException(targetMethod.Name),
    };

    private async Task<Supply> ReadSupply(CancellationToken cancellation)
    {
        _asked.Writer.TryWrite(true);
        await _answer.Task.WaitAsync(cancellation);
        return new Supply(0, 5, 1);
    }
}
