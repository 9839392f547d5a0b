using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Transactions;

/// <summary>spec/wire-protocol 6.6: when received payments go to the mempool, with blocks of 200 ms.</summary>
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

    [Theory]
    [InlineData(99, true, 1, false)]
    [InlineData(100, true, 1, true)]
    [InlineData(0, false, 1, true)]
    [InlineData(0, true, TransactionInbox.Enough, true)]
    public void Only_a_few_payments_of_sealers_wait_and_only_while_no_block_can_be_due(int age, bool isSealer, int count, bool isPrompt)
    {
        _inbox.OnTip(1);
        _time.Advance(TimeSpan.FromMilliseconds(age));
        _inbox.OnTip(1);   // a rival of the tip prolongs no wait
        Add(isSealer, count);

        _ = _inbox.Run(TestContext.Current.CancellationToken);

        Assert.Equal(isPrompt, _firstBatch.Task.IsCompleted);
    }

    [Theory, InlineData(true, 100), InlineData(false, 0)]
    public async Task Half_the_spacing_or_the_payment_of_another_peer_ends_the_wait_with_one_batch(bool isSealer, int milliseconds)
    {
        _inbox.OnTip(1);
        Add(isSealer: true, count: 2);
        _ = _inbox.Run(TestContext.Current.CancellationToken);

        Add(isSealer, count: 1);
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds));

        Assert.Equal(3, await _firstBatch.Task.WaitAsync(TimeSpan.FromMinutes(3), TestContext.Current.CancellationToken));
    }

    Task<SubmitReport> ITransactionHost.Submit(TransactionBatch transactions, Guid source)
    {
        _firstBatch.TrySetResult(transactions.Split().Count);
        return Task.FromResult(new SubmitReport([]));
    }

    Task<byte[]> ITransactionHost.FindUnknown(byte[] txids) => throw new NotSupportedException();

    Task<byte[]> ITransactionHost.GetInventory(int count) => throw new NotSupportedException();

    private void Add(bool isSealer, int count)
    {
        var peer = new Sender(isSealer, _time);
        for (var added = 0; added < count; added++)
            Assert.True(_inbox.TryAdd(peer, Transaction.Create([new(new OutPoint(default, _made++), default)], [new(1, default)])));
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
