using BloomCoin.Peering;

namespace BloomCoin.Ledger.Storage;

/// <summary>The storage cannot be used. The message is one line for the operator and contains no secrets.</summary>
public class StorageException : Exception
{
    public StorageException(string message) : base(message)
    {
    }

    public StorageException(string message, Exception? inner) : base(message, inner)
    {
    }
}

/// <summary>
/// The database failed. A write that ends with this exception was either applied completely or not at all: read the tip to find out.
/// </summary>
public sealed class ChainStoreException : StorageException
{
    public ChainStoreException(string message, bool isTransient, Exception? inner) : base(message, inner) => IsTransient = isTransient;

    /// <summary>
    /// True if a later attempt may succeed without an operator, for example after a lock timeout or a lost connection; false for a full
    /// disk.
    /// </summary>
    public bool IsTransient { get; }

    /// <summary>What an operator must mend; null if the failure concerns one call only, or if the store can be read but not written.</summary>
    public ConditionKind? Condition { get; init; }

    /// <summary>True if stored data is damaged.</summary>
    public bool IsDamage { get; init; }
}

/// <summary>The database's schema does not fit this program. Nothing was changed.</summary>
public sealed class SchemaException : StorageException
{
    public SchemaException(string message) : base(message)
    {
    }

    public SchemaException(string message, Exception inner) : base(message, inner)
    {
    }
}
