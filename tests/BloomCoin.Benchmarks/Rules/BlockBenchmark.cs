using BenchmarkDotNet.Attributes;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Benchmarks.Rules;

/// <summary>Measures all six rules on the blocks of the reference chain, in memory and without a store. The baseline verifies only its 1 653 signatures.</summary>
[MemoryDiagnoser]
public class BlockBenchmark
{
    private const int Blocks = 2500;

    private readonly byte[][] _blocks = [.. BenchChain.Reference().Blocks.Skip(1).Select(block => block.Bytes.ToArray())];
    private List<InputSignature> _signatures = [];

    [GlobalSetup]
    public void CollectSignatures() => _signatures = Check();

    /// <summary>Verifies the signatures on all cores, as a sync does.</summary>
    [Benchmark(Baseline = true, OperationsPerInvoke = Blocks)]
    public Task<int> Signatures() => SignatureCheck.FindInvalid(_signatures);

    /// <summary>Checks everything except signatures on one core: parsing, certificate, merkle root, header and outputs.</summary>
    [Benchmark(OperationsPerInvoke = Blocks)]
    public int RulesWithoutSignatures() => Check().Count;

    [Benchmark(OperationsPerInvoke = Blocks)]
    public async Task<int> AllRules()
    {
        var signatures = Check();
        return await SignatureCheck.FindInvalid(signatures) >= 0 ? throw new InvalidOperationException("a signature") : signatures.Count;
    }

    private List<InputSignature> Check()
    {
        var window = HeaderWindow.FromGenesis(ChainParameters.Mainnet.Genesis);
        var coins = new CoinView(_ => CoinState.Missing);
        var signatures = new List<InputSignature>();
        foreach (var bytes in _blocks)
        {
            if (!Block.TryParse(bytes, out var block, out var violation)) throw new InvalidOperationException(violation.ToString());
            violation = BlockRules.CheckStructure(block) ?? BlockRules.CheckCoinbaseHeight(block, window.Height + 1);
            if (violation is null) window.TryExtend(bytes, block.Hash, ChainParameters.Mainnet.Rules, DateTimeOffset.MaxValue, out violation);
            violation ??= SpendingRules.Check(block, window.Height, coins, signatures);
            if (violation is not null) throw new InvalidOperationException(violation.ToString());
        }

        return signatures;
    }
}
