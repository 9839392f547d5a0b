using System.Net;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Votes;
using BloomCoin.Peering;
using BloomCoin.Peering.Outbound;

namespace BloomCoin.Gateway;

/// <summary>Reports what this gateway learns from its peers and an operator must know.</summary>
internal sealed class PeerConditions(
    GatewayContext context, SessionRegistry sessions, Admission admission, BlockFeature blocks, FinalityFeature votes,
    ConfiguredPeers configured, OutboundPeers outbound, BanView bans, SiloConditions conditions)
{
    /// <summary>The time for which a peer may be missing. A restart takes less, and a configured peer is dialled every 15 s.</summary>
    public static readonly TimeSpan MissingTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The time in which the first dial of a seed begins.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    /// <summary>The largest harmless difference between clocks on a network whose rules allow more, as in Bitcoin Core.</summary>
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromMinutes(10);

    /// <summary>The time for which a block by an unknown sealer counts. On a quiet network, each of many sealers seals a block in hours.</summary>
    private static readonly TimeSpan SealersCount = TimeSpan.FromHours(3);

    /// <summary>The conditions that ask the operator for other nodes.</summary>
    private static readonly ConditionKind[] Waits =
        [ConditionKind.TooFewSealers, ConditionKind.FinalityStalled, ConditionKind.SealerNotVoting, ConditionKind.SealerWaits];

    /// <summary>The timestamp since which the cluster has had no peer but strangers.</summary>
    private long _alone = context.Time.GetTimestamp();

    private readonly long _started = context.Time.GetTimestamp();

    /// <summary>What the sync was last told of <see cref="PeerReach.IsDialling"/>.</summary>
    private bool _isDialling;

    /// <summary>Returns how far the gateway has come. A seed counts only while this gateway has dialled one of its addresses.</summary>
    public PeerReach GetReach()
    {
        var hasFailedOnce = outbound.Seeds.Missing.Any(seed => !seed.IsRepeated);
        var areSeedsTried = context.Time.GetElapsedTime(_started) >= (hasFailedOnce ? MissingTimeout : Dialer.Timeout + Margin);
        var peers = from peer in configured.Peers
                    select Target(peer.Target, peer.Session, peer.WasTried) with { HasFailed = peer.Missing is not null };
        var seeds = outbound.Seeds.Others.Select(seed => Target(seed, outbound.FindSession(seed), areSeedsTried));
        return new PeerReach([.. peers], [.. seeds]);

        static DialTarget Target(DnsEndPoint address, PeerSession? session, bool wasTried) =>
            new(NameOf(address), session?.Connection.Id, wasTried) { Node = session?.Node };
    }

    /// <summary>Updates the conditions. Called once a second.</summary>
    public void Beat()
    {
        if (sessions.HasContact || context.Cluster.HasContact) _alone = context.Time.GetTimestamp();
        (var wasDialling, _isDialling) = (_isDialling, GetReach().IsDialling);
        if (_isDialling != wasDialling) sessions.SignalChange();
        conditions.ReportFromPeers(ConditionKind.ClockDiffers, DescribeClock());
        JudgeClock();
        conditions.Report(ConditionKind.DefinitionOutdated, DescribeDefinition() ?? DescribeLists());
        ReportMissing();
    }

    /// <summary>Only trusted peers count, because the answer keeps the sealer from sealing.</summary>
    private void JudgeClock()
    {
        var leads = GetLeads(session => session.Rank.IsTrusted() ? session.Clock?.CertainLead : null);
        var allowed = TimeSpan.FromSeconds(context.Network.Rules.MaxSecondsAhead);
        var list = context.Network.Definition is { } definition ? SealerList.At(definition, context.Tip.Height + 1) : null;
        context.Sealer.IsClockAhead = ClockDifference.StopsSealer(leads, allowed, list);
        context.Sealer.IsClockAccepted = ClockDifference.IsAccepted(leads, allowed);
    }

    private List<PeerLead> GetLeads(Func<PeerSession, TimeSpan?> leadOf) =>
    [
        .. from session in sessions.KnownNodes
           let lead = leadOf(session)
           where lead is not null
           select new PeerLead(session.Trust.Key, lead.Value),
    ];

    private string? DescribeClock()
    {
        var isSealed = context.Network.Definition is not null;
        var allowed = isSealed ? TimeSpan.FromSeconds(context.Network.Rules.MaxSecondsAhead) : MaxClockDifference;
        if (ClockDifference.Judge(GetLeads(session => session.Clock?.Lead), allowed) is not { } difference) return null;
        var isAhead = difference.Lead < TimeSpan.Zero;
        var effect = !isSealed ? "" : isAhead ? ", which refuse its blocks" : ", whose blocks it refuses";
        return $"the clock of this machine is {ClockDifference.InWords(difference.Lead)} {difference.Agreeing} of {difference.Peers} "
            + $"peers{effect}: set the clock (NTP)";
    }

    /// <summary>
    /// Names the sealers that peers know and this node's definition does not, whatever the height. A stranger can seal blocks with keys of its own, so one
    /// trusted peer must have sent such a block, or two that this node dialled.
    /// </summary>
    private string? DescribeDefinition()
    {
        if (context.Network.Definition is not { } definition) return null;
        var unknown =
            (from session in sessions.KnownEstablished
             let sealer = blocks.Peers.Find(session)?.UnknownSealer
             where !session.MayHaveAdopted
             where sealer is not null && !definition.MaySeal(sealer.Key) && context.Time.GetElapsedTime(sealer.At) < SealersCount
             group (session, sealer) by sealer.Key into same
             where same.Any(one => one.session.Rank.IsTrusted()) || same.DistinctBy(one => one.session.Account).Count() > 1
             select (Key: $"{same.Key}"[..8] + "...", Height: same.Min(one => one.sealer.Height))).OrderBy(one => one.Height).ToList();
        if (unknown.Count == 0) return null;
        var file = context.Network.File is { } path ? $"definition {path}" : "definition";
        return $"blocks of other nodes are sealed by {string.Join(" and ", unknown.Select(one => one.Key))}, which {(unknown.Count == 1 ? "is no sealer" : "are no sealers")} "
            + $"at height {unknown[0].Height} in this node's {file}: get the new file (bloom network export)";
    }

    /// <summary>
    /// Reports votes with another list of sealers. As with blocks, one trusted peer must have sent them, or two that this node dialled.
    /// </summary>
    private string? DescribeLists()
    {
        if (context.Network.Definition is not { } definition) return null;
        var other = sessions.KnownEstablished.Where(session => !session.MayHaveAdopted)
            .Select(session => (Session: session, OtherList: votes.FindOtherList(session)))
            .Where(peer => peer.OtherList?.IsCurrent(context.Finality?.FinalHeight ?? 0, definition) == true).ToList();
        if (!other.Exists(peer => peer.Session.Rank.IsTrusted()) && other.DistinctBy(peer => peer.Session.Account).Count() < 2) return null;
        var file = context.Network.File is { } path ? $"definition {path}" : "definition";
        return $"other nodes vote with other sealers or another quorum at height {other.Min(peer => peer.OtherList!.Height)} than this node's {file}, "
            + "so their votes do not count here: compare the files, and give every node the newest one (bloom network export)";
    }

    private void ReportMissing()
    {
        List<(string? Text, string Public)> causes =
        [
            (admission.DescribeLastingRefusals(), "this node keeps refusing a balancer or a private address"),
            .. configured.Missing.Select(peer => (Describe("configured peer", peer), "a configured peer cannot be reached")),
        ];
        if (context.Time.GetElapsedTime(_alone) >= MissingTimeout)
        {
            foreach (var seed in outbound.Seeds.Missing)
                causes.Add((Describe("seed", seed with { Since = Math.Max(seed.Since, _alone) }), "a seed cannot be reached"));
            foreach (var (seed, reason) in outbound.ListUnusableSeeds())
                causes.Add(($"seed {NameOf(seed)} is never dialled, because {reason}", "the address of a seed is never dialled"));
        }

        causes.RemoveAll(cause => cause.Text is null);
        if ((causes.Count > 0 || Array.Exists(Waits, conditions.HoldsInNode)) && DescribeBans() is { } banned)
            causes.Insert(0, (banned, "an operator's ban may keep out a missing node"));
        conditions.Report(
            ConditionKind.PeerUnreachable, causes.Count > 0 ? string.Join("; ", causes.Select(cause => cause.Text)) : null,
            string.Join("; ", causes.Select(cause => cause.Public).Distinct(StringComparer.Ordinal)));
    }

    /// <summary>
    /// Names the operator's bans while the node misses another node. A banned address proves no key, and can be the relay to a sealer, so
    /// the node cannot tell which ban is in the way.
    /// </summary>
    private string? DescribeBans()
    {
        const int MostNamed = 5;
        if (bans.ListManual() is not { Count: > 0 } banned) return null;
        var names = string.Join(", ", banned.Take(MostNamed)) + (banned.Count > MostNamed ? $" and {banned.Count - MostNamed} more" : "");
        return $"an operator has banned {names}, and a ban also keeps sealers out: if a missing node connects from there, run bloom unban";
    }

    private string? Describe(string what, MissingPeer peer)
    {
        var (name, time) = (NameOf(peer.Name), context.Time.GetElapsedTime(peer.Since));
        return peer.Cause.Reason == DisconnectReason.OtherNetwork ? $"{what} {name} belongs to another network: {peer.Cause.Detail}"
            : time < MissingTimeout ? null
            : $"{what} {name} cannot be reached for {Durations.InWords(time)}: "
                + $"{char.ToLowerInvariant(peer.Cause.Detail[0])}{peer.Cause.Detail[1..]}";
    }

    private static string NameOf(DnsEndPoint peer) => Chain.HostAndPort.Format(peer.Host, peer.Port);
}
