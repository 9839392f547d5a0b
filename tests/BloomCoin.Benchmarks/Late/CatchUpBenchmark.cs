using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using BloomCoin.Benchmarks.Sync;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Benchmarks.Late;

/// <summary>Lets a node sync the first and the last tenth of a chain, and lets followers read what it has synced.</summary>
/// <remarks>Rates are for a second of processor time of the node, its database server, and the follower.</remarks>
internal sealed class CatchUpBenchmark(FastChain chain, LateNodes nodes)
{
    /// <summary>The time after which a follower stops, so that a slow one does not take hours.</summary>
    private static readonly TimeSpan LongestFollow = TimeSpan.FromSeconds(20);

    private PostgreSqlServer? _server;

    /// <summary>The store of the node that is measured: a connection string of PostgreSQL, or the file of SQLite.</summary>
    private string _store = "";

    /// <param name="store">SQLite or PostgreSQL; null for both.</param>
    public async Task Run(string? store)
    {
        using var served = nodes.CreateFolder(chain.Whole);
        using var source = await nodes.Start([served.Setting]);
        Console.WriteLine("\n| fast blocks | a second of processor time | a second | KB written |\n|---|---|---|---|");
        if (store is null or "SQLite") await Compare("SQLite", source, earlier: null);
        if (store is not (null or "PostgreSQL")) return;
        await using var server = _server = PostgreSqlServer.Own(AgedBenchmark.Recommended);
        await Compare("PostgreSQL", source, await Load(await server.CreateDatabase()));
    }

    /// <param name="earlier">The database with <see cref="FastChain.Earlier"/>; null on SQLite.</param>
    private async Task Compare(string store, NodeUnderTest source, string? earlier)
    {
        foreach (var start in RowFilter.HasPart("sync") ? (int[])[0, chain.EarlierHeight] : [chain.EarlierHeight])
        {
            using var folder = nodes.CreateFolder(earlier is null && start > 0 ? chain.Earlier : null);
            var database = earlier is null ? null : await (start > 0 ? _server!.CopyDatabase(earlier) : _server!.CreateDatabase());
            string[] storage = database is null
                ? [folder.Setting]
                : ["--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={database}"];
            _store = database ?? Path.Combine(folder.Path, ChainStorage.ChainFile);
            var peers = NodeUnderTest.ConnectTo(RowFilter.HasPart("sync") ? [source] : []);
            using var node = await nodes.Start([.. storage, .. peers]);
            if (RowFilter.HasPart("sync"))
            {
                await Measure($"{store}: sync from {start:n0}", node,
                    async () => await nodes.AwaitHeight(node, start + chain.Height - chain.EarlierHeight) - start);
            }

            if (start == 0 || !RowFilter.HasPart("follow")) continue;
            var client = await node.Client();
            await Measure($"{store}: follow blocks", node, () => FollowBlocks(client));
            await Measure($"{store}: follow payments", node, () => FollowPayments(node));
        }
    }

    /// <summary>Copies the blocks of <see cref="FastChain.Earlier"/> into a database, and returns that.</summary>
    private async Task<string> Load(string database)
    {
        const int Step = 10_000;
        var network = ChainParameters.Sealed(NetworkDefinition.Parse(await File.ReadAllBytesAsync(chain.NetworkFile)));
        using var folder = nodes.CreateFolder(chain.Earlier);
        await using var from = await ChainStorage.OpenSqlite(folder.Path);
        await using var to = await ChainStorage.OpenPostgreSql($"{database};Command Timeout=0");
        await GenesisBlock.Plant(to.Chain, network, CancellationToken.None);
        for (var first = 1; first <= chain.EarlierHeight; first += Step)
        {
            var headers = (await from.Chain.ReadHeaders(first, Step)).Chunk(BlockHeader.Length);
            var blocks = await from.Chain.ReadBlocks([.. headers.Select(header => BlockHeader.HashOf(header))], long.MaxValue);
            await to.Chain.Append(await to.Chain.ReadTip(), [.. blocks.Select(
                (bytes, i) => new StoredBlock(AcceptedBlock.Parse(bytes), first + i, new ChainWork((ulong)(first + i + 1))))]);
            await Console.Error.WriteLineAsync($"{first + blocks.Count - 1:n0} blocks are in PostgreSQL");
        }

        var (state, tip) = ((await from.Votes.ReadState()).State!, (await to.Chain.ReadTip())!);
        var quorums = await from.Audit.ReadQuorums(0, tip.Height, CancellationToken.None);
        var final = new FinalityWrite(state, tip.Height, tip.Hash, [.. quorums.Select(one => one.Commits)]);
        await to.Votes.Save(await to.Votes.ReadFence(), final);
        return database;
    }

    private async Task<int> FollowBlocks(IBloomClient client)
    {
        var (first, clock) = (chain.Height / 2, Stopwatch.StartNew());
        var after = (await client.Chain.GetBlockAt(first))!.Hash;
        return await client.FollowFinalBlocks(after).Take(chain.Height / 5).TakeWhile(_ => clock.Elapsed < LongestFollow).CountAsync();
    }

    /// <summary>Reads the shop's stream over HTTP.</summary>
    private async Task<int> FollowPayments(NodeUnderTest node)
    {
        var (count, clock) = (0, Stopwatch.StartNew());
        var route = node.Api($"addresses/{FastChain.Shop}/payments?after={chain.Height / 2}");
        using var events = new StreamReader(await nodes.Http.GetStreamAsync(route));
        var most = chain.Height / 4 / FastChain.BlocksPerSale;
        while (count < most && clock.Elapsed < LongestFollow && await events.ReadLineAsync() is { } line)
            count += line.StartsWith("data:", StringComparison.Ordinal) && line.Contains("\"final\"", StringComparison.Ordinal) ? 1 : 0;
        return count;
    }

    private async Task Measure(string what, NodeUnderTest node, Func<Task<int>> work)
    {
        var (before, clock) = (await ReadCost(node), Stopwatch.StartNew());
        var count = await work();
        var (elapsed, after) = (clock.Elapsed, await ReadCost(node));
        Console.WriteLine($"| {what} | {count / (after.Cpu - before.Cpu).TotalSeconds:n0} | {count / elapsed.TotalSeconds:n0} "
            + $"| {(after.Written - before.Written) / 1000.0 / count:0.0} |");
    }

    /// <summary>Counts the bytes that are written to files. A checkpoint comes first, so that no write is left to the next row.</summary>
    private async Task<(TimeSpan Cpu, long Written)> ReadCost(NodeUnderTest node)
    {
        await using DbDataSource source =
            _server is null ? SqliteDataSource.ForChain(_store) : NpgsqlDataSource.Create($"{_store};Command Timeout=0");
        await using var checkpoint = source.CreateCommand(_server is null ? "PRAGMA wal_checkpoint" : "CHECKPOINT");
        await checkpoint.ExecuteNonQueryAsync();
        var cpu = node.Cpu + Environment.CpuUsage.TotalTime + (_server is null ? TimeSpan.Zero : await Transient.ReadCpu(_server));
        var written = await Transient.Read("the counters", async () => AgedBenchmark.Counters.Of(
            _server is null ? ["self", node.Process.Id.ToString(CultureInfo.InvariantCulture)] : await _server.GetProcesses(), 0).Written);
        return (cpu, written);
    }
}
