namespace BloomCoin.Node.Tests.Web;

/// <summary>Runs pageRules.mjs and buttonSearch.mjs, which test what the wallet's pages decide, without a browser.</summary>
[Trait("Needs", "Npm")]
public sealed class PageRulesTests(ITestOutputHelper output)
{
    [Fact]
    public Task The_pages_say_what_is_true_of_requests_tables_and_keys() => PageScripts.Run(output, "pageRules.mjs");

    [Fact, Trait("Needs", "Time")]
    public Task A_person_who_follows_the_screens_pays_each_purchase_exactly_once() => PageScripts.Run(output, "buttonSearch.mjs");
}
