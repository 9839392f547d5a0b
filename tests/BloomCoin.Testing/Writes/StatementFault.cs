namespace BloomCoin.Testing.Writes;

/// <summary>What happens to one statement of a write, or to its commit.</summary>
public enum StatementFault
{
    /// <summary>The statement waits until Npgsql's timeout cancels it.</summary>
    TimesOut,

    /// <summary>The statement waits, and the caller cancels its token.</summary>
    IsCancelled,

    /// <summary>The server reports an error.</summary>
    Fails,

    /// <summary>The server runs the statement, but gets nothing further, and its answer is lost.</summary>
    LosesConnection,
}
