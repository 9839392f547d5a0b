namespace BloomCoin.Ledger.Restore;

/// <summary>How a database differs from what the node's scripts make. Each entry has a kind and a name, as in "trigger audit".</summary>
/// <param name="Dropped">The objects that a restored database loses.</param>
/// <param name="Refused">The objects for which the node refuses a restored database.</param>
internal sealed record SchemaDifference(IReadOnlyList<string> Dropped, IReadOnlyList<string> Refused)
{
    private const int MostNames = 50, LongestName = 140;

    /// <summary>Joins entries into one line. Their names can come from another party's backup.</summary>
    public static string List(IReadOnlyList<string> objects) =>
        string.Join(", ", objects.Take(MostNames).Select(name =>
            $"the {string.Concat(name.Take(LongestName).Select(letter => char.IsControl(letter) ? ' ' : letter))}"))
        + (objects.Count > MostNames ? $" and {objects.Count - MostNames} more" : "");

    /// <summary>Returns a line for each consequence.</summary>
    /// <param name="database">What to call the database.</param>
    /// <param name="copy">The copy that the node keeps.</param>
    public IEnumerable<string> Announce(string database, string copy)
    {
        if (Dropped.Count > 0) yield return $"the next start drops from {database} {List(Dropped)}. It keeps {copy}";
        if (Refused.Count > 0) yield return $"the next start refuses {database}, until you undo the change of {List(Refused)}";
    }
}
