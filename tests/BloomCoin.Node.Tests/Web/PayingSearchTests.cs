namespace BloomCoin.Node.Tests.Web;

/// <summary>Runs the code of the wallet page against the simulated networks of payingSearch.mjs, which describes the cases.</summary>
[Trait("Needs", "Npm"), Trait("Needs", "Time")]
public sealed class PayingSearchTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("chaos", 20), InlineData("repeats", 30), InlineData("frozen", 60)]
    [InlineData("tables", 40), InlineData("rests", 10), InlineData("vanished", 5), InlineData("foreign", 20)]
    public Task The_page_pays_each_order_once_and_says_only_what_is_true(string name, int runs) => Search(name, firstSeed: 1, runs);

    [Theory, InlineData("chaos"), InlineData("repeats"), InlineData("frozen"), InlineData("tables"), Trait("Part", "Shipping")]
    public Task A_longer_search_finds_no_fault_either(string name) => Search(name, firstSeed: 101, runs: 300);

    private Task Search(string name, int firstSeed, int runs) =>
        PageScripts.Run(output, "payingSearch.mjs", name, $"{firstSeed}", $"{runs}");
}
