using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Transactions;

/// <summary>spec/fast-blocks 4: when received payments go to the mempool, with blocks of 200 ms.</summary>
public sealed class TransactionInboxTests : IRelayContext, ITransactionHost
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<int> _firstBatch = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TransactionInbox _inbox;
    private uint _made;

    public TransactionInboxTests() =>
        _inbox = new(this, this, new TransactionRequests(Task.FromResult<byte[]?>, _time), madeRoom: () => { });

    ChainParameters IRelayContext.Network { get; } =
        ChainParameters.Sealed(NetworkDefinition.Devnet with { Quorum = 1, MinBlockTimeMs = 200 });

    TimeProvider IRelayContext.Time => _time;

    Random IRelayContext.Random => throw new NotSupportedException();

    ILogger IRelayContext.Log => NullLogger.Instance;

    TipView IRelayContext.Tip => throw new NotSupportedException();

    [Fact]
    public void After_a_pause_the_payments_of_a_sealer_do_not_wait()
    {
        Add(isSealer: true, count: 2);

        _ = _inbox.Run(TestContext.Current.CancellationToken);

        Assert.True(_firstBatch.Task.IsCompleted);
    }

    Task<SubmitReport> ITransactionHost.Submit(TransactionBatch transactions, Guid source)
    {
        _firstBatch.TrySetResult(transactions.Split().Count);
        return Task.FromResult(new SubmitReport([]));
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
