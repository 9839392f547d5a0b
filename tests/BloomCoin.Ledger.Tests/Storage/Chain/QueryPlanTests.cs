using System.Reflection;
using System.Text.RegularExpressions;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>
/// The cost of a block must not grow with the chain, so no statement may scan a table that grows with it. The query plan has to be checked,
/// because SQLite chooses the order of a join itself.
/// </summary>
public sealed partial class QueryPlanTests : IAsyncLifetime
{
    /// <summary>Exceptions: a query for operators, fragments of other statements, and those for the table of a restore.</summary>
    private static readonly string[] Excused =
    [
        "SumSupply", "Branch", "Ancestors", "IsOutput", "After", "ClaimsReachTip",
        "CreateAudit", "InsertAudit", "UpdateAudit", "SelectRecords", "InRange", "Columns",
    ];

    private static readonly Dictionary<string, string> Statements =
        new[] { typeof(ChainStore), typeof(SqliteChainStore), typeof(SqliteLedger), typeof(SqliteQueries), typeof(PackedBodies) }
        .Append(typeof(SqliteClaims))
        .SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.NonPublic))
        .Where(field => field.IsLiteral && field.FieldType == typeof(string))
        .Select(field => (field.Name, field.GetRawConstantValue()))
        .Union(typeof(LedgerStatements).GetProperties().Select(one => (one.Name, one.GetValue(SqliteChainStore.Statements))))
        .ToDictionary(one => one.Name, one => (string)one.Item2!, StringComparer.Ordinal);

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-plans-");
    private SqliteDataSource _source = null!;

    public async ValueTask InitializeAsync()
    {
        await using var schema = await ChainStorage.OpenSqlite(_folder.FullName);
        _source = SqliteDataSource.ForChain(Path.Combine(_folder.FullName, "chain.db"));
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void No_statement_reads_a_whole_chain()
    {
        var statements = Statements.Where(one => !Excused.Contains(one.Key)).ToList();
        Assert.True(statements.Count > 40, "statements were not found");
        Assert.Empty(statements.SelectMany(one => ReadWhole(one.Value).Select(step => $"{one.Key}: {step}")));
    }

    [Fact]   // proves that the test above can fail
    public void A_statement_that_does_is_found()
    {
        Assert.NotEmpty(ReadWhole("SELECT h.id FROM undone u JOIN header h ON h.id = u.header_id JOIN body b ON b.header_id = h.id ORDER BY h.height"));
        Assert.NotEmpty(ReadWhole(Statements["SumSupply"]));
    }

    [Theory, InlineData("SelectLargest"), InlineData("SelectEntries"), InlineData("SelectBalance")]
    [InlineData("SelectOutputsFrom")]
    public void No_question_sorts_all_rows_of_an_address(string statement) =>
        Assert.DoesNotContain(Explain(Statements[statement]), step => step.Contains("TEMP B-TREE", StringComparison.Ordinal));

    private IEnumerable<string> ReadWhole(string sql) => Explain(sql)
        .Where(step => Whole().IsMatch(step))
        .Where(step => !(sql.Contains("RECURSIVE", StringComparison.Ordinal) && step == "SCAN b"));   // b is the recursion's own result

    private List<string> Explain(string sql)
    {
        using var connection = _source.OpenConnection();
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The text is one of the store's constants.
        command.CommandText = "EXPLAIN QUERY PLAN " + sql;
#pragma warning restore CA2100
        foreach (var parameter in Parameter().Matches(sql).Select(match => match.Value).Distinct(StringComparer.Ordinal)) command.Parameters.AddWithValue(parameter, DBNull.Value);
        using var reader = command.ExecuteReader();
        var steps = new List<string>();
        while (reader.Read()) steps.Add(reader.GetString(3));
        return steps;
    }

    /// <summary>Matches a scan of a table that grows with the chain, by its name or by its alias in the statements.</summary>
    [GeneratedRegex(
        @"^SCAN (header|body|best_chain|output|owner|entry|claim|signer_record|h|b|c|f|p|w|y)\b",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Whole();

    [GeneratedRegex("@[a-z]+", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Parameter();
}
