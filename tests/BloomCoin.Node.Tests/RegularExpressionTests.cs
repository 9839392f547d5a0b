using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using BloomCoin.Keys;

namespace BloomCoin.Node.Tests;

/// <summary>A time limit also expires while the process is paused. So each pattern is linear instead, or its input is short.</summary>
public sealed class RegularExpressionTests
{
    [Theory, InlineData("BloomCoin.Keys"), InlineData("BloomCoin.Wallet"), InlineData("BloomCoin.Web")]
    public void No_expression_has_a_time_limit(string assembly)
    {
        const BindingFlags Own = BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public | BindingFlags.DeclaredOnly;
        var members = Assembly.Load(assembly).GetTypes().SelectMany(type => type.GetMethods(Own));
        var expressions = members.Where(method => method.ReturnType == typeof(Regex)).Select(method => (Regex)method.Invoke(null, null)!);
        Assert.Equal([Regex.InfiniteMatchTimeout], expressions.Select(expression => expression.MatchTimeout).Distinct());
    }

    [Fact]   // a pattern that is quadratic would need hours
    public async Task A_table_with_huge_cells_that_almost_match_is_read()
    {
        using var payee = PrivateKey.Generate();
        string[] names = ["total", "paid", "payable", "status", "note"], starts = ["", "paid on ", "0."], runs = ["0", "1 ", "A", "."];
        foreach (var (name, start, run) in from name in names from start in starts from run in runs select (name, start, run))
        {
            var cell = $"{start}{string.Concat(Enumerable.Repeat(run, 500_000))}?";
            var table = Encoding.UTF8.GetBytes($"address,amount,{name}\n{payee.Address},1,{cell}\n");
            var file = await Task.Run(() => PayeeFile.Read(table)).WaitAsync(Eventually.Limit);
            Assert.True(file.Payees.Count == 1 || file.Ambiguities.Count == 1, string.Join('\n', file.Faults));
        }
    }
}
