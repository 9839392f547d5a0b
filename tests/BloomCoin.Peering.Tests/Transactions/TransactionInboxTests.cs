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

    [Theory]
    [InlineData(149, true, true, 1, false)]
    [InlineData(150, true, true, 1, true)]
    [InlineData(79, false, true, 1, false)]
    [InlineData(80, false, true, 1, true)]
    [InlineData(0, true, false, 1, true)]
    [InlineData(0, true, true, TransactionInbox.Enough, true)]
    public void Only_a_few_payments_of_sealers_wait_and_only_until_a_block_may_need_them(
        int age, bool isOthersTurn, bool isSealer, int count, bool isPrompt)
    {
        MoveTip(1, isOthersTurn);
        _time.Advance(TimeSpan.FromMilliseconds(age));
        MoveTip(1, isOthersTurn);   // a rival of the tip prolongs no wait
        Add(isSealer, count);

        _ = _inbox.Run(TestContext.Current.CancellationToken);

        Assert.Equal(isPrompt, _firstBatch.Task.IsCompleted);
    }

    [Theory, InlineData(true, 150, true), InlineData(false, 0, true), InlineData(true, 80, false)]
    public async Task The_time_or_the_payment_of_another_peer_or_the_own_turn_ends_the_wait(bool isSealer, int age, bool isOthersTurn)
    {
        MoveTip(1);
        Add(isSealer: true, count: 2);
        _ = _inbox.Run(TestContext.Current.CancellationToken);

        Add(isSealer, count: 1);
        MoveTip(2, isOthersTurn);
        _time.Advance(TimeSpan.FromMilliseconds(age));

        Assert.Equal(3, await _firstBatch.Task.WaitAsync(TimeSpan.FromMinutes(3), TestContext.Current.CancellationToken));
    }

    [Theory, InlineData(149, 1), InlineData(150, 0)]
    public async Task After_its_batch_a_sealer_waits_until_the_block_is_late(int later, int waiting)
    {
        MoveTip(1);
        Add(isSealer: true, count: 2);
        _time.Advance(TimeSpan.FromMilliseconds(150));
        await _inbox.SubmitNext();
        _time.Advance(TimeSpan.FromMilliseconds(later));
        Add(isSealer: true, count: 1);

        _ = _inbox.Run(TestContext.Current.CancellationToken);

        Assert.Equal(waiting, _inbox.Waiting.Count);
    }

    [Theory, InlineData(false, 1), InlineData(true, 3)]
    public async Task Waiting_payments_are_dropped_only_while_the_tip_has_them(bool isTipReplaced, int submitted)
    {
        MoveTip(1);
        Add(isSealer: true, count: 3);
        var genesis = ChainParameters.Devnet.Genesis;
        MoveTip(2, block: Block.Create(genesis.Header, genesis.Certificate, [PaymentOf(0), PaymentOf(2)]));
        if (isTipReplaced) MoveTip(2);

        await _inbox.SubmitNext();

        Assert.Equal((submitted, 0), (await _firstBatch.Task, _inbox.Waiting.Count));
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

    private void MoveTip(int height, bool isOthersTurn = true, Block? block = null) =>
        _inbox.OnTip(height, new TipNews(new HeaderRange(height, Array.Empty<byte>()), block?.Bytes.ToArray(), null)
        {
            IsOthersTurn = isOthersTurn,
        });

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
