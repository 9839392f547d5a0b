using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using BloomCoin.Benchmarks.Busy;
using BloomCoin.Benchmarks.Cluster;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Benchmarks.PhasePath;
using BloomCoin.Benchmarks.Phases;
using BloomCoin.Benchmarks.Rules;
using BloomCoin.Benchmarks.Scale;
using BloomCoin.Benchmarks.Serving;
using BloomCoin.Benchmarks.Sockets;
using BloomCoin.Benchmarks.Startup;
using BloomCoin.Benchmarks.Sync;
using Perfolizer.Horology;

const string Quick = "--quick";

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

// Each benchmark also measures a baseline and prints the ratio: the speed of a machine varies, the ratio hardly does.
var isQuick = args.Contains(Quick);
var kernels = ManualConfig.CreateMinimumViable().AddJob(Job.Default.WithToolchain(InProcessEmitToolchain.Instance)
    .WithWarmupCount(isQuick ? 1 : 3).WithIterationCount(isQuick ? 3 : 8).WithIterationTime(TimeInterval.FromMilliseconds(isQuick ? 100 : 500)));

// Many iterations of 2 ms: the fastest ones had their core to themselves, even on a busy machine. The warm-up takes a second because library code
// is precompiled for older processors and compiled again in the background.
var nanoseconds = ManualConfig.CreateMinimumViable()
    .AddColumn(StatisticColumn.Min, StatisticColumn.Median)
    .AddJob(Job.Default.WithToolchain(InProcessEmitToolchain.Instance).WithWarmupCount(500).WithIterationCount(isQuick ? 50 : 200)
        .WithIterationTime(TimeInterval.FromMilliseconds(2)));
var benchmarks = new Dictionary<string, Func<Task>>(StringComparer.Ordinal)
{
    ["headers"] = () => Task.Run(() => BenchmarkRunner.Run<HeaderBenchmark>(kernels)),
    ["blocks"] = () => Task.Run(() => BenchmarkRunner.Run<BlockBenchmark>(kernels)),
    ["phases"] = () => Task.Run(() =>
    {
        BenchmarkRunner.Run<MergeBenchmark>(nanoseconds);
        BenchmarkRunner.Run<ClaimBenchmark>(nanoseconds);
        BenchmarkRunner.Run<KuramotoBenchmark>(nanoseconds);
    }),
    ["costly-blocks"] = CostlyBlockBenchmark.Run,
    ["phase-path"] = async () =>
    {
        await Task.Run(() => BenchmarkRunner.Run<HeightBenchmark>(nanoseconds));
        await PhasePathBenchmark.Run();
    },
    ["acknowledgement"] = AcknowledgementBenchmark.Run,
    ["sync"] = SyncBenchmark.Run,
    ["long-sync"] = LongSyncBenchmark.Run,
    ["history"] = HistoryBenchmark.Run,
    ["disk"] = DiskBenchmark.Run,
    ["aged"] = AgedBenchmark.Run,
    ["questions"] = QuestionsBenchmark.Run,
    ["startup"] = StartupBenchmark.Run,
    ["bloom"] = BloomBenchmark.Run,
    ["tip"] = TipBenchmark.Run,
    ["serving"] = ServingBenchmark.Run,
    ["cold-serving"] = ColdServingBenchmark.Run,
    ["receive"] = () => ReceiveBenchmark.Run(isQuick),
    ["idle"] = IdleBenchmark.Run,
    ["accept"] = AcceptBenchmark.Run,
    ["cluster"] = ClusterBenchmark.Run,
    ["scale"] = ScaleBenchmark.Run,
    ["balance"] = BalanceBenchmark.Run,
    ["relay"] = RelayBenchmark.Run,
    ["finality"] = FinalityBenchmark.Run,
    ["latency"] = LatencyBenchmark.Run,
    ["burst"] = () => ThroughputBenchmark.RunBurst(Environment.GetEnvironmentVariable("BLOOM_BENCH_SEALERS")),
    ["lasting"] = () => ThroughputBenchmark.RunLasting(Environment.GetEnvironmentVariable("BLOOM_BENCH_SEALERS")),
    ["busy"] = BusyBenchmark.Run,
    ["payments"] = () => ThroughputBenchmark.RunStores(Environment.GetEnvironmentVariable("BLOOM_BENCH_STORE")),
    ["join"] = JoinBenchmark.Run,
    ["wallet"] = WalletBenchmark.Run,
};

// --quick runs only the benchmarks that take seconds, with fewer repetitions. Do not use its figures in docs/performance.md.
string[] named = [.. args.Where(name => name != Quick)];
string[] chosen = named.Length > 0 ? named : isQuick ? ["phases", "headers", "blocks", "receive", "accept"] : [.. benchmarks.Keys];
if (chosen.FirstOrDefault(name => !benchmarks.ContainsKey(name)) is { } unknown)
{
    await Console.Error.WriteLineAsync($"bench: {unknown} is not one of: {string.Join(", ", benchmarks.Keys)}");
    return 2;
}

foreach (var name in chosen) await benchmarks[name]();
return 0;
