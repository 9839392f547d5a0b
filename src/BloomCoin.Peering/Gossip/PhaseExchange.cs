using System.Runtime.InteropServices;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Gossip;

/// <summary>
/// The state of the phase gossip with one peer: which merges it knows, which messages are expected from it, and how much it accepts. It does not depend on
/// sockets, so the gateway and the simulation use the same code.
/// </summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="limits">The limits that the peer applies.</param>
/// <param name="time">The clock.</param>
public sealed class PhaseExchange(SendLimits limits, TimeProvider time)
{
    /// <summary>
    /// The most heights to remember. It is larger than <see cref="PhaseHistory.MaxHeights"/>, so that a peer can request and acknowledge all of them. The
    /// lowest height is dropped first; at worst its merge is sent once more than necessary.
    /// </summary>
    // Memory: 20 KB for each peer. Tests: PhaseExchangeTests.
    public const int MaxHeights = 128;

    /// <summary>Announcements whose coherences differ by at most this are taken as the same merge.</summary>
    public const float Tolerance = 0.001f;

    /// <summary>
    /// The time in which an answer counts as expected (message_timeout, spec/wire-protocol 6.2). Expected messages do not count towards the peer's message
    /// limits. The peer is not disconnected after it, because peers may ignore heights that they do not know.
    /// </summary>
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The time after which an unchanged merge is sent or announced again. It would drop out of the peer's merge after 60 s (phase_ttl).</summary>
    public static readonly TimeSpan SendAgain = PhaseHistory.Ttl / 2;

    /// <summary>
    /// The time after which the same merge is requested again. It is shorter than <see cref="SendAgain"/>, so that a repeated announcement always leads to a
    /// request.
    /// </summary>
    public static readonly TimeSpan RequestAgain = PhaseHistory.Ttl / 3;

    private readonly Lock _lock = new();
    private readonly SortedList<uint, HeightState> _heights = [];

    /// <summary>The number of heights with a state.</summary>
    internal int Count => _heights.Count;

    /// <summary>Returns whether to request the phases of an announced height, and records the request.</summary>
    public bool TryRequest(CoherencePair announced)
    {
        lock (_lock)
        {
            var state = At(announced.Height);
            if (IsWithin(state.Requested, RequestAgain) && MathF.Abs(state.Coherence - announced.Coherence) <= Tolerance) return false;
            if (!limits.TryTake(MessageType.GetPhase)) return false;
            state.Coherence = announced.Coherence;
            state.Requested = time.GetTimestamp();
            Expect(ref state.Phases);
            return true;
        }
    }

    /// <summary>Returns whether a PHASE of this height was requested, and ends the request.</summary>
    public bool TakeRequest(uint height)
    {
        lock (_lock) return _heights.TryGetValue(height, out var state) && TryTake(ref state.Phases);
    }

    /// <summary>Returns whether a COHERENCE acknowledges a PHASE that was sent to the peer.</summary>
    public bool TakeAcknowledgement(uint height)
    {
        lock (_lock) return _heights.TryGetValue(height, out var state) && TryTake(ref state.Acknowledgements);
    }

    /// <summary>Records phases that the peer sent and that are merged, so that a merge without others is not sent back to it.</summary>
    /// <param name="height">The height of the phases.</param>
    /// <param name="digest">The digest of the phases.</param>
    /// <param name="at">The current timestamp. The caller reads the clock once for a whole batch.</param>
    public void Received(uint height, ulong digest, long at)
    {
        lock (_lock) At(height).Received = new Stamp(digest, at);
    }

    /// <summary>Returns whether the peer may not have a merge yet. A merge that contains only phases that the peer has sent is not sent back.</summary>
    public bool MayLack(HeldMerge merge)
    {
        lock (_lock) return MayLack(merge, _heights.GetValueOrDefault(merge.Height));
    }

    /// <summary>Records a PHASE that is sent to the peer.</summary>
    public void Sent(HeldMerge merge)
    {
        lock (_lock)
        {
            var state = At(merge.Height);
            state.Sent = new Stamp(merge.Digest, time.GetTimestamp());
            Expect(ref state.Acknowledgements);
        }
    }

    /// <summary>Returns whether the peer accepts a PHASE that it did not request, and counts it.</summary>
    public bool TryPush() => limits.TryTake(MessageType.Phase);

    /// <summary>
    /// Returns the merges that are new to the peer, and records their announcement; none if the peer accepts no further one.
    /// </summary>
    public HeldMerge[] TakeNews(HeldMerge[] held)
    {
        lock (_lock)
        {
            HeldMerge[] news = [.. held.Where(IsNews)];
            if (news.Length == 0 || !limits.TryTake(MessageType.Coherence)) return [];
            foreach (var merge in news) At(merge.Height).Announced = new Stamp(merge.Digest, time.GetTimestamp());
            return news;
        }
    }

    /// <summary>Returns whether the peer may not have a merge and has not received an announcement of it recently.</summary>
    private bool IsNews(HeldMerge merge)
    {
        var state = _heights.GetValueOrDefault(merge.Height);
        return MayLack(merge, state) && (state?.Announced?.Digest != merge.Digest || !IsWithin(state?.Announced?.At, SendAgain));
    }

    private bool MayLack(HeldMerge merge, HeightState? state)
    {
        if (state is null) return true;
        if (!merge.IsOwn && IsWithin(state.Received?.At, PhaseHistory.Ttl) && (merge.Contributors <= 1 || state.Received!.Value.Digest == merge.Digest)) return false;
        return state.Sent?.Digest != merge.Digest || !IsWithin(state.Sent?.At, SendAgain);
    }

    private void Expect(ref Expected messages) =>
        messages = new Expected(IsOver(messages) ? 1 : messages.Count + 1, time.GetTimestamp());

    private bool TryTake(ref Expected messages)
    {
        var isExpected = !IsOver(messages);
        messages = isExpected ? messages with { Count = messages.Count - 1 } : default;
        return isExpected;
    }

    private bool IsOver(Expected messages) => messages.Count == 0 || time.GetElapsedTime(messages.Since) > AnswerTimeout;

    private bool IsWithin(long? since, TimeSpan span) => since is { } at && time.GetElapsedTime(at) < span;

    private HeightState At(uint height)
    {
        if (_heights.TryGetValue(height, out var state)) return state;
        _heights.Add(height, state = new HeightState());
        if (_heights.Count > MaxHeights) _heights.RemoveAt(0);
        return state;
    }

    /// <summary>What happened with the peer at one height.</summary>
    private sealed class HeightState
    {
        /// <summary>The last merge received from the peer, sent to it and announced to it.</summary>
        public Stamp? Received, Sent, Announced;

        /// <summary>When phases were last requested from the peer, and the coherence that it had announced.</summary>
        public long? Requested;
        public float Coherence;

        /// <summary>The PHASE that were requested from the peer, and the COHERENCE that acknowledge those sent to it.</summary>
        public Expected Phases, Acknowledgements;
    }

    private readonly record struct Stamp(ulong Digest, long At);

    private readonly record struct Expected(int Count, long Since);
}

/// <summary>The phases of one height that a node shares: those of its own miners or, if it does not mine, the merge of its trusted peers.</summary>
/// <param name="Height">The height of the block that the contributors are mining.</param>
/// <param name="Contributors">The number of contributors.</param>
/// <param name="Coherence">The order parameter r of the phases, from 0 to 1.</param>
/// <param name="Phases">The phases, encoded as in a PHASE message.</param>
public sealed record HeldMerge(uint Height, int Contributors, float Coherence, ReadOnlyMemory<byte> Phases)
{
    /// <summary>True for phases of this node's own miners.</summary>
    public bool IsOwn { get; init; }

    /// <summary>Distinguishes this merge from others of the same height.</summary>
    public ulong Digest { get; } = DigestOf(Phases.Span);

    /// <summary>Computes the digest of phases. A merge with a single contributor has the digest of that contributor's phases.</summary>
    /// <remarks>
    /// It is not a cryptographic hash: it takes 20 ns, while SHA-256 would double the cost of a PHASE. A peer that forges phases with the
    /// digest of a merge only prevents this node from sending that merge to the peer itself.
    /// </remarks>
    public static ulong DigestOf(ReadOnlySpan<byte> phases)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(phases);
        var digest = (ulong)phases.Length;
        foreach (var word in words) digest = Fold(digest, word);
        foreach (var last in phases[(words.Length * sizeof(ulong))..]) digest = Fold(digest, last);
        return digest;
    }

    private static ulong Fold(ulong digest, ulong word)
    {
        var high = Math.BigMul((digest ^ word) + 0x9E3779B97F4A7C15, 0xD6E8FEB86659FD93, out var low);
        return high ^ low;
    }
}

/// <summary>
/// The heights for which phases are accepted: tip - 100 to best known header + 1 (spec/wire-protocol 4.3). Others are ignored without a
/// penalty.
/// </summary>
public static class PhaseWindow
{
    /// <summary>The number of accepted heights below the tip.</summary>
    public const int Depth = 100;

    /// <summary>Returns whether phases for a height are accepted.</summary>
    /// <param name="height">The height in a peer's message.</param>
    /// <param name="tip">The height of the best chain.</param>
    /// <param name="headers">The height of the best known header; at least <paramref name="tip"/>.</param>
    /// <param name="depth">The accepted heights below the tip.</param>
    /// <param name="lead">The accepted heights above the best header.</param>
    public static bool Contains(uint height, int tip, int headers, int depth = Depth, int lead = 1) =>
        height <= int.MaxValue && height >= (long)tip - depth && height <= (long)headers + lead;
}

/// <summary>The merges of the last heights, for answers to GET_PHASE and for announcements. Not thread-safe.</summary>
/// <remarks>
/// Holds up to 100 heights, each for 60 s after its last change. The lowest height is dropped first (spec/wire-protocol 4.6).
/// </remarks>
public sealed class PhaseHistory(TimeProvider time)
{
    /// <summary>The most heights to hold (phase_cache_size).</summary>
    // Memory: 20 KB of a gateway. Tests: PhaseHistoryTests.
    public const int MaxHeights = 100;

    /// <summary>The lifetime of a merge and of a contribution (phase_ttl).</summary>
    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(60);

    private readonly SortedList<uint, (HeldMerge Merge, long At)> _heights = [];

    /// <summary>Stores the newest merge of a height.</summary>
    public void Put(HeldMerge merge)
    {
        Expire();
        _heights[merge.Height] = (merge, time.GetTimestamp());
        if (_heights.Count > MaxHeights) _heights.RemoveAt(0);
    }

    /// <summary>Removes the merge of a height.</summary>
    public void Remove(uint height) => _heights.Remove(height);

    /// <summary>Returns the merge of a height if it is at most <paramref name="age"/> old; otherwise null.</summary>
    public HeldMerge? Find(uint height, TimeSpan age) =>
        _heights.TryGetValue(height, out var held) && time.GetElapsedTime(held.At) <= (age < Ttl ? age : Ttl) ? held.Merge : null;

    /// <summary>Returns the merge of a height; null if there is none.</summary>
    public HeldMerge? Find(uint height) => Find(height, Ttl);

    /// <summary>Returns all merges, lowest height first.</summary>
    public HeldMerge[] All()
    {
        Expire();
        return [.. _heights.Values.Select(held => held.Merge)];
    }

    private void Expire()
    {
        for (var index = _heights.Count - 1; index >= 0; index--)
        {
            if (time.GetElapsedTime(_heights.GetValueAtIndex(index).At) > Ttl) _heights.RemoveAt(index);
        }
    }
}
