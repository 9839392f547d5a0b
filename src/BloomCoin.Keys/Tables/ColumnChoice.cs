using System.ComponentModel;

namespace BloomCoin.Keys;

/// <summary>The payer's answer to <see cref="PayeeFile.Ambiguities"/>. A column is given by its name, or by its number from 1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ColumnChoice
{
    /// <summary>The column with the addresses to pay; null to find it by its name.</summary>
    public string? Address { get; init; }

    /// <summary>The column with the amounts to pay; null to find it by its name.</summary>
    public string? Amount { get; init; }

    /// <summary>The columns that say nothing about the payments, whatever they contain. "line 1" means that line of a title.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];
}
