using System.CommandLine;
using System.Text.Json.Serialization;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Transfer;

/// <summary>bloom backup FILE</summary>
public static class BackupCommand
{
    private const string Description = """
        Saves the chain, pending payments, bans and addresses of a running node on SQLite, with its network, its height and a checksum. Keys are not included.
        An earlier backup in the file is replaced when the new one is complete and verified, and has no fewer blocks.
        The node's own program restores it: bloomcoin --restore FILE.
        """;

    private const string Example = "bloom backup shop.backup";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The file to write." };
        var json = new JsonOption("Print JSON.");
        var command = new Verb("backup", Description, Example) { file, json };
        command.SetAction((parsed, cancellation) => WriteLock.Run(context, parsed.GetRequiredValue(file), () => NodeCommand.Run(
            context, node, parsed,
            api => Run(context, api, parsed.GetRequiredValue(file), parsed.GetValue(json), cancellation), cancellation)));
        return command;
    }

    private static async Task<int> Run(CommandContext context, NodeApi node, string path, bool asJson, CancellationToken cancellation)
    {
        if (BlockFile.IsOutput(path)) return context.End(ExitCode.Unusable, "a backup needs a file, because it is read again to verify it");
        try
        {
            var network = await node.Get("network", ApiJson.Default.NetworkFacts, cancellation);
            var former = await ReadLabel(path, cancellation);
            if (!WholeFile.IsVacant(path) && former?.Genesis != network.Genesis)
                return context.End(ExitCode.Refused, $"{path} exists and is no intact backup of {network.Name}: choose another name, or delete it");
            var least = former?.Height ?? 0;
            var label = await Save(node, path, least, cancellation);
            if (label.Height < least)
            {
                var heights = $"{path} has the chain up to height {least}, and the node only up to height {label.Height}";
                return context.End(ExitCode.Refused, $"{heights}, so the file was kept: restore it, or choose another name");
            }

            var change = $"saved {network.Name} at height {label.Height} in {path}";
            var saved = new SavedFacts(path, new FileInfo(path).Length, network.Name, label.Genesis, label.Height);
            return asJson ? context.Report(change, saved, BackupJson.Default.SavedFacts) : context.End(ExitCode.Done, change);
        }
        catch (InvalidDataException failure)
        {
            return context.End(ExitCode.Unusable, $"the backup did not arrive whole from {node.Address}: {failure.Message}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("write", path, failure));
        }
    }

    /// <summary>Returns the label of a backup; null for any other file. A mistyped name must not cost a key.</summary>
    private static async Task<BackupLabel?> ReadLabel(string path, CancellationToken cancellation)
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 }) return null;   // a folder, a pipe or a device
        try
        {
            await using var file = File.OpenRead(path);
            return await BackupLabel.Read(file, Stream.Null, cancellation);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Fetches a backup and returns its label. Writes it to the file only if it has at least a height.</summary>
    private static async Task<BackupLabel> Save(NodeApi node, string path, int least, CancellationToken cancellation)
    {
        using var file = new WholeFile(path);
        await using (var backup = await NodeBackup.Open(node.Reader, cancellation)) await backup.CopyToAsync(file.Content, cancellation);
        var label = await BackupLabel.Read(file.Content, Stream.Null, cancellation);

        // An empty file, as from touch, does not show that its readers are meant to have the node's whole database.
        if (label.Height >= least) file.Commit(keepsAccess: !WholeFile.IsVacant(path));
        return label;
    }
}

/// <summary>What bloom backup --json prints.</summary>
internal sealed record SavedFacts(string File, long Bytes, string Network, string Genesis, int Height);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(SavedFacts))]
internal sealed partial class BackupJson : JsonSerializerContext;
