using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering.Sync;

namespace BloomCoin.Ledger.Sync;

/// <summary>
/// One peer's chain from its fork off ours on, as far as its headers are known. All headers are checked before any block is requested.
/// </summary>
/// <remarks>
/// <para>
/// The first requests find the fork: they start after our tip or at the peer's, whichever is lower, and step back 1, 2, 4, ... heights until the
/// headers follow a block that is known here.
/// </para>
/// <para>
/// At most <see cref="MaxHeld"/> hashes (640 KB) are stored, whatever the peer sends. Beyond them, until the branch has more work than our tip, only
/// one hash per 2000 headers is stored. It commits to the whole stretch, because a header's hash covers its parent's. Once the branch has more work,
/// these headers are requested again and compared with the commitments; they need no other check. A branch that stays lighter is abandoned at
/// <see cref="LongestLighter"/>.
/// </para>
/// <para>
/// Headers prove nothing on a sealed network, because anybody can make them up. There the first block after the fork is requested from the same peer and
/// given to the chain, before anything else is believed or requested (spec/networks 2.8).
/// </para>
/// </remarks>
internal sealed class HeaderBranch(
    SyncPeer source, RemotePeer peer, IChainLink chain, IChainStore store, ChainParameters parameters, TimeProvider time)
{
    /// <summary>The most hashes of one branch, apart from those of the blocks that its download gathers or appends.</summary>
    // Memory: 3 MB. Tests: HeaderDeadlineTests, UnconfirmedHeadersTests, HostilePeerTests.
    public const int MaxHeld = 20_000;

    /// <summary>
    /// How many blocks below its tip a peer's chain may change between two answers. A deeper change is a contradiction, not a reorganisation.
    /// </summary>
    private const int DeepestHonestChange = 100;

    /// <summary>The pause before an abandoned branch is requested again. Following it costs 2 MB of traffic and more.</summary>
    private static readonly TimeSpan CutOffRetry = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan TooEarlyRetry = TimeSpan.FromMinutes(1);

    /// <summary>The hash of the last header of each stretch that was checked but not stored, lowest height first.</summary>
    private readonly Queue<(int Height, Hash256 Hash)> _commitments = new();

    /// <summary>The last headers of the branch; null until the fork is found.</summary>
    private HeaderWindow? _window;

    private ChainTip? _tip;

    /// <summary>The step that follows when all commitments are fetched; null while the peer may have more headers.</summary>
    private HeaderStep? _end;

    private int _fork;

    /// <summary>True while the first block after the fork must still prove that a sealer made it.</summary>
    private bool _mustVouch = parameters.Definition is not null;

    /// <summary>The start of the next request for the fork, and the step back from there to the one after it.</summary>
    private int _start, _step = 1;

    /// <summary>True if the peer has announced a block that is not stored here.</summary>
    private bool _announcedIsNews;

    /// <summary>The announced block while it is neither stored here nor among the peer's headers; otherwise null.</summary>
    private Hash256? _unseen;

    /// <summary>The highest hash in <see cref="Hashes"/>.</summary>
    private Hash256 _lastHash;

    /// <summary>The timestamp of the request that the peer has not answered; null while there is none.</summary>
    private long? _askedAt;

    /// <summary>How long the peer has had a request. The time of this node's own chain and store does not count against the peer.</summary>
    public TimeSpan Waiting => _askedAt is { } since ? time.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>A block that makes the branch worth downloading even if it is not better than our tip; null if there is none.</summary>
    public BlockId? Wanted { get; init; }

    /// <summary>The hashes of the blocks to download, once <see cref="IsProven"/>.</summary>
    public HashQueue Hashes { get; private set; } = new(0);

    /// <summary>The total work of the branch up to its last valid header.</summary>
    public ChainWork Work { get; private set; }

    /// <summary>True once a sealer's block has proven the branch; on mainnet from the start.</summary>
    public bool IsVouchedFor => !_mustVouch;

    /// <summary>True while the block is being requested that proves the headers.</summary>
    public bool IsVouching { get; private set; }

    /// <summary>True once the branch was better than our tip at the last comparison.</summary>
    public bool IsProven { get; private set; }

    /// <summary>The height of the last valid header; -1 before the first.</summary>
    public int Height => _window?.Height ?? -1;

    /// <summary>Our tip at the last comparison; null before the first.</summary>
    public ChainTip? Tip => _tip;

    /// <summary>On a sealed network, our height if the peer's headers lack the block that it has announced; otherwise null.</summary>
    public int? AnnouncedMissedAt => _unseen is null || parameters.Definition is null ? null : _tip!.Height;

    /// <summary>
    /// How many headers after the fork a branch may have without more work than our tip: four times our own number, and a margin. Both branches have
    /// grown for the same time, and the difficulty keeps the time per block near the target, so an honest branch stays far below this.
    /// </summary>
    private long LongestLighter => Math.Max(MaxHeld, 4L * (_tip!.Height - _fork + IChainSegmentGrain.Heights));

    /// <summary>Whether the wanted block is on the branch, or may be among the headers whose hashes are not stored.</summary>
    private bool HasWanted => Wanted is { } wanted && wanted.Height >= Hashes.Start && wanted.Height <= Height
        && (wanted.Height >= Hashes.End || Hashes[wanted.Height] == wanted.Hash);

    /// <summary>True if the next request is for headers after the last one.</summary>
    public bool IsGrowing => IsProven && _commitments.Count == 0;

    /// <summary>Sends one request to the peer and judges the answer.</summary>
    /// <param name="before">Headers of other peers after the last one. The peer is asked for those after them, and must confirm them.</param>
    public Task<HeaderStep> Advance(IReadOnlyList<HeaderRange> before) =>
        _window is null ? FindFork()
        : _mustVouch && Hashes.Count > 0 ? Vouch()
        : _commitments.Count > 0 && IsProven ? FetchAgain()
        : FollowOn(before);

    /// <summary>Returns the step after the block that proves the headers has not come. A chosen peer may be a saturated gateway.</summary>
    public HeaderStep JudgeUndelivered(string detail) =>
        source.IsChosen ? HeaderStep.Pause(detail, HeaderSource.RetryAfter) : HeaderStep.Fault(detail);

    private async Task<T> Ask<T>(Task<T> answer)
    {
        _askedAt = time.GetTimestamp();
        try
        {
            return await answer;
        }
        finally
        {
            _askedAt = null;
        }
    }

    /// <summary>Requests headers after our tip, or further back after each answer that follows no known block.</summary>
    private async Task<HeaderStep> FindFork()
    {
        if (_start == 0 && await Begin() is { } nothing) return nothing;

        var headers = await Ask(peer.RequestHeaders(_start, IChainSegmentGrain.Heights));
        if (headers.Count > 0 && await chain.GetAncestors(ParentOf(headers), HeaderWindow.Length) is { } known)
        {
            if (known.Headers.End != _start) return HeaderStep.Fault($"its header {_start} follows our block {known.Headers.End - 1}");
            _window = HeaderWindow.FromAncestors(known.Headers.Blob.Span, known.Headers.End - 1);
            (Work, _fork, Hashes) = (known.Work, _window.Height, new HashQueue(_start));
            return await Follow(headers);
        }

        // An empty answer means that the peer has no better chain. Only if it has announced an unknown block, its chain can be shorter and have more work.
        if (headers.Count == 0 && (!_announcedIsNews || _start == 1)) return HeaderStep.Done("the peer has no more");
        if (_start == 1) return HeaderStep.Fault($"its chain starts from another block: {ParentOf(headers)}");
        _start = StepBack.From(_start, ref _step);
        return HeaderStep.More;
    }

    /// <summary>Sets the height of the first request. Returns a step if there is nothing to request.</summary>
    private async Task<HeaderStep?> Begin()
    {
        _tip = await chain.GetTip();
        _unseen = source.Announced is { } announced && await store.FindHeader(announced) is null ? announced : null;
        _announcedIsNews = Wanted is not null || _unseen is not null;
        var announcedIsStored = source.Announced is not null && !_announcedIsNews;
        if (source.ReportedHeight <= _tip.Height && announcedIsStored) return HeaderStep.Done("the peer has nothing new");
        _start = (int)Math.Clamp(source.ReportedHeight, 1, (uint)_tip.Height + 1);
        return null;
    }

    private async Task<HeaderStep> FollowOn(IReadOnlyList<HeaderRange> before)
    {
        var start = _window!.Height + 1 + before.Sum(range => range.Count);
        var headers = await Ask(peer.RequestHeaders(start, IChainSegmentGrain.Heights));
        if (before.Count > 0 && (headers.Count == 0 || !IsConfirmed(before, ParentOf(headers)))) return HeaderStep.Refuted;
        foreach (var range in before)
        {
            if (await Follow(range) is { Kind: not HeaderStepKind.More } end) return end;
        }

        return await Follow(headers);
    }

    /// <summary>Returns whether headers lead without a gap from the last header to the one with the given hash.</summary>
    private bool IsConfirmed(IReadOnlyList<HeaderRange> headers, Hash256 end)
    {
        var last = _window!.Hash;
        foreach (var range in headers)
        {
            for (var index = 0; index < range.Count; index++)
            {
                if (BlockHeader.Read(range[index]).PrevHash != last) return false;
                last = BlockHeader.HashOf(range[index]);
            }
        }

        return last == end;
    }

    /// <summary>Checks headers that should follow the last ones.</summary>
    private async Task<HeaderStep> Follow(HeaderRange headers)
    {
        var window = _window!;
        if (headers.Count == 0) return End(HeaderStep.Done("the peer has no more"));
        if (ParentOf(headers) != window.Hash) return Contradicted(window.Height + 1);

        var hashes = HashesOf(headers);
        if (_unseen is { } announced && hashes.Contains(announced)) _unseen = null;
        if (await chain.FindCondemned(BlockRequest.For(hashes, 0).Hashes) is >= 0 and var condemned)
            return HeaderStep.Fault($"its block {headers.Start + condemned}, {hashes[condemned]}, is known to be invalid");

        // After a step back, the first headers are those of our own chain.
        var known = !IsProven && Hashes.Count == 0 ? await store.CountStored(hashes) : 0;
        var now = time.GetUtcNow();
        for (var index = 0; index < headers.Count; index++)
        {
            if (!window.TryExtend(headers[index], hashes[index], parameters.Rules, now, out var violation))
            {
                if (violation!.Fault != Fault.TimestampTooFarAhead) return HeaderStep.Fault(violation.ToString());
                _end = HeaderStep.Pause(violation.ToString(), TooEarlyRetry);
                break;
            }

            Work += parameters.Rules.WorkOf(window.Difficulty);
            if (index >= known) Hold(hashes[index]);
            else (_fork, Hashes) = (window.Height, new HashQueue(window.Height + 1));
        }

        // An answer with fewer headers than requested ends the peer's best chain (spec/wire-protocol 5), whatever height it reports.
        if (headers.Count < IChainSegmentGrain.Heights)
            _end ??= window.Height >= source.ReportedHeight ? HeaderStep.Done("the peer has no more") : HeaderStep.Short;
        return _mustVouch && Hashes.Count > 0 ? HeaderStep.More : await Conclude();
    }

    /// <summary>Requests the first block that is not stored here, and gives it to the chain, which checks its seal and its sealer's turn.</summary>
    private async Task<HeaderStep> Vouch()
    {
        IsVouching = true;
        var height = Hashes.Start;
        var answer = await Ask(peer.RequestBlocks(BlockRequest.For(Hashes.Slice(height, 1), Constants.MaxBlockLength)));
        IsVouching = false;
        if (answer.Blob.Length == 0)
        {
            if (source.IsChosen) await peer.Note(PeerEvent.SlowResponse, 1);
            return JudgeUndelivered($"it does not deliver block {height}, whose header it sent");
        }

        var report = await chain.Append(answer);
        if (report.Refusal is { } refusal)
        {
            if (refusal.Kind == RefusalKind.NotNews && HasWanted && Wanted!.Value.Height < Hashes.End)
                await chain.Ignore(Wanted.Value.Hash, Hashes[height]);
            return refusal.Kind switch
            {
                RefusalKind.NotNews => HeaderStep.Done(refusal.ToString()),
                RefusalKind.TooEarly => HeaderStep.Pause(refusal.ToString(), TooEarlyRetry),
                RefusalKind.UnknownSealer when source.IsChosen => HeaderStep.Pause(refusal.ToString(), HeaderSource.RetryAfter),
                _ => HeaderStep.Fault($"the first block of its branch is invalid: {refusal}"),
            };
        }

        if (report.New > 0) await peer.Note(PeerEvent.ValidBlock, report.New);
        _mustVouch = false;
        Hashes.DropBelow(height + 1);
        return await Conclude();
    }

    /// <summary>Compares the branch with our tip. Returns the last step if the peer has no more headers.</summary>
    private async Task<HeaderStep> Conclude()
    {
        if (!IsProven && await CompareWork() is { } cutOff) return cutOff;
        return _end is null ? HeaderStep.More : End(_end);
    }

    /// <summary>
    /// Compares the branch's work with that of our tip. Returns a step if the branch is abandoned because it stays lighter for too long.
    /// </summary>
    private async Task<HeaderStep?> CompareWork()
    {
        _tip = await chain.GetTip();
        IsProven = Hashes.Count > 0 && (HasWanted || parameters.Rules.IsBetter(new ChainTip(_window!.Hash, _window.Height, Work), _tip));
        if (IsProven) CommitToEnd();
        var length = (long)_window!.Height - _fork;
        return IsProven || length <= LongestLighter
            ? null
            : HeaderStep.Pause($"its {length} headers after height {_fork} have less work than our {_tip.Height - _fork} blocks", CutOffRetry);
    }

    /// <summary>
    /// Notes that the peer has no more headers. Returns the last step, or <see cref="HeaderStep.More"/> while there are commitments to fetch.
    /// </summary>
    private HeaderStep End(HeaderStep step)
    {
        _end = step;
        return IsProven && _commitments.Count > 0 ? HeaderStep.More : step;
    }

    /// <summary>Stores a hash while there is space, and beyond that the last hash of every 2000.</summary>
    private void Hold(Hash256 hash)
    {
        var height = _window!.Height;
        if (Hashes.End == height && (IsProven || Hashes.Count < MaxHeld)) AddHash(hash);
        else if ((height + 1 - Hashes.End) % IChainSegmentGrain.Heights == 0) _commitments.Enqueue((height, hash));
    }

    private void AddHash(Hash256 hash)
    {
        Hashes.Add(hash);
        _lastHash = hash;
    }

    /// <summary>Adds a commitment for the last headers, which may be fewer than 2000.</summary>
    private void CommitToEnd()
    {
        var window = _window!;
        if (Hashes.End <= window.Height && (_commitments.Count == 0 || _commitments.Last().Height < window.Height))
            _commitments.Enqueue((window.Height, window.Hash));
    }

    /// <summary>
    /// Requests the headers up to the next commitment again, at most 2000, and stores their hashes. Different or fewer headers than before are a
    /// fault of the peer (internals/scenarios 18).
    /// </summary>
    private async Task<HeaderStep> FetchAgain()
    {
        var (height, committed) = _commitments.Peek();
        var (start, last) = (Hashes.End, _lastHash);
        var headers = await Ask(peer.RequestHeaders(start, height + 1 - start));
        var again = new List<Hash256>(headers.Count);
        for (var index = 0; index < headers.Count; index++)
        {
            if (BlockHeader.Read(headers[index]).PrevHash != last) return Contradicted(start + index);
            last = BlockHeader.HashOf(headers[index]);
            again.Add(last);
        }

        if (start + headers.Count <= height) return Contradicted(start + headers.Count);
        if (last != committed) return Contradicted(height);
        _commitments.Dequeue();
        again.ForEach(AddHash);
        return _commitments.Count == 0 && _end is { } end ? end : HeaderStep.More;
    }

    /// <summary>Judges an answer that does not match an earlier one: a reorganisation near the peer's tip, a fault further below.</summary>
    private HeaderStep Contradicted(int height)
    {
        var shown = Math.Max(source.ReportedHeight, (uint)Height);
        return shown - (long)height < DeepestHonestChange
            ? HeaderStep.Pause($"its chain changed at height {height}", TimeSpan.FromSeconds(1))
            : HeaderStep.Fault($"its header {height} contradicts what it showed before, up to {shown}");
    }

    private static Hash256 ParentOf(HeaderRange headers) => BlockHeader.Read(headers[0]).PrevHash;

    private static List<Hash256> HashesOf(HeaderRange headers)
    {
        var hashes = new List<Hash256>(headers.Count);
        for (var index = 0; index < headers.Count; index++) hashes.Add(BlockHeader.HashOf(headers[index]));
        return hashes;
    }
}

/// <summary>The hashes of consecutive checked headers whose blocks are not stored yet, by height.</summary>
/// <param name="first">The height of the first hash.</param>
internal sealed class HashQueue(int first)
{
    /// <summary>The number of dropped hashes at the start of the list after which it is compacted.</summary>
    private const int MaxUnused = 4096;

    private readonly List<Hash256> _hashes = [];
    private int _listStart = first;

    /// <summary>The height of the lowest hash.</summary>
    public int Start { get; private set; } = first;

    /// <summary>The height after the highest hash.</summary>
    public int End => _listStart + _hashes.Count;

    public int Count => End - Start;

    public Hash256 this[int height] => _hashes[height - _listStart];

    public void Add(Hash256 hash) => _hashes.Add(hash);

    /// <summary>Returns the hashes of consecutive heights.</summary>
    public List<Hash256> Slice(int start, int count) => _hashes.GetRange(start - _listStart, count);

    /// <summary>Removes the hashes below a height, whose blocks are stored.</summary>
    public void DropBelow(int height)
    {
        Start = Math.Max(Start, height);
        if (Start - _listStart < MaxUnused) return;
        _hashes.RemoveRange(0, Start - _listStart);
        _listStart = Start;
    }
}
