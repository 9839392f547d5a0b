using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;

namespace BloomCoin.Web.Api;

/// <summary>The days of a statement, in UTC. Both belong to the period.</summary>
internal sealed record StatementPeriod(DateOnly First, DateOnly Last)
{
    public const string Form = "from and to must be days such as 2026-03-31, and from must not be after to";

    /// <summary>Returns null unless the texts have the <see cref="Form"/>. A missing day leaves that end of the period open.</summary>
    public static StatementPeriod? Parse(string? from, string? to) =>
        (from is null ? DateOnly.MinValue : ParseDay(from), to is null ? DateOnly.MaxValue : ParseDay(to)) is ({ } first, { } last)
            && first <= last ? new(first, last) : null;

    public bool Contains(HistoryFacts row) => ParseDay(row.Time.Split('T')[0]) is { } day && day >= First && day <= Last;

    public bool BeginsAfter(AddressPayment row) => DayOf(row.Timestamp) < First;

    /// <summary>Returns the first place of the chain after the period; null if there is none. Timestamps rise with the height.</summary>
    public async Task<TransactionPlace?> FindEnd(IChainClient chain, int tip, CancellationToken cancellation)
    {
        if (Last == DateOnly.MaxValue) return null;
        var (inside, after) = (-1, tip + 1);
        while (after - inside > 1)
        {
            var middle = inside + ((after - inside) / 2);
            var blocks = await chain.ListBlocks(middle, 1, cancellation);
            if (blocks is [var block] && DayOf(BlockHeader.Read(block.Header).Timestamp) <= Last) inside = middle;
            else after = middle;
        }

        return after > tip ? null : new TransactionPlace(after, 0);
    }

    private static DateOnly DayOf(uint timestamp) => DateOnly.FromDateTime(DateTime.UnixEpoch.AddSeconds(timestamp));

    private static DateOnly? ParseDay(string text) =>
        DateOnly.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day) ? day : null;
}
