using System.Data.Common;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>The idle statements of one SQLite connection, by their text. Not thread-safe.</summary>
/// <remarks>
/// For a small block, parsing its statements takes longer than running them. A user takes a statement out while it runs, so two users of
/// one text never share it. Dispose of this before the connection, whose file otherwise stays open.
/// </remarks>
internal sealed class PreparedStatements : IDisposable
{
    /// <summary>The most statements of each kind. A few texts contain a number, and would otherwise pile up.</summary>
    private const int Limit = 64;

    public Shelf<DbCommand> Commands { get; } = new();

    public Shelf<sqlite3_stmt> Raw { get; } = new();

    public void Dispose()
    {
        Commands.Clear();
        Raw.Clear();
    }

    internal sealed class Shelf<T>
        where T : class, IDisposable
    {
        private readonly Dictionary<string, T> _idle = [];

        public T? Take(string sql) => _idle.Remove(sql, out var statement) ? statement : null;

        /// <summary>Keeps a statement that has been reset.</summary>
        public void Return(string sql, T statement)
        {
            if (_idle.Count == Limit) Clear();
            if (!_idle.TryAdd(sql, statement)) statement.Dispose();
        }

        public void Clear()
        {
            foreach (var statement in _idle.Values) statement.Dispose();
            _idle.Clear();
        }
    }
}
