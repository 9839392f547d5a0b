using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    [Fact]
    public async Task The_first_secret_of_the_address_book_never_changes()
    {
        var first = Enumerable.Repeat((byte)1, 32).ToArray();
        Assert.Equal(first, await Addresses.GetSecret(first));
        await Reopen();
        Assert.Equal(first, await Addresses.GetSecret(new byte[32]));
    }

    [Fact]
    public async Task Stored_addresses_are_read_back_unchanged_page_by_page()
    {
        var kept = Enumerable.Range(0, 50).Select(Known).ToList();
        await Addresses.Change(await Writer(), [.. kept.AsEnumerable().Reverse().Select(Saved)]);
        await Reopen();

        var first = await Addresses.ReadAddresses(after: null, 20);
        var rest = await Addresses.ReadAddresses(first[^1].Address, 100);
        Assert.Equal((20, 30), (first.Count, rest.Count));
        Assert.Equal(kept.Select(Text), first.Concat(rest).Select(Text));
        Assert.Empty(await Addresses.ReadAddresses(rest[^1].Address, 100));
    }

    [Fact]
    public async Task A_stored_address_can_be_replaced_and_removed()
    {
        var kept = Enumerable.Range(0, 6).Select(Known).ToList();
        await Addresses.Change(await Writer(), [.. kept.Select(Saved)]);
        var changed = new KnownAddress(kept[2].Address, kept[5].Source, isTried: !kept[2].IsTried) { LastHeld = 77, Failures = 9, Services = (NodeServices)ulong.MaxValue };
        await Addresses.Change(await Writer(),
        [
            Saved(changed),
            (kept[1].Address, null),
            (kept[4].Address with { Port = 1 }, null),   // is not stored
        ]);
        await Addresses.Change(await Writer(), []);

        KnownAddress[] expected = [kept[0], changed, kept[3], kept[4], kept[5]];
        Assert.Equal(expected.Select(Text), (await Addresses.ReadAddresses(after: null, 100)).Select(Text));
    }

    /// <summary>Creates addresses; every third has the same IP address as the next one, with another port.</summary>
    private static KnownAddress Known(int index) =>
        new(new NetworkAddress(((UInt128)0x20 << 120) + (byte)(index / 3 * 5), (ushort)(8333 + (index % 3))), UInt128.MaxValue / 255 * (byte)index, isTried: index % 2 == 0)
        {
            Services = (NodeServices)index,
            LastSeen = 1_800_000_000L + index,
            LastTry = 2,
            LastSuccess = 4_000_000_000L,
            LastHeld = index,
            Failures = index % 4,
        };

    private static (NetworkAddress Address, KnownAddress? Known) Saved(KnownAddress known) => (known.Address, known);

    private static string Text(KnownAddress one) =>
        $"{one.Address} {one.Source:x} {(ulong)one.Services} {one.LastSeen} {one.LastTry} {one.LastSuccess} {one.LastHeld} {one.Failures} {one.IsTried}";
}
