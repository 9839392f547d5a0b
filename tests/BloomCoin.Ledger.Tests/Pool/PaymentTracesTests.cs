using System.Collections.Concurrent;
using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Pool;

public sealed class PaymentTracesTests
{
    private readonly PaymentTraces _traces = new();

    [Fact]
    public void A_block_continues_the_trace_of_its_first_payment_and_the_others_link_to_it()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Instrumentation.Name,
            SampleUsingParentId = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        var (first, second) = (Pay(1), Pay(2));

        using var block = new Activity("block").SetParentId(_traces.OfBlock([first.Payment, second.Payment])!).Start();
        _traces.Confirmed(second.Payment.Id, default);

        Assert.Equal(first.Trace, block.TraceId);
        var own = spans.Where(span => span.TraceId == second.Trace).ToList();
        Assert.Equal(["bloom.payment.store", "bloom.payment.confirm"], own.Select(span => span.OperationName));
        Assert.Equal(block.SpanId, Assert.Single(own[1].Links).Context.SpanId);
    }

    [Fact, Trait("Needs", "Time")]
    public void The_oldest_trace_is_forgotten_at_the_limit()
    {
        var all = Enumerable.Range(1, PaymentTraces.Limit + 1).Select(Pay).ToList();
        Assert.Null(_traces.OfBlock([all[0].Payment]));
        Assert.NotNull(_traces.OfBlock([all[1].Payment]));
    }

    private (PooledTransaction Payment, ActivityTraceId Trace) Pay(int amount)
    {
        using var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        var payment = Transaction.Create([new(new OutPoint(ChainParameters.Devnet.GenesisHash, 0), default)], [new((ulong)amount, default)]);
        var candidate = CandidateTransaction.ReadNew(payment.Bytes, DateTimeOffset.UnixEpoch, isLocal: true);
        candidate.Accept();
        _traces.Judged(new Submission(TransactionBatch.Of([payment.Bytes]), source: null), [candidate]);
        return (new PooledTransaction(payment, 0, candidate.Received, isLocal: true), request.TraceId);
    }
}
