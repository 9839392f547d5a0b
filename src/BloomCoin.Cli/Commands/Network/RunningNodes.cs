using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>The wait of bloom resume and bloom lost for running nodes, so that the operator decides with their blocks.</summary>
/// <remarks>The node would also hold the request itself, but only after the operator has answered the question.</remarks>
internal static class RunningNodes
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits while the node says that it is too early, and then shows what has changed meanwhile.</summary>
    public static async Task Await(CommandContext context, NodeApi node, CancellationToken cancellation)
    {
        var before = await ReadNodes();
        if (!before.TooEarly) return;
        var first = await ReadHeight();
        await context.Error.WriteLineAsync("Waiting until running nodes have had 18 s to connect, and the node has their blocks.");
        KnownNodesFacts after;
        while ((after = await ReadNodes()).TooEarly) await Task.Delay(Pause, context.Time, cancellation);

        var (last, answered) = (await ReadHeight(), Awaited(before).Except(Awaited(after)).Count());
        await context.Error.WriteLineAsync(
            (last == first ? $"The node's tip is still {last}." : $"Meanwhile, the node's tip has gone from {first} to {last}.")
            + (answered > 0 ? $" The sealer no longer waits for {answered} of {Awaited(before).Count()} known nodes." : ""));

        Task<KnownNodesFacts> ReadNodes() => node.Get("nodes", ApiJson.Default.KnownNodesFacts, cancellation);

        async Task<int> ReadHeight() => (await node.Get("tip", ApiJson.Default.TipFacts, cancellation)).Height;

        static IEnumerable<string> Awaited(KnownNodesFacts facts) => facts.Nodes.Where(one => one.Awaited).Select(one => one.Name);
    }
}
