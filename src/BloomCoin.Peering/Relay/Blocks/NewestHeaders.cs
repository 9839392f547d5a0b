using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>
/// The newest headers of the best chain. After each block all peers ask for them, and the gateway answers without a call.
/// </summary>
/// <remarks>
/// Each header is the parent of the next, and they are used only while the last one is the gateway's tip. So a lost or late push of the
/// chain leads to a call, and never to headers of two branches.
/// </remarks>
public sealed class NewestHeaders(TipView tip, TimeProvider time, int capacity = NewestHeaders.Limit)
{
    /// <summary>The most headers that are cached. With fast blocks, those of as many seconds.</summary>
    // Memory: 60 KB of a gateway. Tests: NewestHeadersTests.
    public const int Limit = 64;

    private readonly SingleFlight<(Hash256 Tip, int Start, int Count), HeaderRange> _calls = new(Bounds.Reads, TimeSpan.Zero, time);
    private volatile Cached? _cached;

    /// <summary>Adds consecutive headers if they end with the tip. Keeps the cached ones that lead to them.</summary>
    public void Add(HeaderRange newest)
    {
        var last = tip.Current.Hash;
        if (newest.Count == 0 || BlockHeader.HashOf(newest[newest.Count - 1]) != last) return;
        byte[] all = [.. AncestorsOf(newest), .. newest.Blob.Span];
        var count = Math.Min(capacity, all.Length / BlockHeader.Length);
        _cached = new Cached(new HeaderRange(newest.End - count, all.AsMemory(all.Length - (count * BlockHeader.Length))), last);
    }

    /// <summary>Returns up to <paramref name="count"/> headers from a height on; null unless they are cached.</summary>
    public HeaderRange? Find(int start, int count)
    {
        if (_cached is not var (headers, last) || last != tip.Current.Hash || start < headers.Start || start >= headers.End) return null;
        var length = Math.Min(count, headers.End - start) * BlockHeader.Length;
        return new HeaderRange(start, headers.Blob.Slice((start - headers.Start) * BlockHeader.Length, length));
    }

    /// <summary>Returns those of the headers from one height to before another that are cached; null if there are none.</summary>
    public HeaderRange? FindBetween(int start, int end) =>
        Math.Max(start, _cached?.Headers.Start ?? end) is var first && first < end ? Find(first, end - first) : null;

    /// <summary>
    /// Calls for headers that are not cached, or joins the same call of another peer: after a late push, all of them ask.
    /// </summary>
    public Task<HeaderRange> Share(int start, int count, Func<Task<HeaderRange>> call) =>
        _calls.Run((tip.Current.Hash, start, count), async () =>
        {
            var headers = await call();
            if (headers.Count <= Limit) Add(headers);   // a new gateway has had no push yet
            return headers;
        });

    private ReadOnlySpan<byte> AncestorsOf(HeaderRange newest)
    {
        if (_cached?.Headers is not { } older || newest.Start <= older.Start || newest.Start > older.End) return [];
        var count = newest.Start - older.Start;
        var isParent = BlockHeader.HashOf(older[count - 1]) == BlockHeader.Read(newest[0]).PrevHash;
        return isParent ? older.Blob.Span[..(count * BlockHeader.Length)] : [];
    }

    private sealed record Cached(HeaderRange Headers, Hash256 Last);
}
