using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Tests.Http;

public sealed class NodeAddressTests
{
    [Theory]
    [InlineData("127.0.0.1:8080", "http://127.0.0.1:8080/")]
    [InlineData("node-1.example:80", "http://node-1.example/")]
    [InlineData("[::1]:65535", "http://[::1]:65535/")]
    [InlineData("http://localhost:8080", "http://localhost:8080/")]
    [InlineData("https://node.example.org", "https://node.example.org/")]
    [InlineData("https://example.org/bloom/node", "https://example.org/bloom/node/")]
    public void An_address_is_a_host_and_port_or_a_URL(string text, string address)
    {
        Assert.True(NodeAddress.TryParse(text, out var parsed));
        Assert.Equal(address, parsed.ToString());
    }

    [Theory]
    [InlineData(""), InlineData("host"), InlineData("host:"), InlineData(":8080"), InlineData("host:0"), InlineData("host:65536"), InlineData("host:+1"), InlineData("::1:8080")]
    [InlineData("a b:1"), InlineData("host:1/path"), InlineData("user@host:1"), InlineData("ftp://host"), InlineData("http://host/?a=b"), InlineData("http://me:secret@host"), InlineData("127.000.0.01:8080"), InlineData("http://127.0.0.010:8080")]
    public void Anything_else_is_rejected(string text) => Assert.False(NodeAddress.TryParse(text, out _));
}
