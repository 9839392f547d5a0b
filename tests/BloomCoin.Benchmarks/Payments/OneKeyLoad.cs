using System.Diagnostics;
using System.Reflection;
using System.Runtime.Loader;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>Pays orders of one key over HTTP, 100 at a time, until each has its receipt.</summary>
internal static class OneKeyLoad
{
    public const int AtOnce = 100;

    /// <summary>Takes the node, its token, the key file and the numbers of orders and programs. Returns the orders a second.</summary>
    public delegate Task<double> Run(Uri node, string token, string keyFile, int orders, int programs);

    /// <summary>Returns <see cref="Measure"/> with the libraries of another release.</summary>
    /// <param name="folder">The folder with that release's BloomCoin.Wallet.dll.</param>
    public static Run WithLibrariesIn(string folder) =>
        new ReleaseContext(Path.GetFullPath(folder)).LoadFromAssemblyPath(typeof(OneKeyLoad).Assembly.Location)
            .GetType(typeof(OneKeyLoad).FullName!)!.GetMethod(nameof(Measure))!.CreateDelegate<Run>();

    /// <inheritdoc cref="Run"/>
    /// <remarks>Each program is a wallet with its own connections. The programs share only the key.</remarks>
    public static async Task<double> Measure(Uri node, string token, string keyFile, int orders, int programs)
    {
        using var key = KeyFile.Read(keyFile).Key!;
        using var supplier = PrivateKey.Generate();
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, programs).Select(Pay));
        return orders / watch.Elapsed.TotalSeconds;

        async Task Pay(int program)
        {
            using var api = new NodeApi(node, token, TimeProvider.System);
            using var wallet = new BloomWallet(api, key);
            var share = Enumerable.Range(0, orders).Where(number => number % programs == program);
            var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce / programs };
            await Parallel.ForEachAsync(share, options, async (number, cancellation) =>
            {
                var payout = await wallet.Pay($"{supplier.Address} {number}", new Payee(supplier.Address, 1000), cancellation);
                if (payout.Receipt is null) throw new InvalidOperationException(payout.Parts[0].WhyNoReceipt);
            });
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
