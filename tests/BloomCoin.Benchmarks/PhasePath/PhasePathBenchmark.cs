using System.Diagnostics;
using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Phases;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace BloomCoin.Benchmarks.PhasePath;

/// <summary>
/// Measures how many contributions a second pass through PhaseMerge and PhaseHeight, in batches of 100 for one height. The height's grain runs in the
/// same node or in a second process. The baseline is the arithmetic alone: checking the claims of a batch and merging all contributions of the height.
/// </summary>
internal static class PhasePathBenchmark
{
    private static readonly TimeSpan Warmup = Sizes.Seconds(2), Measured = Sizes.Seconds(5);

    /// <summary>The last height that was used.</summary>
    private static int _height = 1_000_000;

    public static async Task Run()
    {
        Console.WriteLine("| peers of the height | path | contributions/s | us per contribution | relative to the baseline |");
        Console.WriteLine("|---|---|---|---|---|");
        await using var server = PostgreSqlServer.Durable();
        var database = await server.CreateDatabase();
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        string[] arguments = [$"--Bloom:DataDirectory={folder.FullName}", "--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={database}"];
        using (var first = await NodeUnderTest.Ready(arguments))
        {
            foreach (var peers in Sizes.Cases(100, 1000, 4000))
            {
                var batches = Batches(peers);
                var baseline = Arithmetic(batches);
                Print(peers, "arithmetic alone, one core", baseline, baseline);
                Print(peers, "one node", await Drive(first, batches, isRemote: false), baseline);
                using var second = await NodeUnderTest.Ready(arguments);
                Print(peers, "the height in a second process", await Drive(first, batches, isRemote: true), baseline);
                await second.Stop();   // a killed silo stays a member until it is declared dead, and calls to it would time out
            }
        }

        folder.Delete(recursive: true);
    }

    private static void Print(int peers, string way, double rate, double baseline) =>
        Console.WriteLine($"| {peers} | {way} | {rate:n0} | {1e6 / rate:0.00} | {rate / baseline:p0} |");

    /// <summary>Creates batches in which each peer contributes once. All are trusted, so that their phases are merged.</summary>
    private static PhaseBatch[] Batches(int peers)
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, peers).Chunk(PhaseBatch.MaxCount).Select(chunk =>
        {
            var blob = new byte[chunk.Length * PhaseContribution.Size];
            for (var i = 0; i < chunk.Length; i++)
            {
                var phases = new ushort[Oscillators.Count];
                for (var j = 0; j < phases.Length; j++) phases[j] = (ushort)random.Next(20_000);
                var coherence = (float)OrderParameter.Of(phases).R;
                PhaseContribution.Write(blob.AsSpan(i * PhaseContribution.Size), (ulong)chunk[i], network: 0, coherence, MemoryMarshal.AsBytes(phases.AsSpan()));
            }

            return new PhaseBatch(0, chunk.Length, blob);
        })];
    }

    private static double Arithmetic(PhaseBatch[] batches)
    {
        var rows = batches.SelectMany(batch => Enumerable.Range(0, batch.Count).SelectMany(i => batch[i].Phases.ToArray())).ToArray();
        var weights = batches.SelectMany(batch => Enumerable.Range(0, batch.Count).Select(i => batch[i].Coherence)).ToArray();
        var merge = new CircularMerge();
        var phases = new ushort[Oscillators.Count];
        long done = 0;
        var start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < Measured)
        {
            foreach (var batch in batches)
            {
                for (var i = 0; i < batch.Count; i++)
                {
                    if (!PhaseClaim.IsValid(batch[i].Phases, batch[i].Coherence)) throw new InvalidOperationException("a true claim was refused");
                }

                merge.Clear();
                merge.Add(rows, weights);
                merge.CopyPhases(phases);
                done += batch.Count;
            }
        }

        return done / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    private static async Task<double> Drive(NodeUnderTest node, PhaseBatch[] batches, bool isRemote)
    {
        var app = await node.App();
        var grains = app.GetRequiredService<IGrainFactory>();
        var height = await PlaceHeight(grains, isRemote);
        var worker = grains.GetGrain<IPhaseMergeGrain>(0);
        long done = 0;
        var stop = false;
        var callers = Enumerable.Range(0, 8).Select(caller => Task.Run(async () =>
        {
            for (var next = caller; !Volatile.Read(ref stop); next++)
            {
                var batch = batches[next % batches.Length] with { Height = height };
                await worker.Merge(batch);
                Interlocked.Add(ref done, batch.Count);
            }
        })).ToArray();

        await Task.Delay(Warmup, TimeProvider.System);
        var (start, before) = (Stopwatch.GetTimestamp(), Interlocked.Read(ref done));
        await Task.Delay(Measured, TimeProvider.System);
        var rate = (Interlocked.Read(ref done) - before) / Stopwatch.GetElapsedTime(start).TotalSeconds;
        Volatile.Write(ref stop, true);
        await Task.WhenAll(callers);
        return rate;
    }

    /// <summary>Returns a new height whose grain runs in the silo that the client connects to, or in the other one.</summary>
    private static async Task<int> PlaceHeight(IGrainFactory grains, bool isRemote)
    {
        var management = grains.GetGrain<IManagementGrain>(0);
        await Eventually.True("the height's grain runs in the wanted silo", async () =>
        {
            // The client connects to the node that started first.
            var silos = (await management.GetHosts(onlyActive: true)).Keys.OrderBy(silo => silo.Generation).ToList();
            if (silos.Count != (isRemote ? 2 : 1)) return false;

            // Without a hint, Orleans chooses by the load of the silos, and may choose the same one every time.
            RequestContext.Set(IPlacementDirector.PlacementHintKey, silos[^1]);
            var grain = grains.GetGrain<IPhaseHeightGrain>(++_height);
            await grain.ContributeOwn("miner:0", 1, new byte[PhaseContribution.PhasesLength]);
            RequestContext.Clear();
            return silos[^1].Equals(await management.GetActivationAddress(grain));
        });
        return _height;
    }
}
