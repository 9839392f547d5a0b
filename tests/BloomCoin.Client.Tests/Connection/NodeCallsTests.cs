using System.IO.Pipelines;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Tests.Events;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime.Messaging;
using Polly;

namespace BloomCoin.Client.Tests.Connection;

public sealed class NodeCallsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly PauseSkippingTime _time = new(Patience);
    private readonly ScriptedCall _call = new();
    private readonly OpenConnections _gateways;

    public NodeCallsTests() => _gateways = new OpenConnections(_time);

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_call_that_is_lost_with_a_failed_silo_is_retried(bool isInSilo)
    {
        _call.Failures.Enqueue(new SiloUnavailableException("gone"));
        _call.Failures.Enqueue(new TimeoutException("late"));
        Assert.Equal("answer", await Calls(isInSilo: isInSilo).Retry(_call.Make, default));
        Assert.Equal(3, _call.Made);
    }

    [Theory, InlineData(true, 2), InlineData(false, 1)]   // the API answers 503 at once, so that its caller decides
    public async Task A_call_that_a_busy_node_refused_is_repeated_by_applications_and_not_by_the_API(bool repeatsRefused, int calls)
    {
        _call.Failures.Enqueue(new LimitExceededException("busy"));
        var call = Calls(repeatsRefused).Retry(_call.Make, default);
        if (repeatsRefused) await call;
        else await Assert.ThrowsAsync<LimitExceededException>(() => call);
        Assert.Equal(calls, _call.Made);
    }

    [Theory, InlineData(true, false), InlineData(false, true)]
    public async Task A_call_ends_as_not_carried_out_only_if_the_node_has_refused_every_attempt(bool repeatsRefused, bool isInSilo)
    {
        Exception[] losses =
        [
            new TimeoutException("late"), new SiloUnavailableException("gone"), new ConnectionFailedException("closed"),
            new OrleansException("no silo"),
        ];
        for (var pattern = 0; pattern < 1 << CallRetries.Attempts; pattern++)
        {
            // Each bit says whether an attempt is lost. Every third pattern has a revoked token in place of a busy node.
            Exception refusal = pattern % 3 == 2 ? new UnauthorizedAccessException("revoked") : new LimitExceededException("busy");
            var script = Enumerable.Range(0, CallRetries.Attempts)
                .Select(attempt => ((pattern >> attempt) & 1) == 1 ? losses[(pattern + attempt) % losses.Length] : refusal).ToList();
            var call = new ScriptedCall();
            script.ForEach(call.Failures.Enqueue);

            var failure = await Record.ExceptionAsync(() => Calls(repeatsRefused, isInSilo).Retry(call.Make, default));

            if (script.Take(call.Made).All(answer => answer == refusal)) Assert.Same(refusal, failure);
            else Assert.IsType<NodeUnreachableException>(failure);
        }
    }

    [Theory, InlineData(1, TransactionsClient.MaxSingles), InlineData(2, TransactionsClient.MaxBatches)]
    public async Task Payments_beyond_the_limit_wait_in_the_client_and_are_dropped_when_their_caller_leaves(int size, int places)
    {
        var (grains, mempool) = (DispatchProxy.Create<IGrainFactory, Proxy>(), DispatchProxy.Create<IMempoolGrain, Proxy>());
        var (report, sent) = (new TaskCompletionSource<SubmitReport>(), 0);
        ((Proxy)(object)grains).Answer = _ => mempool;
        ((Proxy)(object)mempool).Answer = _ =>
        {
            Interlocked.Increment(ref sent);
            return report.Task;
        };
        var client = new TransactionsClient(grains, Calls());
        var payment = TransactionBatch.Of(Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[1], size));
        using var leave = new CancellationTokenSource();
        var left = Task.WhenAll(Enumerable.Range(0, 2 * places).Select(_ => client.Submit(payment, leave.Token)));

        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
        var next = client.Submit(payment);
        Assert.Equal(places, sent);

        report.SetResult(new SubmitReport([]));
        await next;
        Assert.Equal(places + 1, sent);
    }

    [Fact]
    public async Task A_call_that_reaches_no_silo_is_retried()
    {
        _call.Failures.Enqueue(new OrleansException("No active nodes are compatible with grain chain"));
        Assert.Equal("answer", await Calls().Retry(_call.Make, default));
    }

    [Fact]
    public async Task Delays_double_from_250_ms_to_5_s_and_are_extended_by_up_to_25_percent()
    {
        FailTimes(CallRetries.Attempts - 1);
        await Calls().Retry(_call.Make, default);
        double[] least = [0.25, 0.5, 1, 2, 4, 5, 5];
        Assert.Equal(least.Length, _time.Pauses.Count);
        Assert.All(_time.Pauses.Zip(least), pair => Assert.InRange(pair.First.TotalSeconds, pair.Second, pair.Second * 1.25));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task After_the_last_attempt_the_error_names_the_cause(bool isInSilo)
    {
        FailTimes(CallRetries.Attempts);
        var failure = await Assert.ThrowsAsync<NodeUnreachableException>(() => Calls(isInSilo: isInSilo).Retry(_call.Make, default));
        Assert.Equal($"the node does not answer: {CallRetries.Attempts} attempts failed, the last one with: gone", failure.Message);
        Assert.IsType<SiloUnavailableException>(failure.InnerException);
        Assert.Equal(CallRetries.Attempts, _call.Made);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_error_that_the_node_reports_is_not_retried(bool isInSilo)
    {
        _call.Failures.Enqueue(new InvalidOperationException("the store is lost"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Calls(isInSilo: isInSilo).Retry(_call.Make, default));
        Assert.Equal(1, _call.Made);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_unanswered_call_is_retried_after_its_time_limit_and_an_expensive_one_after_six_times_as_long(bool isInSilo)
    {
        _call.Unanswered = 1;
        var ordinary = Calls(isInSilo: isInSilo).Retry(_call.Make, default);
        _time.Advance(Patience);
        Assert.Equal("answer", await ordinary);
        Assert.Equal(2, _call.Made);

        _call.Unanswered = 1;
        var longer = Calls(isInSilo: isInSilo).RetryLong(_call.Make, default);
        _time.Advance(Patience * (NodeCalls.LongCallFactor - 1));
        Assert.Equal(3, _call.Made);
        _time.Advance(Patience);
        Assert.Equal("answer", await longer);
    }

    [Fact]
    public async Task A_pending_call_is_retried_at_once_when_a_connection_closes()
    {
        var over = new TaskCompletionSource();
        await using var gateway = new DefaultConnectionContext("gateway") { Transport = new Ends(new Pipe().Reader, new Pipe().Writer) };
        var connection = _gateways.Watch(_ => over.Task)(gateway);
        _call.Unanswered = 1;
        var call = Calls().Retry(_call.Make, default);
        over.SetResult();
        await connection;
        Assert.Equal(("answer", 2), (await call, _call.Made));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Cancellation_ends_the_wait_for_an_answer_and_the_delay_before_a_retry(bool isInSilo)
    {
        using var stop = new CancellationTokenSource();
        _call.Unanswered = 1;
        var call = Calls(isInSilo: isInSilo).Retry(_call.Make, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);

        FailTimes(1);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Calls(isInSilo: isInSilo).Retry(_call.Make, stop.Token));
    }

    [Fact]
    public async Task A_call_that_must_not_be_retried_fails_when_it_is_lost()
    {
        FailTimes(1);
        var failure = await Assert.ThrowsAsync<NodeUnreachableException>(() => Calls().Once(_call.Make, default));
        Assert.Equal(("the node did not answer and may have executed the call: gone", 1), (failure.Message, _call.Made));
    }

    private NodeCalls Calls(bool repeatsRefused = true, bool isInSilo = false)
    {
        var pipeline = new ResiliencePipelineBuilder();
        CallRetries.Configure(pipeline, _time, repeatsRefused);
        return new NodeCalls(pipeline.Build(), _gateways, Patience, _time) { IsInSilo = isInSilo };
    }

    private void FailTimes(int count)
    {
        for (var i = 0; i < count; i++) _call.Failures.Enqueue(new SiloUnavailableException("gone"));
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>A call that first fails with the queued exceptions, then stays unanswered as often as set, and then succeeds.</summary>
    private sealed class ScriptedCall
    {
        public Queue<Exception> Failures { get; } = [];

        public int Unanswered { get; set; }

        public int Made { get; private set; }

        public Task<string> Make()
        {
            Made++;
            if (Failures.TryDequeue(out var failure)) return Task.FromException<string>(failure);
            return Unanswered-- > 0 ? new TaskCompletionSource<string>().Task : Task.FromResult("answer");
        }
    }
}
