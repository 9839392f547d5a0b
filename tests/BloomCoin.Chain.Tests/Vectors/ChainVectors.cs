using System.Text.Json;

namespace BloomCoin.Chain.Tests.Vectors;

/// <summary>tests/vectors/chain-vectors.json: what the public implementation produced.</summary>
internal static class ChainVectors
{
    private static readonly JsonElement Root = JsonDocument.Parse(File.ReadAllBytes(PathOf("chain-vectors.json"))).RootElement;

    /// <summary>tests/vectors/network-vectors.json: a sealed network, its first block, and difficulties.</summary>
    public static readonly JsonElement Network = JsonDocument.Parse(File.ReadAllBytes(PathOf("network-vectors.json"))).RootElement;

    /// <summary>tests/vectors/finality-vectors.json: a list, votes, their messages, and receipts.</summary>
    public static readonly JsonElement Finality = JsonDocument.Parse(File.ReadAllBytes(PathOf("finality-vectors.json"))).RootElement;

    /// <summary>tests/vectors/amendment-vectors.json: an amendment, its approvals, and its proof.</summary>
    public static readonly JsonElement Amendments = JsonDocument.Parse(File.ReadAllBytes(PathOf("amendment-vectors.json"))).RootElement;

    /// <summary>tests/vectors/money-vectors.json: addresses with letters that carry a check, and references.</summary>
    public static readonly JsonElement Money = JsonDocument.Parse(File.ReadAllBytes(PathOf("money-vectors.json"))).RootElement;

    /// <summary>tests/vectors/claim-vectors.json: marks, and transactions that repeat a claim.</summary>
    public static readonly JsonElement Claims = JsonDocument.Parse(File.ReadAllBytes(PathOf("claim-vectors.json"))).RootElement;

    /// <summary>tests/vectors/signer-vectors.json: spends under several signers, and records.</summary>
    public static readonly JsonElement Signers = JsonDocument.Parse(File.ReadAllBytes(PathOf("signer-vectors.json"))).RootElement;

    /// <summary>tests/vectors/signature-vectors.json: signatures on which implementations of Ed25519 differ.</summary>
    public static readonly JsonElement Signatures = JsonDocument.Parse(File.ReadAllBytes(PathOf("signature-vectors.json"))).RootElement;

    public static JsonElement Section(string name) => Root.GetProperty(name);

    /// <summary>One row per entry, so that each is a test of its own.</summary>
    public static TheoryData<int> Indexes(string section) => new(Enumerable.Range(0, Section(section).GetArrayLength()));

    public static string PathOf(string file)
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "BloomCoin.Orleans.sln")))
                return Path.Combine(at.FullName, "tests", "vectors", file);
        }
        throw new DirectoryNotFoundException("BloomCoin.Orleans.sln is in no folder above the tests");
    }

    public static byte[] Hex(this JsonElement element, string property) =>
        Convert.FromHexString(element.GetProperty(property).GetString()!);

    public static Hash256 Hash(this JsonElement element, string property) => Hash256.Parse(element.GetProperty(property).GetString());
}
