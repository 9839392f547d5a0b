using System.Text;
using BloomCoin.Keys;
using CsCheck;

namespace BloomCoin.Chain.Tests.Keys.Payments;

/// <summary>A row that was switched off in a text editor is refused with its line (spec/payments 5).</summary>
public sealed class SwitchedOffRowTests
{
    private const string A = "f8ec1bcac79f0864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20";

    /// <summary>The letter R stands for the row.</summary>
    private static readonly string[] Comments =
    [
        "#R", "# R", "##R", "  # R", "\t#R", "//R", "// R", ";R", "; R", ";;R", "--R", "-- R", "%R", "'R", "' R", "!R", "* R", ":: R",
        "REM R", "rem R", "@rem R", "/* R */", "/*\nR\n*/", "<!-- R -->", "<# R #>", "~~R~~", "> R", "＃R", "# left in May: R",
        "**R**", "*R", "`R`", "<b>R</b>", "<s>R</s>", "```\nR\n```",
    ];

    private static readonly (string Name, string Cell)[] Columns =
    [
        ("address", A), ("amount", "2.50"), ("reference", "INV-7"), ("name", "Ann"), ("id", "17"), ("order", "#1001"), ("note", ""),
        ("company", "\"Best, Ltd\""), ("date", "2026-03-01"),
    ];

    [Fact]
    public void Every_comment_is_refused_in_any_row_and_order_of_columns_with_and_without_names()
    {
        var orders = Gen.Int[2, Columns.Length].SelectMany(count => Gen.Shuffle(Columns[..count]));
        Gen.Select(orders, Gen.Char[",;\t"], Gen.Int[0, 2], Gen.Int[0, 3]).Seeded().Sample((order, separator, off, form) =>
        {
            var columns = form == 0 ? Columns[..Math.Min(order.Length, 3)] : order;
            string[] names = form == 0 ? [] : [string.Join(separator, columns.Select(column => column.Name))];
            var row = string.Join(separator, columns.Select(column => column.Cell));
            Assert.Empty(Read([.. names, row, row, row]).Faults);
            foreach (var comment in Comments)
            {
                var at = comment.LastIndexOf('R');
                string[] lines = [.. names, row, row, row];
                lines[names.Length + off] = comment[..at] + row + comment[(at + 1)..];
                var fault = Read(lines).Faults is [var first, ..] ? first : "paid";
                Assert.True(
                    fault.StartsWith($"line {names.Length + off + 1}: ", StringComparison.Ordinal), $"{fault}\n{string.Join('\n', lines)}");
            }
        }, iter: 200);
    }

    [Theory, InlineData("#Ann"), InlineData("# 17"), InlineData("~~Ann~~"), InlineData("<s>Ann</s>"), InlineData("**~~Ann~~**")]
    [InlineData("<b><del>Ann</del></b>"), InlineData("* Ann *"), InlineData("**#Ann**"), InlineData("# **Ann**")]
    public void An_only_row_is_refused_too_even_if_the_column_is_ignored(string cell) => Assert.StartsWith(
        $"line 2: {cell} begins like a comment", Assert.Single(Read(["name,address,amount", $"{cell},{A},2"], "name").Faults),
        StringComparison.Ordinal);

    [Theory, InlineData("#1001|#INV-7|"), InlineData("'007|'008"), InlineData("Ann|\"#general\"|\"#17\"|\"'t Hooft\"")]
    [InlineData("@ann|+49 30|-|—|-5|(none)|[bot]|.NET|_x|$5|?|王|🎉|\"Best\" Ltd|„Best“|Rem Koolhaas|remy|C# course")]
    public void A_sign_that_belongs_to_the_text_is_paid(string cells) =>
        Assert.Empty(Read(["# May", "# name,address,amount", .. cells.Split('|').Select(cell => $"{cell},{A},2")]).Faults);

    [Theory, InlineData("<b>Anna</b>"), InlineData("**Anna**"), InlineData("*Anna* Berg"), InlineData("<EM>Anna</EM>")]
    [InlineData("Anna\0")]
    public void Emphasis_or_a_zero_byte_in_an_ignored_column_changes_nothing(string cell)
    {
        var file = Read(["name,address,amount", $"Bob,{A},1", $"{cell},{A},2"]);
        Assert.Empty(file.Faults);
        Assert.Equal([100_000_000UL, 200_000_000UL], file.Payees.Select(payee => payee.Amount));
    }

    [Theory, InlineData("**INV-7**", "2", ""), InlineData("INV-7\0", "2", ""), InlineData("", "2\0", ""), InlineData("", "2", "paid\0")]
    public void Both_are_refused_where_they_count(string reference, string amount, string note) => Assert.StartsWith(
        "line 2: ", Assert.Single(Read(["reference,address,amount,note", $"{reference},{A},{amount},{note}"]).Faults),
        StringComparison.Ordinal);

    [Fact]
    public void Zero_bytes_that_have_room_for_a_row_are_refused() => Assert.Contains(
        "rows may be lost", Assert.Single(Read(["name,address,amount", $"An{new string('\0', 64)}ob,{A},2"]).Faults),
        StringComparison.Ordinal);

    [Theory, InlineData("```", "address,amount"), InlineData("```csv", "")]
    public void A_code_fence_around_the_whole_table_is_left_out(string fence, string names)
    {
        var file = Read([fence, names, $"{A},1", $"{A},2", "```", ""]);
        Assert.Empty(file.Faults);
        Assert.Equal(2, file.Payees.Count);
    }

    private static PayeeFile Read(string[] lines, params string[] ignored) =>
        PayeeFile.Read(Encoding.UTF8.GetBytes(string.Join('\n', lines)), "SHOP", new() { Ignored = ignored });
}
