using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Tests.Connection;
using BloomCoin.Client.Tests.Fakes;

namespace BloomCoin.Client.Tests.Payments;

public sealed class PaymentFollowerTests
{
    private static readonly Hash256 Shop = TestBlocks.Bob;

    private readonly PaidChain _chain = new(Shop);

    [Fact]
    public async Task A_payment_is_pending_then_in_a_block_and_then_final()
    {
        await using var news = Follow(after: null);
        var payment = PaidChain.Pay(1, (Shop, 500, "INV-1"));
        _chain.Node.Waiting.Add(payment);
        Assert.Equal("Pending 500 INV-1", await Next(news));
        _chain.Add(payment);
        Assert.Equal("InBlock 500 INV-1 at 3", await Next(news));
        _chain.Add();
        Assert.Equal("Final 500 INV-1 at 3", await Next(news));
    }

    [Fact]   // of one transaction, of which the payer gets change
    public async Task Each_output_is_a_payment_with_its_own_reference()
    {
        await using var news = Follow(PaymentPosition.At(0));
        _chain.Add(PaidChain.Pay(1, (Shop, 500, "INV-1"), (TestBlocks.Alice, 9, "for somebody else"), (Shop, 700, "INV-2"), (Shop, 1, null)));
        Assert.Equal(["InBlock 500 INV-1 at 3", "InBlock 700 INV-2 at 3", "InBlock 1  at 3"], [await Next(news), await Next(news), await Next(news)]);
    }

    [Fact]
    public async Task A_payment_whose_block_loses_is_undone_and_waits_again()
    {
        await using var news = Follow(after: null);
        var payment = PaidChain.Pay(1, (Shop, 500, "INV-1"));
        _chain.Add(payment);
        Assert.Equal("InBlock 500 INV-1 at 3", await Next(news));
        _chain.Undo(1);
        _chain.Add();
        _chain.Add();
        Assert.Equal("Undone 500 INV-1", await Next(news));
        _chain.Node.Waiting.Add(payment);
        Assert.Equal("Pending 500 INV-1", await Next(news));
        _chain.Add(payment);
        Assert.Equal("InBlock 500 INV-1 at 5", await Next(news));
    }

    [Fact]
    public async Task The_change_of_an_address_whose_signer_pays_is_no_payment()
    {
        var (income, signer) = (PaidChain.Pay(1, (Shop, 500, null)), TestBlocks.Alice);
        _chain.Add(income);
        _chain.Add();
        var signature = SignerSet.Of(signer).Label(Shop, signer, new byte[64]);
        _chain.Node.Waiting.Add(Transaction.Create([new(new OutPoint(income.Id, 0), signature)], [new(100, signer), new(400, Shop)]));
        await using var news = Follow(PaymentPosition.At(0));
        Assert.Equal("Final 500  at 3", await Next(news));
        _chain.Add(PaidChain.Pay(2, (Shop, 600, "INV-2")));
        Assert.Equal("InBlock 600 INV-2 at 5", await Next(news));
    }

    [Fact]   // another payment has spent its coins
    public async Task A_pending_payment_that_vanishes_is_undone()
    {
        await using var news = Follow(after: null);
        _chain.Node.Waiting.Add(PaidChain.Pay(1, (Shop, 500, "INV-1")));
        Assert.Equal("Pending 500 INV-1", await Next(news));
        _chain.Node.Change(_chain.Node.Waiting.Clear);
        Assert.Equal("Undone 500 INV-1", await Next(news));
    }

    [Fact]
    public async Task Reading_continues_after_a_position_also_when_the_chain_was_reorganised_meanwhile()
    {
        PaymentPosition last;
        await using (var news = Follow(PaymentPosition.At(0)))
        {
            _chain.Add(PaidChain.Pay(1, (Shop, 500, "INV-1")));
            await Next(news);
            _chain.Add(PaidChain.Pay(2, (Shop, 600, "INV-2")));
            Assert.Equal("Final 500 INV-1 at 3", await Next(news));
            Assert.Equal("InBlock 600 INV-2 at 4", await Next(news));
            Assert.True(PaymentPosition.TryParse(news.Current.Position.ToString(), out last));
        }

        _chain.Undo(1);
        _chain.Add(PaidChain.Pay(3, (Shop, 700, "INV-3")));
        _chain.Add();
        await using var later = Follow(last);
        Assert.Equal(["Undone 600 INV-2", "Final 700 INV-3 at 4"], [await Next(later), await Next(later)]);
    }

    [Fact]   // the node lists payments newest first, and at most 1000 at a time
    public async Task A_shop_that_was_closed_for_long_gets_all_payments_in_their_order()
    {
        var expected = new List<string>();
        for (var height = 3; height < 9; height++)
        {
            var payments = Enumerable.Range(0, 400).Select(i => PaidChain.Pay((height * 1000) + i, (Shop, (ulong)((height * 1000) + i), null))).ToArray();
            _chain.Add(payments);
            expected.AddRange(payments.Select(payment => FormattableString.Invariant($"Final {payment.Outputs[0].Amount}  at {height}")));
        }

        _chain.Add();
        await using var news = Follow(PaymentPosition.At(0));
        var found = new List<string>();
        while (found.Count < expected.Count) found.Add(await Next(news));
        Assert.Equal(expected, found);
    }

    [Fact]
    public async Task News_name_the_payer()
    {
        await using var news = Follow(after: null);
        var coin = _chain.Node.Own(TestBlocks.Alice, 900);
        var payment = Transaction.Create([new(coin, new byte[64])], [new(500, Shop)]);
        _chain.Node.Waiting.Add(payment);
        Assert.Equal(("Pending 500 ", TestBlocks.Alice), (await Next(news), news.Current.Payer));
        _chain.Add(payment);
        Assert.Equal(("InBlock 500  at 3", TestBlocks.Alice), (await Next(news), news.Current.Payer));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_node_that_has_never_seen_a_reported_payment_says_that_it_is_undone(bool wasInBlock)
    {
        var payment = PaidChain.Pay(1, (Shop, 500, "INV-1"));
        if (wasInBlock) _chain.Add(payment);
        else _chain.Node.Waiting.Add(payment);
        var last = await ReadUntil(wasInBlock ? "InBlock 500 INV-1 at 3" : "Pending 500 INV-1");

        var other = new PaidChain(Shop, nonce: 200);
        other.Add(PaidChain.Pay(1, (TestBlocks.Alice, 500, "the rival")));
        other.Add();
        await using var news = Follow(last, other);
        Assert.Equal("Undone 500 INV-1", await Next(news));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_node_that_is_a_moment_behind_calls_a_pending_payment_undone_only_after_a_wait(bool arrives)
    {
        var payment = PaidChain.Pay(1, (Shop, 500, "INV-1"));
        _chain.Node.Waiting.Add(payment);
        var last = await ReadUntil("Pending 500 INV-1");

        var (other, time) = (new PaidChain(Shop), new PauseSkippingTime(PaymentFollower.ArrivalTimeout));
        await using var news = Follow(last, other, time);
        var next = Next(news);
        await AwaitCalls(other, next);
        if (arrives) other.Add(payment);
        else time.Advance(PaymentFollower.ArrivalTimeout);
        Assert.Equal(arrives ? "InBlock 500 INV-1 at 3" : "Undone 500 INV-1", await next);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_payment_whose_block_has_a_rival_at_this_node_is_undone_only_if_the_rival_wins(bool rivalWins)
    {
        var payment = PaidChain.Pay(1, (Shop, 500, "INV-1"));
        _chain.Add(payment);
        var last = await ReadUntil("InBlock 500 INV-1 at 3");

        var other = new PaidChain(Shop);
        other.Add(payment);
        other.Undo(1);
        other.Add();
        await using var news = Follow(last, other, new PauseSkippingTime(TimeSpan.FromSeconds(3)));
        var next = Next(news);
        await AwaitCalls(other, next);
        if (rivalWins) other.Add();
        else other.Node.Change(() =>
        {
            other.Undo(1);
            other.Add(payment);
            other.Add();
        });
        Assert.Equal(rivalWins ? "Undone 500 INV-1" : "Final 500 INV-1 at 3", await next);
    }

    [Fact]
    public async Task A_node_that_is_behind_a_final_payment_refuses_and_never_calls_it_pending()
    {
        var payment = PaidChain.Pay(1, (Shop, 500, "INV-1"));
        _chain.Add(payment);
        _chain.Add();
        var last = await ReadUntil("Final 500 INV-1 at 3");

        var behind = new PaidChain(Shop);
        behind.Node.Waiting.Add(payment);
        await using (var refused = Follow(last, behind))
            Assert.Contains("ends at block 2", (await Assert.ThrowsAsync<ChainReorganisedException>(() => Next(refused))).Message,
                StringComparison.Ordinal);

        behind.Add(payment);
        behind.Node.Waiting.AddRange([payment, PaidChain.Pay(2, (Shop, 600, "INV-2"))]);   // its mempool has not followed yet
        await using var news = Follow(last, behind);
        Assert.Equal("Pending 600 INV-2", await Next(news));
    }

    [Theory, InlineData(61, SyncDoubt.None), InlineData(0, SyncDoubt.NoContact), InlineData(0, SyncDoubt.Stalled)]
    public async Task A_position_waits_for_a_node_that_is_not_current(int missing, SyncDoubt doubt)
    {
        var (first, second) = (PaidChain.Pay(1, (Shop, 500, "INV-1")), PaidChain.Pay(2, (Shop, 600, "INV-2")));
        _chain.Add(first);
        _chain.Add(second);
        var last = await ReadUntil("InBlock 600 INV-2 at 4");

        var behind = new PaidChain(Shop);
        behind.Node.Sync = new SyncStatus(false, null, 2, 2, 0) { MissingBlocks = missing, Doubt = doubt };
        await using var news = Follow(last, behind);
        var next = Next(news);
        await AwaitCalls(behind, next);
        behind.Add(first);
        behind.Add(second);
        behind.Add();
        behind.Node.Sync = null;
        Assert.Equal("Final 600 INV-2 at 4", await next);
    }

    [Fact]
    public async Task A_node_that_is_cut_off_reports_what_it_has_after_a_position_but_calls_nothing_undone()
    {
        var (pending, paid) = (PaidChain.Pay(1, (Shop, 500, "INV-1")), PaidChain.Pay(2, (Shop, 600, "INV-2")));
        _chain.Node.Waiting.Add(pending);
        var last = await ReadUntil("Pending 500 INV-1");

        var cutOff = new PaidChain(Shop);
        cutOff.Add(paid);
        cutOff.Node.Sync = new SyncStatus(false, null, 3, 3, 0) { Doubt = SyncDoubt.NoContact };
        await using var news = Follow(last, cutOff);
        Assert.Equal("InBlock 600 INV-2 at 3", await Next(news));
        cutOff.Node.Sync = null;
        Assert.Equal("Undone 500 INV-1", await Next(news));
    }

    [Fact]   // blocks are a minute apart, and the follower begins between blocks 4 and 5
    public async Task Without_a_position_a_node_that_catches_up_reports_only_the_payments_since_the_follower_began()
    {
        var time = new PauseSkippingTime(TimeSpan.FromMinutes(1));
        time.Advance(DateTimeOffset.FromUnixTimeSeconds(TestBlocks.Genesis.Header.Timestamp + (4 * 60) + 30) - time.GetUtcNow());
        _chain.Node.Sync = new SyncStatus(true, null, 2, 6, 1) { MissingBlocks = 4 };
        await using var news = new PaymentFollower(_chain.Node, Shop, time).Read(null, TestContext.Current.CancellationToken)
            .GetAsyncEnumerator(TestContext.Current.CancellationToken);
        var next = Next(news);
        await AwaitCalls(_chain, next);
        for (var number = 3; number <= 6; number++) _chain.Add(PaidChain.Pay(number, (Shop, 500, $"INV-{number}")));
        _chain.Node.Sync = null;
        Assert.Equal("Final 500 INV-5 at 5", await next);
    }

    [Fact]
    public async Task A_follower_reads_final_blocks_in_batches_and_gets_what_single_calls_return()
    {
        const int Blocks = 700;
        for (var i = 0; i < Blocks; i++) _chain.Add();
        var before = _chain.Node.Calls;
        var followed = await _chain.Node.FollowFinalBlocks().Take(Blocks).ToListAsync();

        Assert.InRange(_chain.Node.Calls - before, 1, 20);
        foreach (var (height, block) in followed.Index())
        {
            var single = (await _chain.Node.GetBlockAt(height))!;
            Assert.Equal(single.Bytes, block.Bytes);
            Assert.Equal(single with { Bytes = block.Bytes }, block);
        }
    }

    [Fact]
    public async Task Final_payments_of_many_blocks_share_their_calls_and_each_has_the_position_of_its_block()
    {
        const int Payments = 250;
        for (var number = 1; number <= Payments; number++)
        {
            _chain.Add(PaidChain.Pay(number, (Shop, (ulong)number, null)));
            for (var empty = number % 50 == 0 ? 40 : number % 2; empty > 0; empty--) _chain.Add();
        }

        var before = _chain.Node.Calls;
        var news = await new PaymentFollower(_chain.Node, Shop, TimeProvider.System).Read(PaymentPosition.At(0), default)
            .Take(Payments).ToListAsync();

        Assert.InRange(_chain.Node.Calls - before, 1, Payments / 4);
        Assert.Equal(Enumerable.Range(1, Payments), news.Select(payment => (int)payment.Amount));
        Assert.All(news, one => Assert.Equal((PaymentState.Final, _chain.Node.Best[one.Height!.Value]), (one.State, one.Position.Block)));
    }

    [Fact]
    public async Task A_follower_of_final_blocks_waits_for_a_node_that_is_not_current()
    {
        _chain.Add();
        var behind = new PaidChain(Shop);
        behind.Node.Sync = new SyncStatus(false, null, 2, 2, 0) { Doubt = SyncDoubt.NoContact };
        var cancellation = TestContext.Current.CancellationToken;
        var next = behind.Node.FollowFinalBlocks(_chain.Node.Best[3], cancellation).FirstAsync(cancellation).AsTask();
        await AwaitCalls(behind, next, calls: 3);
        for (var height = 3; height <= 5; height++) behind.Add();
        behind.Node.Sync = null;
        Assert.Equal(4, (await next).Height);
    }

    [Fact]
    public async Task After_a_restore_a_position_that_the_chain_lacks_is_refused_however_far_the_new_chain_has_grown()
    {
        _chain.Add(PaidChain.Pay(1, (Shop, 500, "INV-1")));
        _chain.Add();
        var last = await ReadUntil("Final 500 INV-1 at 3");

        var restored = new PaidChain(Shop, nonce: 200);
        await using (var news = Follow(PaymentPosition.At(3), restored))
            await Assert.ThrowsAsync<ChainReorganisedException>(() => Next(news));
        for (var number = 2; number < 6; number++) restored.Add(PaidChain.Pay(number, (Shop, 600, null)));
        await using var later = Follow(last, restored);
        await Assert.ThrowsAsync<ChainReorganisedException>(() => Next(later));
    }

    [Fact]   // possible on a network without votes
    public async Task A_final_payment_whose_block_was_replaced_is_undone_and_the_new_one_is_reported()
    {
        _chain.Add(PaidChain.Pay(1, (Shop, 500, "INV-1")));
        _chain.Add();
        var last = await ReadUntil("Final 500 INV-1 at 3");
        _chain.Undo(2);
        _chain.Add(PaidChain.Pay(2, (Shop, 600, "INV-2")));
        _chain.Add();
        _chain.Add();
        await using var news = Follow(last);
        Assert.Equal(["Undone 500 INV-1", "Final 600 INV-2 at 3"], [await Next(news), await Next(news)]);
    }

    [Fact]   // votes can lower the tip, and bring it back
    public async Task A_payment_whose_block_leaves_the_chain_and_returns_is_undone_and_then_in_its_block_again()
    {
        await using var news = Follow(after: null);
        _chain.Add(PaidChain.Pay(1, (Shop, 500, "INV-1")));
        Assert.Equal("InBlock 500 INV-1 at 3", await Next(news));
        await using var lower = Follow(news.Current.Position, new PaidChain(Shop));
        Assert.Equal("Undone 500 INV-1", await Next(lower));
        await using var back = Follow(lower.Current.Position);
        Assert.Equal("InBlock 500 INV-1 at 3", await Next(back));
    }

    [Fact]
    public async Task Positions_of_earlier_versions_continue()
    {
        _chain.Add(PaidChain.Pay(1, (Shop, 500, "INV-1")));
        _chain.Add(PaidChain.Pay(2, (Shop, 600, "INV-2")));
        _chain.Add();
        foreach (var old in (string[])["3", $"3-4-{_chain.Node.Best[4]}", $"3-2-{_chain.Node.Best[2]}"])
        {
            Assert.True(PaymentPosition.TryParse(old, out var position));
            await using var news = Follow(position);
            Assert.Equal("Final 600 INV-2 at 4", await Next(news));
        }
    }

    [Fact]
    public async Task A_position_stays_short_and_a_damaged_one_is_read_or_refused_without_an_exception()
    {
        _chain.Node.Waiting.AddRange(Enumerable.Range(1, 100).Select(number => PaidChain.Pay(number, (Shop, (ulong)number, "Grüße"))));
        var text = (await ReadUntil("Pending 100 Grüße")).ToString();
        Assert.InRange(text.Length, 1000, 2200);
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var damaged = text[..random.Next(1, text.Length)].ToCharArray();
            damaged[random.Next(damaged.Length)] = "AZaz09-_=%"[random.Next(10)];
            if (PaymentPosition.TryParse(new string(damaged), out var position)) Assert.True(position.TryReadDetails(out _, out _));
        }
    }

    [Theory]
    [InlineData("0", true)]
    [InlineData("12", true)]
    [InlineData("", false), InlineData("-1", false), InlineData("1-2", false), InlineData("1-2-3", false), InlineData("99999999999", false)]
    public void A_position_is_a_height_or_what_the_news_said(string text, bool isValid)
    {
        Assert.Equal(isValid, PaymentPosition.TryParse(text, out var position));
        if (isValid) Assert.Equal(text, position.ToString());
    }

    private IAsyncEnumerator<PaymentNews> Follow(PaymentPosition? after, PaidChain? chain = null, TimeProvider? time = null) =>
        new PaymentFollower((chain ?? _chain).Node, Shop, time ?? new PauseSkippingTime(TimeSpan.FromMinutes(1)))
            .Read(after, TestContext.Current.CancellationToken).GetAsyncEnumerator(TestContext.Current.CancellationToken);

    /// <summary>Waits until a follower has asked a node so often that it would have come to a result, and checks that it has not.</summary>
    private static async Task AwaitCalls(PaidChain chain, Task result, int calls = 200)
    {
        await Testing.Eventually.True("the follower keeps asking", () => result.IsCompleted || chain.Node.Calls >= calls);
        Assert.False(result.IsCompleted);
    }

    /// <summary>Returns the position after some news, as a shop that has stored its text reads it.</summary>
    private async Task<PaymentPosition> ReadUntil(string wanted)
    {
        await using var news = Follow(PaymentPosition.At(0));
        while (await Next(news) != wanted) continue;
        Assert.True(PaymentPosition.TryParse(news.Current.Position.ToString(), out var position));
        Assert.Equal(news.Current.Position, position);
        return position;
    }

    private static async Task<string> Next(IAsyncEnumerator<PaymentNews> news)
    {
        Assert.True(await news.MoveNextAsync());
        var (state, _, amount, reference, height, _) = news.Current;
        return FormattableString.Invariant($"{state} {amount} {reference}{(height is null ? "" : $" at {height}")}");
    }
}

/// <summary>A node whose blocks have payments. Three sealers take turns, so a block is final when there is one after it.</summary>
internal sealed class PaidChain
{
    private readonly Hash256 _address;
    private readonly List<Block> _blocks = [.. TestBlocks.Chain(3)];
    private uint _nonce;

    /// <param name="address">The address whose history the node has.</param>
    /// <param name="nonce">The nonce of the first new block. Chains with the same one have the same hashes.</param>
    public PaidChain(Hash256 address, uint nonce = 100)
    {
        (_address, _nonce) = (address, nonce);
        Node = new FakeNode([.. _blocks.Select(block => block.Bytes.ToArray())]) { Confirm = height => new Confirmations(Math.Min(3, Node!.Best.Count - height), 3) };
        Describe();
    }

    public FakeNode Node { get; }

    /// <summary>Creates a payment from somebody.</summary>
    public static Transaction Pay(int number, params (Hash256 To, ulong Amount, string? Reference)[] payees) => Transaction.Create(
        [new(new OutPoint(DoubleSha256.Of(BitConverter.GetBytes(number)), 0), new byte[64])],
        [.. payees.SelectMany(payee => new Keys.Payee(payee.To, payee.Amount, payee.Reference).ToOutputs())]);

    /// <summary>Adds a block with transactions, which are then no longer pending.</summary>
    public void Add(params Transaction[] transactions)
    {
        var block = TestBlocks.On(_blocks[^1], _nonce++, [Transaction.CreateCoinbase(_blocks.Count, 685_410_196, TestBlocks.Alice), .. transactions]);
        _blocks.Add(block);

        // A follower's reader of news reviews the node in the background, and must not find it half changed.
        Node.Change(() =>
        {
            Node.Waiting.RemoveAll(transactions.Contains);
            Describe();
            Node.Add(block.Bytes.ToArray());
        });
    }

    public OutPoint RewardAt(int height) => new(_blocks[height].Transactions[0].Id, 0);

    /// <summary>Lets the next blocks replace the last ones.</summary>
    public void Undo(int count) => _blocks.RemoveRange(_blocks.Count - count, count);

    private void Describe()
    {
        var all = _blocks.Index().SelectMany(block => block.Item.Transactions.Index().Select(one => (Place: new TransactionPlace(block.Index, one.Index), Transaction: one.Item))).ToList();
        Node.Owned.Clear();
        foreach (var (place, transaction) in all)
        {
            foreach (var (index, output) in transaction.Outputs.Index())
            {
                if (!Node.Owned.TryGetValue(output.Address, out var owned)) Node.Owned[output.Address] = owned = [];
                owned.Add(new Unspent(new OutPoint(transaction.Id, (uint)index), output.Amount, place.Height, place.Position == 0));
            }
        }

        Node.History[_address] =
        [
            .. from one in all
               let received = one.Transaction.Outputs.Where(output => output.Address == _address).Aggregate(0ul, (sum, output) => sum + output.Amount)
               where received > 0
               orderby one.Place.Height descending, one.Place.Position descending
               let time = TestBlocks.Genesis.Header.Timestamp + (60 * (uint)one.Place.Height)
               select new AddressPayment(one.Transaction.Id, one.Place, received, 0, time) { Other = TestBlocks.Alice },
        ];
    }
}
