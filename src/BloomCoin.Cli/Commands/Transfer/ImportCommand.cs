using System.CommandLine;
using BloomCoin.Cli.Blocks;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Transfer;

/// <summary>bloom import FILE</summary>
public static class ImportCommand
{
    private const string Description = """
        Imports the blocks of a file into the node. Blocks that are already on the node's best chain are skipped, so you can continue an interrupted import.
        Stops at the first invalid block and prints its height and the rule that it breaks. The node keeps the blocks before it.
        The file may be compressed with gzip.
        """;

    private const string Example = "bloom import chain.blocks";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The file to read: all blocks from the genesis block on, each after its length (u32, little-endian). - reads standard input." };
        var command = new Verb("import", Description, Example) { file };
        command.SetAction((parsed, cancellation) => Run(context, node, parsed, parsed.GetRequiredValue(file), cancellation));
        return command;
    }

    private static async Task<int> Run(CommandContext context, NodeOption node, ParseResult parsed, string path, CancellationToken cancellation)
    {
        var (file, fault) = BlockFile.OpenRead(path);
        if (file is null)
        {
            return context.End(ExitCode.Unusable, fault!);
        }

        await using var open = file;
        return await NodeCommand.Run(context, node, parsed, async api =>
        {
            try
            {
                await using var blocks = await BlockFile.Decompress(file, cancellation);
                return End(context, await context.View.Run("importing", progress => new BlockImport(api, progress).Run(blocks, cancellation)));
            }
            catch (Exception e) when (e is IOException or InvalidDataException)
            {
                return context.End(ExitCode.Unusable, BlockFile.Describe("read", path, e));
            }
        }, cancellation);
    }

    private static int End(CommandContext context, ImportResult result) => result switch
    {
        ImportResult.Done done => context.End(ExitCode.Done, $"imported {done.Imported} blocks, tip {done.Height} {done.Hash}"),
        ImportResult.Refused refused => context.End(ExitCode.Refused, refused.Reason),
        ImportResult.Stopped stopped => context.End(ExitCode.Stopped, $"stopped; the node has the first {stopped.Blocks} blocks; run the same command again to continue"),
        _ => throw new InvalidOperationException($"unknown result {result}"),
    };
}
