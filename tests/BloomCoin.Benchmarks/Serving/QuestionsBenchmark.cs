using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Serving;

/// <summary>
/// Asks a node the questions of the API that read the chain, each with its largest page, on a chain of full blocks. The baseline is the
/// tip, which reads nothing. Then reads the table of all payments, and follows it. Last, asks the questions of support on a second chain,
/// whose payments are all of one address.
/// </summary>
/// <remarks>
/// BLOOM_BENCH_PAYMENTS sets the number of payments, and BLOOM_BENCH_BLOCKS that of their blocks. BLOOM_BENCH_STORE selects SQLite or
/// PostgreSQL, and BLOOM_BENCH_PARTS selects questions, table or support.
/// </remarks>
internal static class QuestionsBenchmark
{
    private const int BlockTime = 2;

    private const string Token = "the token of the benchmark";

    private const int Coins = 100_000, FullBlock = 10_000, Asked = 15;

    private static readonly int Count = Number("BLOOM_BENCH_PAYMENTS") ?? 1_000_000;

    private static readonly int PerBlock = Math.Clamp((Count / Number("BLOOM_BENCH_BLOCKS")) ?? FullBlock, 1, FullBlock);

    /// <summary>The pause between two readings of the node's memory.</summary>
    private static readonly TimeSpan MemoryInterval = TimeSpan.FromMilliseconds(100);

    public static async Task Run()
    {
        if (RowFilter.HasPart("questions") || RowFilter.HasPart("table")) await RunOnChain(isOfOneAddress: false);
        if (RowFilter.HasPart("support")) await RunOnChain(isOfOneAddress: true);
    }

    private static async Task RunOnChain(bool isOfOneAddress)
    {
        var (folder, only) = (Directory.CreateTempSubdirectory("bloom-bench-"), Environment.GetEnvironmentVariable("BLOOM_BENCH_STORE"));
        using var sealer = PrivateKey.Generate();
        var since = TimeProvider.System.GetUtcNow().AddHours(-1).AddSeconds(-BlockTime * (Count / PerBlock));
        using var payers = new Payers([sealer], since, BlockTime, quorum: 1);
        using var http = new HttpClient { DefaultRequestHeaders = { { "Authorization", $"Bearer {Token}" } } };
        await using var server = PostgreSqlServer.Durable();
        try
        {
            await File.WriteAllTextAsync($"{folder}/network.json", payers.Network.Definition!.ToJson());
            KeyFile.Create($"{folder}/sealer.key", sealer);
            var busy = isOfOneAddress ? new BusyAddress(payers) : null;
            var payments = busy is null ? payers.Pay(Count) : Enumerable.Range(0, Count).Select(_ => busy.Pay());
            var blocks = payers.Seal(sealer, payments.Chunk(PerBlock).Prepend(busy?.Divide(Coins) ?? payers.Divide(Coins))).ToList();
            var later = payers.Pay(busy is null ? Asked : 0).ToList();
            if (only is null or "SQLite")
            {
                await Write(await ChainWriter.Open(folder, null));
                await Ask("SQLite", null, $"--Bloom:DataDirectory={folder}");
            }

            if (only is not (null or "PostgreSQL")) return;
            var database = await server.CreateDatabase();
            string[] onPostgreSql = ["--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={database}"];
            await Write(await ChainStorage.OpenPostgreSql(database));
            await Ask("PostgreSQL", server, onPostgreSql);

            async Task Write(ChainStorage opened)
            {
                await using var storage = opened;
                await GenesisBlock.Plant(storage.Chain, payers.Network, CancellationToken.None);
                foreach (var some in blocks.Chunk(FullBlock / PerBlock))
                    await ChainWriter.WriteAll(storage.Chain, some, await storage.Chain.ReadTip());
            }

            async Task Ask(string store, PostgreSqlServer? inUse, params string[] settings)
            {
                using var node = await NodeUnderTest.Ready(
                [
                    $"--Bloom:Network={folder}/network.json", $"--Bloom:Http:Token={Token}",
                    "--Bloom:Mining:Enabled=true", $"--Bloom:Mining:KeyFile={folder}/sealer.key", .. settings,
                ]);
                (await http.PostAsync(node.Api("resume"), null)).EnsureSuccessStatusCode().Dispose();   // the store has no vote of the key
                await Eventually.True("the sealer has made the blocks final", async () =>
                    (await http.GetFromJsonAsync(node.Api("blocks?limit=1"), ApiJson.Default.BlockPage))!.Blocks[0].Confirmations!.Final);
                await Eventually.True("the node is current", async () =>
                {
                    using var tip = await http.GetAsync(node.Api("tip"));
                    return !tip.Headers.Contains("Bloom-Behind");
                });
                if (busy is not null || RowFilter.HasPart("questions"))
                {
                    Console.WriteLine($"\n| {store}: {Count:n0} payments | ms: median of {Asked} | first | KB |\n|---|---|---|---|");
                    foreach (var (name, route) in busy?.Questions(blocks, Asked) ?? Questions(blocks, payers.Address))
                        await Time(http, name, number => node.Api(route(number)));
                }

                if (busy is not null) await busy.CheckOrder(http, node);
                if (busy is null && RowFilter.HasPart("table"))
                {
                    await TimeTable(http, store, node, inUse);
                    await FeedTimes.Print(store, node, Token, blocks[0].Height, blocks[^1].Height, later);
                }

                await node.Stop();
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static int? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>Reads the table twice. The first time includes compiling the code.</summary>
    private static async Task TimeTable(HttpClient http, string store, NodeUnderTest node, PostgreSqlServer? server)
    {
        Console.WriteLine($"\n| {store}: the table of {Count:n0} payments, {PerBlock:n0} in a block | rows | processor s: node "
            + "| PostgreSQL | private MB: before | peak |\n|---|---|---|---|---|---|");
        foreach (var name in (string[])["first", "again"])
        {
            var (ofNode, ofServer, before) = (node.Cpu, await ServerTime(), PrivateMemory.MegabytesOf(node.Process));
            var (reading, peak) = (CountRows(), before);
            for (; !reading.IsCompleted; await Task.Delay(MemoryInterval, TimeProvider.System))
                peak = Math.Max(peak, PrivateMemory.MegabytesOf(node.Process));
            Console.WriteLine($"| {name} | {await reading:n0} | {(node.Cpu - ofNode).TotalSeconds:0.0} "
                + $"| {(await ServerTime() - ofServer).TotalSeconds:0.0} | {before:0} | {peak:0} |");
        }

        async Task<TimeSpan> ServerTime() => server is null ? TimeSpan.Zero : await server.GetProcessorTime();

        async Task<int> CountRows()
        {
            using var lines = new StreamReader(await http.GetStreamAsync(node.Api("payments.csv")));
            var (count, last) = (0, "");
            for (; await lines.ReadLineAsync() is { } line; count++) last = line;
            return last.Contains(",end,", StringComparison.Ordinal) ? count - 2 : throw new InvalidDataException("the table is cut");
        }
    }

    /// <summary>Returns the questions. Those about blocks and transactions name another one each time, so that no cache has it.</summary>
    private static (string Name, Func<int, string> Route)[] Questions(List<StoredBlock> blocks, Hash256 address)
    {
        return
        [
            ("the tip", _ => "tip"),
            ("status", _ => "status"),
            ("supply", _ => "supply"),
            ("balance", _ => $"addresses/{address}"),
            ("available funds", _ => $"addresses/{address}/available"),
            ("unspent outputs", _ => $"addresses/{address}/unspent?limit=1000"),
            ("history, default page", _ => $"addresses/{address}/history"),
            ("history, largest page", _ => $"addresses/{address}/history?limit=1000"),
            ("latest payments", _ => "payments"),
            ("headers", _ => "headers?limit=500"),
            ("list of blocks", _ => "blocks?limit=50"),
            ("a block with 1000 of its transactions", number => $"blocks/{Old(number).Height}"),
            ("a block's bytes", number => $"blocks/{Old(number).Height}/raw"),
            ("a transaction", number => $"transactions/{Old(number).Block.Transactions[^1].Id}"),
            ("a receipt", number => $"transactions/{Old(number).Block.Transactions[^1].Id}/receipt"),
            ("search", number => $"search?q={Old(number).Block.Transactions[^2].Id}"),
        ];

        StoredBlock Old(int number) => blocks[1 + (number * (blocks.Count - 2) / Asked)];
    }

    private static async Task Time(HttpClient http, string name, Func<int, Uri> question)
    {
        var (times, first, length) = (new Latencies(Asked), 0.0, 0);
        for (var number = 0; number < Asked; number++)
        {
            var start = Stopwatch.GetTimestamp();
            using var answer = await http.GetAsync(question(number));
            times.Add(start, Stopwatch.GetTimestamp());
            if (!answer.IsSuccessStatusCode) throw new InvalidDataException($"{name}: {await answer.Content.ReadAsStringAsync()}");
            length = (await answer.Content.ReadAsByteArrayAsync()).Length;
            if (number == 0) first = times.Quantile(1);
        }

        Console.WriteLine($"| {name} | {times.Quantile(0.5):0.0} | {first:0} | {length / 1000:n0} |");
    }
}
