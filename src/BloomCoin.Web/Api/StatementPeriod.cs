using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;

namespace BloomCoin.Web.Api;

/// <summary>The first and the last moment of a statement. Both belong to the period.</summary>
internal sealed record StatementPeriod(DateTimeOffset First, DateTimeOffset Last)
{
    public const string Form = "from and to must be days such as 2026-03-31, or times with an offset such as 2026-12-31T23:59:59+01:00, "
        + "and from must not be after to";

    private static readonly string[] Times = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd'T'HH:mmzzz"];

    /// <summary>Returns null unless the texts have the <see cref="Form"/>. A missing one leaves that end of the period open.</summary>
    public static StatementPeriod? Parse(string? from, string? to)
    {
        var first = from is null ? DateTimeOffset.MinValue : ParseMoment(from, TimeOnly.MinValue);
        var last = to is null ? DateTimeOffset.MaxValue : ParseMoment(to, TimeOnly.MaxValue);
        return first <= last ? new(first.Value, last.Value) : null;
    }

    public bool Contains(HistoryFacts row) =>
        DateTimeOffset.Parse(row.Time, CultureInfo.InvariantCulture) is var time && time >= First && time <= Last;

    public bool BeginsAfter(AddressPayment row) => DateTimeOffset.FromUnixTimeSeconds(row.Timestamp) < First;

    /// <summary>Returns the first place of the chain after the period; null if there is none. Timestamps rise with the height.</summary>
    public async Task<TransactionPlace?> FindEnd(IChainClient chain, int tip, CancellationToken cancellation)
    {
        if (Last == DateTimeOffset.MaxValue) return null;
        var (inside, after) = (-1, tip + 1);
        while (after - inside > 1)
        {
            var middle = inside + ((after - inside) / 2);
            if (await FindTime(chain, middle, cancellation) <= Last) inside = middle;
            else after = middle;
        }

        return after > tip ? null : new TransactionPlace(after, 0);
    }

    /// <summary>Returns the time of a block; null if the best chain has none at that height.</summary>
    public static async Task<DateTimeOffset?> FindTime(IChainClient chain, int height, CancellationToken cancellation) =>
        await chain.ListBlocks(height, 1, cancellation) is [var block]
            ? DateTimeOffset.FromUnixTimeSeconds(BlockHeader.Read(block.Header).Timestamp)
            : null;

    /// <summary>Reads a time with an offset, or a day, which gets a time of day in UTC.</summary>
    private static DateTimeOffset? ParseMoment(string text, TimeOnly ofDay)
    {
        if (DateOnly.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day))
            return new DateTimeOffset(day, ofDay, TimeSpan.Zero);

        // A plus that is typed into a URL arrives as a blank.
        text = text.ToUpperInvariant().Replace(' ', '+').Replace("Z", "+00:00", StringComparison.Ordinal);
        return DateTimeOffset.TryParseExact(text, Times, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? time : null;
    }
}
