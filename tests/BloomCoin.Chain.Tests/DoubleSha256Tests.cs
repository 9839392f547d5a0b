using System.Security.Cryptography;
using CsCheck;

namespace BloomCoin.Chain.Tests;

/// <summary>Compares the hash with .NET's, at lengths for both implementations.</summary>
public sealed class DoubleSha256Tests
{
    [Fact]
    public void The_hash_equals_that_of_the_plain_implementation() => Gen.Byte.Array[0, 1500].Seeded().Sample(bytes =>
        Assert.Equal(new Hash256(SHA256.HashData(SHA256.HashData(bytes))), DoubleSha256.Of(bytes)));

    [Fact]   // blocks are validated on all cores
    public void Threads_do_not_disturb_each_other() => Parallel.For(0, 4096, turn =>
    {
        var bytes = Enumerable.Repeat((byte)turn, turn % 300).ToArray();
        Assert.Equal(new Hash256(SHA256.HashData(SHA256.HashData(bytes))), DoubleSha256.Of(bytes));
    });
}
