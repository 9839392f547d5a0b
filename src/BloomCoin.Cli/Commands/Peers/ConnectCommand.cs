using System.CommandLine;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Peers;

/// <summary>bloom connect HOST[:PORT]</summary>
public static class ConnectCommand
{
    private const string Description = """
        Connects the node to a peer, even if the peer is banned, and waits for the handshake. If the connection is lost later, it is not restored.
        """;

    private const string Example = "bloom connect seed.example.org:8333";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var peer = new Argument<string>("HOST[:PORT]")
        {
            Description = "The host name or IP address of the peer. Write an IPv6 address with a port as [ADDRESS]:PORT. [default port: 8333]",
        };
        var command = new Verb("connect", Description, Example) { peer };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var wanted = new PeerToConnect(parsed.GetRequiredValue(peer).Trim());
            var connected = await api.Post("peers", wanted, ApiJson.Default.PeerToConnect, ApiJson.Default.ConnectedFacts, cancellation);
            return context.End(ExitCode.Done, $"connected to {connected.Address}");
        }, cancellation));
        return command;
    }
}

/// <summary>bloom disconnect ADDRESS[:PORT]</summary>
public static class DisconnectCommand
{
    private const string Description = "Closes the connections of a peer. The peer may connect again; use bloom ban to prevent this.";

    private const string Example = "bloom disconnect 203.0.113.7:51234";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var address = new Argument<string>("ADDRESS[:PORT]")
        {
            Description = "The address and port of one connection, or an IPv4 address or IPv6 /64 for all its connections.",
        };
        var command = new Verb("disconnect", Description, Example) { address };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var ended = await api.Delete($"peers/{PathSegment.Of(parsed.GetRequiredValue(address))}", ApiJson.Default.DisconnectedFacts, cancellation);
            return context.End(ExitCode.Done, $"closed {ended.Closed} {(ended.Closed == 1 ? "connection" : "connections")} of {ended.Address}");
        }, cancellation));
        return command;
    }
}

/// <summary>Escapes an address that a user has typed for a path.</summary>
internal static class PathSegment
{
    /// <summary>Does not escape the slash of an IPv6 /64, because some proxies reject an escaped one.</summary>
    public static string Of(string text) => Uri.EscapeDataString(text.Trim()).Replace("%2F", "/", StringComparison.Ordinal);
}
