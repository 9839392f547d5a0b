using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom network begin FILE, which carries the permission of a first start to a node that cannot reach its file.</summary>
internal static class BeginCommand
{
    private const string Description = """
        Lets one sealer of a new network begin the chain on another machine or in a container, and waits until it seals.
        Run it within a day, where you have created the network. It uses up the file first-start-*, once it has found that sealer waiting.
        The other sealers need no command: they go on when block 1 reaches them.
        """;

    /// <summary>A sealer tries its peers for seconds, but not before a gateway runs.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), Timeout = TimeSpan.FromMinutes(2);

    public static Verb Create(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The definition, in the folder that bloom network new has created." };
        var command = new Verb("begin", Description, "bloom network begin shop/network.json") { file };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(
            context, node, parsed, api => Begin(context, api, parsed.GetRequiredValue(file), cancellation), cancellation));
        return command;
    }

    private static async Task<int> Begin(CommandContext context, NodeApi node, string path, CancellationToken cancellation)
    {
        var (network, fault) = NetworkName.Read(path);
        if (network is null) return context.End(ExitCode.Unusable, $"cannot use {path}: {fault ?? "there is no such file"}");
        var facts = await node.Get("first-start", ApiJson.Default.FirstStartFacts, cancellation);
        if (facts.Genesis != network.GenesisHash.ToString())
            return context.End(ExitCode.Refused, $"the node is on another network: name a sealer of {network.Name} with --node");
        if (facts.Begun) return context.End(ExitCode.Done, "the chain has begun already, so nothing has changed");
        if (!facts.Waiting && !facts.Permitted)
            return context.End(ExitCode.Refused, "the node has no sealer that waits only for its first start: see bloom status");

        var folder = context.Variable(FirstStartFile.FolderVariable);
        if (facts.Waiting && !FirstStartFile.TryConsume(path, folder, network.GenesisHash, context.Time.GetUtcNow()))
        {
            return context.End(ExitCode.Refused, $"{network.Name} may have begun elsewhere, because its file first-start-* is used up, "
                + "has left its folder, is a copy, or is over a day old. If a sealer has taken the file, start that sealer on its data"
                + (network.Definition?.Sealers.Count > 1 ? ", and connect it to this node" : "")
                + ". Otherwise restore a backup, connect the node to one that has the chain, or create a new network");
        }

        return await Permit(context, node, $"first-start/{facts.Genesis}?id={facts.NodeId}", cancellation);
    }

    /// <summary>Repeats the permission until the sealer seals. The file is used up by now, so a failed request must not end this.</summary>
    private static async Task<int> Permit(CommandContext context, NodeApi node, string route, CancellationToken cancellation)
    {
        var start = context.Time.GetTimestamp();
        while (true)
        {
            var isLast = context.Time.GetElapsedTime(start) >= Timeout;
            try
            {
                if ((await node.Post(route, ReadOnlyMemory<byte>.Empty, ApiJson.Default.ResumedFacts, cancellation)).Resumed)
                    return context.End(ExitCode.Done, "the sealer has begun its chain");
                if (isLast) return context.End(ExitCode.NotFinal, "the sealer has the permission, but does not seal yet: see bloom status");
            }
            catch (NodeException failure) when (!failure.IsLasting && !isLast)
            {
                await context.Error.WriteLineAsync($"bloom: {failure.Message}; trying again");
            }

            await Task.Delay(Pause, context.Time, cancellation);
        }
    }
}
