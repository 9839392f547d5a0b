using BloomCoin.Web.Api;

namespace BloomCoin.Web.Tests;

public sealed class HistoryTableTests
{
    [Theory]   // strangers write references, and a spreadsheet would compute them
    [InlineData("INV-42", "INV-42")]
    [InlineData("1 + 1 = 2", "1 + 1 = 2")]
    [InlineData("=1+1", "'=1+1")]
    [InlineData("@SUM(A1)", "'@SUM(A1)")]
    [InlineData("-2+3", "'-2+3")]
    [InlineData("+1", "'+1")]
    [InlineData("  =1", "  '=1")]
    [InlineData("＝1+1", "'＝1+1")]
    [InlineData("a;=1+1", "a;'=1+1")]   // in a spreadsheet that expects semicolons, a new cell begins here
    [InlineData("a,\"=1+1\"", "a,\"\"'=1+1\"\"")]
    public void No_text_in_a_table_can_become_a_formula(string text, string expected) => Assert.Equal($"\"{expected}\"", HistoryTable.TextCell(text));
}
