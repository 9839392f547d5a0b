using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Client;
using BloomCoin.Keys;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Benchmarks.Cluster;

/// <summary>
/// Measures how long payments take on networks whose sealers are separate processes on this machine: from the submission until the node has a block with the
/// payment, and until it is final. The chain pauses while there is nothing to confirm.
/// </summary>
internal static class FinalityBenchmark
{
    private const int BlockTime = 5, Warmup = 20, Single = 6, PerSecond = 5, Steady = 40 * PerSecond;

    private const ulong Coin = 100_000_000, Fee = 1_000;

    /// <summary>The pause before a single payment. All sealers bloom meanwhile.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(15), Patience = TimeSpan.FromMinutes(2);

    public static async Task Run()
    {
        Console.WriteLine("| payments | sealers | in a block, s: median, longest | final, s: median, longest |");
        Console.WriteLine("|---|---|---|---|");
        foreach (var sealers in new[] { 1, 3, 7 })
        {
            await using var network = await Network.Start(sealers);
            for (var i = 0; i < Warmup; i++) await network.Pay(TimeSpan.FromSeconds(0.5));
            await network.Finish(Patience);   // the sealers know whose turn it is

            for (var i = 0; i < Single; i++)
            {
                await Task.Delay(Pause, TimeProvider.System);
                await network.Pay(TimeSpan.Zero);
                await network.Finish(Patience);
            }

            Print("one after a pause", sealers, network.Times[^Single..]);
            for (var i = 0; i < Steady; i++) await network.Pay(TimeSpan.FromSeconds(1.0 / PerSecond));
            await network.Finish(Patience);
            Print($"{PerSecond} a second", sealers, network.Times[^Steady..]);
        }
    }

    private static void Print(string payments, int sealers, List<PaymentTime> times)
    {
        Console.WriteLine($"| {payments} | {sealers} | {Describe(times.Select(time => time.InBlock))} | {Describe(times.Select(time => time.Final))} |");

        static string Describe(IEnumerable<double?> seconds)
        {
            var sorted = seconds.Select(time => time!.Value).Order().ToList();
            return string.Create(CultureInfo.InvariantCulture, $"{sorted[sorted.Count / 2]:0.0}, {sorted[^1]:0.0}");
        }
    }

    /// <summary>A payment, with the seconds from its submission until it was in a block and until it was final; null before that.</summary>
    private sealed class PaymentTime(Hash256 id, long submitted)
    {
        public Hash256 Id => id;

        public double? InBlock { get; private set; }

        public double? Final { get; private set; }

        public void SeenInBlock(bool isFinal)
        {
            var seconds = TimeProvider.System.GetElapsedTime(submitted).TotalSeconds;
            InBlock ??= seconds;
            if (isFinal) Final ??= seconds;
        }
    }

    /// <summary>A network whose coins belong to one payer. Each payment spends an output of the genesis transaction.</summary>
    private sealed class Network : IAsyncDisposable
    {
        private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-bench-");
        private readonly PrivateKey _payer = PrivateKey.Generate();
        private readonly List<NodeUnderTest> _nodes = [];
        private readonly ChainParameters _parameters;
        private readonly int _others;
        private Microsoft.Extensions.Hosting.IHost _app = null!;
        private ChainTip? _seen;

        private Network(IReadOnlyList<PrivateKey> sealers)
        {
            var outputs = Enumerable.Repeat(new TransactionOutput(Coin, _payer.Address), Warmup + Single + Steady);
            _others = SealedRules.OthersBetween(sealers.Count);
            _parameters = ChainParameters.Sealed(new NetworkDefinition(
                "bench", (uint)TimeProvider.System.GetUtcNow().ToUnixTimeSeconds(), BlockTime, [.. sealers.Select(key => key.Address)], [], [])
            {
                Reward = 0,
                Allocations = [.. outputs],
                IdleTime = NetworkDefinition.MaxIdleTime,
            });
        }

        public List<PaymentTime> Times { get; } = [];

        private IBloomClient Node => _app.Services.GetRequiredService<IBloomClient>();

        public static async Task<Network> Start(int sealers)
        {
            PrivateKey[] keys = [.. Enumerable.Range(0, sealers).Select(_ => PrivateKey.Generate())];
            var network = new Network(keys);
            network._nodes.AddRange(await NodeUnderTest.Sealers(network._parameters, keys, network._folder));
            network._app = await network._nodes[0].Client();
            return network;
        }

        /// <summary>Submits a payment, and observes the chain until the next one is due.</summary>
        public async Task Pay(TimeSpan until)
        {
            var began = TimeProvider.System.GetTimestamp();
            var output = new OutPoint(_parameters.GenesisTransaction!.Id, (uint)Times.Count);
            var payment = _payer.Sign(Transaction.Create([new(output, default)], [new(Coin - Fee, _payer.Address)]));
            Times.Add(new PaymentTime(payment.Id, began));
            var verdict = (await Node.Transactions.Submit(TransactionBatch.Of([payment.Bytes]))).Verdicts[0];
            if (!verdict.IsHeld()) throw new InvalidOperationException($"the payment was refused: {verdict.Reason}");
            do await Observe();
            while (TimeProvider.System.GetElapsedTime(began) < until);
        }

        /// <summary>Waits until all payments are final.</summary>
        public async Task Finish(TimeSpan patience)
        {
            var began = TimeProvider.System.GetTimestamp();
            while (Times.Exists(time => time.Final is null))
            {
                if (TimeProvider.System.GetElapsedTime(began) > patience)
                    throw new TimeoutException($"{Times.Count(time => time.Final is null)} payments are not final after {patience}; the tip is {_seen}");
                await Observe();
            }
        }

        public async ValueTask DisposeAsync()
        {
            await _app.StopAsync();
            _app.Dispose();
            foreach (var node in _nodes) node.Dispose();
            _payer.Dispose();
            _folder.Delete(recursive: true);
        }

        /// <summary>Reads the blocks that are new, or that a new one has made final.</summary>
        private async Task Observe()
        {
            var tip = await Node.Chain.GetTip();
            for (var height = Math.Max(1, Math.Min(tip.Height, _seen?.Height ?? 0) - _others); tip.Hash != _seen?.Hash && height <= tip.Height; height++)
            {
                if (await Node.Chain.GetBlockAt(height) is not { } found || !Block.TryParse(found.Bytes, out var block, out _)) break;
                var ids = block.Transactions.Select(transaction => transaction.Id).ToHashSet();
                foreach (var time in Times.Where(time => time.Final is null && ids.Contains(time.Id))) time.SeenInBlock(isFinal: height + _others <= tip.Height);
            }

            _seen = tip;
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        }
    }
}
