using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom block HEIGHT|HASH</summary>
public static class BlockCommand
{
    private const string Description =
        "Shows a block: its header, the bloom that sealed it, and its transactions.";

    private const string Example = "bloom block 2500";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var name = BlockArgument.Create();
        var json = new JsonOption();
        var raw = new RawOption(json);
        var command = new Verb("block", Description, Example) { name, raw, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var path = $"blocks/{parsed.GetValue(name)}";
            return parsed.GetValue(raw)
                ? context.Show(Convert.ToHexStringLower(await RawBytes.ReadBlock(api, parsed.GetRequiredValue(name), cancellation)))
                : context.Show(await Read(api, path, cancellation), ApiJson.Indented.BlockFacts, parsed.GetValue(json), BlockText.WriteTo);
        }, cancellation));
        return command;
    }

    /// <summary>Reads a block with all its transactions, of which one answer contains a part.</summary>
    private static async Task<BlockFacts> Read(NodeApi node, string path, CancellationToken cancellation)
    {
        var pages = await node.GetPages(path, ApiJson.Default.BlockFacts, page => page.Next, cancellation).ToListAsync(cancellation);
        return pages[0] with { Transactions = [.. pages.SelectMany(page => page.Transactions)], Next = null };
    }
}

/// <summary>Formats a block, its certificate and its confirmations as text.</summary>
public static class BlockText
{
    public static void WriteTo(this BlockFacts facts, FactSheet sheet)
    {
        facts.Header.WriteTo(sheet);
        facts.Confirmations.WriteTo(sheet);
        sheet.Add("work", facts.Work);
        sheet.Add("bytes", $"{facts.Bytes}");
        facts.Certificate.WriteTo(sheet);
        sheet.Add("transactions", $"{facts.TransactionCount}");
        foreach (var transaction in facts.Transactions) transaction.WriteTo(sheet);
    }

    public static void WriteTo(this CertificateFacts facts, FactSheet sheet)
    {
        sheet.Add("bloom_rounds", $"{facts.BloomStart} to {facts.BloomEnd}");
        sheet.Add("bloom_threshold", $"{facts.Threshold}");
        sheet.Add("bloom_least_r", $"{facts.LeastR}");
        sheet.Add("bloom_last_r", $"{facts.LastR}");
    }

    /// <summary>Writes nothing for a block without a sealer, as on mainnet.</summary>
    public static void WriteTo(this ConfirmationFacts? facts, FactSheet sheet)
    {
        if (facts is null) return;
        sheet.Add("confirmed", $"by {facts.Sealers} of {facts.Total} sealers");   // for released scripts; it counts no votes
        sheet.Add("final", facts.Final ? "yes" : "no");
    }
}

/// <summary>The argument HEIGHT|HASH.</summary>
public static class BlockArgument
{
    public static Argument<string> Create() => new("HEIGHT|HASH")
    {
        Description = "A height on the best chain, or the 64 hexadecimal digits of a block hash on any branch.",
        CustomParser = Parse,
    };

    private static string Parse(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _) ? text : HashParser.Parse(result, "a height or a block hash").ToString();
    }
}

/// <summary>The option --raw: prints the serialized block, header or transaction.</summary>
public sealed class RawOption : Option<bool>
{
    public RawOption(JsonOption json)
        : base("--raw")
    {
        Description = "Print only the bytes, as hexadecimal digits.";
        Validators.Add(result =>
        {
            if (!result.Implicit && result.GetValue(json)) result.AddError("--raw and --json cannot be combined");
        });
    }
}

/// <summary>Reads what --raw prints, and refuses bytes that are not whole, or not those that were named.</summary>
internal static class RawBytes
{
    public static Task<byte[]> ReadBlock(NodeApi node, string name, CancellationToken cancellation) => node.Reader.ReadBytes(
        $"blocks/{name}/raw",
        bytes => Block.TryParse(bytes, out var block, out _) && (name.All(char.IsAsciiDigit) || name == $"{block.Hash}") ? bytes : null,
        cancellation);

    public static Task<byte[]> ReadTransaction(NodeApi node, Hash256 txid, CancellationToken cancellation) => node.Reader.ReadBytes(
        $"transactions/{txid}/raw", bytes => Transaction.TryParse(bytes, out var read, out _) && read.Id == txid ? bytes : null,
        cancellation);
}
