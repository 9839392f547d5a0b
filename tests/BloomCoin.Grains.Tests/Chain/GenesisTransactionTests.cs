using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>spec/networks 1.6: coins that exist from the start of a network.</summary>
public sealed class GenesisTransactionTests
{
    private const ulong Coins = 1_000_000 * Constants.UnitsPerBloom;

    private readonly Owner _sealer = new("sealer"), _treasury = new("treasury"), _payee = new("payee");

    private readonly ChainParameters _network;

    public GenesisTransactionTests() => _network = ChainParameters.Sealed(
        Owner.NetworkOf(_sealer).Definition! with { Reward = 1_000 * Constants.UnitsPerBloom, Allocations = [new(Coins, _treasury.Address)] });

    [Fact]
    public async Task They_pay_for_something_in_block_1_and_again_after_a_reorganisation()
    {
        await using var scene = await WriterScene.Start(_network);
        var start = _network.GenesisTransaction!;
        var branch = PayingBranch.FromGenesis(_sealer, _network);
        var paid = branch.ForkAt(0).Mine(nonce: 1, _treasury.Pay(start, fee: 5));
        var rival = branch.ForkAt(0).Extend(1, nonce: 2).Mine(nonce: 3, _treasury.Pay(start, fee: 7));
        Assert.Equal(paid.Tip, (await scene.Writer.Append(paid.Batch(1))).Tip.Hash);
        Assert.Equal(Coins - 5, (await Ledger(scene).GetBalance(_treasury.Address)).Spendable);

        var report = await scene.Writer.Append(rival.Batch(1));
        Assert.Equal((null, rival.Tip), (report.Refusal, report.Tip.Hash));
        Assert.Equal(Coins - 7, (await Ledger(scene).GetBalance(_treasury.Address)).Spendable);

        var (ledger, payment) = (Ledger(scene), _treasury.Pay(start, fee: 7));
        var (found, block) = ((await ledger.FindTransaction(payment.Id))!, (await ledger.FindBlockOf(payment.Id))!);
        Assert.Equal(payment.Bytes.ToArray(), found.Bytes);
        Assert.Equal((2, rival.Tip, block.Confirmations), (found.Height, BlockHeader.HashOf(found.Header), found.Confirmations));
        Assert.NotNull(found.Confirmations);
        Assert.Null(await ledger.FindTransaction(_treasury.Pay(start, fee: 5).Id));
    }

    [Fact]
    public async Task They_are_spent_only_once_and_only_by_their_owner()
    {
        await using var scene = await WriterScene.Start(_network);
        var (start, branch) = (_network.GenesisTransaction!, PayingBranch.FromGenesis(_sealer, _network));
        var first = _treasury.Pay(start, fee: 5);
        Assert.Equal("is spent already", Reason(await scene.Writer.Append(branch.ForkAt(0).Mine(1, first, _treasury.Pay(start, fee: 6)).Batch(1)))[^16..]);
        Assert.Contains("does not verify", Reason(await scene.Writer.Append(branch.ForkAt(0).Mine(1, _payee.Pay(start, fee: 5)).Batch(1))), StringComparison.Ordinal);
        Assert.Contains("which does not exist", Reason(await scene.Writer.Append(branch.ForkAt(0).Mine(1, start).Batch(1))), StringComparison.Ordinal);

        static string Reason(AppendReport report) => report.Refusal!.Reason;
    }

    [Fact]
    public async Task People_see_them_as_the_transaction_of_block_0()
    {
        await using var scene = await WriterScene.Start(_network);
        var (ledger, start) = (Ledger(scene), _network.GenesisTransaction!);
        var block = (await ledger.FindBlockOf(start.Id))!;
        Assert.Equal(_network.GenesisHash, block.Hash);
        Assert.Equal(start.Bytes.ToArray(), block.GenesisTransaction);
        Assert.Equal(_network.Genesis.Bytes.ToArray(), block.Bytes);
        var found = (await ledger.FindTransaction(start.Id))!;
        Assert.Equal(start.Bytes.ToArray(), found.Bytes);
        Assert.Equal((0, _network.GenesisHash, null), (found.Height, BlockHeader.HashOf(found.Header), found.Confirmations));
        Assert.Equal(1, Assert.Single(await ledger.ListBlocks(0, 1)).Transactions);
        Assert.Equal(start.Id, Assert.Single((await ledger.GetHistory(_treasury.Address, null, 10)).Transactions).Txid);
        Assert.Empty(await ledger.ListPayments(0, 1, 10));
    }

    private LedgerGrain Ledger(WriterScene scene)
    {
        var queries = new BlockQueries(scene.Store, scene.Coins, null!, _network, null!);
        return new(scene.Store, scene.Coins, queries, new(queries, scene.Coins, TimeProvider.System), new(scene.Coins, _network, null!),
            null!, _network, TimeProvider.System);
    }
}
