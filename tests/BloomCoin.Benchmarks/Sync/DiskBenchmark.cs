using System.Data.Common;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>
/// Measures the disk space that transactions take, by table and index. It writes blocks to the stores directly, so the sizes do not depend
/// on the machine or its load. The baseline is the length of the transactions.
/// </summary>
/// <remarks>BLOOM_BENCH_PAYMENTS sets the number of payments, and BLOOM_BENCH_STORE selects SQLite or PostgreSQL.</remarks>
internal static class DiskBenchmark
{
    /// <summary>The number of coins, and about the payments in a block under full load.</summary>
    private const int Coins = 100_000, PerBlock = 4000;

    private const int LongestList = 2400;   // outputs in a transaction of nearly 100 KB

    private static readonly int Count =
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_BENCH_PAYMENTS") ?? "100000", CultureInfo.InvariantCulture);

    private static readonly Certificate Certificate = Certificate.Create(0, new float[7], new float[7], new float[Constants.Oscillators]);

    public static async Task Run()
    {
        await using var server = new PostgreSqlServer();
        var only = Environment.GetEnvironmentVariable("BLOOM_BENCH_STORE");
        if (only is null or "SQLite") await Measure("SQLite", () => Task.FromResult<string?>(null));
        if (only is null or "PostgreSQL") await Measure("PostgreSQL", async () => await server.CreateDatabase());
    }

    private static async Task Measure(string name, Func<Task<string?>> database)
    {
        using var sealer = PrivateKey.Generate();
        using var payers = new Payers([sealer], DateTimeOffset.UnixEpoch);
        var payments = Enumerable.Range(0, Count).Select(_ => payers.Pay());
        var paid = await Write(await database(), payers.Network, payers.Divide(Coins).Concat(payments).Chunk(PerBlock), payers.Address);
        Console.WriteLine($"\n| {name}: {Count:n0} payments, and the outputs that they spend | bytes for a payment |\n|---|---|");
        foreach (var (part, bytes) in paid.Parts.Where(part => part.Value >= Count).OrderByDescending(part => part.Value))
            Console.WriteLine($"| {part} | {(double)bytes / Count:0} |");
        Console.WriteLine($"| all | {(double)paid.Bytes / Count:0} |\n");
        Console.WriteLine($"{paid.Cpu.TotalMicroseconds / Count:0.0} us of a core in this process to store one");
        Console.WriteLine(paid.Answers);

        Console.WriteLine($"\n| {name}: shape | bytes of a transaction | on disk | ratio | largest parts |\n|---|---|---|---|---|");
        foreach (var (shape, count, outputs) in Shapes())
        {
            var chain = Chain(new OutPoint(payers.Network.GenesisTransaction!.Id, 0), count, outputs);
            var used = await Write(await database(), payers.Network, chain.Chunk(count / 10), asked: null);
            var (length, each) = (chain[0].Bytes.Length, (double)used.Bytes / count);
            var parts = used.Parts.OrderByDescending(part => part.Value).Take(4).Select(part => $"{part.Key} {part.Value / count}");
            Console.WriteLine($"| {shape} | {length:n0} | {each:n0} | {each / length:0.0} | {string.Join(", ", parts)} |");
        }
    }

    /// <summary>Returns the shapes that take most space: every output has an address that the chain has not seen before.</summary>
    private static IEnumerable<(string Name, int Count, Func<TransactionOutput[]> Outputs)> Shapes()
    {
        var random = new Random(1);
        yield return ("one output", 20_000, () => [Output(Large())]);
        yield return ("a payment with a reference of 128 bytes", 10_000, () =>
            [Output(Large()), Output(0), Output(0), Output(0), Output(0), Output(Large())]);
        yield return ("most outputs, of amount 0", 30, () => List(() => 0));
        yield return ("most outputs, of one unit", 30, () => List(() => 1));
        yield return ("most outputs, of 1 to 100 coins", 30, () => List(Large));

        ulong Large() => (ulong)random.NextInt64(100_000_000, 10_000_000_000);

        TransactionOutput[] List(Func<ulong> amount) => [.. Enumerable.Range(0, LongestList).Select(_ => Output(amount()))];

        TransactionOutput Output(ulong amount)
        {
            Span<byte> address = stackalloc byte[Hash256.Length];
            random.NextBytes(address);
            return new TransactionOutput(amount, new Hash256(address));
        }
    }

    /// <summary>Makes transactions of which each spends the first output of the one before. The stores check no amounts.</summary>
    private static List<Transaction> Chain(OutPoint first, int count, Func<TransactionOutput[]> outputs)
    {
        var chain = new List<Transaction>();
        while (chain.Count < count)
            chain.Add(Transaction.Create([new(chain is [.., var last] ? new(last.Id, 0) : first, default)], outputs()));
        return chain;
    }

    /// <summary>Writes a block for each group of transactions into a new store, and returns what the store has grown by.</summary>
    private static async Task<Growth> Write(string? database, ChainParameters network, IEnumerable<Transaction[]> blocks, Hash256? asked)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        try
        {
            await using var storage = await ChainWriter.Open(folder, database);
            await using var beside = database is null
                ? SqliteFactory.Instance.CreateDataSource($"Data Source={Path.Combine(folder.FullName, "chain.db")};Foreign Keys=False")
                : NpgsqlDataSource.Create(database);
            await GenesisBlock.Plant(storage.Chain, network, CancellationToken.None);
            var (before, cpu) = (await Sizes(beside), TimeSpan.Zero);
            foreach (var transactions in blocks)
            {
                var tip = (await storage.Chain.ReadTip())!;
                var coinbase = Transaction.CreateCoinbase(tip.Height + 1, 1, network.GenesisHash);
                var block = Block.Create(new BlockHeader(1, tip.Hash, default, 0, 0, 0, 1, 0, 7), Certificate, [coinbase, .. transactions]);
                var start = Environment.CpuUsage.TotalTime;
                await ChainWriter.WriteAll(storage.Chain, [new StoredBlock(block, tip.Height + 1, tip.Work + new ChainWork(1))], tip);
                cpu += Environment.CpuUsage.TotalTime - start;

                // In place of autovacuum, which would make the sizes depend on the speed of the machine.
                if (database is not null) await Read(beside, "VACUUM output");
            }

            var answers = asked is { } address ? await Ask(storage, address) : "";
            var parts = (await Sizes(beside)).ToDictionary(part => part.Key, part => part.Value - before[part.Key], StringComparer.Ordinal);
            return new Growth(parts, cpu, answers);
        }
        finally
        {
            SqliteConnection.ClearAllPools();
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Times the questions of the API, each with its largest page.</summary>
    private static async Task<string> Ask(ChainStorage storage, Hash256 address)
    {
        var (tip, coins) = ((await storage.Chain.ReadTip())!, storage.Coins);
        var parent = BlockHeader.HashOf(await storage.Chain.ReadHeaders(tip.Height - 1, 1));   // a full block
        var last = StoredRows.BlockOf((await storage.Chain.ReadBlocks([parent], 1))[0]!).Transactions[^1].Id;
        (string Name, Func<Task> Ask)[] questions =
        [
            ("balance", () => coins.ReadBalance(address)),
            ("unspent", () => coins.ReadUnspent(address, null, 1000)),
            ("largest", () => coins.ReadLargest(address, null, 1000)),
            ("history", () => coins.ReadHistory(address, null, 1000)),
            ("payments", () => coins.ReadPayments(0, 1000, 10)),
            ("supply", () => coins.ReadSupply()),
            ("a transaction", () => coins.FindTransaction(last)),
            ("a whole block", () => storage.Chain.ReadBlocks([parent], 1)),
        ];
        var answers = new List<string>();
        foreach (var (name, ask) in questions)
        {
            var times = new Latencies(5);
            for (var i = 0; i < 5; i++)
            {
                var start = TimeProvider.System.GetTimestamp();
                await ask();
                times.Add(start, TimeProvider.System.GetTimestamp());
            }

            answers.Add($"{name} {times.Quantile(0.5):0.0}");
        }

        return $"ms to read: {string.Join(", ", answers)}";
    }

    /// <summary>Returns the bytes of each table and index.</summary>
    private static async Task<Dictionary<string, long>> Sizes(DbDataSource source) => source is not NpgsqlDataSource
        ? await SqliteSizes(source)
        : await Read(source, """
            SELECT relname, pg_table_size(oid) FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'i')
            """);

    /// <summary>Counts the pages that dropping each part frees, and rolls that back. Our SQLite lacks the table dbstat.</summary>
    private static async Task<Dictionary<string, long>> SqliteSizes(DbDataSource source)
    {
        const string Free = "freelist_count * page_size FROM pragma_freelist_count(), pragma_page_size()";
        var parts = await Read(source, """
            SELECT name, type = 'table' FROM sqlite_master WHERE type IN ('index', 'table') AND name NOT LIKE 'sqlite%' ORDER BY type
            """);
        var drops = parts.Select(part => $"DROP {(part.Value == 1 ? "TABLE" : "INDEX")} {part.Key}; SELECT '{part.Key}', {Free};");
        var freed = await Read(source, $"BEGIN; SELECT 'free pages', {Free}; {string.Concat(drops)} ROLLBACK");
        return freed.Zip(freed.Values.Prepend(0)).ToDictionary(
            part => part.First.Key, part => part.First.Value - part.Second, StringComparer.Ordinal);
    }

    /// <summary>Runs statements that return names and numbers.</summary>
    private static async Task<Dictionary<string, long>> Read(DbDataSource source, string sql)
    {
        await using var command = source.CreateCommand(sql);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new Dictionary<string, long>(StringComparer.Ordinal);
        do
        {
            while (await reader.ReadAsync()) rows.Add(reader.GetString(0), reader.GetInt64(1));
        }
        while (await reader.NextResultAsync());
        return rows;
    }

    /// <summary>The bytes that each table and index has gained, the processor time of this process, and the times of questions.</summary>
    private sealed record Growth(Dictionary<string, long> Parts, TimeSpan Cpu, string Answers)
    {
        public long Bytes => Parts.Values.Sum();
    }
}
