using BloomCoin.Abstractions;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Sessions;

/// <summary>
/// Applies the limits of spec/wire-protocol 6 to one peer: its own limit for each message type, and the budget that all connections of its
/// address or of its key share.
/// </summary>
/// <remarks>Used by the receive loop only.</remarks>
/// <param name="session">The peer's session.</param>
internal sealed class MessageLimits(PeerSession session) : ReceiveLimits
{
    private MessageLimit?[]? _limits;

    public override bool Admits(MessageType type)
    {
        var budget = session.Budget;
        switch (LimitOf(type).Judge())
        {
            case LimitVerdict.Accept when session.Connection.Share?.TryTake(type) == false:
                break;   // without a penalty, because the gateways of a cluster cannot know what the others send
            case LimitVerdict.Accept when budget is null || budget.TryTake(type):
                return true;

            // A peer cannot know what its neighbours send, so only the rules of mainnet penalise it for that.
            case LimitVerdict.Accept when session.Context.Network.Definition is null && budget!.MayNote():
            case LimitVerdict.IgnoreAndNote:
                session.NoteViolation(PeerEvent.RateLimited, $"too many messages of type {type}");
                break;
            case LimitVerdict.Violation:
                session.Violate(type, ViolationKind.Flood, $"more than {MessageLimit.Tolerated} times the limit within a minute");
                break;
        }

        session.Context.Metrics.Dropped(type);
        return false;
    }

    public override bool AdmitsLate(MessageType type)
    {
        if (LimitOf(type).TryTake() && session.Budget?.TryTake(type) != false) return true;
        session.Context.Metrics.Dropped(type);
        return false;
    }

    public override bool AdmitsPush()
    {
        if (session.Connection.Share?.TryTakePush() != false) return true;
        session.Context.Metrics.Dropped(MessageType.Tx);
        return false;
    }

    private MessageLimit LimitOf(MessageType type)
    {
        _limits ??= new MessageLimit?[MessageRates.LimitedTypes.Count];
        ref var limit = ref _limits[MessageRates.IndexOf(type)];
        var rates = session.Context.FastRatesFor(session.Peer?.Services) ?? session.Context.Rates;
        var perMinute = rates.PerMinute(type);   // a new definition of the network can change it
        return limit?.PerMinute == perMinute ? limit : limit = new MessageLimit(perMinute, session.Context.Time);
    }
}
