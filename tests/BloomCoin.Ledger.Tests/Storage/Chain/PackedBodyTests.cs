using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>On SQLite, the body of a block of the best chain omits what the table of outputs has.</summary>
public sealed class PackedBodyTests : IDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-packed-");
    private readonly List<StoredBlock> _chain = TestChain.OfEveryShape();

    private string ChainFile => Path.Combine(_folder.FullName, "chain.db");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]   // stored files have this format: do not change the expected bytes
    public async Task A_packed_body_has_little_more_than_its_signatures_and_keeps_its_format()
    {
        await using var storage = await ChainStorage.OpenSqlite(_folder.FullName);
        Assert.True(await storage.Chain.Append(null, _chain));
        var body = await ReadBody(_chain[3]);

        var start = BlockBody.OffsetOf(_chain[3].Bytes.Span[BlockHeader.Length..], 1);
        var signatures = _chain[3].Transactions.Skip(1).Sum(transaction => transaction.Inputs.Count) * TransactionInput.SignatureLength;
        Assert.InRange(body.Length - start - signatures, 0, 50);
        Assert.Equal("1a88289b48a51eed9ab42fcca9734523", Convert.ToHexStringLower(SHA256.HashData(body)[..16]));
    }

    [Theory]
    [InlineData("UPDATE output SET amount = amount - 1 WHERE height = 3")]
    [InlineData("UPDATE output SET owner_id = 1 WHERE height = 3")]
    [InlineData("UPDATE output SET txid = zeroblob(32) WHERE height = 2 AND position = 0")]
    [InlineData("DELETE FROM output WHERE height = 2")]
    [InlineData("DELETE FROM output WHERE height >= 3")]
    [InlineData("UPDATE body SET bytes = substr(bytes, 1, length(bytes) - 1)")]
    public async Task A_block_whose_rows_are_damaged_is_neither_returned_nor_undone(string damage)
    {
        await using var storage = await ChainStorage.OpenSqlite(_folder.FullName);
        Assert.True(await storage.Chain.Append(null, _chain));
        await Run(damage);

        var failure = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ReadBlocks([_chain[3].Hash], 1));
        Assert.StartsWith("a stored block is damaged", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.Reorganise(TestChain.Tip(_chain[^1]), _chain[2].Hash, []));
        Assert.Equal(TestChain.Tip(_chain[^1]), await storage.Chain.ReadTip());
    }

    [Fact]   // the update of the schema numbers the outputs by txid, and not in the order of the chain
    public async Task Plain_blocks_of_an_older_version_stay_and_packed_ones_spend_their_outputs()
    {
        File.Copy(Path.Combine(AppContext.BaseDirectory, "vectors", "chain-schema-7.db"), ChainFile);
        await using var storage = await ChainStorage.OpenSqlite(_folder.FullName);
        var hashes = (await storage.Chain.ReadHeaders(0, 100)).Chunk(BlockHeader.Length).Select(header => BlockHeader.HashOf(header));
        var older = (await storage.Chain.ReadBlocks([.. hashes], long.MaxValue))
            .Select((bytes, height) => new StoredBlock(StoredRows.BlockOf(bytes!), height, ChainWork.Zero)).ToList();
        var tip = (await storage.Chain.ReadTip())!;
        TransactionInput[] inputs = [.. CoinModel.Unspent(older).Select(output => new TransactionInput(output, default))];
        var next = TestChain.Pay(older[^1], tip.Hash, Transaction.Create(inputs, [new(1, tip.Hash)]));
        Assert.True(await storage.Chain.Append(tip, [next]));

        Assert.True(PackedBodies.IsPacked(await ReadBody(next)));
        Assert.Equal(next.Bytes.ToArray(), (await storage.Chain.ReadBlocks([next.Hash], 1))[0]);
        foreach (var transaction in older.Append(next).SelectMany(block => block.Transactions))
            Assert.Equal(transaction.Bytes.ToArray(), (await storage.Coins.FindTransaction(transaction.Id))!.Bytes);
    }

    private async Task<byte[]> ReadBody(StoredBlock block) => (byte[])(await Run(
        $"SELECT b.bytes FROM body b JOIN header h ON h.id = b.header_id WHERE h.hash = x'{Convert.ToHexString(block.Hash.ToArray())}'"))!;

    private async Task<object?> Run(string sql)
    {
        await using var source = SqliteDataSource.ForChain(ChainFile);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
