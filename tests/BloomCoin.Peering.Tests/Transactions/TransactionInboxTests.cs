using System.Threading.Channels;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Transactions;

/// <summary>When received payments go to the mempool. The clock stands still.</summary>
public sealed class TransactionInboxTests : IRelayContext, ITransactionHost
{
    private readonly FakeTimeProvider _time = new();
    private readonly Channel<(int Count, TaskCompletionSource<SubmitReport> Report)> _batches =
        Channel.CreateUnbounded<(int, TaskCompletionSource<SubmitReport>)>();

    private readonly TransactionInbox _inbox;
    private uint _made;
    private uint? _minBlockTime;

    public TransactionInboxTests() =>
        _inbox = new(this, this, new TransactionRequests(Task.FromResult<byte[]?>, _time), madeRoom: () => { });

    ChainParameters IRelayContext.Network =>
        ChainParameters.Sealed(NetworkDefinition.Devnet with { Quorum = 1, MinBlockTimeMs = _minBlockTime });

    TimeProvider IRelayContext.Time => _time;

    Random IRelayContext.Random => throw new NotSupportedException();

    ILogger IRelayContext.Log => NullLogger.Instance;

    TipView IRelayContext.Tip => throw new NotSupportedException();

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public async Task A_payment_waits_only_while_the_mempool_judges_the_last_batch(bool hasFastBlocks, bool isSealer)
    {
        _minBlockTime = hasFastBlocks ? 200 : null;
        _ = _inbox.Run(TestContext.Current.CancellationToken);
        for (var round = 0; round < 20; round++)
        {
            Add(isSealer, count: 1);
            var first = await NextBatch();
            Add(isSealer, count: 3);
            first.Report.SetResult(new SubmitReport([]));
            var second = await NextBatch();
            second.Report.SetResult(new SubmitReport([]));

            Assert.Equal((1, 3), (first.Count, second.Count));
        }

        Task<(int Count, TaskCompletionSource<SubmitReport> Report)> NextBatch() =>
            _batches.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(3), TestContext.Current.CancellationToken);
    }

    Task<SubmitReport> ITransactionHost.Submit(TransactionBatch transactions, Guid source)
    {
        var report = new TaskCompletionSource<SubmitReport>();
        _batches.Writer.TryWrite((transactions.Split().Count, report));
        return report.Task;
    }

    Task<byte[]> ITransactionHost.FindUnknown(byte[] txids) => throw new NotSupportedException();

    Task<byte[]> ITransactionHost.GetInventory(int count) => throw new NotSupportedException();

    private static Transaction PaymentOf(uint output) =>
        Transaction.Create([new(new OutPoint(default, output), default)], [new(1, default)]);

    private void Add(bool isSealer, int count)
    {
        var peer = new Sender(isSealer, _time);
        for (var added = 0; added < count; added++) Assert.True(_inbox.TryAdd(peer, PaymentOf(_made++)));
    }

    private sealed class Sender(bool isSealer, TimeProvider time) : TransactionPeer(new SendLimits(MessageRates.Mainnet, time), time)
    {
        public override Guid Connection { get; } = Guid.NewGuid();

        public override bool IsOpen => true;

        public override bool IsBetweenSealers => isSealer;

        public override void Request(byte[] txids) => throw new NotSupportedException();

        public override void Announce(byte[] txids) => throw new NotSupportedException();
    }
}
