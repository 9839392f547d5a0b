using System.Net;
using System.Text;
using BloomCoin.Peering.Protocol;
using CsCheck;

namespace BloomCoin.Peering.Tests.Protocol;

public sealed class ProxyHeaderTests
{
    private const string Signature = "0d0a0d0a000d0a515549540a";

    private static readonly byte[] Version2 = Convert.FromHexString(Signature + "2111000c" + "cb007107" + "0a000001" + "9c40208d");

    [Theory]
    [InlineData("PROXY TCP4 203.0.113.7 10.0.0.1 40000 8333\r\n", "203.0.113.7:40000")]
    [InlineData("PROXY TCP6 2001:db8::7 ::1 1 8333\r\n", "[2001:db8::7]:1")]
    [InlineData("PROXY UNKNOWN\r\n", "nobody")]
    [InlineData("PROXY TCP4 2001:db8::7 10.0.0.1 1 8333\r\n", "malformed")]
    [InlineData("PROXY TCP4 010.0.0.7 10.0.0.1 1 8333\r\n", "malformed")]
    [InlineData("PROXY TCP4 10.0.0.7 10.0.0.1 65536 8333\r\n", "malformed")]
    [InlineData("PROXY TCP4 10.0.0.7\r\n", "malformed")]
    public void A_line_of_version_1_names_the_peer(string line, string expected) =>
        Assert.Equal((expected, line.Length), Read(Encoding.ASCII.GetBytes(line + "BLC")));

    [Theory]
    [InlineData("2111000c" + "cb0071070a000001" + "9c40208d", "203.0.113.7:40000")]
    [InlineData("21110010" + "cb0071070a000001" + "9c40208d" + "04000100", "203.0.113.7:40000")]   // with an extension
    [InlineData("21210024" + "20010db8000000000000000000000007" + "00000000000000000000000000000001" + "0001208d", "[2001:db8::7]:1")]
    [InlineData("20000000", "nobody")]
    [InlineData("21000000", "nobody")]
    [InlineData("21110004" + "cb007107", "malformed")]
    [InlineData("31110000", "malformed")]
    public void A_header_of_version_2_names_the_peer(string rest, string expected) =>
        Assert.Equal((expected, (Signature + rest).Length / 2), Read(Convert.FromHexString(Signature + rest + "424c43")));

    [Fact]
    public void Other_protocols_and_endless_headers_are_refused()
    {
        Assert.Equal("no header", Read("GET / HTTP/1.0\r\n"u8.ToArray()).Result);
        Assert.Equal("no header", Read(Encoding.ASCII.GetBytes("PROXY".PadRight(200))).Result);
        Assert.Equal("no header", Read(Convert.FromHexString(Signature + "2111ffff")).Result);
    }

    [Fact]
    public void A_damaged_header_never_throws_or_exceeds_the_limit() =>
        Gen.Select(Gen.Bool, Gen.Select(Gen.Int[0, 99], Gen.Byte).Array[1, 4])
            .Seeded().Sample((isLine, changes) =>
            {
                var header = isLine ? "PROXY TCP4 1.2.3.4 5.6.7.8 9 10\r\n"u8.ToArray() : Version2;
                byte[] bytes = [.. header, .. new byte[ProxyHeader.MaxLength]];
                foreach (var (index, value) in changes) bytes[index % header.Length] = value;
                Assert.InRange(Read(bytes).Length, ProxyHeader.PrefixLength, ProxyHeader.MaxLength);
            });

    /// <summary>Reads as a gateway does, and returns how many bytes that has consumed.</summary>
    private static (string Result, int Length) Read(byte[] bytes)
    {
        var length = 0;
        int? missing;
        while ((missing = ProxyHeader.CountMissing(bytes.AsSpan(0, length))) > 0) length += missing.Value;
        IPEndPoint? source = null;
        var result = missing is null ? "no header" : ProxyHeader.TryRead(bytes.AsSpan(0, length), out source) ? "nobody" : "malformed";
        return (source?.ToString() ?? result, length);
    }
}
