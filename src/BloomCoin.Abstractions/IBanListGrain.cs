using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>
/// The list of all bans and its only writer. Key: "bans". It pushes every change to the gateways. Gateways also poll it, in case a push was
/// lost.
/// </summary>
/// <remarks>
/// Called once per ban, and by every gateway every two seconds. Holds at most <see cref="Limit"/> bans, because an attacker with a large
/// IPv6 network can get any number of addresses banned. When the list is full, the automatic ban that expires first is removed.
/// </remarks>
[Alias("bans.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IBanListGrain : IGrainWithStringKey
{
    /// <summary>The most bans in the list.</summary>
    const int Limit = 20_000;

    /// <summary>
    /// The key of the only grain. Grain storage would read a hexadecimal number as a GUID or integer key, so it must not be one.
    /// </summary>
    const string Key = "bans";

    /// <summary>
    /// Adds a ban or replaces the existing one of its address. When the call completes, the ban is durable and has been sent to every
    /// gateway.
    /// </summary>
    [Alias("add"), Needs(Right.Operate)]
    Task Add(AddressBan ban);

    /// <summary>Removes a ban. Returns false if there was none.</summary>
    [Alias("lift"), Needs(Right.Operate)]
    Task<bool> Lift(string address);

    /// <summary>Returns the ban of an address; null if there is none.</summary>
    [Alias("find"), Needs(Right.Read)]
    Task<AddressBan?> Find(string address);

    /// <summary>Returns one page of the active bans, earliest expiry first.</summary>
    [Alias("list"), Needs(Right.Read)]
    Task<AddressBan[]> List(int skip, int count);

    /// <summary>Returns all active bans; null if <paramref name="known"/> is the current version.</summary>
    [Alias("news"), Needs(Right.Read)]
    Task<BanNews?> GetNews(BanVersion? known);
}

/// <summary>A version of the ban list.</summary>
/// <param name="Epoch">Identifies the grain's activation. Numbers of different activations are not comparable.</param>
/// <param name="Number">Increases by one with every change.</param>
[GenerateSerializer, Immutable, Alias("bans.version.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BanVersion([property: Id(0)] Guid Epoch, [property: Id(1)] long Number);

/// <summary>The whole ban list, or one change of it.</summary>
/// <param name="Version">The version after the change.</param>
/// <param name="IsWhole">True for the whole list. A change can be applied only to the version directly before it.</param>
/// <param name="Bans">All bans, or the added ones.</param>
/// <param name="Lifted">Addresses whose ban was removed before it expired.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("bans.news.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BanNews(
    [property: Id(0)] BanVersion Version, [property: Id(1)] bool IsWhole, [property: Id(2)] AddressBan[] Bans, [property: Id(3)] string[] Lifted);
