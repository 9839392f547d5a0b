using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Threading.Channels;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Tests.Connection;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Testing;

namespace BloomCoin.Client.Tests.Payments;

public sealed class AddressNewsTests
{
    private static readonly Hash256 Shop = TestBlocks.Bob;

    private readonly PaidChain _chain = new(Shop);
    private readonly LiveLog _log = new();
    private readonly PauseSkippingTime _time = new(TimeSpan.FromSeconds(1));
    private readonly AddressNews _news;

    public AddressNewsTests()
    {
        _chain.Node.LiveEvents = _log;
        _news = AddressNews.Of(_chain.Node, _time);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_block_is_read_once_for_2000_addresses_and_wakes_only_those_that_it_concerns()
    {
        var others = new List<Task>();
        for (var number = 0; number < 2000; number++) others.Add(await Wait(DoubleSha256.Of(BitConverter.GetBytes(number))));
        var (shop, before) = (await Wait(Shop), _chain.Node.Calls);

        AddBlock(Spend(1, (Shop, 500, null)));
        await shop;

        Assert.InRange(_chain.Node.Calls - before, 3, 4);   // the tip, the block, the owners of its inputs, and what is final
        Assert.Equal(1, _log.Readers);
        Assert.DoesNotContain(others, other => other.IsCompleted);
    }

    [Fact]
    public async Task The_payer_of_a_block_is_woken_also_without_change()
    {
        var payment = PaidChain.Pay(1, (Shop, 500, null));
        _chain.Add(payment);
        var shop = await Wait(Shop);
        AddBlock(Transaction.Create([new(new OutPoint(payment.Id, 0), new byte[64])], [new(500, TestBlocks.Alice)]));
        await shop;
    }

    [Fact]
    public async Task A_pending_payment_wakes_its_payee()
    {
        var (shop, payment) = (await Wait(Shop), PaidChain.Pay(1, (Shop, 500, null)));
        _chain.Node.Waiting.Add(payment);
        _log.Publish(new TransactionsAccepted(payment.Id.ToArray()));
        await shop;
    }

    [Fact]
    public async Task A_block_that_becomes_final_without_a_new_tip_wakes_those_who_wait_for_it()
    {
        var shop = await Wait(Shop, isUnsettled: true);
        _log.Publish(new TipMoved(2, _chain.Node.Best[2], Added: 0, Undone: 0, Transactions: 1) { FinalHeight = 2 });
        await shop;
    }

    [Fact]
    public async Task A_block_whose_event_was_lost_is_read_with_the_next_one()
    {
        var shop = await Wait(Shop);
        _chain.Add(PaidChain.Pay(1, (Shop, 500, null)));
        AddBlock();
        await shop;
    }

    [Fact]
    public async Task Reading_ends_with_the_last_subscription()
    {
        using (await _news.Subscribe(Shop, Cancellation)) await _log.Started.Task.WaitAsync(Cancellation);
        await _log.Ended.Task.WaitAsync(Cancellation);
    }

    [Fact]
    public async Task Subscribers_learn_that_the_events_have_failed()
    {
        var shop = await Wait(Shop);
        _log.Fail(new TimeoutException());
        await Assert.ThrowsAsync<TimeoutException>(() => shop);
    }

    [Theory, InlineData(1), InlineData(200)]
    public async Task Streams_that_are_up_to_date_make_no_call_of_their_own(int count)
    {
        var payment = Spend(1, (Shop, 500, "INV-1"));
        var streams = await Follow(count);
        var before = _chain.Node.Calls;

        Accept(payment);
        await Expect(streams, "Pending 500 INV-1");
        AddBlock(payment);
        await Expect(streams, "InBlock 500 INV-1");
        await AwaitFinal(2);
        AddBlock();
        await Expect(streams, "Final 500 INV-1");

        Assert.Equal(3 + 4 + 3, _chain.Node.Calls - before);
    }

    [Fact]
    public async Task Followers_that_start_together_take_turns_from_their_first_call()
    {
        var (open, most, counter) = (0, 0, new Lock());
        var node = Watched<IBloomClient>.Of(_chain.Node, (name, part) =>
            name == "get_Chain" ? Watched<IChainClient>.Of(_chain.Node, Count) : part);

        var starts = Enumerable.Range(0, 1000)
            .Select(_ => new PaymentFollower(node, Shop, _time).FindStart(PaymentPosition.At(0), Cancellation));

        Assert.Single((await Task.WhenAll(starts)).Distinct());
        Assert.InRange(most, 1, Turns.MaxQueries);

        object Count(string name, object call) => call is Task<ChainTip> tip ? Await(tip) : Await((Task<BlockSummary[]>)call);

        async Task<T> Await<T>(Task<T> call)
        {
            lock (counter) most = Math.Max(most, ++open);
            await Task.Yield();
            var answer = await call;
            lock (counter) open--;
            return answer;
        }
    }

    [Fact]
    public async Task Shared_news_are_those_of_a_query_with_their_positions_also_after_many_idle_blocks()
    {
        var streams = await Follow(1);
        for (var blocks = 0; blocks < 2 * FollowedAddresses.MaxBlocks; blocks++)
        {
            AddBlock();
            await AwaitFinal(_chain.Node.Best.Count - 2);
        }

        var before = _chain.Node.Calls;
        AddBlock(Spend(1, (Shop, 500, "INV-1")));
        var inBlock = await streams[0].ReadAsync(Cancellation);
        await AwaitFinal(inBlock.Height!.Value - 1);
        AddBlock();
        var final = await streams[0].ReadAsync(Cancellation);
        Assert.Equal(4 + 3, _chain.Node.Calls - before);

        var queried = await new PaymentFollower(_chain.Node, Shop, _time).Read(inBlock.Position, Cancellation).FirstAsync(Cancellation);
        Assert.Equal(queried with { Position = default }, final with { Position = default });
        Assert.Equal((PaymentState.Final, queried.Position.Final), (final.State, final.Position.Final));
    }

    [Fact]
    public async Task The_change_of_an_address_and_a_late_event_of_a_confirmed_payment_are_no_news()
    {
        var (streams, payment) = (await Follow(1), Spend(1, (Shop, 500, "INV-1")));
        AddBlock(payment);
        await Expect(streams, "InBlock 500 INV-1");
        await AwaitFinal(2);
        AddBlock(Transaction.Create([new(new OutPoint(payment.Id, 0), new byte[64])], [new(100, TestBlocks.Alice), new(400, Shop)]));
        await Expect(streams, "Final 500 INV-1");

        Accept(payment, Spend(2, (Shop, 600, "INV-2")));   // the mempool has not followed the blocks
        await Expect(streams, "Pending 600 INV-2");
    }

    [Fact]
    public async Task Streams_follow_a_reorganisation_without_a_call_of_their_own()
    {
        var (streams, lost, kept) = (await Follow(50), Spend(1, (Shop, 500, "INV-1")), Spend(2, (Shop, 600, "INV-2")));
        AddBlock(lost, kept);
        await Expect(streams, "InBlock 500 INV-1");
        await Expect(streams, "InBlock 600 INV-2");
        await AwaitFinal(2);
        var before = _chain.Node.Calls;

        _chain.Undo(1);
        _chain.Add();
        _chain.Node.Waiting.Add(lost);
        AddBlock(kept);   // its event does not mention the reorganisation
        await Expect(streams, "Undone 500 INV-1");
        await Expect(streams, "InBlock 600 INV-2");
        _time.Advance(TimeSpan.FromSeconds(2));
        await Expect(streams, "Pending 500 INV-1");

        Assert.InRange(_chain.Node.Calls - before, 0, 15);
    }

    [Fact]   // possible on a network without votes
    public async Task A_stream_that_is_up_to_date_learns_that_a_final_block_was_replaced()
    {
        var streams = await Follow(1);
        AddBlock(Spend(1, (Shop, 500, "INV-1")));
        await Expect(streams, "InBlock 500 INV-1");
        await AwaitFinal(2);
        AddBlock();
        await Expect(streams, "Final 500 INV-1");

        _chain.Undo(2);
        _chain.Add();
        _chain.Add();
        AddBlock();
        await Expect(streams, "Undone 500 INV-1");
    }

    [Fact]
    public async Task A_stream_that_is_up_to_date_learns_that_its_pending_payment_was_evicted()
    {
        var streams = await Follow(1);
        Accept(Spend(1, (Shop, 500, "INV-1")));
        await Expect(streams, "Pending 500 INV-1");

        _chain.Node.Waiting.Clear();
        _time.Advance(TimeSpan.FromSeconds(2));
        await Expect(streams, "Undone 500 INV-1");
    }

    /// <summary>Waits until the reader knows a final block, which is the last thing that it reads for an event.</summary>
    private async Task AwaitFinal(int height)
    {
        using var probe = await _news.Subscribe(default, Cancellation);
        probe.BeginQuery();
        while (probe.ReadNews()?.Final?.Height != height) await probe.Wait(isUnsettled: true, Cancellation);
    }

    private static async Task Expect(List<ChannelReader<PaymentNews>> streams, string expected)
    {
        foreach (var stream in streams)
        {
            var news = await stream.ReadAsync(Cancellation).AsTask().WaitAsync(Eventually.Limit, Cancellation);
            Assert.Equal(expected, $"{news.State} {news.Amount} {news.Reference}");
        }
    }

    /// <summary>Opens streams of the shop. Each has made its first query on return, which a pause follows.</summary>
    private async Task<List<ChannelReader<PaymentNews>>> Follow(int count)
    {
        await _news.Subscribe(default, Cancellation);
        List<ChannelReader<PaymentNews>> streams = [.. Enumerable.Range(0, count).Select(number =>
        {
            var stream = Channel.CreateUnbounded<PaymentNews>();
            _ = Copy(stream.Writer);
            return stream.Reader;
        })];
        await Eventually.True("the streams are up to date", () => _time.Pauses.Count == count);
        return streams;

        async Task Copy(ChannelWriter<PaymentNews> to)
        {
            await foreach (var news in new PaymentFollower(_chain.Node, Shop, _time).Read(PaymentPosition.At(2), Cancellation))
                to.TryWrite(news);
        }
    }

    /// <summary>Creates a payment from the reward of a block, so that the node knows its payer.</summary>
    private Transaction Spend(int height, params (Hash256, ulong, string?)[] payees) =>
        Transaction.Create([new(_chain.RewardAt(height), new byte[64])], [.. PaidChain.Pay(0, payees).Outputs]);

    private void Accept(params Transaction[] transactions)
    {
        _chain.Node.Waiting.AddRange(transactions);
        _log.Publish(new TransactionsAccepted(Hash256.Join([.. transactions.Select(transaction => transaction.Id)])));
    }

    private async Task<Task> Wait(Hash256 address, bool isUnsettled = false) =>
        (await _news.Subscribe(address, Cancellation)).Wait(isUnsettled, Cancellation);

    private void AddBlock(params Transaction[] transactions)
    {
        _chain.Add(transactions);
        _log.Publish(new TipMoved(_chain.Node.Best.Count - 1, _chain.Node.Best[^1], Added: 1, Undone: 0, transactions.Length + 1));
    }

    /// <summary>Passes each answer of an interface through a function.</summary>
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    private class Watched<T> : DispatchProxy
    {
        private Func<MethodInfo, object?[]?, object> _call = null!;

        public static T Of(T inner, Func<string, object, object> watch)
        {
            var proxy = Create<T, Watched<T>>();
            ((Watched<T>)(object)proxy!)._call = (method, arguments) => watch(method.Name, method.Invoke(inner, arguments)!);
            return proxy;
        }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => _call(targetMethod!, args);
    }
}
