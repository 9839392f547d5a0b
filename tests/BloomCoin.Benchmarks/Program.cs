using BloomCoin.Benchmarks;
using BloomCoin.Benchmarks.Comparison;
using BloomCoin.Benchmarks.Overload;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Benchmarks.Phases;
using BloomCoin.Benchmarks.Readers;
using BloomCoin.Benchmarks.Rules;
using BloomCoin.Benchmarks.Scale;
using BloomCoin.Benchmarks.Serving;
using BloomCoin.Benchmarks.Sockets;
using BloomCoin.Benchmarks.Sync;
using BloomCoin.Node.Hosting;

const string Quick = "--quick", NeoFolder = "--neo";

// These run with the node's settings of the runtime, which leave the number of workers to the program.
if (args is [CountedSilo.Verb or CrowdProcesses.Verb or BareGateway.Verb or BareRoute.Verb or PlainLedger.Verb, ..])
    ThreadPoolWidth.Start();

if (args is [BareRoute.Verb, var database, var url])
{
    await BareRoute.Serve(database, url);
    return 0;
}

if (args is [PlainLedger.Verb, var books, var address])
{
    await PlainLedger.Serve(books, address);
    return 0;
}

if (args is [PeerProcess.Verb, .. var peers])
{
    await PeerProcess.Serve(peers);
    return 0;
}

if (args is [CountedSilo.Verb, .. var settings])
{
    await CountedSilo.Run(settings);
    return 0;
}

if (args is [CrowdProcesses.Verb])
{
    CrowdProcesses.Serve();
    return 0;
}

if (args is [BareGateway.Verb])
{
    BareGateway.Serve();
    return 0;
}

string? neo = null;
if (Array.IndexOf(args, NeoFolder) is >= 0 and var at)
    (neo, args) = (args.ElementAtOrDefault(at + 1), [.. args[..at], .. args.Skip(at + 2)]);

// Each benchmark also measures a baseline and prints the ratio: the speed of a machine varies, the ratio hardly does.
var isQuick = args.Contains(Quick);
var baseline = Environment.GetEnvironmentVariable("BLOOM_BENCH_BASELINE");
var kernels = new Kernels(isQuick);
Benchmark[] benchmarks =
[
    new("headers", kernels.MeasureLong<HeaderBenchmark>),
    new("blocks", async () =>
    {
        await kernels.MeasureLong<BlockBenchmark>();
        if (!isQuick) await CostlyBlockBenchmark.Run();
    }),
    new("phases", async () =>
    {
        await kernels.MeasureShort<MergeBenchmark>();
        await kernels.MeasureShort<CoherenceBenchmark>();
        await kernels.MeasureShort<KuramotoBenchmark>();
    }),
    new("merge", MergeComparison.Run),
    new("disk", DiskBenchmark.Run),
    new("aged", AgedBenchmark.Run),
    new("questions", QuestionsBenchmark.Run),
    new("receive", () => ReceiveBenchmark.Run(isQuick)),
    new("accept", AcceptBenchmark.Run),
    new("scale", ScaleBenchmark.Run),
    new("latency", LatencyBenchmark.Run),
    new("neo", () => NeoBenchmark.Run(neo!)) { Lack = NeoBenchmark.FindLack(neo) },
    new("baseline", () => NeoBenchmark.RunBeside(baseline!))
    {
        Lack = File.Exists(baseline) ? null : "BLOOM_BENCH_BASELINE must name the BloomCoin.Node.dll of an earlier release",
    },
    new("overload", OverloadBenchmark.Run),
    new("readers", ReadersBenchmark.Run),
    new("wallet", WalletBenchmark.Run),
];

string[] names = [.. args.Where(name => name != Quick)];

// --quick runs only the benchmarks that take seconds, with fewer repetitions. Do not use its figures in docs/performance.md.
if (names is [] && isQuick) names = ["phases", "headers", "blocks", "receive", "accept"];
if (Array.Find(names, name => !benchmarks.Any(benchmark => benchmark.Name == name)) is { } unknown)
{
    await Console.Error.WriteLineAsync($"bench: {unknown} is not one of: {string.Join(", ", benchmarks.Select(one => one.Name))}");
    return 2;
}

Benchmark[] chosen = names is [] ? benchmarks : [.. names.Distinct().Select(name => benchmarks.First(one => one.Name == name))];
foreach (var lacking in chosen.Where(benchmark => benchmark.Lack is not null))
{
    await Console.Error.WriteLineAsync($"bench: {lacking.Name} {(names is [] ? "is left out" : "cannot run")}: {lacking.Lack}");
    if (names is not []) return 2;
}

foreach (var benchmark in chosen.Where(benchmark => benchmark.Lack is null)) await benchmark.Run();
return Environment.ExitCode;
