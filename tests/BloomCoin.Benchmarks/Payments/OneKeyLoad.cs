using System.Diagnostics;
using System.Reflection;
using System.Runtime.Loader;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>Keeps a number of calls of one address in progress. Each pays an order, and waits for its receipt.</summary>
internal static class OneKeyLoad
{
    /// <summary>Takes the node, its token and the key file, and then the last arguments of <see cref="Measure"/>.</summary>
    public delegate Task<double> Run(Uri node, string token, string keyFile, int programs, int calls, TimeSpan from, TimeSpan until);

    /// <summary>Returns a load over HTTP with the libraries of another release.</summary>
    /// <param name="folder">The folder with that release's BloomCoin.Wallet.dll.</param>
    public static Run WithLibrariesIn(string folder) =>
        new ReleaseContext(Path.GetFullPath(folder)).LoadFromAssemblyPath(typeof(OneKeyLoad).Assembly.Location)
            .GetType(typeof(OneKeyLoad).FullName!)!.GetMethod(nameof(MeasureKeyFile))!.CreateDelegate<Run>();

    /// <inheritdoc cref="Run"/>
    public static async Task<double> MeasureKeyFile(
        Uri node, string token, string keyFile, int programs, int calls, TimeSpan from, TimeSpan until)
    {
        using var key = KeyFile.Read(keyFile).Key!;
        var apis = Enumerable.Range(0, programs).Select(_ => new NodeApi(node, token, TimeProvider.System)).ToList();
        var wallets = apis.ConvertAll(api => new BloomWallet(api, key));
        var rate = await Measure(wallets, calls, from, until);
        wallets.ForEach(wallet => wallet.Dispose());
        apis.ForEach(api => api.Dispose());
        return rate;
    }

    /// <summary>Returns the orders a second between two times after the start.</summary>
    /// <remarks>Orders end together, block by block. So each counts with the share of its duration between those times.</remarks>
    /// <param name="programs">The wallets, which share only the address.</param>
    /// <param name="calls">The calls of all programs together.</param>
    /// <param name="from">When the measurement begins.</param>
    /// <param name="until">When the measurement ends. No call begins after that.</param>
    public static async Task<double> Measure(List<BloomWallet> programs, int calls, TimeSpan from, TimeSpan until)
    {
        using var supplier = PrivateKey.Generate();
        var payee = new Payee(supplier.Address, 1000);
        var watch = Stopwatch.StartNew();
        return (await Task.WhenAll(Enumerable.Range(0, calls).Select(Repeat))).Sum() / (until - from).TotalSeconds;

        async Task<double> Repeat(int call)
        {
            var orders = 0.0;
            for (var (number, begun) = (0, TimeSpan.Zero); begun < until; number++)
            {
                var payout = await programs[call % programs.Count].Pay($"{payee.Address} {call} {number}", payee);
                if (payout.Receipt is null) throw new InvalidOperationException(payout.Parts[0].WhyNoReceipt);
                var ended = watch.Elapsed;
                var inside = Math.Min(ended.Ticks, until.Ticks) - Math.Max(begun.Ticks, from.Ticks);
                orders += Math.Max(inside, 0) / (double)(ended - begun).Ticks;
                begun = ended;
            }

            return orders;
        }
    }

    private sealed class ReleaseContext(string folder) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName assemblyName) =>
            assemblyName.Name is "BloomCoin.Wallet" or "BloomCoin.Api" or "BloomCoin.Keys" or "BloomCoin.Chain" or "BloomCoin.Phases"
                ? LoadFromAssemblyPath(Path.Combine(folder, $"{assemblyName.Name}.dll"))
                : null;
    }
}
