using System.Buffers.Binary;
using System.Security.Cryptography;
using BloomCoin.Chain;
using CsCheck;

namespace BloomCoin.Peering.Tests.Protocol;

/// <summary>Compares the checksum with .NET's SHA-256 and with values of sha256sum.</summary>
public sealed class FrameChecksumTests
{
    [Theory]   // spec/wire-protocol 1; values of sha256sum
    [InlineData("", 0xE3B0C442UL)]
    [InlineData("616263", 0xBA7816BFUL)]   // "abc", FIPS 180-4's example
    [InlineData("000000000000002a", 0xA6BB133CUL)]
    public void It_is_the_first_four_bytes_of_sha256_widened(string hex, ulong expected) =>
        Assert.Equal(expected, FrameChecksum.Of(Hex.Bytes(hex)));

    [Fact]   // the hash state that is kept between calls does not affect the result
    public void Any_payload_has_the_checksum_of_the_plain_way() => Gen.Byte.Array[0, 300].Seeded().Sample(payload =>
        Assert.Equal(BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(payload)), FrameChecksum.Of(payload)));

    [Fact]   // machines with and without OpenSSL 3 compute the same checksum
    public void Both_ways_agree_on_either_side_of_the_length_from_which_on_there_is_one_way() =>
        Gen.Byte.Array[OpenSslSha256.MaxLength - 200, OpenSslSha256.MaxLength + 200]
            .Seeded().Sample(payload => Assert.Equal(FrameChecksum.OfAny(payload), FrameChecksum.Of(payload)));

    [Fact]   // otherwise the tests and benchmarks would not cover the code that runs in production
    public void Linux_has_the_short_way() => Assert.Equal(OperatingSystem.IsLinux(), OpenSslSha256.IsAvailable);

    [Fact]   // connections are read on any thread of the pool
    public void Threads_do_not_disturb_each_other()
    {
        var payloads = Enumerable.Range(0, 256).Select(index => Hex.Filled((byte)index, index)).ToArray();
        Parallel.For(0, 4096, turn =>
        {
            var payload = payloads[turn % payloads.Length];
            Assert.Equal(BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(payload)), FrameChecksum.Of(payload));
        });
    }
}
