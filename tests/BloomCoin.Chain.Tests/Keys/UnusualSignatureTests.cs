using System.Text.Json;
using BloomCoin.Chain.Tests.Vectors;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys;

/// <summary>
/// Only libsodium enforces these rules of spec/chain 4.2. If a new release of it fails here, do not take that release, and do not change
/// the vectors: nodes with the old and the new release would disagree about which blocks are valid.
/// </summary>
public sealed class UnusualSignatureTests
{
    private static readonly JsonElement[] Vectors = [.. ChainVectors.Signatures.GetProperty("signatures").EnumerateArray()];

    public static TheoryData<string> Cases => [.. Vectors.Select(vector => vector.GetProperty("what").GetString()!)];

    [Theory, MemberData(nameof(Cases))]
    public void A_signature_is_valid_exactly_if_its_vector_says_so(string what)
    {
        var vector = Vectors.Single(one => one.GetProperty("what").GetString() == what);

        Assert.Equal(
            vector.GetProperty("valid").GetBoolean(),
            SignatureCheck.Verifies(vector.Hash("key"), vector.Hex("message"), vector.Hex("signature")));
    }
}
