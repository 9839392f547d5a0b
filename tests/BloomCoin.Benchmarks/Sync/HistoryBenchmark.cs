using System.Data.Common;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>
/// Measures what the history of addresses costs: writing blocks with and without it, its size, and the time to add it to a chain of 100 000 blocks that
/// an older version has stored.
/// </summary>
internal static class HistoryBenchmark
{
    private const int Addresses = 10_000, PaymentsPerBlock = 2;

    private static readonly int Height = Sizes.Blocks(100_000);

    private static readonly Certificate Certificate = Certificate.Create(0, new float[7], new float[7], new float[7]);

    public static async Task Run()
    {
        var chain = Generate();
        await using var server = PostgreSqlServer.Durable();
        Console.WriteLine($"{Height} blocks with {PaymentsPerBlock} payments each, between {Addresses} addresses");
        Console.WriteLine("| store | written without the history: us a block (of a core) | with it | added later: us a block (of a core) | in all | longest step | size per million outputs | store without it |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        await Measure("SQLite", chain, null);
        await Measure("PostgreSQL", chain, server.CreateDatabase);
    }

    private static async Task Measure(string name, List<StoredBlock> chain, Func<Task<string>>? database)
    {
        var with = await Write(chain, database, isOlder: false, (_, _) => Task.FromResult(0));
        var without = await Write(chain, database, isOlder: true, Build);
        var (added, longest, size, before) = without.Result;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"| {name} | {without.Cost} | {with.Cost} | {added} | {added.Took.TotalSeconds:0} s | {longest.TotalMilliseconds:0} ms | {size:0} MB | {before:0} MB |"));
    }

    /// <summary>Writes the chain into an empty store.</summary>
    /// <param name="chain">The blocks.</param>
    /// <param name="database">Creates a PostgreSQL database; null for SQLite.</param>
    /// <param name="isOlder">Whether to write it as an older version does, without the history.</param>
    /// <param name="then">What to do with the store afterwards.</param>
    private static async Task<(Cost Cost, T Result)> Write<T>(
        List<StoredBlock> chain, Func<Task<string>>? database, bool isOlder, Func<ChainStorage, DbDataSource, Task<T>> then)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        try
        {
            var connection = database is null ? null : await database();
            await using var storage = await ChainWriter.Open(folder, connection);
            await using var beside = connection is null
                ? SqliteFactory.Instance.CreateDataSource($"Data Source={Path.Combine(folder.FullName, "chain.db")}")
                : NpgsqlDataSource.Create(connection);
            await storage.Chain.Append(null, chain[..1]);
            if (isOlder) await Execute(beside, "UPDATE tip SET indexed = NULL");
            var cost = await Cost.Of(() => ChainWriter.WriteAll(storage.Chain, chain.Skip(1), new ChainTip(chain[0].Hash, 0, chain[0].Work)));
            return (cost, await then(storage, beside));
        }
        finally
        {
            SqliteConnection.ClearAllPools();
            folder.Delete(recursive: true);
        }
    }

    private static async Task<(Cost Added, TimeSpan Longest, double Size, double Before)> Build(ChainStorage storage, DbDataSource beside)
    {
        var (before, longest) = (await Size(beside), TimeSpan.Zero);
        var cost = await Cost.Of(async () =>
        {
            for (var isComplete = false; !isComplete;)
            {
                var start = TimeProvider.System.GetTimestamp();
                isComplete = await storage.Coins.ExtendHistory();
                var step = TimeProvider.System.GetElapsedTime(start);
                if (step > longest) longest = step;
            }
        });
        var outputs = await Scalar(beside, "SELECT count(*) FROM coin");
        return (cost, longest, (await Size(beside) - before) / outputs, before / outputs);   // bytes for each output are megabytes for a million
    }

    private static Task<double> Size(DbDataSource beside) => Scalar(beside, beside is NpgsqlDataSource
        ? "SELECT pg_database_size(current_database())"
        : "SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()");

    private static async Task<double> Scalar(DbDataSource source, string sql)
    {
        await using var command = source.CreateCommand(sql);
        return Convert.ToDouble(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture);
    }

    private static async Task Execute(DbDataSource source, string sql)
    {
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Generates a chain whose payments have one input and two outputs, like most. The store does not check signatures.</summary>
    private static List<StoredBlock> Generate()
    {
        var random = new Random(1);
        var addresses = Enumerable.Range(0, Addresses).Select(_ => AnyHash(random)).ToArray();
        var (blocks, coins) = (new List<StoredBlock>(Height + 1), new List<OutPoint>());
        for (var height = 0; height <= Height; height++)
        {
            var transactions = new List<Transaction>();
            if (height > 0) transactions.Add(Transaction.CreateCoinbase(height, 1000, addresses[random.Next(Addresses)]));
            for (var payments = 0; payments < PaymentsPerBlock && coins.Count > PaymentsPerBlock; payments++)
            {
                var at = random.Next(coins.Count);
                transactions.Add(Transaction.Create([new(coins[at], default)], [new(400, addresses[random.Next(Addresses)]), new(500, addresses[random.Next(Addresses)])]));
                coins[at] = new OutPoint(transactions[^1].Id, 0);
                coins.Add(new OutPoint(transactions[^1].Id, 1));
            }

            if (height > 0) coins.Add(new OutPoint(transactions[0].Id, 0));
            var header = new BlockHeader(1, height == 0 ? default : blocks[^1].Hash, default, 0, 0, (uint)height, 1, 0, 7);
            blocks.Add(new StoredBlock(Block.Create(header, Certificate, transactions), height, new ChainWork(height + 1)));
        }

        return blocks;
    }

    private static Hash256 AnyHash(Random random)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        random.NextBytes(bytes);
        return new Hash256(bytes);
    }

    /// <summary>The time of a step, and the processor time of this process, which depends less on the load of the machine.</summary>
    private readonly record struct Cost(TimeSpan Took, TimeSpan Cpu)
    {
        public static async Task<Cost> Of(Func<Task> work)
        {
            var (start, cpu) = (TimeProvider.System.GetTimestamp(), Environment.CpuUsage.TotalTime);
            await work();
            return new Cost(TimeProvider.System.GetElapsedTime(start), Environment.CpuUsage.TotalTime - cpu);
        }

        public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Took.TotalMicroseconds / Height:0} ({Cpu.TotalMicroseconds / Height:0})");
    }
}
