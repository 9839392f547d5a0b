using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests;

/// <summary>Imports a chain into a node on PostgreSQL, syncs it to one on SQLite, and exports it again.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class TransferTests(PostgreSqlServer server)
{
    [Fact]
    public async Task An_imported_chain_syncs_to_a_second_node_and_is_exported_byte_for_byte()
    {
        using var firstStore = NodeStore.PostgreSql(await server.CreateDatabase());
        using var secondStore = NodeStore.Sqlite();
        await using var first = await HostedNode.Start(new NodeSettings(firstStore));
        await Import(first);

        await using var second = await HostedNode.Start(new NodeSettings(secondStore, Connect: first.Ports.GatewayAddress));
        await Bloom.ReachTip(second, ReferenceChain.Tip);
        await CheckStatedHashes(second);
        await CheckOutputs(first);
        await CheckOutputs(second);
        await Export(second, Path.Combine(secondStore.Directory, "exported.blocks"));
    }

    private static async Task Import(TestNode node)
    {
        var start = TimeProvider.System.GetTimestamp();
        var (code, output) = await Bloom.RunProcess(node, "import", ReferenceChain.Path);
        Assert.Equal($"imported 2500 blocks, tip 2500 {ReferenceChain.Tip}", output.Split('\n')[^1]);   // the node already has the genesis block
        Assert.Equal(0, code);
        Report.Line($"bloom import: {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.00} s, its start and connection included");
    }

    private static async Task CheckStatedHashes(TestNode node)
    {
        await using var connection = await Bloom.Connect(node);
        foreach (var (height, hash) in ReferenceChain.Stated)
        {
            var headers = await connection.Node.Chain.GetHeaders(height, 1, CancellationToken.None);
            Assert.Equal(hash, BlockHeader.HashOf(headers[0]));
        }
    }

    /// <summary>Compares the number of unspent outputs, the supply and all balances with the public implementation.</summary>
    private static async Task CheckOutputs(TestNode node)
    {
        await using var connection = await Bloom.Connect(node);
        var supply = await connection.Node.Ledger.GetSupply(CancellationToken.None);
        Assert.Equal((ReferenceChain.TipHeight, ReferenceBalances.Outputs, ReferenceBalances.Total), (supply.Height, supply.Outputs, supply.Total));
        foreach (var (address, units) in ReferenceBalances.ByAddress)
            Assert.Equal(units, (await connection.Node.Ledger.GetBalance(address, CancellationToken.None)).Total);
    }

    private static async Task Export(TestNode node, string path)
    {
        var start = TimeProvider.System.GetTimestamp();
        var (code, line) = await Bloom.RunProcess(node, "export", path);
        Assert.True(code == 0, line);
        Report.Line($"bloom export: {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.00} s, its start and connection included");
        var exported = await File.ReadAllBytesAsync(path);
        var height = 0;
        for (ReadOnlyMemory<byte> rest = exported; BlockBatch.TryTake(ref rest, out var block); height++)
            Assert.True(block.Span.SequenceEqual(ReferenceChain.Block(height)), $"the exported block {height} is not that of the reference file");
        Assert.Equal(ReferenceChain.TipHeight + 1, height);
    }
}
