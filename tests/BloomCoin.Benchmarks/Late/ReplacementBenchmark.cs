using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Late;

/// <summary>Replaces a lost sealer by a keyless standby, and adds a member from a backup, while one payment follows the other.</summary>
internal sealed class ReplacementBenchmark(FastChain chain, LateNodes nodes)
{
    private const int Lost = FastChain.Sealers - 1;
    private const ulong Fee = 1000;

    private readonly List<NodeUnderTest> _running = [];
    private readonly List<DataFolder> _folders = [];
    private int _payments;
    private TimeSpan _slowest;

    public async Task Run()
    {
        try
        {
            for (var sealer = 0; sealer < FastChain.Sealers; sealer++) await Start(CreateFolder(chain.Whole), sealer);
            var spare = CreateFolder(chain.Whole);
            var standby = await Start(spare, sealer: null);

            // Each sealer finds blocks of its key in a store that has none of its votes, and waits.
            await LateNodes.Await("the sealers", async () =>
            {
                foreach (var sealer in _running.Take(FastChain.Sealers)) (await nodes.Http.PostAsync(sealer.Api("resume"), null)).Dispose();
                return (await nodes.ReadTip(standby)).FinalBlock?.Height > chain.Height;
            });

            using var end = new CancellationTokenSource();
            var paying = Pay(_running[0], end.Token);
            await LateNodes.Await("payments", () => paying.IsFaulted ? throw paying.Exception : Task.FromResult(_payments >= 20));
            _slowest = TimeSpan.Zero;
            Console.WriteLine($"\n| at {chain.Height:n0} blocks, under payments | seconds |\n|---|---|");
            await Replace(standby, spare);
            var member = await AddMember();
            await end.CancelAsync();
            await paying;
            Console.WriteLine($"| the slowest of {_payments:n0} payments meanwhile, until final | {_slowest.TotalSeconds:0.0} |");

            var (clock, cpu) = (Stopwatch.StartNew(), member.Cpu);
            await LateNodes.Await("the check", async () => (await ReadStatus(member)).CheckedHeight is null);
            Console.WriteLine($"| the rest of the member's check | {clock.Elapsed.TotalSeconds:0} |");
            Console.WriteLine($"| its processor time | {(member.Cpu - cpu).TotalSeconds:0} |");
        }
        finally
        {
            _running.ForEach(node => node.Dispose());
            _folders.ForEach(folder => folder.Dispose());
        }
    }

    private async Task Replace(NodeUnderTest standby, DataFolder spare)
    {
        var (clock, key) = (Stopwatch.StartNew(), KeyFile.ReadAddress(chain.KeyFileOf(Lost), () => null).Address.ToString());
        Remove(_running[Lost]);
        await standby.Stop();
        Remove(standby);
        var lostAt = (await nodes.ReadTip(await Start(spare, Lost))).Height + FastChain.Sealers;
        var newest = _running[0].Api("blocks?limit=20");
        await LateNodes.Await("a final block of the new sealer", async () =>
            (await Transient.Read("blocks", () => nodes.Http.GetFromJsonAsync(newest, ApiJson.Default.BlockPage)))!
                .Blocks.Any(block => block.Height > lostAt && block.Sealer == key && block.Confirmations?.Final == true));
        Console.WriteLine($"| from the loss of a sealer to a final block of its standby | {clock.Elapsed.TotalSeconds:0.0} |");
    }

    private async Task<NodeUnderTest> AddMember()
    {
        var (clock, folder) = (Stopwatch.StartNew(), CreateFolder(null));
        var backup = Path.Combine(CreateFolder(null).Path, "chain.backup");
        await using (var file = File.Create(backup))
        await using (var sent = await nodes.Http.GetStreamAsync(_running[1].Api("backup")))
            await sent.CopyToAsync(file);
        Console.WriteLine($"| a backup of a running sealer | {clock.Elapsed.TotalSeconds:0.0} |");

        clock.Restart();
        await using (var restore = ChildProcess.StartMeasured(
            "the restore", [.. NodeUnderTest.Program, "--restore", backup, .. nodes.Settings, folder.Setting]))
        {
            await restore.ReadLine("restored");
        }

        var member = await Start(folder, sealer: null);
        var height = (await nodes.ReadTip(_running[0])).Height;
        await LateNodes.Await("the member", async () => (await nodes.ReadTip(member)).FinalBlock?.Height > height);
        Console.WriteLine($"| from that file to a new final block on a new member | {clock.Elapsed.TotalSeconds:0.0} |");
        return member;
    }

    private async Task Pay(NodeUnderTest node, CancellationToken end)
    {
        using var key = KeyFile.Read(chain.TreasuryFile).Key!;
        var funds = NetworkDefinition.Parse(await File.ReadAllBytesAsync(chain.NetworkFile, end)).CreateGenesisTransaction()!;
        var (coin, amount) = (new OutPoint(funds.Id, FastChain.SpareAllocation), funds.Outputs[FastChain.SpareAllocation].Amount);
        while (!end.IsCancellationRequested)
        {
            var payment = key.Sign(Transaction.Create([new(coin, default)], [new(amount -= Fee, key.Address)]));
            var (body, clock) = (new { hex = Convert.ToHexString(payment.Bytes.Span) }, Stopwatch.StartNew());
            await LateNodes.Await("an accepted payment", async () =>
            {
                using var answer = await nodes.Http.PostAsJsonAsync(node.Api("transactions"), body, CancellationToken.None);
                return answer.StatusCode != HttpStatusCode.ServiceUnavailable && answer.EnsureSuccessStatusCode() is not null;
            });
            await LateNodes.Await("a final payment", async () =>
            {
                using var answer = await nodes.Http.GetAsync(node.Api($"transactions/{payment.Id}"), CancellationToken.None);
                return answer.IsSuccessStatusCode
                    && (await answer.Content.ReadFromJsonAsync(ApiJson.Default.FoundTransactionFacts, CancellationToken.None))!
                        .Block?.Confirmations?.Final == true;
            });
            (coin, _payments, _slowest) = (new OutPoint(payment.Id, 0), _payments + 1, clock.Elapsed > _slowest ? clock.Elapsed : _slowest);
        }
    }

    private async Task<StatusFacts> ReadStatus(NodeUnderTest node)
    {
        node.RequireRunning();
        await Task.Delay(TimeSpan.FromSeconds(2), TimeProvider.System);   // the questions must not add much to the processor time
        return (await Transient.Read("the status", () => nodes.Http.GetFromJsonAsync(node.Api("status"), ApiJson.Default.StatusFacts)))!;
    }

    private DataFolder CreateFolder(string? database)
    {
        _folders.Add(nodes.CreateFolder(database));
        return _folders[^1];
    }

    private async Task<NodeUnderTest> Start(DataFolder folder, int? sealer)
    {
        string[] sealing = sealer is { } own ? ["--Bloom:Mining:Enabled=true", $"--Bloom:Mining:KeyFile={chain.KeyFileOf(own)}"] : [];
        _running.Add(await nodes.Start([folder.Setting, .. sealing, .. NodeUnderTest.ConnectTo(_running)]));
        return _running[^1];
    }

    /// <summary>Kills a node, unless it has ended.</summary>
    private void Remove(NodeUnderTest node)
    {
        _running.Remove(node);
        node.Dispose();
    }
}
