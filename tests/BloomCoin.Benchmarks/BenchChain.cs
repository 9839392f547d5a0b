using System.Buffers.Binary;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using NSec.Cryptography;

namespace BloomCoin.Benchmarks;

/// <summary>A valid mainnet chain for benchmarks.</summary>
/// <param name="Name">The name of the chain in the table.</param>
/// <param name="Blocks">The blocks, starting with the genesis block.</param>
internal sealed record BenchChain(string Name, IReadOnlyList<Block> Blocks)
{
    public Block Tip => Blocks[^1];

    public int Height => Blocks.Count - 1;

    /// <summary>The number of signed transactions, which are the costliest part to check.</summary>
    public int Payments => Blocks.Sum(block => Math.Max(0, block.Transactions.Count - 1));

    /// <summary>Reads the reference chain in tests/vectors: 2 500 blocks of the public implementation, with 0.66 payments a block.</summary>
    public static BenchChain Reference()
    {
        var file = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "vectors", "reference-chain-2500.blocks")).AsMemory();
        var blocks = new List<Block>();
        while (!file.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(file.Span);
            if (!Block.TryParse(file.Slice(sizeof(int), length), out var block, out var violation))
                throw new InvalidOperationException(violation.ToString());
            blocks.Add(block);
            file = file[(sizeof(int) + length)..];
        }

        return new BenchChain("reference", blocks);
    }

    /// <summary>Generates a longer chain of the same kind: most blocks have one signed payment with one input and two outputs.</summary>
    public static BenchChain Generate(int height)
    {
        using var key = Key.Import(SignatureAlgorithm.Ed25519, new byte[32], KeyBlobFormat.RawPrivateKey);
        var owner = new Hash256(key.PublicKey.Export(KeyBlobFormat.RawPublicKey));
        var window = HeaderWindow.FromGenesis(ChainParameters.Mainnet.Genesis);
        var blocks = new List<Block> { ChainParameters.Mainnet.Genesis };
        while (blocks.Count <= height)
        {
            var transactions = new List<Transaction> { Transaction.CreateCoinbase(blocks.Count, Rewards.At(blocks.Count), owner) };
            if (blocks.Count > Constants.CoinbaseMaturity + 1 && blocks.Count % 3 != 0)
                transactions.Add(Pay(blocks[^(Constants.CoinbaseMaturity + 1)].Transactions[0], owner, key));
            var block = Next(window, transactions);
            if (!window.TryExtend(block.Bytes.Span, block.Hash, ChainParameters.Mainnet.Rules, DateTimeOffset.MaxValue, out var violation))
                throw new InvalidOperationException(violation!.ToString());
            blocks.Add(block);
        }

        return new BenchChain("generated", blocks);
    }

    /// <summary>Creates a valid block after the last header of a window.</summary>
    public static Block Next(HeaderWindow window, IReadOnlyList<Transaction> transactions, uint nonce = 0)
    {
        var timestamp = window.Timestamp + ChainParameters.Mainnet.BlockSeconds;
        var header = new BlockHeader(
            1, window.Hash, MerkleRoot.Compute([.. transactions.Select(transaction => transaction.Id)], out _),
            timestamp, ChainParameters.Mainnet.Rules.NextDifficulty(window, timestamp), nonce, 1, 0, Constants.Oscillators);
        return Block.Create(header, Certificate.Create(0, [1, 1, 1, 1, 1, 1, 1], new float[7], new float[Constants.Oscillators]), transactions);
    }

    private static Transaction Pay(Transaction coinbase, Hash256 owner, Key key)
    {
        var (output, amount) = (new OutPoint(coinbase.Id, 0), coinbase.Outputs[0].Amount);
        TransactionOutput[] outputs = [new(amount / 2, owner), new(amount / 4, owner)];
        var unsigned = Transaction.Create([new TransactionInput(output, default)], outputs);
        return Transaction.Create([new TransactionInput(output, SignatureAlgorithm.Ed25519.Sign(key, unsigned.GetSigningBytes()))], outputs);
    }
}
