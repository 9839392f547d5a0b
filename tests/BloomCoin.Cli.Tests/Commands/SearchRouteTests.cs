using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>GET /search, at the node in memory.</summary>
public sealed class SearchRouteTests
{
    [Theory, InlineData("#2", "block"), InlineData("0,002", "block"), InlineData("2001:db8::/64", "peer")]
    [InlineData("TXID:0", "transaction"), InlineData("0xTXID", "transaction"), InlineData("TX ID", "transaction")]
    [InlineData("TX\u200bID", "transaction"), InlineData("PAYEE", "address")]
    public async Task It_finds_what_people_paste_and_an_address_whose_only_payment_is_pending(string pasted, string kind)
    {
        var node = new FakeNode([.. TestBlocks.Chain(3).Select(block => block.Bytes.ToArray())]);
        var payment = TestBlocks.Spend(node.Own(TestBlocks.Alice, 500), 200, TestBlocks.Bob);
        node.Waiting.Add(payment);
        using var app = new TestApp(node);
        using var api = await app.Connect();
        var text = pasted.Replace("TX", $"{payment.Id}"[..32], StringComparison.Ordinal)
            .Replace("ID", $"{payment.Id}"[32..], StringComparison.Ordinal).Replace("PAYEE", $"{TestBlocks.Bob}", StringComparison.Ordinal);

        Assert.Equal(kind, (await api.Get($"search?q={Uri.EscapeDataString(text)}", ApiJson.Default.SearchFacts, default)).Kind);
    }
}
