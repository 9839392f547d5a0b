namespace BloomCoin.Wallet;

/// <summary>The transactions that wallets have signed without marks: a list of entries for each id, which only grows.</summary>
/// <remarks>
/// A new program needs no journal. One that has a journal keeps passing it, because the network does not know the ids in it. For every
/// other id, the wallet adds one entry, after which a wallet that signs without marks refuses that id.
/// </remarks>
public interface IPaymentJournal
{
    /// <summary>Whether the journal does not exist yet.</summary>
    bool IsNew => false;

    /// <summary>What the journal's operator should mend, as the first call has found it; null if nothing. A wallet says it once.</summary>
    string? Warning => null;

    /// <summary>Returns all entries of an id in the order of their numbers; none for a new id.</summary>
    /// <remarks>They must be durable, also if the call that added one has failed: the wallet submits their transactions.</remarks>
    Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation);

    /// <summary>
    /// Adds an entry, and returns when it is durable. Returns false, and changes nothing, if the id already has this number.
    /// </summary>
    /// <param name="id">The id of the order: 1 to 200 characters, compared exactly.</param>
    /// <param name="number">The number of entries that the wallet has read: 0 for the first entry of an id.</param>
    /// <param name="entry">One line of ASCII: usually 700 characters, and some megabytes at most.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation);
}
