using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>
/// What a restore does with each column of both stores. A new column needs an entry here, and the code that makes the entry true: a
/// comparison in RestoredBlocks or RestoredVotes, or a statement in RestoredRows.
/// </summary>
internal static class RestoredColumns
{
    private static readonly Dictionary<string, Fate> Fates = new (string Table, Fate Fate, string Columns)[]
    {
        ("header", Fate.Proved, "id hash parent_id height work bytes"),
        ("body", Fate.Proved, "header_id bytes"),
        ("best_chain", Fate.Proved, "height header_id"),
        ("tip", Fate.Proved, "id hash height work indexed claimed"),
        ("claim", Fate.Proved, "name owner_id height position"),
        ("signer_record", Fate.Proved, "address height position signers"),
        ("tip", Fate.Derived, "final_height"),
        ("tip", Fate.Note, "epoch revision"),
        ("coin", Fate.Proved, "txid position amount address height is_coinbase spent_height"),
        ("history", Fate.Proved, "height position address txid received sent balance outputs supply supply_outputs"),
        ("owner", Fate.Proved, "id address"),
        ("maker", Fate.Proved, "id height is_coinbase txid"),
        ("output", Fate.Proved, "id position txid owner_id amount height is_coinbase spent_height data"),
        ("output", Fate.Derived, "prefix sort_key"),
        ("entry", Fate.Proved, "height position owner_id output_id maker_id received sent balance outputs supply supply_outputs"),
        ("quorum", Fate.Proved, "height votes"),
        ("amendment", Fate.Proved, "proof"),
        ("amendment", Fate.Derived, "block"),
        ("proposal", Fate.Proved, "approvals"),
        ("proposal", Fate.Derived, "id ends"),
        ("finality", Fate.Proved, "id state"),
        (nameof(FinalityState), Fate.Proved, "Final Commits FinalList Anchor Prepares OwnPrepare OwnCommit"),
        (nameof(FinalityState), Fate.Derived, "Used Restarts"),
        (nameof(FinalityState), Fate.Dropped, "Misfit Contradiction Stop FileMembers Lost"),
        (nameof(FinalityState), Fate.Note, "Key Wait SuspendedWait Place IdSeed KnownNodes RanAt"),
        ("mempool", Fate.Proved, "txid bytes"),
        ("mempool", Fate.Note, "number received is_local"),
        ("undone", Fate.Dropped, "header_id"),
        ("evidence", Fate.Dropped, "sealer kind height seen one other"),
        ("ban", Fate.Note, "address since until reason is_manual"),
        ("reputation", Fate.Note, "address score scored"),
        ("address_secret", Fate.Note, "number bytes"),
        ("address", Fate.Note, "address port source services last_seen last_try last_success last_held failures is_tried"),
        ("writer", Fate.Note, "name epoch"),
        ("restored", Fate.Derived, "id"),
        ("schema_version", Fate.Proved, "component version checksum"),
        ("schema_version", Fate.Note, "name applied_at"),
        ("orleansquery", Fate.Derived, "querykey querytext"),
        ("orleansmembershipversiontable", Fate.Dropped, "deploymentid timestamp version"),
        ("orleansmembershiptable", Fate.Dropped,
            "deploymentid address port generation siloname hostname status proxyport suspecttimes starttime iamalivetime"),
        ("orleansmembershipcertificate", Fate.Dropped, "deploymentid address port generation certificate storedon"),
        ("orleansreminderstable", Fate.Dropped, "serviceid grainid remindername starttime period grainhash version"),
        ("orleansstorage", Fate.Dropped,
            "grainidhash grainidn0 grainidn1 graintypehash graintypestring grainidextensionstring serviceid payloadbinary"),
        ("orleansstorage", Fate.Dropped, "modifiedon version"),
    }.SelectMany(row => row.Columns.Split(' ').Select(column => ($"{row.Table}.{column}", row.Fate))).ToDictionary(StringComparer.Ordinal);

    public enum Fate
    {
        /// <summary>The check compares it with signed data. Rows without a proof are deleted, or the backup is refused.</summary>
        Proved,

        /// <summary>The node computes it again from what is proved.</summary>
        Derived,

        /// <summary>It stays behind.</summary>
        Dropped,

        /// <summary>It stays without a proof, because it says nothing about the chain. Only unusable values are removed.</summary>
        Note,
    }

    public static Fate? Find(string table, string column) => Fates.TryGetValue($"{table}.{column}", out var fate) ? fate : null;

    /// <summary>Returns whether <see cref="SmallBackup"/> must fill a table. Orleans' tables and the mark have their own tests.</summary>
    public static bool HasRows(string table) => table != "restored" && !table.StartsWith("orleans", StringComparison.Ordinal);
}
