namespace BloomCoin.Ledger.Storage;

/// <summary>What an operator must know about the database itself.</summary>
public interface IDatabaseState
{
    /// <summary>Returns the bytes of the database, and the free bytes of its disk. PostgreSQL cannot tell the free bytes.</summary>
    Task<(long Size, long? Free)> ReadSpace();

    /// <summary>
    /// Returns the bytes that PostgreSQL stores beside this database, as far as the login may see them: its other databases, and the
    /// write-ahead log beyond max_wal_size. 0 on SQLite.
    /// </summary>
    Task<long> ReadOtherBytes();

    /// <summary>Returns a line for each reason why the database can lose acknowledged writes, or will stop working.</summary>
    Task<IReadOnlyList<string>> FindRisks();

    /// <summary>Describes the session for whose lock a silo has waited longest; null if no silo waits for a lock.</summary>
    Task<string?> FindBlocker();
}
