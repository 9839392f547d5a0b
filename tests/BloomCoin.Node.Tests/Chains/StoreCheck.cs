using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Chains;

/// <summary>Checks the store of a killed node: one tip, a complete chain, and the correct unspent outputs.</summary>
internal static class StoreCheck
{
    /// <summary>Checks that the best chain is a prefix of the reference chain, byte for byte.</summary>
    /// <returns>The height of the tip; -1 if the node was killed before it stored the genesis block.</returns>
    public static async Task<int> HoldsPrefix(NodeStore store)
    {
        await using var storage = await store.Open();
        var blocks = await HoldsOneChain(storage);
        for (var height = 0; height < blocks.Count; height++)
            Assert.True(ReferenceChain.Block(height).AsSpan().SequenceEqual(blocks[height]), $"the block at height {height} is not whole");
        return blocks.Count - 1;
    }

    /// <summary>Checks that headers are linked, that each has its block and the correct work, and that the unspent outputs are correct.</summary>
    /// <returns>The blocks of the best chain, starting with the genesis block.</returns>
    public static async Task<IReadOnlyList<byte[]>> HoldsOneChain(ChainStorage storage)
    {
        var chain = storage.Chain;
        await chain.StoreBranch([]);   // waits for the transaction of the killed writer, which PostgreSQL may not have ended yet

        var tip = await chain.ReadTip();
        var height = tip?.Height ?? -1;
        var headers = (await chain.ReadHeaders(0, height + 2)).Chunk(BlockHeader.Length).ToList();
        Assert.Equal(height + 1, headers.Count);
        CheckLinks(headers);

        var hashes = headers.ConvertAll(header => ReferenceChain.HashOf(header));
        Assert.Equal(hashes.LastOrDefault(), tip?.Hash ?? default);
        var rules = (hashes.FirstOrDefault() == ChainParameters.Mainnet.GenesisHash ? ChainParameters.Mainnet : ChainParameters.Devnet).Rules;
        Assert.Equal(headers.Aggregate(ChainWork.Zero, (work, header) => work + rules.WorkOf(BlockHeader.Read(header).Difficulty)),
            tip?.Work ?? ChainWork.Zero);
        Assert.Equal(Enumerable.Range(0, hashes.Count), await chain.Locate(hashes));

        var blocks = (await chain.ReadBlocks(hashes, long.MaxValue)).OfType<byte[]>().ToList();
        Assert.Equal(hashes, blocks.Select(block => ReferenceChain.HashOf(block)));
        await CheckOutputs(storage.Coins, blocks);
        return blocks;
    }

    private static void CheckLinks(List<byte[]> headers)
    {
        var parent = default(Hash256);
        foreach (var header in headers)
        {
            Assert.Equal(parent, BlockHeader.Read(header).PrevHash);
            parent = ReferenceChain.HashOf(header);
        }
    }

    /// <summary>Returns the outputs that are unspent after these blocks.</summary>
    public static IReadOnlyDictionary<OutPoint, TransactionOutput> UnspentAfter(IEnumerable<byte[]> blocks)
    {
        var unspent = new Dictionary<OutPoint, TransactionOutput>();
        foreach (var bytes in blocks)
        {
            Assert.True(Block.TryParse(bytes, out var block, out _));
            foreach (var transaction in block.Transactions)
            {
                foreach (var input in transaction.Inputs.Where(_ => !transaction.IsCoinbase)) Assert.True(unspent.Remove(input.Spends));
                for (var i = 0; i < transaction.Outputs.Count; i++) unspent.Add(new OutPoint(transaction.Id, (uint)i), transaction.Outputs[i]);
            }
        }

        return unspent;
    }

    /// <summary>Compares the stored unspent outputs with those that result from the blocks.</summary>
    private static async Task CheckOutputs(ICoinStore coins, IReadOnlyList<byte[]> blocks)
    {
        var (unspent, supply) = (UnspentAfter(blocks), await coins.ReadSupply());
        Assert.Equal((unspent.Count, unspent.Values.Aggregate(0ul, (sum, output) => sum + output.Amount)), ((int)supply.Outputs, supply.Total));
        Assert.All(await coins.ReadCoins([.. unspent.Keys]), coin => Assert.True(coin is { SpentHeight: null }));
    }
}
