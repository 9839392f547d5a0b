using BloomCoin.Abstractions;
namespace BloomCoin.Peering.Relay;

/// <summary>Asks peers for commits that this node lacks: those of a tip that does not become final, and old ones during a sync.</summary>
/// <remarks>
/// Receipts of old payments need a quorum in every 2 000 heights (spec/finality 3). Peers take turns, so a silent one holds nothing up.
/// </remarks>
internal sealed class MissingCommits(IRelayHost host, VoteAudience audience)
{
    /// <summary>The most requests for old commits in one heartbeat: half of what a peer accepts.</summary>
    private const int MaxAtOnce = 10;

    /// <summary>A tip that is this much higher than at the last search starts another. So the final block follows a sync.</summary>
    private const int Stretch = 2000;

    /// <summary>The time after which a search that found something missing is repeated.</summary>
    private static readonly TimeSpan SearchAgainAfter = TimeSpan.FromMinutes(1);

    private int _turn, _lastTip = -1, _lastFinal = -1;

    /// <summary>The height from which the current search goes on; null between searches.</summary>
    private int? _next;

    /// <summary>The height of the tip when the last search began.</summary>
    private int _searchedAt;

    /// <summary>When the last search requested something; null if it did not.</summary>
    private long? _requested;

    /// <summary>Sends the requests of one heartbeat.</summary>
    public async Task Request(FinalityView view)
    {
        if (audience.SingleVotePeers is not { Count: > 0 } peers) return;
        var peer = peers[_turn = (_turn + 1) % peers.Count];
        var (tip, final) = (view.Scope.TipHeight, view.Scope.FinalHeight);
        if (!view.IsTipFinal && (tip == _lastTip || (final == _lastFinal && _lastTip > final))) peer.RequestVotes(tip);
        (_lastTip, _lastFinal) = (tip, final);

        var isDue = view.Scope.TipHeight - _searchedAt >= Stretch
            || (_requested is { } last && host.Time.GetElapsedTime(last) >= SearchAgainAfter);
        if (_next is null && isDue) (_next, _searchedAt, _requested) = (0, view.Scope.TipHeight, null);
        for (var sent = 0; sent < MaxAtOnce && _next is { } from; sent++)
        {
            var missing = await host.FindMissing(from);
            _next = missing + Stretch;
            if (missing is null) break;
            peer.RequestVotes(missing.Value);
            _requested = host.Time.GetTimestamp();
        }
    }
}
