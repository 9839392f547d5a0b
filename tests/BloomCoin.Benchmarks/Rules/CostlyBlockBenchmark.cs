using System.Globalization;
using System.Security.Cryptography;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Client;
using BloomCoin.Keys;

namespace BloomCoin.Benchmarks.Rules;

/// <summary>Measures how long a node on SQLite takes for the costliest valid blocks, and how long honest blocks wait meanwhile.</summary>
internal static class CostlyBlockBenchmark
{
    private const int MostOutputs = 2497;

    /// <summary>The number of keys. Inputs of one transaction with the same owner share a signature, so each input gets its own owner.</summary>
    private const int Owners = 998;

    private const int Coinbases = 340;

    private static readonly PrivateKey[] Keys = [.. Enumerable.Range(0, Owners).Select(number => PrivateKey.FromSeed(SHA256.HashData(BitConverter.GetBytes(number))))];

    public static async Task Run()
    {
        Console.WriteLine("| block | MiB | signatures | signed MiB | outputs | validated and stored, s | s of a core | database, MB | slowest honest block meanwhile, ms |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|");
        foreach (var (name, count, inputs) in new[] { ("most signatures", 124, 4), ("most signed bytes", 1, 950) })
            await Measure(name, count, splits => Gather(splits, inputs, Constants.MaxBlockLength));
        await Measure("most outputs", 0, coinbases => [.. coinbases.Take(335).Select((coinbase, number) => Split(coinbase, MostOutputs, number))]);
    }

    /// <param name="name">The name of the block in the table.</param>
    /// <param name="splits">The number of coinbases that are first split into at least one output for each owner; 0 to spend the coinbases themselves.</param>
    /// <param name="make">Creates the transactions of the costly block from the transactions whose outputs it may spend.</param>
    private static async Task Measure(string name, int splits, Func<IReadOnlyList<Transaction>, Transaction[]> make)
    {
        using var silos = await BenchSilos.Start(server: null, gateways: 1, "--Bloom:Network=mainnet");
        var window = HeaderWindow.FromGenesis(ChainParameters.Mainnet.Genesis);
        var coinbases = new List<Transaction>();
        while (coinbases.Count < Coinbases)
        {
            coinbases.Add(Transaction.CreateCoinbase(window.Height + 1, Rewards.First, Keys[0].Address));
            await Append(silos.Node, window, BenchChain.Next(window, [coinbases[^1]]));
        }

        for (var i = 0; i < Constants.CoinbaseMaturity; i++) await Append(silos.Node, window, BenchChain.Next(window, []));
        Transaction[] spendable = splits == 0 ? [.. coinbases] : [.. coinbases.Take(splits).Select(coinbase => Split(coinbase, 2400, 0))];
        foreach (var some in splits == 0 ? [] : spendable.Chunk(10)) await Append(silos.Node, window, BenchChain.Next(window, [Coinbase(window), .. some]));

        var transactions = make(spendable);
        var waited = await AppendBesideHonest(silos.Node, window, transactions);

        var costly = BenchChain.Next(window, [Coinbase(window), .. transactions]);
        var (start, cpu, stored) = (TimeProvider.System.GetTimestamp(), silos.Cpu, silos.StoredBytes);
        await Append(silos.Node, window, costly);
        var took = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
        var signed = transactions.Sum(one => (long)one.Inputs.Count * one.SigningLength);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"| {name} | {Mebi(costly.Bytes.Length):0.0} | {transactions.Sum(one => one.Inputs.Count)} | {Mebi(signed):0.0} | {transactions.Sum(one => one.Outputs.Count)} | {took:0.0} | {(silos.Cpu - cpu).TotalSeconds:0.0} | {(silos.StoredBytes - stored) / 1e6:0} | {waited:0} |"));
    }

    /// <summary>Appends the costly block, and ten honest blocks a second with the same parent until the node has processed it.</summary>
    /// <returns>The time of the slowest honest block, in milliseconds. The first honest block is the new tip.</returns>
    private static async Task<double> AppendBesideHonest(IBloomClient node, HeaderWindow window, Transaction[] transactions)
    {
        var costly = Append(node, window.Clone(), BenchChain.Next(window, [Coinbase(window), .. transactions]));
        var (parent, slowest) = (window.Clone(), 0.0);
        for (var nonce = 1u; !costly.IsCompleted || nonce == 1; nonce++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System);
            var honest = BenchChain.Next(parent, [], nonce);
            var start = TimeProvider.System.GetTimestamp();
            await Append(node, nonce == 1 ? window : parent.Clone(), honest);
            slowest = Math.Max(slowest, TimeProvider.System.GetElapsedTime(start).TotalMilliseconds);
        }

        await costly;
        return slowest;
    }

    private static async Task Append(IBloomClient node, HeaderWindow window, Block block)
    {
        var batch = new BlockBatchBuilder();
        batch.Add(block.Bytes.Span);
        if ((await node.Chain.Append(batch.Build(), CancellationToken.None)).Refusal is { } refusal) throw new InvalidOperationException(refusal.ToString());
        window.TryExtend(block.Bytes.Span, block.Hash, ChainParameters.Mainnet.Rules, DateTimeOffset.MaxValue, out _);
    }

    private static Transaction Coinbase(HeaderWindow window) => Transaction.CreateCoinbase(window.Height + 1, 0, default);

    /// <summary>Splits a coinbase into many outputs. They pay the owners in turn, or unknown addresses that are spread over the whole index.</summary>
    private static Transaction Split(Transaction coinbase, int outputs, int strangers) => Keys[0].Sign(Transaction.Create(
        [new TransactionInput(new OutPoint(coinbase.Id, 0), default)],
        [.. Enumerable.Range(0, outputs).Select(output => new TransactionOutput(
            coinbase.Outputs[0].Amount / (ulong)outputs,
            outputs < MostOutputs ? Keys[output % Owners].Address : new Hash256(SHA256.HashData(BitConverter.GetBytes(((long)strangers << 32) + output)))))]));

    /// <summary>Creates transactions that spend the outputs in groups of equal size, up to the limits of a block.</summary>
    private static Transaction[] Gather(IReadOnlyList<Transaction> splits, int inputs, long room)
    {
        var groups = splits.SelectMany(split => Enumerable.Range(0, split.Outputs.Count).Select(output => (Point: new OutPoint(split.Id, (uint)output), Owner: output % Owners)))
            .Chunk(inputs).Where(group => group.Length == inputs);
        var length = 60 + (inputs * TransactionInput.Length);
        var signed = (long)inputs * (length - (inputs * TransactionInput.SignatureLength));
        var count = (int)Math.Min((room - 2000) / length, Constants.MaxSignedBytes / signed);
        return [.. groups.Take(count).AsParallel().AsOrdered().Select(group =>
        {
            var unsigned = Transaction.Create([.. group.Select(one => new TransactionInput(one.Point, default))], [new TransactionOutput(1, default)]);
            return Transaction.Create(
                [.. group.Select(one => new TransactionInput(one.Point, Keys[one.Owner].Sign(unsigned).Inputs[0].Signature))], unsigned.Outputs);
        })];
    }

    private static double Mebi(long bytes) => bytes / 1024.0 / 1024;
}
