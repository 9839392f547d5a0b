using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;

namespace BloomCoin.Client.Reading;

/// <summary>The first and the last moment of a statement. Both belong to the period.</summary>
internal sealed record StatementPeriod(DateTimeOffset First, DateTimeOffset Last)
{
    public const string Form = "from and to must be days such as 2026-03-31, or times with an offset such as 2026-12-31T23:59:59+01:00, "
        + "and from must not be after to";

    /// <summary>The descriptions of the parameters from and to.</summary>
    public const string
        FromText = "The first day in UTC, such as 2026-03-01, or the first minute or second, such as 2026-01-01T00:00:00+01:00.",
        ToText = "The last day in UTC, such as 2026-03-31, or the last minute or second, such as 2026-12-31T23:59:59+01:00.";

    /// <summary>The accepted forms, and how long the time lasts that each names. A block's time is a whole second.</summary>
    private static readonly (string Format, long Ticks)[] Forms =
    [
        ("yyyy-MM-dd", TimeSpan.TicksPerDay), ("yyyy-MM-dd'T'HH:mmzzz", TimeSpan.TicksPerMinute),
        ("yyyy-MM-dd'T'HH:mm:sszzz", TimeSpan.TicksPerSecond), ("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", 1),
    ];

    /// <summary>Returns null unless the texts have the <see cref="Form"/>. A missing one leaves that end of the period open.</summary>
    public static StatementPeriod? Parse(string? from, string? to)
    {
        var first = from is null ? DateTimeOffset.MinValue : ParseEnd(from)?.First;
        var last = to is null ? DateTimeOffset.MaxValue : ParseEnd(to)?.Last;
        return first <= last ? new(first.Value, last.Value) : null;
    }

    public bool Contains(HistoryFacts row) =>
        DateTimeOffset.Parse(row.Time, CultureInfo.InvariantCulture) is var time && time >= First && time <= Last;

    public bool BeginsAfter(AddressPayment row) => DateTimeOffset.FromUnixTimeSeconds(row.Timestamp) < First;

    /// <summary>Returns the height of the first block that is not before the period; the one after the tip if there is none.</summary>
    public async Task<int> FindStart(IChainClient chain, int tip, CancellationToken cancellation) =>
        First <= DateTimeOffset.UnixEpoch ? 0 : await FindAfter(First.ToUniversalTime().AddTicks(-1), chain, tip, cancellation);

    /// <summary>Returns the first place of the chain after the period; null if there is none.</summary>
    public async Task<TransactionPlace?> FindEnd(IChainClient chain, int tip, CancellationToken cancellation) =>
        Last != DateTimeOffset.MaxValue && await FindAfter(Last, chain, tip, cancellation) is var after && after <= tip
            ? new TransactionPlace(after, 0)
            : null;

    /// <summary>Returns the time of a block; null if the best chain has none at that height.</summary>
    public static async Task<DateTimeOffset?> FindTime(IChainClient chain, int height, CancellationToken cancellation) =>
        await chain.ListBlocks(height, 1, cancellation) is [var block] ? TimeOf(block) : null;

    public static DateTimeOffset TimeOf(BlockSummary block) => DateTimeOffset.FromUnixTimeSeconds(BlockHeader.Read(block.Header).Timestamp);

    /// <summary>Returns the first height whose block is later than a time. Timestamps never fall with the height.</summary>
    public static async Task<int> FindAfter(DateTimeOffset time, IChainClient chain, int tip, CancellationToken cancellation)
    {
        var (inside, after) = (-1, tip + 1);
        while (after - inside > 1)
        {
            var middle = inside + ((after - inside) / 2);
            if (await FindTime(chain, middle, cancellation) <= time) inside = middle;
            else after = middle;
        }

        return after;
    }

    /// <summary>Returns all that one end of a period names: a whole day in UTC, or a whole minute or second.</summary>
    private static StatementPeriod? ParseEnd(string text)
    {
        // A plus that is typed into a URL arrives as a blank.
        text = text.ToUpperInvariant().Replace(' ', '+').Replace("Z", "+00:00", StringComparison.Ordinal);
        foreach (var (format, ticks) in Forms)
        {
            if (DateTimeOffset.TryParseExact(text, format, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var first))
                return new(first, first.AddTicks(ticks - 1));
        }

        return null;
    }
}
