using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Votes;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Listening;

/// <summary>Reports this gateway's links to other sealers, and follows the directory's plan for them (spec/fast-blocks 4).</summary>
internal sealed class SealerLinks
{
    /// <summary>
    /// The least age of a link that can replace another. Before that, the keepalive has given up a link that died as this one began.
    /// </summary>
    private static readonly TimeSpan Trial = TimeSpan.FromSeconds(10);

    /// <summary>A link needs up to this much longer, so that two nodes do not each drop a link because of the other's new one.</summary>
    private static readonly TimeSpan Jitter = TimeSpan.FromSeconds(5);

    private readonly GatewayContext _context;
    private readonly SessionRegistry _sessions;
    private readonly FinalityFeature _votes;

    public SealerLinks(GatewayContext context, SessionRegistry sessions, FinalityFeature votes)
    {
        (_context, _sessions, _votes) = (context, sessions, votes);
        context.Sealer.NodesSought += (_, _) => context.Links.Suspend();
    }

    /// <summary>Returns the links, the oldest first. A link to this node's own key is left out: it must last to stop a sealer.</summary>
    public SealerLink[] List() =>
    [
        .. from session in _sessions.KnownEstablished
           where session is { IsBetweenSealers: true, Connection: { IsOpen: true, IsFinishing: false } }
           where (session.IsMaintained || !session.Outbound) && session.Trust.Key != _context.Membership.Credential?.Key
           orderby session.EstablishedAt, session.Connection.Id
           select new SealerLink(
               session.Connection.Id, session.Trust.Key!.Value, session.Node, session.Outbound ? session.Connection.Remote : null,
               session.Target, IsProven(session)),
    ];

    /// <summary>Applies a plan. A surplus link on which either side waits for an answer stays until a later plan.</summary>
    public void Follow(LinkPlan? plan)
    {
        _context.Links.Follow(plan);
        var keys = plan?.Keys ?? [];
        _votes.Relay.Votes.Audience.Links.OfNode = keys;
        _context.Sealer.LacksSealers = keys.Values.Except(List().Select(link => link.Key)).Any();
        foreach (var session in _context.Links.Surplus.Select(_sessions.Find).OfType<PeerSession>().Where(one => one.IsSettled))
            session.Connection.Finish(DisconnectReason.ExtraOutbound, "this node has enough other links to that sealer");
    }

    private bool IsProven(PeerSession session) => _context.Time.GetElapsedTime(session.EstablishedAt!.Value)
        >= Trial + (Jitter * (session.Connection.Id.GetHashCode() & 0xff) / 0xff);
}
