using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Client;
using BloomCoin.Web.Api;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class PendingTransactionsTests : IDisposable
{
    private static readonly Hash256 Payer = Named(1), Payee = Named(2);

    private readonly FakeTimeProvider _time = new();
    private readonly WaitingNode _waiting = new();
    private readonly PendingTransactions _pending;
    private readonly LatestPayments _latest;

    public PendingTransactionsTests()
    {
        var node = SilentNode.Make();
        (node.Chain, node.Mempool, node.Ledger) = (_waiting, _waiting, _waiting);
        _pending = new PendingTransactions(node.Client, _time);
        _latest = new LatestPayments(node.Client, _pending);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _pending.Dispose();

    [Theory, InlineData(1, false), InlineData(PendingTransactions.MaxTransactions + 1, true)]
    public async Task It_says_whether_the_mempool_has_more_than_it_reads(int count, bool isCut)
    {
        for (var number = 1; number <= count; number++)
            _waiting.Add(Transaction.Create([new(new(Payer, (uint)number), default)], [new(1, Payee)]));
        await _pending.Read(Cancellation);
        Assert.Equal(isCut, _pending.IsCut);
    }

    [Fact]
    public async Task All_requests_of_a_second_cost_the_node_one_query()
    {
        _waiting.Add(Pay(1));
        for (var request = 0; request < 50; request++) Assert.Single(await _pending.Read(Cancellation));
        Assert.Equal((1, 1), (_waiting.Lists, _waiting.Found));

        // Later queries read only what is new.
        _waiting.Add(Pay(2));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, (await _pending.Read(Cancellation)).Count);
        Assert.Equal((2, 2), (_waiting.Lists, _waiting.Found));
    }

    [Fact]
    public async Task A_client_sees_its_own_transaction_at_once()
    {
        Assert.Empty(await _pending.Read(Cancellation));
        _waiting.Add(Pay(1));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        _pending.Invalidate();
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Single(await _pending.Read(Cancellation));
    }

    [Fact]   // as when the wallets of an overloaded node all ask for their payments
    public async Task Requests_that_wait_together_share_a_query_while_submissions_go_on()
    {
        var slow = new TaskCompletionSource();
        _waiting.BeforeAnswer = async () =>
        {
            await slow.Task;
            _pending.Invalidate();
            _time.Advance(TimeSpan.FromMilliseconds(1));
        };
        var requests = Enumerable.Range(0, 50).Select(_ =>
        {
            _pending.Invalidate();
            _time.Advance(TimeSpan.FromMilliseconds(1));
            return _pending.Read(Cancellation);
        }).ToList();
        slow.SetResult();
        await Task.WhenAll(requests);
        Assert.Equal(2, _waiting.Lists);
    }

    [Fact]
    public async Task Payer_and_payee_see_the_same_transaction_from_their_side()
    {
        var transaction = Pay(1);
        _waiting.Add(transaction);
        var pending = Assert.Single(await _pending.Read(Cancellation));
        var (paid, received) = (pending.For(Payer.ToString())!, pending.For(Payee.ToString())!);
        Assert.Equal((300ul, 1000ul), (paid.Received, paid.Sent));
        Assert.Equal((600ul, 0ul), (received.Received, received.Sent));
        Assert.Null(pending.For(Named(3).ToString()));
        Assert.Equal((Payee.ToString(), 600ul), (Assert.Single(pending.Payments).To, pending.Payments.Single().Amount));
        Assert.Equal(100ul, pending.Facts.Fee);
    }

    [Fact]
    public async Task Transactions_with_more_inputs_than_one_query_reads_are_listed_whole_by_the_next()
    {
        const int inputs = 900, count = (10_000 / inputs) + 1;
        for (byte number = 0; number < count; number++)
        {
            var spends = Enumerable.Range(0, inputs)
                .Select(index => new TransactionInput(new OutPoint(Named(number), (uint)index), default));
            _waiting.Add(Transaction.Create([.. spends], [new(600, Payee)]));
        }

        foreach (var listed in (int[])[count - 1, count])
        {
            var sent = (await _pending.Read(Cancellation)).Select(pending => pending.For(Payer.ToString())!.Sent);
            Assert.Equal(Enumerable.Repeat(inputs * 1000ul, listed), sent);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]   // who is paid must not take it for a payment that only waits for its block
    public async Task A_payment_that_can_still_be_lost_is_contested_for_payer_and_payee()
    {
        var payment = Pay(1);
        _waiting.Add(payment);
        Assert.Null(Assert.Single(await _pending.Read(Cancellation)).For(Payee.ToString())!.Contested);

        _waiting.Contested.Add(payment.Id);
        _time.Advance(TimeSpan.FromSeconds(1));
        var pending = Assert.Single(await _pending.Read(Cancellation));
        Assert.Equal((true, true, true), (pending.For(Payee.ToString())!.Contested, pending.For(Payer.ToString())!.Contested, pending.Payments.Single().Contested));
    }

    [Fact]   // the mempool is read before the chain, and at most once a second
    public async Task A_payment_that_has_just_entered_a_block_is_listed_once()
    {
        var payment = Pay(1);
        _waiting.Add(payment);
        Assert.Null(Assert.Single(await _latest.Read(10, Cancellation)).Height);
        _waiting.Confirm(payment);
        Assert.Equal(1, Assert.Single(await _latest.Read(10, Cancellation)).Height);
    }

    private static Transaction Pay(byte number) => Transaction.Create([new(new OutPoint(Named(number), 0), default)], [new(600, Payee), new(300, Payer)]);

    private static Hash256 Named(byte number) => new(Enumerable.Repeat(number, Hash256.Length).ToArray());

    /// <summary>A mempool that counts its queries, and a chain. Each transaction spends an output of 1000 units of the payer.</summary>
    private sealed class WaitingNode : IMempoolClient, ILedgerClient, IChainClient
    {
        public HashSet<Hash256> Contested { get; } = [];

        private readonly List<Transaction> _transactions = [];
        private readonly List<BlockPayment> _payments = [];

        public int Lists { get; private set; }

        public Func<Task> BeforeAnswer { get; set; } = () => Task.CompletedTask;

        /// <summary>The number of transactions that were read.</summary>
        public int Found { get; private set; }

        public void Add(Transaction transaction) => _transactions.Add(transaction);

        /// <summary>Adds a block with a transaction.</summary>
        public void Confirm(Transaction transaction)
        {
            _transactions.Remove(transaction);
            _payments.Add(new BlockPayment(transaction.Id, _payments.Count + 1, transaction.Outputs[0].Address, transaction.Outputs[0].Amount, 0));
        }

        public Task<ChainTip> GetTip(CancellationToken cancellation = default) => Task.FromResult(new ChainTip(Named((byte)_payments.Count), _payments.Count, default));

        public async Task<MempoolView> List(int count, CancellationToken cancellation = default)
        {
            Lists++;
            await BeforeAnswer();
            return new MempoolView(_transactions.Count, 0, 0,
                [.. _transactions.Select(one => new MempoolEntry(one.Id, one.Bytes.Length, 100, DateTimeOffset.UnixEpoch, IsLocal: true, []))]);
        }

        public Task<TransactionAnswer> Find(IReadOnlyList<Hash256> txids, int maxBytes, CancellationToken cancellation = default)
        {
            var found = _transactions.Where(one => txids.Contains(one.Id)).Select(one => one.Bytes).ToList();
            Found += found.Count;
            return Task.FromResult(new TransactionAnswer(TransactionBatch.Of(found), txids.Count, []));
        }

        public Task<Hash256[]> FindPaying(Hash256 address, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<ChainEnd> GetEnd(CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<FoundTransaction?> FindTransaction(Hash256 txid, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<VoteSet?> FindCommits(int height, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<FinalTransaction?> FindWhenFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<ReceiptVotes?> FindReceiptVotes(int height, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<ApprovalReport> Approve(Amendment amendment, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<AmendmentView> GetAmendments(CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<AvailableFunds> GetAvailable(Hash256 address, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<KnownOutput[]> FindOutputs(OutPoint[] outputs, CancellationToken cancellation = default) =>
            Task.FromResult(Array.ConvertAll(outputs, output => new KnownOutput(output, 1000, Payer)));

        public Task<bool[]> FindSpent(OutPoint[] outputs, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<bool[]> FindContested(Hash256[] txids, CancellationToken cancellation = default) => Task.FromResult(Array.ConvertAll(txids, Contested.Contains));

        public Task<Balance> GetBalance(Hash256 address, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<Unspent[]> GetUnspent(Hash256 address, OutPoint? after, int count, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<AddressPayments> GetHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<BlockPayment[]> ListPayments(int start, int count, int perBlock, CancellationToken cancellation = default) => Task.FromResult(_payments.ToArray());

        public Task<Supply> GetSupply(CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<ChainIdentity> GetIdentity(CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<HeaderRange> GetHeaders(int start, int count, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<BlockAnswer> GetBlocks(IReadOnlyList<Hash256> hashes, int maxBytes, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<FoundBlock?> FindBlock(Hash256 hash, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<FoundBlock?> GetBlockAt(int height, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<BlockSummary[]> ListBlocks(int start, int count, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<FoundBlock?> FindBlockOf(Hash256 txid, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<AppendReport> Append(BlockBatch blocks, CancellationToken cancellation = default) => throw new NotSupportedException();
    }
}
