using System.Globalization;
using BloomCoin.Abstractions;

namespace BloomCoin.Web.Facts;

/// <summary>Converts events.</summary>
internal static class EventConversion
{
    extension(EventFacts)
    {
        public static EventFacts Of(NodeEvent what)
        {
            var (kind, text) = Describe(what);
            return new(
                what.Position.ToString(),
                UtcTime.Format(what.At),
                kind,
                text.ToString(CultureInfo.InvariantCulture),
                (what as TipMoved)?.Height,
                (what as TipMoved)?.Hash.ToString(),
                (what as TransactionsAccepted)?.Txids.Select(txid => txid.ToString()).ToArray());
        }
    }

    private static (string Kind, FormattableString Text) Describe(NodeEvent what) => what switch
    {
        TipMoved { FinalHeight: { } final } => ("final", $"up to height {final}"),
        TipMoved { Undone: > 0 } tip => ("tip", $"{tip.Height} {tip.Hash}, reorganisation: {tip.Undone} blocks undone, {tip.Added} added"),
        TipMoved tip => ("tip", $"{tip.Height} {tip.Hash}, {tip.Added} added, {tip.Transactions} transactions"),
        TransactionsAccepted transactions => ("transactions", $"{string.Join(' ', transactions.Txids)}"),
        CoherenceReached reached => ("coherence", $"{reached.Coherence:0.0000} at height {reached.Height} from {reached.Contributors} contributors: {reached.Level}"),
        AddressBanned banned => ("ban", $"{banned.Ban.Address} until {UtcTime.Format(banned.Ban.Until)}: {banned.Ban.Reason}"),
        AddressUnbanned unbanned => ("unban", $"{unbanned.Address}"),
        ConnectionsChanged connections => ("connections", $"{connections.Total}: {string.Join(", ", connections.Gateways.Select(gateway => $"{gateway.Gateway} {gateway.Connections}"))}"),
        EventsMissed missed => ("missed", $"{(missed.Count is { } count ? $"{count}" : "unknown: the event log was restarted")}"),
        _ => (what.GetType().Name, $"{what}"),
    };
}
