using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Client;
using BloomCoin.Client.Connection;
using BloomCoin.Keys;
using BloomCoin.Wallet.Tests;

namespace BloomCoin.Cli.Tests.Paying;

/// <summary>What a wallet hears of a node, over HTTP and through the Orleans client.</summary>
public sealed class WalletNodeTests : IDisposable
{
    private static readonly Block[] Chain = TestBlocks.Chain(10);

    private readonly FakeNode _node = new([.. Chain.Select(block => block.Bytes.ToArray())]) { Confirm = _ => new(2, 3) };
    private readonly PrivateKey _key = TestBlocks.VectorKey(0);

    public void Dispose() => _key.Dispose();

    [Fact]   // the final block at that height is another one than that of the verdict, and the transaction is valid again
    public async Task The_node_names_no_final_rival_when_a_reorganisation_has_come_between_its_verdict_and_its_read_of_the_block()
    {
        var payment = TestBlocks.Spend(TestBlocks.Somewhere(1), 5, TestBlocks.Bob);
        _node.JudgeTransaction = _ => _node.Submitted.Count == 1
            ? new(payment.Id, SubmitOutcome.Invalid, 6, "spent") { RivalHeight = 9 }
            : null;
        using var app = new TestApp(_node);
        using var api = await app.Connect();
        Assert.Equal(payment.Id.ToString(), (await api.Submit(payment, CancellationToken.None)).Txid);
    }

    [Fact]   // the node that has listed the reward has one more block
    public async Task Through_Orleans_a_reward_that_is_not_yet_mature_at_a_node_is_offered_again()
    {
        _node.Own(_key.Address, 1000);
        _node.JudgeTransaction = transaction =>
        {
            if (_node.Submitted.Count == 1)
                return new(transaction.Id, SubmitOutcome.Invalid, 6, "input 0 spends a coinbase output after 6 blocks, not 7");
            _node.Add(TestBlocks.On(Chain[^1], 1, transaction).Bytes.ToArray());
            return new(transaction.Id, SubmitOutcome.Confirmed, 0, "", Height: 10);
        };
        using var wallet = _node.OpenWallet(_key);
        var paid = (await wallet.Pay("one", new Payee(TestBlocks.Bob, 100))).Parts[0].Transaction.Id;
        Assert.Equal([paid, paid], _node.Submitted.Select(sent => sent.Id));
    }

    [Fact]
    public async Task Through_Orleans_a_final_rival_discards_a_stored_transaction()
    {
        var (payee, payment) = (new Payee(TestBlocks.Bob, 5), TestBlocks.Spend(TestBlocks.Somewhere(1), 5, TestBlocks.Bob));
        _node.Add(TestBlocks.On(Chain[^1], 1, TestBlocks.Spend(TestBlocks.Somewhere(1), 4, TestBlocks.Bob)).Bytes.ToArray());
        _node.JudgeTransaction = _ => new(payment.Id, SubmitOutcome.Invalid, 6, "spent") { RivalHeight = 10 };
        _node.Own(_key.Address, 1000);
        var (journal, hash) = (new MemoryJournal(), Convert.ToHexStringLower(Wallet.Paying.Marks.HashOf([payee], paysAll: false)));
        var entry = $"payees {hash};payer {_key.Address};network {Chain[0].Hash};0 1 {Convert.ToHexStringLower(payment.Bytes.Span)}";
        await journal.TryAppend("x", 0, entry, default);
        using var stop = new CancellationTokenSource();
        using var wallet = _node.OpenWallet(_key, journal, onNote: _ => stop.Cancel());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wallet.Pay("x", payee, stop.Token));
        Assert.Contains("0 0 -", await journal.Read("x", default));
    }

    [Fact]
    public async Task Through_Orleans_a_failure_is_no_refusal()
    {
        _node.Own(_key.Address, 1000);
        Queue<Exception> failures = new(
            [new NodeUnreachableException("gone"), new StoreUnavailableException("away"), new TimeoutException()]);
        _node.JudgeTransaction = transaction =>
        {
            if (failures.TryDequeue(out var failure)) throw failure;
            _node.Add(TestBlocks.On(Chain[^1], 1, transaction).Bytes.ToArray());
            return new(transaction.Id, SubmitOutcome.Confirmed, 0, "", Height: 10);
        };
        using var wallet = _node.OpenWallet(_key);
        var part = (await wallet.Pay("one", new Payee(TestBlocks.Bob, 100))).Parts[0];
        Assert.Equal([part.Transaction.Id], _node.Submitted.Select(sent => sent.Id).Distinct());
        Assert.Equal(
            (10, "there is no receipt: block 10 is final without votes, and only votes make a receipt"),
            (part.Block!.Height, part.WhyNoReceipt));
    }
}
