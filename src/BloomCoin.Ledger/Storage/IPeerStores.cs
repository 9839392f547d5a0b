using BloomCoin.Abstractions;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Ledger.Storage;

/// <summary>Reputation scores and bans of peers' addresses. They are separate, because different grains write them.</summary>
/// <remarks>Scores have a table of their own, because Orleans' grain storage can neither list nor expire rows.</remarks>
public interface IReputationStore
{
    /// <summary>Reads the score of an address; null if none is stored.</summary>
    Task<StoredScore?> ReadScore(string address, CancellationToken cancellation = default);

    /// <summary>Reads the scores that changed most recently, latest first.</summary>
    Task<IReadOnlyList<StoredScore>> ReadScores(int count, CancellationToken cancellation = default);

    /// <summary>
    /// Stores scores in one transaction. A stored one that is newer stays: it comes from a later activation of the grain.
    /// </summary>
    Task SaveScores(IReadOnlyList<StoredScore> scores, CancellationToken cancellation = default);

    /// <summary>
    /// Deletes scores that are older than a time, then the oldest ones until <paramref name="keep"/> remain. This bounds the number of scores
    /// that remote peers can add to the store.
    /// </summary>
    Task PruneScores(DateTimeOffset olderThan, int keep, CancellationToken cancellation = default);

    /// <summary>Reads bans that expire after a time, the latest expiry first.</summary>
    Task<IReadOnlyList<AddressBan>> ReadBans(DateTimeOffset after, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Stores a ban, in place of an older one of the same address, and deletes the bans of the lifted addresses, in one transaction.
    /// </summary>
    /// <exception cref="SupersededException">A newer epoch of the writer exists.</exception>
    Task ChangeBans(WriterEpoch writer, AddressBan? added, IReadOnlyList<string> lifted, CancellationToken cancellation = default);
}

/// <summary>A stored reputation score.</summary>
/// <param name="Address">An IPv4 address, or an IPv6 /64.</param>
/// <param name="Score">From 0 to 2, as of <paramref name="At"/>.</param>
/// <param name="At">When the score was computed. It recovers from then on.</param>
public sealed record StoredScore(string Address, double Score, DateTimeOffset At);

/// <summary>The address book in the store: the addresses of other nodes, with the history of this node's connections to them.</summary>
public interface IAddressStore
{
    /// <summary>
    /// Returns the secret that decides each address's place in the book. The first call stores it; it never changes after that.
    /// </summary>
    /// <param name="fresh">The 32 random bytes to store if there is no secret yet.</param>
    /// <param name="cancellation">Stops the call.</param>
    Task<byte[]> GetSecret(byte[] fresh, CancellationToken cancellation = default);

    /// <summary>Reads one page of addresses, ordered by address and port.</summary>
    /// <param name="after">The last address of the previous page; null for the first page.</param>
    /// <param name="count">The size of a page.</param>
    /// <param name="cancellation">Stops the call.</param>
    Task<IReadOnlyList<KnownAddress>> ReadAddresses(NetworkAddress? after, int count, CancellationToken cancellation = default);

    /// <summary>Stores or replaces addresses, and deletes those without a <see cref="KnownAddress"/>, in one transaction.</summary>
    /// <exception cref="SupersededException">A newer epoch of the writer exists.</exception>
    Task Change(WriterEpoch writer, IReadOnlyList<(NetworkAddress Address, KnownAddress? Known)> changes, CancellationToken cancellation = default);
}
