using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom network first-start and bloom network begin, which carry the permission of a first start to a node elsewhere.</summary>
/// <remarks>They are two commands, because in a cluster the one machine has the file, and only the other reaches the node.</remarks>
internal static class FirstStartCommands
{
    /// <summary>A sealer tries its peers for seconds, but not before a gateway runs.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), Timeout = TimeSpan.FromMinutes(2);

    public static Verb CreateTake(CommandContext context)
    {
        const string Description = """
            Uses up the file with which the only sealer of a new network may begin its chain, and prints the genesis hash.
            It ends with 1 if that file is missing, is a copy, or is over a day old. Pass the hash to bloom network begin.
            """;

        var file = new Argument<string>("FILE") { Description = "The definition, in the folder that bloom network new has created." };
        var command = new Verb("first-start", Description, "bloom network first-start shop/network.json") { file };
        command.SetAction(parsed =>
        {
            var path = parsed.GetRequiredValue(file);
            var (network, fault) = NetworkName.Read(path);
            if (network is null) return context.End(ExitCode.Unusable, $"cannot use {path}: {fault ?? "there is no such file"}");
            var folder = context.Variable(FirstStartFile.FolderVariable);
            if (!FirstStartFile.TryConsume(path, folder, network.GenesisHash, context.Time.GetUtcNow()))
                return context.End(ExitCode.Refused, $"nothing shows that {network.Name} is new and has only one sealer");
            context.Output.WriteLine(network.GenesisHash);
            return ExitCode.Done;
        });
        return command;
    }

    public static Verb CreateBegin(CommandContext context, NodeOption node)
    {
        const string Description = """
            Lets the only sealer of a new network begin its chain on another machine or in a container, and waits until it seals.
            It is for scripts, and ends no other wait. Run it only with the output of bloom network first-start.
            """;

        var genesis = new Argument<string>("GENESIS") { Description = "What bloom network first-start has printed." };
        genesis.Validators.Add(result =>
        {
            if (!Hash256.TryParse(result.Tokens[0].Value, out _)) result.AddError("GENESIS must have 64 hexadecimal digits");
        });
        var command = new Verb("begin", Description, "bloom network begin GENESIS") { genesis };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var (path, start) = ($"first-start/{parsed.GetRequiredValue(genesis)}", context.Time.GetTimestamp());
            while (!(await api.Post(path, ReadOnlyMemory<byte>.Empty, ApiJson.Default.ResumedFacts, cancellation)).Resumed)
            {
                if (context.Time.GetElapsedTime(start) >= Timeout)
                    return context.End(ExitCode.NotFinal, "the sealer has the permission, but does not seal yet; bloom status says why");
                await Task.Delay(Pause, context.Time, cancellation);
            }

            return context.End(ExitCode.Done, "the sealer seals and votes");
        }, cancellation));
        return command;
    }
}
