using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>
/// Lists scores and manages bans. An address is an IPv4 address or an IPv6 /64, as <see cref="PeerAddress.TryParseAccount"/> accepts it.
/// </summary>
public interface IReputationClient
{
    /// <summary>Returns a page of the addresses that have a score or a ban, connected or not, ordered by score.</summary>
    /// <param name="descending">True for the best address first.</param>
    /// <param name="offset">The number of addresses to skip.</param>
    /// <param name="count">The number of addresses to return, 1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<ReputationList> List(bool descending, int offset, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Returns a page of the bans, ordered by when they end. The last page has fewer than <paramref name="count"/> bans.
    /// <see cref="BanPages.ReadBans"/> reads all pages.
    /// </summary>
    /// <param name="offset">The number of bans to skip.</param>
    /// <param name="count">The number of bans to return, 1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<AddressBan[]> GetBans(int offset, int count, CancellationToken cancellation = default);

    /// <summary>
    /// Bans an address, or changes its ban. When the call returns, the ban is stored durably and the gateways are closing the address's
    /// connections.
    /// </summary>
    /// <param name="address">The address to ban.</param>
    /// <param name="length">The duration from now.</param>
    /// <param name="reason">The reason to show to operators. Only the first 200 characters are stored.</param>
    /// <param name="cancellation">Ends the wait; the node may still ban the address.</param>
    /// <returns>The address's reputation. It has no ban if a very short one has already ended.</returns>
    Task<AddressReputation> Ban(string address, TimeSpan length, string reason, CancellationToken cancellation = default);

    /// <summary>Lifts a ban and resets the score of the address. Returns false if it was not banned. A lost call is not retried.</summary>
    Task<bool> Unban(string address, CancellationToken cancellation = default);
}

/// <inheritdoc cref="IReputationClient"/>
internal sealed class ReputationClient(IGrainFactory grains, NodeCalls calls) : IReputationClient
{
    public Task<ReputationList> List(bool descending, int offset, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => grains.GetGrain<IPeerPagesGrain>(0).ListScores(descending, offset, count), cancellation);

    public Task<AddressBan[]> GetBans(int offset, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => grains.GetGrain<IBanListGrain>(IBanListGrain.Key).List(offset, count), cancellation);

    public Task<AddressReputation> Ban(string address, TimeSpan length, string reason, CancellationToken cancellation = default) => calls.Retry(
        async () =>
        {
            await Of(address).Ban(length, reason);
            return await Of(address).GetReputation();
        },
        cancellation);

    public Task<bool> Unban(string address, CancellationToken cancellation = default) =>
        calls.Once(() => Of(address).Unban(), cancellation);

    private IReputationGrain Of(string address) => grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(address));
}

/// <summary>Reads all pages of <see cref="IReputationClient.GetBans"/>.</summary>
public static class BanPages
{
    /// <summary>The number of bans per page: the most that one call returns.</summary>
    public const int Length = 1000;

    /// <summary>Returns all bans, ordered by when they end. Holds one page in memory.</summary>
    /// <remarks>The pages are not one snapshot: when a ban begins or ends between two calls, another ban may be skipped or returned twice.</remarks>
    public static async IAsyncEnumerable<AddressBan> ReadBans(
        this IReputationClient reputation, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        for (var offset = 0; ; offset += Length)
        {
            var page = await reputation.GetBans(offset, Length, cancellation);
            foreach (var ban in page) yield return ban;
            if (page.Length < Length) yield break;
        }
    }
}
