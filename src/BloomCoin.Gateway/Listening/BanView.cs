using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Listening;

/// <summary>
/// This gateway's copy of the cluster's ban list. The list's grain pushes each change; after a missed push the whole list is requested again. A ban for a low
/// score does not apply to trusted peers (spec/networks 4.1).
/// </summary>
internal sealed class BanView(SessionRegistry sessions, TrustedNetworks trusted, TimeProvider time)
{
    /// <summary>Explains why a peer is not connected.</summary>
    public const string ByOperator = "an operator has banned its address; bloom unban lifts the ban";

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, (DateTimeOffset Since, DateTimeOffset Until, bool IsManual)> _bans =
        new(StringComparer.Ordinal);

    /// <summary>The version of the list up to which no change is missing; null before the first.</summary>
    public BanVersion? Version { get; private set; }

    /// <summary>Returns whether an address is banned.</summary>
    /// <param name="account">An IPv4 address, or an IPv6 /64.</param>
    public bool IsBanned(string account) => _bans.TryGetValue(account, out var ban) && ban.Until > time.GetUtcNow();

    /// <summary>
    /// Returns whether an operator has banned an address. Only such a ban applies to a key of the network (spec/members 3).
    /// </summary>
    public bool IsBannedManually(string account) => _bans.TryGetValue(account, out var ban) && ban.IsManual && ban.Until > time.GetUtcNow();

    /// <summary>Returns the addresses that an operator has banned, the latest first.</summary>
    public List<string> ListManual() =>
        [.. from ban in _bans where IsBannedManually(ban.Key) orderby ban.Value.Since descending, ban.Key select ban.Key];

    /// <summary>Applies a change, and closes the connections of banned addresses.</summary>
    /// <returns>The trusted addresses in it that were banned for their score, for example before the operator trusted them.</returns>
    public string[] Take(BanNews news)
    {
        var exempt = news.Bans.Where(ban => !ban.IsManual && trusted.ContainsAccount(ban.Address)).Select(ban => ban.Address).ToArray();
        lock (_lock)
        {
            if (news.IsWhole) _bans.Clear();

            // A change after a gap is applied, but the version stays, so that the next heartbeat requests what was missed.
            var isNext = Version is { } version && version with { Number = version.Number + 1 } == news.Version;
            foreach (var address in news.Lifted) _bans.TryRemove(address, out _);
            foreach (var ban in news.Bans.Where(ban => !exempt.Contains(ban.Address)))
                _bans[ban.Address] = (ban.Since, ban.Until, ban.IsManual);
            if (news.IsWhole || isNext) Version = news.Version;
        }

        if (news.Bans.Length == exempt.Length) return exempt;
        foreach (var session in sessions.All)
        {
            if (!IsBanned(session.Account)) continue;
            var cause = new CloseCause(DisconnectReason.Banned, $"{session.Account} is banned");
            if (IsBannedManually(session.Account)) session.Connection.Close(cause.Reason, cause.Detail);
            else session.Trust.RefuseStranger(cause);
        }

        return exempt;
    }
}

/// <summary>Requests missed bans at the start and every two seconds, so that a lost push has an effect for two seconds at most.</summary>
internal sealed class BanHeartbeat(GatewayContext context, BanView bans)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    public async Task Run(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(Period, context.Time);
        try
        {
            do await Ask();
            while (await timer.WaitForNextTickAsync(stopping));
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            context.Log.BansNoLongerAsked();
        }
    }

    /// <summary>Applies a change, and lifts the bans that do not apply to trusted peers, so that the list does not show them.</summary>
    public void Take(BanNews news)
    {
        foreach (var address in bans.Take(news)) context.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(address)).Unban().Ignore();
    }

    /// <summary>Requests the changes once. While the list cannot be reached, the known bans stay in force.</summary>
    public async Task Ask()
    {
        try
        {
            if (await context.Grains.GetGrain<IBanListGrain>(IBanListGrain.Key).GetNews(bans.Version) is { } news) Take(news);
        }
        catch (Exception exception)
        {
            context.Log.BansUnknown(exception);
        }
    }
}
