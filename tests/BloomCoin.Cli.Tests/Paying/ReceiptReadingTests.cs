using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Client;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Paying;

/// <summary>The receipts that a node makes, for a payment in block 1995, shortly before the end of a segment of headers.</summary>
public sealed class ReceiptReadingTests : IDisposable
{
    private const int Height = 1995;

    private static readonly Transaction Source = Transaction.CreateCoinbase(1, 5, TestBlocks.Alice);

    private static readonly Transaction Payment = TestBlocks.Spend(new OutPoint(Source.Id, 0), 5, TestBlocks.Bob);

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ChainParameters _network;
    private readonly FakeNode _node;

    public ReceiptReadingTests()
    {
        _network = ChainParameters.Sealed(new NetworkDefinition("shop", 1_735_689_600, 5, [_key.Address], [], []) { Quorum = 1 });
        List<Block> chain = [_network.Genesis, TestBlocks.On(_network.Genesis, 1, Source)];
        while (chain.Count < Height) chain.Add(TestBlocks.On(chain[^1], 1));
        var paid = TestBlocks.On(chain[^1], 1, Transaction.CreateCoinbase(Height, 1, TestBlocks.Alice), Payment);
        var root = MerkleRoot.Compute([.. paid.Transactions.Select(transaction => transaction.Id)], out _);
        chain.Add(Block.Create(paid.Header with { MerkleRoot = root }, paid.Certificate, paid.Transactions));
        while (chain.Count < Height + 10) chain.Add(TestBlocks.On(chain[^1], 1));
        _node = new FakeNode([.. chain.Select(block => block.Bytes.ToArray())]) { Confirm = _ => new(1, 1) };
    }

    public void Dispose() => _key.Dispose();

    [Theory, InlineData(0), InlineData(8)]
    public async Task A_receipt_has_the_headers_up_to_the_next_block_with_votes(int later)
    {
        _node.Commits = Commit(Height + later, _node.Best[Height + later]);
        var (receipt, _) = await _node.FindReceipt(Payment.Id);
        Assert.NotNull(receipt);
        Assert.True(receipt.TryVerify(_network, out var proof, out var fault), fault);
        Assert.Equal((Payment.Id, Height, later + 1), (proof.Transaction.Id, proof.Height, receipt.Headers.Count));
        Assert.Equal(TestBlocks.Alice, proof.Payer);
    }

    [Fact]
    public async Task On_a_private_network_a_receipt_has_its_source_only_on_request()
    {
        (_node.Commits, _node.IsPrivate) = (Commit(Height, _node.Best[Height]), true);
        var (plain, asked) = (await _node.FindReceipt(Payment.Id), await _node.FindReceipt(Payment.Id, withSource: true));
        Assert.Equal((null, Convert.ToHexStringLower(Source.Bytes.Span)), (plain.Receipt!.Source, asked.Receipt!.Source));
    }

    [Fact]
    public async Task The_node_says_why_there_is_none()
    {
        Assert.Equal("block 1995 is final without votes, and only votes make a receipt", await WhyNot());
        _node.Commits = Commit(Height + Receipts.MaxHeaders, default);
        Assert.Equal("the next votes are 10000 blocks after block 1995, which is too far for a receipt", await WhyNot());
        _node.Commits = Commit(Height + 1, TestBlocks.Alice);
        Assert.Equal("the chain has changed while the receipt was made: ask again", await WhyNot());
        _node.Confirm = _ => new(1, 3);
        Assert.Equal("block 1995 is not final yet", await WhyNot());

        async Task<string?> WhyNot() => await _node.FindReceipt(Payment.Id) is (null, var why) ? why : null;
    }

    private VoteSet Commit(int height, Hash256 block)
    {
        var ballot = new Ballot(VoteKind.Commit, height, block, SealerList.At(_network.Definition!, height)!.Hash);
        return new VoteSet(ballot, _key.Vote(ballot, _network.GenesisHash));
    }
}
