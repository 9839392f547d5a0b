using System.Collections;
using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;
using QRCoder;
using Spectre.Console;

namespace BloomCoin.Cli.Commands.Accounts;

/// <summary>bloom request ADDRESS [AMOUNT]</summary>
public static class RequestCommand
{
    private const string Description = """
        Prints a payment link, which names your address, the network of the node, and the amount and reference if you give them. Send it to
        the payer, who can type it in quotes after bloom pay KEY. If the node has an https address, a terminal shows a QR code too, which
        opens the node's wallet page on a phone with everything filled in.
        """;

    private const string Example =
        "bloom request 712c8d5Eac95A29dCFf0c000690d37bA7457f2e71b5e9f496a15131de618292b 12.50 --reference INV-42";

    private const string UncheckedLink = "the link lacks the check letters too, so wallets refuse it unless the payer overrules them: "
        + "name the key file, or the address as bloom address prints it";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var address = new Argument<PaymentRequest?>("ADDRESS")
        {
            Description = "The address that is to be paid, with its check letters, or its key file.",
            CustomParser = RequestParser.Parse,
        };
        var amount = new Argument<ulong?>("AMOUNT")
        {
            Description = "The amount in coins, with up to 8 decimals. Without it, the payer chooses.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = AmountParser.Parse,
        };
        var reference = new ReferenceOption();
        var (plainOption, json) = (new UncheckedOption(), new JsonOption());
        var command = new Verb("request", Description, Example) { address, amount, reference, plainOption, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var plain = UncheckedOption.In(parsed.GetResult(address)!.Tokens[0].Value);
            if (plain.Count > 0 && !parsed.GetValue(plainOption)) return UncheckedOption.Refuse(context, plain);
            var request = parsed.GetValue(address)!;
            request = request with { Amount = parsed.GetValue(amount) ?? request.Amount, Reference = parsed.GetValue(reference)?.Trim() ?? request.Reference };
            if (request.FindFault() is { } fault) return context.End(ExitCode.Unusable, fault);

            var network = await api.Get("network", ApiJson.Default.NetworkFacts, cancellation);
            request = request with { Network = PaymentRequest.NetworkOf(Hash256.Parse(network.Genesis)) };
            var link = request.ToLink(plain is [var typed] ? typed : null);
            var facts = new PaymentRequestFacts($"{request.Address}", request.Amount, request.Reference, link, Outputs: null)
            {
                Checked = plain.Count == 0,
            };
            if (!facts.Checked) await context.Error.WriteLineAsync($"bloom: {UncheckedLink}");
            return context.Show(
                facts, ApiJson.Indented.PaymentRequestFacts, parsed.GetValue(json), (_, _) => Print(context, api.Address, facts));
        }, cancellation));
        return command;
    }

    /// <summary>
    /// Returns the wallet page with a link, for the camera of a phone; null if browsers allow no keys on the node's pages.
    /// </summary>
    public static string? ForCamera(Uri node, string link) => node.Scheme == Uri.UriSchemeHttps ? $"{node}wallet#{link}" : null;

    /// <summary>
    /// Prints only the link for a script. A person gets the code, and a command that the shell does not cut at the first &amp;.
    /// </summary>
    private static void Print(CommandContext context, Uri node, PaymentRequestFacts request)
    {
        if (context.Screen is not { } screen)
        {
            context.Output.WriteLine(request.Link);
            return;
        }

        var page = ForCamera(node, request.Link);
        if (page is not null) Draw(page, screen);
        context.Output.WriteLine($"""
            {request.Link}

            Pay it with: bloom pay KEY '{request.Link}'{(request.Amount is null ? " AMOUNT" : "")}
            """);
        if (page is null)
            context.Output.WriteLine("For a QR code, name the node by its https address: phones keep no keys for pages over http.");
    }

    /// <summary>
    /// Draws a QR code with two dots in each character, black on white in every terminal. Draws nothing if the terminal is too narrow.
    /// </summary>
    public static void Draw(string link, IAnsiConsole screen)
    {
        using var code = QRCodeGenerator.GenerateQrCode(link, QRCodeGenerator.ECCLevel.L);
        var rows = code.ModuleMatrix;
        if (rows.Count > screen.Profile.Width) return;
        for (var y = 0; y < rows.Count; y += 2)
        {
            var (upper, lower) = (rows[y], y + 1 < rows.Count ? rows[y + 1] : new BitArray(rows.Count));
            var line = string.Concat(Enumerable.Range(0, rows.Count).Select(x => (upper[x], lower[x]) switch
            {
                (true, true) => '█',
                (true, false) => '▀',
                (false, true) => '▄',
                _ => ' ',
            }));
            screen.Write(new Text(line + "\n", new Style(Color.Black, Color.White)));
        }
    }
}
