using System.Globalization;
using BloomCoin.Testing.Processes;
using Npgsql;

namespace BloomCoin.Testing;

/// <summary>Runs the commands and queries of docs/books.md as they are written, in a folder of its own.</summary>
public sealed class BooksPage : IDisposable
{
    /// <summary>The program duckdb, which then runs the queries too. Debian has none.</summary>
    private static readonly string? DuckDb = Environment.GetEnvironmentVariable("BLOOM_TEST_DUCKDB");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-books-");
    private readonly string _bloom, _export, _createSqlite, _createServer, _loadServer, _loadDuckDb;
    private readonly (string, string)[] _variables;

    /// <param name="bloom">The path of bloom.dll.</param>
    /// <param name="node">The address of the node.</param>
    /// <param name="database">Any database of a PostgreSQL server. The page creates its own one beside it.</param>
    public BooksPage(string bloom, string node, string database)
    {
        var blocks = File.ReadAllText(RepositoryFile.Path("docs", "books.md")).Split("```").Where((_, index) => index % 2 == 1)
            .Select(block => block.Split('\n', 2)[1]).ToList();
        if (blocks.Count != 9) throw new InvalidOperationException("the page has other examples than this class runs");
        (_export, _createSqlite, LoadSqlite, _createServer, _loadServer) = (blocks[0], blocks[1], blocks[2], blocks[3], blocks[4]);
        (_loadDuckDb, Balances, ByReference, Reconcile) = (blocks[5], blocks[6], blocks[7], blocks[8]);

        var server = new NpgsqlConnectionStringBuilder(database);
        _bloom = bloom;
        _variables =
        [
            ("BLOOM_NODE", node), ("PGHOST", server.Host!), ("PGDATABASE", $"{server.Database}_books"), ("PGUSER", server.Username!),
            ("PGPORT", server.Port.ToString(CultureInfo.InvariantCulture)), ("PGCLIENTENCODING", "UTF8"),
        ];
    }

    public string LoadSqlite { get; }

    public string Balances { get; }

    public string ByReference { get; }

    public string Reconcile { get; }

    public Task Create() => Run(_export, _createSqlite, _createServer);

    public async Task Load()
    {
        await Task.WhenAll(Run(LoadSqlite), DuckDb is null ? Task.CompletedTask : Run(_export, _loadDuckDb));
        await Run(_loadServer);
    }

    /// <summary>Returns the exit codes of the loads into SQLite and into PostgreSQL.</summary>
    public async Task<(int, int)> TryLoad() => ((await Try(LoadSqlite)).Code, (await Try(_loadServer)).Code);

    /// <summary>Returns the sorted rows of a query, which all databases must agree on.</summary>
    public async Task<string[]> Ask(string query)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "query.sql"), query);
        var rows = await Run("sqlite3 -bail books.db < query.sql");
        await Compare("psql -XAtq -v ON_ERROR_STOP=1 -f query.sql");
        if (DuckDb is not null) await Compare("duckdb -bail -list -noheader -nullvalue '' books.duckdb < query.sql");
        return rows;

        async Task Compare(string command)
        {
            if (await Run(command) is var other && !other.SequenceEqual(rows))
                throw new InvalidDataException($"{command} has\n{string.Join('\n', other)}\nand SQLite has\n{string.Join('\n', rows)}");
        }
    }

    /// <summary>Runs commands that must succeed in silence, and returns their sorted output.</summary>
    public async Task<string[]> Run(params string[] commands)
    {
        var output = new List<string>();
        foreach (var command in commands)
        {
            await using var shell = Start(command);
            if (await shell.Exit() != 0 || shell.Errors.Count > 0) throw new InvalidOperationException(shell.Everything);
            output.AddRange(shell.Output);
        }

        return [.. output.Order(StringComparer.Ordinal)];
    }

    public async Task<(int Code, string Lines)> Try(string command)
    {
        await using var shell = Start(command);
        return await shell.ExitAndLines();
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private ChildProcess Start(string command) => ChildProcess.StartCommand(
        "bash", ["bash", "-c", $"bloom() {{ dotnet '{_bloom}' \"$@\"; }}; duckdb() {{ '{DuckDb}' \"$@\"; }}\n{command}"], _folder.FullName,
        _variables);
}
