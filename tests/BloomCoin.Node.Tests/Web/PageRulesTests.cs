namespace BloomCoin.Node.Tests.Web;

/// <summary>Runs the tests of pageRules.mjs: what the wallet's pages decide, without a browser.</summary>
[Trait("Needs", "Npm")]
public sealed class PageRulesTests(ITestOutputHelper output)
{
    [Fact]
    public Task The_pages_say_what_is_true_of_requests_tables_and_keys() => PageScripts.Run(output, "pageRules.mjs");
}
