using System.Diagnostics;
using System.Globalization;
using BloomCoin.Benchmarks.Late;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>
/// Counts what the stores write and read for a payment as the chain grows, while 100 000 customers pay 100 shops. The baseline is the same
/// chain with the settings of version 0.5.0, whose tables and indexes are the same. Also times a backup and a restore.
/// <see cref="LateBenchmark"/> comes first, with a chain of many small blocks.
/// </summary>
/// <remarks>BLOOM_BENCH_PAYMENTS sets the number of payments, and BLOOM_BENCH_STORE selects SQLite or PostgreSQL.</remarks>
internal static class AgedBenchmark
{
    private const int Customers = 100_000, Shops = 100, PerBlock = 5000;

    /// <summary>The settings that docs/postgresql.md recommends for a server with 4 GB.</summary>
    public static readonly string[] Recommended =
        ["shared_buffers = 1GB", "max_wal_size = 8GB", "checkpoint_timeout = 30min", "wal_compression = lz4"];

    private static readonly int Count =
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_BENCH_PAYMENTS") ?? "3000000", CultureInfo.InvariantCulture);

    public static async Task Run()
    {
        var only = Environment.GetEnvironmentVariable("BLOOM_BENCH_STORE");
        await LateBenchmark.Run(only);
        if (only is null or "SQLite" && RowFilter.HasPart("memory")) await MemoryBenchmark.Run(Count);
        if (!RowFilter.HasPart("payments")) return;
        if (only is null or "SQLite") Print("SQLite", await OnSqlite(isBaseline: true), await OnSqlite(isBaseline: false));
        if (only is null or "PostgreSQL") Print("PostgreSQL", await OnPostgreSql(isBaseline: true), await OnPostgreSql(isBaseline: false));
    }

    private static void Print(string store, List<Stage> before, List<Stage> now)
    {
        Console.WriteLine($"\n| {store}: for a payment, up to | KB written | KB that reach the disk | pages read | bytes stored |");
        Console.WriteLine("|---|---|---|---|---|");
        foreach (var (was, stage) in before.Zip(now))
        {
            Console.WriteLine($"| {stage.Payments:n0} | {Compare(was.Written, stage.Written)} | {Compare(was.Flushed, stage.Flushed)} "
                + $"| {Compare(was.Pages, stage.Pages)} | {stage.Stored:0} |");
        }

        static string Compare(double was, double now) => $"{was:0.0} -> {now:0.0} ({now / was:0.00})";
    }

    private static async Task<List<Stage>> OnSqlite(bool isBaseline)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        try
        {
            await (await ChainStorage.OpenSqlite(folder.FullName)).DisposeAsync();
            await using var file = SqliteDataSource.ForChain(Path.Combine(folder.FullName, ChainStorage.ChainFile));
            using var store = isBaseline ? new SqliteChainStore(file, cacheKiB: 32_000, shortestLog: 32 << 20) : new SqliteChainStore(file);
            var stages = await Grow(store, store, SqliteDataSource.PageBytes, async () =>
            {
                await store.Checkpoints.Copying;
                await using var checkpoint = file.CreateCommand("PRAGMA wal_checkpoint");
                await checkpoint.ExecuteNonQueryAsync();
                return Counters.Of(["self"], new FileInfo(file.Path).Length);
            });
            if (isBaseline) return stages;

            var backup = Stream.Null;
            await Time("SQLite: backup", () => Task.Run(() => backup = SqliteBackup.Copy(folder.FullName).Database));
            await using (backup)
                await Time("SQLite: restore", () => SqliteBackup.Restore(Path.Combine(folder.FullName, "restored"), backup.CopyToAsync));
            return stages;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task<List<Stage>> OnPostgreSql(bool isBaseline)
    {
        await using var server = PostgreSqlServer.Own(isBaseline ? [] : Recommended);
        var database = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql($"{database};Command Timeout=0");
        var stages = await Grow(storage.Chain, storage.Coins, pageSize: 8192, async () =>
        {
            await using var checkpoint = storage.Orleans.CreateCommand("CHECKPOINT; SELECT pg_database_size(current_database())");
            var size = (long)(await checkpoint.ExecuteScalarAsync())!;
            return Counters.Of(await server.GetProcesses(), size);
        });
        if (isBaseline) return stages;

        var (dump, restored) = (Path.GetTempFileName(), await server.CreateDatabase());
        try
        {
            await Time("PostgreSQL: backup", () => RunScript("backup", new(database), dump));
            await Time("PostgreSQL: restore", () => RunScript("restore", new(restored), dump));
            return stages;
        }
        finally
        {
            File.Delete(dump);
        }
    }

    /// <summary>Stores the chain. Each stage ends with a checkpoint, so that no write is left to the next stage.</summary>
    private static async Task<List<Stage>> Grow(IChainStore chain, ICoinStore coins, int pageSize, Func<Task<Counters>> checkpoint)
    {
        var (market, stages, paid) = (new Market(), new List<Stage>(), 0);
        var certificate = Certificate.Create(0, new float[7], new float[7], new float[Constants.Oscillators]);
        await Append([market.Funds]);
        var before = await checkpoint();
        foreach (var end in (int[])[Count / 12, Count / 3, Count / 3 * 2, Count])
        {
            var start = paid;
            for (; paid < end; paid += PerBlock)
            {
                var payments = Enumerable.Range(0, PerBlock).Select(_ => market.Pay()).ToList();
                await coins.ReadCoins(payments.ConvertAll(payment => payment.Inputs[0].Spends));   // as the check of a block does
                await Append([Transaction.CreateCoinbase((paid / PerBlock) + 1, 1, default), .. payments]);
            }

            var (after, count) = (await checkpoint(), (double)(paid - start));
            stages.Add(new Stage(paid, (after.Written - before.Written) / count / 1000, (after.Flushed - before.Flushed) / count / 1000,
                (after.Read - before.Read) / count / pageSize, (after.Size - before.Size) / count));
            await Console.Error.WriteLineAsync($"{paid:n0} of {Count:n0} payments are stored");
            before = after;
        }

        return stages;

        async Task Append(Transaction[] transactions)
        {
            var tip = await chain.ReadTip();
            var block = Block.Create(new BlockHeader(1, tip?.Hash ?? default, default, 0, 0, 0, 1, 0, 7), certificate, transactions);
            await chain.Append(tip, [new StoredBlock(block, (tip?.Height ?? -1) + 1, (tip?.Work ?? ChainWork.Zero) + new ChainWork(1))]);
        }
    }

    private static async Task RunScript(string name, NpgsqlConnectionStringBuilder database, string file)
    {
        var url = $"postgresql://{database.Username}@{database.Host}:{database.Port}/{database.Database}";
        using var script = Process.Start(RepositoryFile.Path("deploy", "postgresql", name), [url, file]);
        await script.WaitForExitAsync();
        if (script.ExitCode != 0) throw new InvalidOperationException($"{name} has ended with code {script.ExitCode}");
    }

    private static async Task Time(string what, Func<Task> work)
    {
        var start = TimeProvider.System.GetTimestamp();
        await work();
        Console.WriteLine($"{what} of {Count:n0} payments in {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s");
    }

    /// <summary>The costs of one payment since the previous stage.</summary>
    private sealed record Stage(int Payments, double Written, double Flushed, double Pages, double Stored);

    /// <summary>The bytes that processes have written to files, have made the kernel write to the disk, and have read from files.</summary>
    public sealed record Counters(long Written, long Flushed, long Read, long Size)
    {
        public static Counters Of(string[] processes, long size)
        {
            var values = processes.SelectMany(process => File.ReadLines($"/proc/{process}/io")).Select(line => line.Split(": "))
                .ToLookup(line => line[0], line => long.Parse(line[1], CultureInfo.InvariantCulture), StringComparer.Ordinal);
            return new Counters(values["wchar"].Sum(), values["write_bytes"].Sum(), values["rchar"].Sum(), size);
        }
    }

    /// <summary>Customers with one coin each, who pay shops. The first shop gets a fifth. The stores check no signatures.</summary>
    private sealed class Market
    {
        private readonly Random _random = new(1);
        private readonly Hash256[] _shops;
        private readonly (OutPoint At, TransactionOutput Coin)[] _customers;

        public Market()
        {
            _shops = [.. Enumerable.Range(0, Shops).Select(_ => new Hash256(Bytes(Hash256.Length)))];
            Funds = Transaction.Create(
                [.. Transaction.CreateCoinbase(0, 1, default).Inputs],
                [.. Enumerable.Range(0, Customers).Select(_ => new TransactionOutput(10_000_000_000, new Hash256(Bytes(Hash256.Length))))]);
            _customers = [.. Funds.Outputs.Select((coin, index) => (new OutPoint(Funds.Id, (uint)index), coin))];
        }

        public Transaction Funds { get; }

        public Transaction Pay()
        {
            ref var customer = ref _customers[_random.Next(Customers)];
            var shop = _shops[_random.Next(5) == 0 ? 0 : _random.Next(1, Shops)];
            var price = (ulong)_random.Next(1, 10_000) * 1000;
            var change = new TransactionOutput(customer.Coin.Amount - price, customer.Coin.Address);
            TransactionOutput[] outputs = [Payers.MarkOf(customer.At), new(price, shop), change];
            var payment = Transaction.Create([new(customer.At, Bytes(TransactionInput.SignatureLength))], outputs);
            customer = (new OutPoint(payment.Id, (uint)outputs.Length - 1), change);
            return payment;
        }

        private byte[] Bytes(int length)
        {
            var bytes = new byte[length];
            _random.NextBytes(bytes);
            return bytes;
        }
    }
}
