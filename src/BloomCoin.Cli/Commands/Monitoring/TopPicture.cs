using System.Text.Json.Serialization;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using Spectre.Console;
using Spectre.Console.Rendering;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Monitoring;

/// <summary>The load of a node: its state, and the traffic since the previous update.</summary>
/// <param name="Status">The state of the node.</param>
/// <param name="Rates">The traffic of each gateway, in the order of the status; empty in the first update.</param>
public sealed record TopFacts(StatusFacts Status, IReadOnlyList<GatewayRates> Rates)
{
    /// <param name="status">The current state.</param>
    /// <param name="before">The previous state; null in the first update.</param>
    /// <param name="passed">The time between both.</param>
    public static TopFacts Of(StatusFacts status, StatusFacts? before, TimeSpan passed) => new(
        status,
        before is null ? [] : [.. status.Gateways.Select(gateway => GatewayRates.Of(gateway, before.Gateways.FirstOrDefault(one => one.Name == gateway.Name), passed))]);
}

/// <summary>The traffic between a gateway and its peers, per second.</summary>
/// <param name="Name">The name of the gateway's silo.</param>
/// <param name="MessagesReceived">The messages received from peers.</param>
/// <param name="MessagesSent">The messages sent to peers.</param>
/// <param name="BytesReceived">The bytes received from peers.</param>
/// <param name="BytesSent">The bytes sent to peers.</param>
public sealed record GatewayRates(string Name, double MessagesReceived, double MessagesSent, double BytesReceived, double BytesSent)
{
    /// <summary>Computes the rates. If the gateway is new or was restarted, its counters started at 0 since the previous update.</summary>
    public static GatewayRates Of(GatewayFacts now, GatewayFacts? before, TimeSpan passed)
    {
        var isAnother = before is null || before.MessagesReceived > now.MessagesReceived || before.BytesSent > now.BytesSent;
        var since = isAnother ? new GatewayFacts(now.Name, 0, 0, 0, 0, 0, 0) : before!;
        return new(
            now.Name,
            Rate(now.MessagesReceived - since.MessagesReceived),
            Rate(now.MessagesSent - since.MessagesSent),
            Rate(now.BytesReceived - since.BytesReceived),
            Rate(now.BytesSent - since.BytesSent));

        double Rate(long difference) => passed > TimeSpan.Zero ? Math.Round(difference / passed.TotalSeconds, 1) : 0;
    }
}

/// <summary>Serializes one object per line, without indentation; otherwise like <see cref="ApiJson"/>.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(TopFacts))]
public sealed partial class TopJson : JsonSerializerContext;

/// <summary>Formats the load of a node for the terminal: one line for the chain, and a table each for gateways and silos.</summary>
public static class TopPicture
{
    public static IRenderable Draw(TopFacts facts, int width)
    {
        var status = facts.Status;
        var head = new Text(Invariant(
            $"{status.Network}  tip {status.Height}  coherence {Coherence(status.Coherence)}  contributors {status.Contributors}  pending {status.Waiting}  {(status.Sync.Running ? "syncing" : "in sync")}"));
        var gateways = new FactTable("gateway", "inbound", "outbound", "messages/s in/out", "bytes/s in/out");
        foreach (var gateway in status.Gateways)
        {
            var rates = facts.Rates.FirstOrDefault(one => one.Name == gateway.Name);
            gateways.Add(
                gateway.Name,
                Invariant($"{gateway.Inbound}"),
                Invariant($"{gateway.Outbound}"),
                rates is null ? null : Invariant($"{rates.MessagesReceived:0.0}/{rates.MessagesSent:0.0}"),
                rates is null ? null : $"{ByteCount.Format((long)rates.BytesReceived)}/{ByteCount.Format((long)rates.BytesSent)}");
        }

        return new Rows(head, Drawn(gateways), Drawn(StatusText.TableOf(status.Silos)));

        IRenderable Drawn(FactTable table) => table.ForScreen(width) is { } drawn ? drawn : table.Stacked();
    }

    /// <summary>Formats the load as one line.</summary>
    public static string Line(TopFacts facts)
    {
        var (status, rates) = (facts.Status, facts.Rates);
        return Invariant(
            $"tip {status.Height} coherence {Coherence(status.Coherence)} peers {status.Gateways.Sum(one => one.Inbound + one.Outbound)} silos {status.Silos.Count} messages/s {rates.Sum(one => one.MessagesReceived):0.0}/{rates.Sum(one => one.MessagesSent):0.0}");
    }

    private static string Coherence(float? r) => r is { } known ? Invariant($"{known:0.0000}") : "-";
}
