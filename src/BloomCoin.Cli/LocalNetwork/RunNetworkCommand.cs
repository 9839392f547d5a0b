using System.CommandLine;
using System.Runtime.InteropServices;
using BloomCoin.Cli.Commands;

namespace BloomCoin.Cli.LocalNetwork;

/// <summary>bloom network run: runs all nodes of a network on this machine.</summary>
internal static class RunNetworkCommand
{
    private static readonly string Description = $"""
        Runs a node for each sealer's key in a folder of bloom network new, until Ctrl+C.
        The nodes also stop when bloom ends in another way. It ends with 1 if they have died.
        Each node has the ports after those of the node before, and keeps its data and its log in the folder.
        {NetworkRun.OffsetVariable} is added to all ports. While one is in use, all nodes take ports that are {NetworkRun.PortStep} higher.
        {NodeProgram.Variable} names the node's program; by default it is the one installed with bloom, or bloomcoin on the PATH.
        """;

    public static Verb Create(CommandContext context)
    {
        var folder = new Argument<string>("FOLDER") { Description = "The folder of the network." };
        var settings = new Argument<string[]>("SETTINGS") { Description = "Arguments for each node, such as --Bloom:Logging:Json=true." };
        var command = new Verb("run", Description, "bloom network run shop") { folder, settings };
        command.EndsByItself = true;
        command.SetAction(async (parsed, cancellation) =>
        {
            await Task.Yield();   // until this method has returned its task, a signal ends bloom without waiting for it
            var path = Path.TrimEndingDirectorySeparator(parsed.GetRequiredValue(folder));
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
            {
                signal.Cancel = true;
                stop.Cancel();
            });
            return await new NetworkRun(context, path, parsed.GetValue(settings) ?? []).Run(stop.Token);
        });
        return command;
    }
}
