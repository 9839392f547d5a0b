namespace BloomCoin.Web.Tests;

public sealed class PageScriptTests
{
    [Theory]
    [InlineData("export let count = 0;"), InlineData("export default 1;"), InlineData("export { a };")]
    [InlineData("export * from \"./other.js\";"), InlineData("import other from \"./other.js\";"), InlineData("import \"./other.js\";")]
    [InlineData("import { a as c } from \"./other.js\";"), InlineData("import { b } from \"./other.js\";")]
    [InlineData("import * as self from \"./page.js\";"), InlineData("const end = \"</SCRIPT>\";"), InlineData("// <!--")]
    public void A_module_that_would_mean_something_else_inside_a_page_is_refused_by_its_name(string module)
    {
        var refusal = Assert.Throws<NotSupportedException>(
            () => PageScript.Join("page.js", "main.js", file => file == "page.js" ? module : "export const a = 1, b = 2;"));
        Assert.StartsWith("page.js ", refusal.Message, StringComparison.Ordinal);
    }
}
