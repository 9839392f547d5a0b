using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Restore;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>Writes a chain of one sealer into a store without the rules. Each block pays the change of the block before it.</summary>
internal sealed class RestoredChain(ChainStorage storage)
{
    public const ulong Funds = 1_000_000, Price = 7;

    public static readonly Owner Sealer = new("sealer"), Payer = new("payer"), Shop = new("shop");

    public ChainParameters Network { get; } = ChainParameters.Sealed(
        new NetworkDefinition("own", 1 << 30, 5, [Sealer.Address], [], []) { Quorum = 1, Allocations = [new(Funds, Payer.Address)] });

    public List<StoredBlock> Blocks { get; } = [];

    /// <summary>Stores further blocks after a height, by default after the tip.</summary>
    /// <param name="count">The number of blocks.</param>
    /// <param name="parent">The height of their parent.</param>
    /// <param name="change">Replaces each signed payment.</param>
    public async Task Add(int count, int? parent = null, Func<Transaction, Transaction>? change = null)
    {
        if (Blocks.Count == 0) Blocks.Add(GenesisBlock.Of(Network));
        await GenesisBlock.Plant(storage.Chain, Network, CancellationToken.None);
        if (parent is { } fork) Blocks.RemoveRange(fork + 1, Blocks.Count - fork - 1);
        for (var i = 0; i < count; i++)
        {
            var (last, header) = (Blocks[^1], Blocks[^1].Block.Header);
            var coin = last.Transactions[^1];
            var payment = Payer.Key.Sign(Transaction.Create(
                [new(new(coin.Id, 0), default)], [new(coin.Outputs[0].Amount - Price, Payer.Address), new(Price, Shop.Address)]));
            var block = SealedBlocks.Next(
                Network, new(last.Hash, last.Height, header.Timestamp, header.Difficulty), Sealer.Key,
                header.Timestamp + (parent is null ? 5 : 6), change?.Invoke(payment) ?? payment);
            Blocks.Add(new StoredBlock(block, last.Height + 1, last.Work + new ChainWork(1)));
        }

        var tip = (await storage.Chain.ReadTip())!;
        if (parent is null) Assert.True(await storage.Chain.Append(tip, Blocks[^count..]));
        else Assert.Equal(parent, await storage.Chain.Reorganise(tip, Blocks[^1].Hash, Blocks[^count..]));
    }

    /// <summary>Makes a block final with the commit of a key.</summary>
    public async Task Commit(int height, Owner? signer = null)
    {
        var (list, final) = (SealerList.At(Network.Definition!, height)!, new BlockId(height, Blocks[height].Hash));
        var ballot = new Ballot(VoteKind.Commit, height, final.Hash, list.Hash);
        var commits = new VoteSet(ballot, (signer ?? Sealer).Key.Vote(ballot, Network.GenesisHash));
        var state = FinalityJson.Write(new FinalityState(final, final) { Commits = commits, FinalList = list });
        await storage.Votes.Save(await storage.Votes.ReadFence(), new(state, height, Blocks[^1].Hash, [commits]) { NotesRestore = true });
    }

    public Task<RestoreCheck> Open(TimeProvider? time = null) => Open(storage, Network, time ?? TimeProvider.System);

    public static async Task<RestoreCheck> Open(ChainStorage storage, ChainParameters network, TimeProvider time)
    {
        await RestoreCheck.Begin(storage, network, time, CancellationToken.None);
        return await RestoreCheck.Open(storage, network, time, CancellationToken.None);
    }

    /// <summary>Marks the store as restored, and checks all of it.</summary>
    /// <returns>The difference; null if there is none.</returns>
    public async Task<string?> Check()
    {
        await storage.MarkRestored();
        return (await Record.ExceptionAsync(async () => await Finish(await Open()))) is { } failure
            ? Assert.IsType<RestoredChainException>(failure).Message
            : null;
    }

    public static async Task Finish(RestoreCheck check)
    {
        while (await check.Advance(CancellationToken.None)) Assert.NotNull(check.CheckedHeight);
        Assert.Null(check.CheckedHeight);
    }
}
