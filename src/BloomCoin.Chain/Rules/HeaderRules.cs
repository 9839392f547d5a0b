using System.ComponentModel;

namespace BloomCoin.Chain.Rules;

/// <summary>
/// Rules 4 and 5, and everything else that is checked on a header before its block is downloaded (spec/wire-protocol 5.2).
/// </summary>
internal static class HeaderRules
{
    /// <summary>Checks a header against its ancestors. Returns null if it may follow them.</summary>
    /// <remarks>
    /// The clock is checked last, because only that violation can disappear with time: a header that also breaks another rule is reported
    /// for that one.
    /// </remarks>
    public static RuleViolation? Check(in BlockHeader header, HeaderWindow parent, IRuleSet rules, DateTimeOffset now) =>
        CheckLink(header, parent)
        ?? header.CheckFinite()
        ?? CertificateRules.CheckHeaderAlone(header)
        ?? CheckLater(header, parent, rules)
        ?? CheckDifficulty(header, parent, rules)
        ?? CheckNotAhead(header, rules.MaxSecondsAhead, now);

    /// <summary>
    /// Checks the part of these rules that needs no ancestors, before a block is requested whose header a peer has just announced. Returns null if it holds.
    /// </summary>
    public static RuleViolation? CheckAlone(in BlockHeader header, IRuleSet rules, DateTimeOffset now) =>
        header.CheckFinite() ?? CertificateRules.CheckHeaderAlone(header) ?? CheckNotAhead(header, rules.MaxSecondsAhead, now);

    private static RuleViolation? CheckLink(in BlockHeader header, HeaderWindow parent) =>
        header.PrevHash == parent.Hash ? null : RuleViolation.Of(
            Fault.DoesNotLink, $"the parent is {header.PrevHash}, the block at height {parent.Height} is {parent.Hash}");

    private static RuleViolation? CheckLater(in BlockHeader header, HeaderWindow parent, IRuleSet rules) =>
        (long)header.Timestamp - parent.Timestamp >= rules.MinSecondsLater ? null : RuleViolation.Of(
            Fault.TimestampNotLater, $"the timestamp is {header.Timestamp}, the parent's {parent.Timestamp}");

    private static RuleViolation? CheckDifficulty(in BlockHeader header, HeaderWindow parent, IRuleSet rules)
    {
        var expected = rules.NextDifficulty(parent, header.Timestamp);
        if (header.Difficulty == expected)
            return null;
        return !CompactTarget.TryDecode(header.Difficulty, out _, out var violation) ? violation : RuleViolation.Of(
            Fault.UnexpectedDifficulty,
            $"the difficulty at height {parent.Height + 1} is 0x{header.Difficulty:x8}, expected 0x{expected:x8}");
    }

    private static RuleViolation? CheckNotAhead(in BlockHeader header, int allowed, DateTimeOffset now)
    {
        var ahead = header.Timestamp - now.ToUnixTimeSeconds();
        return ahead <= allowed ? null : RuleViolation.Of(
            Fault.TimestampTooFarAhead, $"the timestamp is {ahead} s ahead of now, more than {allowed}");
    }
}

/// <summary>What rules 4 and 5 need to know of a branch to check its next header: the last header and 124 timestamps.</summary>
/// <remarks>
/// The chain's writer and headers-first sync both use it. It has 124 timestamps, because a retarget at height h uses the one at
/// h - 124. Not safe for concurrent use; <see cref="Clone"/> costs half a kilobyte.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HeaderWindow
{
    /// <summary>The number of headers that <see cref="FromAncestors"/> needs, unless the chain is shorter.</summary>
    public const int Length = Constants.DifficultyInterval + 1;

    /// <summary>A ring buffer: the timestamp of height h is at index h modulo the length.</summary>
    private readonly uint[] _timestamps;

    private HeaderWindow(uint[] timestamps) => _timestamps = timestamps;

    /// <summary>The last header's hash.</summary>
    public Hash256 Hash { get; private set; }

    /// <summary>The last header's height.</summary>
    public int Height { get; private set; }

    /// <summary>The last header's timestamp, in Unix seconds.</summary>
    public uint Timestamp { get; private set; }

    /// <summary>The last header's difficulty in compact form.</summary>
    public uint Difficulty { get; private set; }

    /// <summary>Creates the window that ends with a network's genesis block.</summary>
    public static HeaderWindow FromGenesis(Block genesis) => FromAncestors(genesis.Bytes.Span[..BlockHeader.Length], 0);

    /// <summary>Creates a window from accepted headers.</summary>
    /// <param name="headers">Headers of 92 bytes, oldest first: at least the last 124, or all of them if the chain is shorter.</param>
    /// <param name="lastHeight">The height of the last header.</param>
    /// <exception cref="ArgumentException">There are too few headers, or the length is not a multiple of 92.</exception>
    public static HeaderWindow FromAncestors(ReadOnlySpan<byte> headers, int lastHeight)
    {
        var needed = Math.Min(Length, lastHeight + 1);
        if (headers.Length % BlockHeader.Length != 0 || headers.Length / BlockHeader.Length < needed)
            throw new ArgumentException($"{headers.Length} bytes are not the {needed} headers up to height {lastHeight}", nameof(headers));

        headers = headers[^(needed * BlockHeader.Length)..];
        var window = new HeaderWindow(new uint[Length]) { Height = lastHeight - needed };
        for (; headers.Length > BlockHeader.Length; headers = headers[BlockHeader.Length..])
            window.Advance(BlockHeader.Read(headers), default);
        window.Advance(BlockHeader.Read(headers), BlockHeader.HashOf(headers));
        return window;
    }

    /// <summary>Returns the timestamp at one of the last 124 heights.</summary>
    internal uint TimestampAt(int height) => _timestamps[height % Length];

    /// <summary>Checks the next header with <see cref="HeaderRules"/> and adds it. On a violation the window does not change.</summary>
    /// <param name="header">A header or a whole block; only the first 92 bytes are used.</param>
    /// <param name="hash">The block hash of the header.</param>
    /// <param name="rules">The rules of the network.</param>
    /// <param name="now">The current time.</param>
    /// <param name="violation">The first rule that the header breaks; null if it was added.</param>
    public bool TryExtend(
        ReadOnlySpan<byte> header, Hash256 hash, IRuleSet rules, DateTimeOffset now, out RuleViolation? violation)
    {
        var next = BlockHeader.Read(header);
        violation = HeaderRules.Check(next, this, rules, now);
        if (violation is null)
            Advance(next, hash);
        return violation is null;
    }

    /// <summary>Creates an independent copy.</summary>
    public HeaderWindow Clone() =>
        new((uint[])_timestamps.Clone()) { Hash = Hash, Height = Height, Timestamp = Timestamp, Difficulty = Difficulty };

    private void Advance(in BlockHeader header, Hash256 hash)
    {
        Height++;
        (Hash, Timestamp, Difficulty) = (hash, header.Timestamp, header.Difficulty);
        _timestamps[Height % Length] = header.Timestamp;
    }
}
