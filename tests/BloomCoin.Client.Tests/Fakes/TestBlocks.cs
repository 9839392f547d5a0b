using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>Creates blocks and transactions that can be parsed but are otherwise not valid.</summary>
internal static class TestBlocks
{
    public static readonly Hash256 Alice = DoubleSha256.Of("alice"u8);

    /// <summary>The public key of <see cref="VectorKey"/> 1: payments to other numbers are refused.</summary>
    public static readonly Hash256 Bob = Hash256.Parse("48ec2c9c2c2ccec5d115c7842466104a1106c96a583dbbf0250c9d31f53e0812");

    public static Block Genesis => ChainParameters.Devnet.Genesis;

    /// <summary>Creates a block one minute after its parent.</summary>
    public static Block On(Block parent, uint nonce, params Transaction[] transactions) => Block.Create(
        parent.Header with
        {
            PrevHash = parent.Hash,
            Timestamp = parent.Header.Timestamp + 60,
            Nonce = nonce,
            OrderParameter = 0.875f,
            MeanPhase = 0.5f,
        },
        parent.Certificate,
        transactions);

    /// <summary>Creates a chain in which every block pays Alice.</summary>
    public static Block[] Chain(int count)
    {
        var chain = new List<Block> { Genesis };
        while (chain.Count < count)
            chain.Add(On(chain[^1], (uint)chain.Count, Transaction.CreateCoinbase(chain.Count, 685_410_196, Alice)));
        return [.. chain];
    }

    /// <summary>Creates a transaction that spends one output.</summary>
    public static Transaction Spend(OutPoint output, ulong amount, Hash256 to) =>
        Transaction.Create([new(output, default)], [new(amount, to)]);

    /// <summary>Creates a reference to an arbitrary output.</summary>
    public static OutPoint Somewhere(byte seed) => new(DoubleSha256.Of([seed]), seed);

    public static PrivateKey VectorKey(int n) => PrivateKey.FromSeed(SHA256.HashData(Encoding.ASCII.GetBytes($"bloom vector key {n}")));
}
