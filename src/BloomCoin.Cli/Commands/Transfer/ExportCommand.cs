using System.CommandLine;
using BloomCoin.Cli.Blocks;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Transfer;

/// <summary>bloom export FILE</summary>
public static class ExportCommand
{
    private const string Description = """
        Exports the node's best chain to a file. If the file already contains the beginning of the chain, the export continues where it ends.
        A file with other content is not changed, unless you use --overwrite.
        """;

    private const string Example = "bloom export chain.blocks";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write: all blocks from the genesis block on, each after its length (u32, little-endian). - writes to standard output." };
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace the content of the file." };
        var command = new Verb("export", Description, Example) { file, overwrite };
        command.SetAction((parsed, cancellation) =>
            WriteLock.Run(context, parsed.GetRequiredValue(file), () =>
                Run(context, node, parsed, parsed.GetRequiredValue(file), parsed.GetValue(overwrite), cancellation)));
        return command;
    }

    private static Task<int> Run(
        CommandContext context, NodeOption node, ParseResult parsed, string path, bool overwrite, CancellationToken cancellation) =>
        NodeCommand.Run(context, node, parsed, async api =>
        {
            // Ask the node before opening the file, so that no empty file remains if there is no answer.
            var tip = await api.Get("tip", ApiJson.Default.TipFacts, cancellation);
            var (file, fault) = BlockFile.OpenWrite(path);
            if (file is null)
            {
                return context.End(ExitCode.Unusable, fault!);
            }

            var isOutput = BlockFile.IsOutput(path);
            var view = isOutput ? new LineView(context.Error, context.Time) : context.View;
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, isOutput ? context.ReaderExited : default);
            BlockExport? export = null;
            try
            {
                await using (file)
                {
                    var result = await view.Run("exporting", progress =>
                    {
                        export = new BlockExport(api, progress) { Overwrites = overwrite };
                        return export.Run(file, tip.Height, stop.Token);
                    });
                    await file.FlushAsync(CancellationToken.None);
                    if (file is FileStream { CanSeek: true, Length: > 0 } stored)   // neither a pipe nor a device
                    {
                        DurableFile.Flush(stored);
                        DurableFile.FlushName(path);
                    }

                    return isOutput ? EndOutput(context, result) : End(context, path, result);
                }
            }
            catch (NodeException failure) when (export?.Exported > 0)
            {
                var state = isOutput ? "the output lacks the last blocks" : $"{path} lacks the last blocks: export again to complete it";
                throw new NodeException($"{failure.Message}; {state}", failure) { Status = failure.Status };
            }
            catch (IOException e)
            {
                return context.End(ExitCode.Unusable, BlockFile.Describe("write", path, e));
            }
        }, cancellation);

    /// <summary>Says the result on standard error, because standard output has the blocks.</summary>
    private static int EndOutput(CommandContext context, ExportResult result)
    {
        switch (result)
        {
            case ExportResult.Done done:
                context.Error.WriteLine($"exported {done.Exported} blocks");
                return ExitCode.Done;
            case ExportResult.Stopped stopped:
                return context.ReaderExited.IsCancellationRequested ? ExitCode.Done : context.End(ExitCode.Stopped, $"stopped after {stopped.Next} blocks");
            default:
                return End(context, "standard output", result);
        }
    }

    private static int End(CommandContext context, string path, ExportResult result) => result switch
    {
        ExportResult.Done done => context.End(ExitCode.Done, $"exported {done.Exported} blocks"),
        ExportResult.Refused refused => context.End(ExitCode.Refused, $"{path}: {refused.Reason}"),
        ExportResult.Stopped stopped => context.End(
            ExitCode.Stopped, $"stopped; {path} has the first {stopped.Next} blocks; run the same command again to continue"),
        _ => throw new InvalidOperationException($"unknown result {result}"),
    };
}
