using System.ComponentModel;
using System.Globalization;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;
using Microsoft.AspNetCore.Mvc;
using QRCoder;

namespace BloomCoin.Web.Api;

/// <summary>GET /payment-request and POST /payees: read what a person types or copies to pay somebody, by the rules of <c>bloom pay</c>.</summary>
internal static class PayeeRoutes
{
    /// <summary>The longest table, in bytes. One transaction has room for fewer payees.</summary>
    public const int MaxTable = 192 * 1024;

    /// <summary>The longest link that is drawn, in characters. One with the longest reference has about 600.</summary>
    private const int MaxLink = 1000;

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/payment-request", GetRequest).WithName("getPaymentRequest").WithSummary("Reads or makes a payment link").WithTags("Payments")
            .WithDescription("Refuses what the payer cannot mean: a mistyped address, a link for another network, or an amount that "
                + "contradicts the link. An address in one case can hide a mistake: `checked` is then false, and `link` keeps that case.")
            .AsShort();
        api.MapGet("/payment-request/qr", DrawCode).WithName("getPaymentCode").WithSummary("Draws the QR code of a payment link").WithTags("Payments")
            .ForPayments()
            .Produces(StatusCodes.Status200OK, contentType: "image/svg+xml");
        api.MapPost("/payees", ReadPayees).ForEverybody(whenClosed: Right.Read)
            .WithName("readPayees").WithSummary("Reads a table of payees").WithTags("Payments")
            .WithDescription("`table` is separated by tabs, commas or semicolons, as spreadsheets copy or save it. `address_column`, "
                + "`amount_column` and the list `ignored_columns` settle an ambiguous table.")
            .ProducesProblem(StatusCodes.Status413PayloadTooLarge).WithMetadata(new RequestSizeLimitAttribute(MaxTable))
            .ForPayments();
    }

    private static Results<Ok<PaymentRequestFacts>, ProblemHttpResult> GetRequest(
        [FromServices] ChainParameters network,
        [Description("An address or a payment link.")] string to,
        [Description("The amount in coins with up to 8 decimals, as in a link.")] string? amount,
        [Description("What the payment is for, up to 128 bytes. Everybody can read it.")] string? reference)
    {
        if (!PaymentRequest.TryParse(to.Trim(), out var request, out var fault)) return Problem.Malformed($"{to.Trim()} {fault}");
        ulong? units = null;
        if (!string.IsNullOrWhiteSpace(amount))
        {
            if (!Amount.TryParse(amount.Trim(), out var typed)) return Problem.Malformed($"{amount.Trim()} is not {Amount.Form}");
            units = typed;
        }

        var text = string.IsNullOrWhiteSpace(reference) ? null : reference.Trim();
        var whole = request with { Amount = units ?? request.Amount, Reference = text ?? request.Reference, Network = PaymentRequest.NetworkOf(network.GenesisHash) };
        fault = PaymentRequest.RefuseNetwork(request.Network, network.Name, network.GenesisHash.ToString());
        if (fault is null && whole.Amount is not null) request.TryComplete(units, text, out _, out fault);
        if ((fault ?? whole.FindFault()) is { } reason) return Problem.Malformed(reason);

        var outputs = whole.Amount is { } sum ? Convert(new Payee(whole.Address, sum, whole.Reference).ToOutputs()) : null;
        var plain = UncheckedAddress.In(to.Trim());
        return TypedResults.Ok(new PaymentRequestFacts($"{whole.Address}", whole.Amount, whole.Reference, whole.ToLink(plain), outputs)
        {
            Checked = plain is null,
        });
    }

    private static Results<ContentHttpResult, ProblemHttpResult> DrawCode(
        [Description("A payment link, or the address of a wallet page with the link after #.")] string link)
    {
        if (link.Length > MaxLink) return Problem.Malformed(string.Create(CultureInfo.InvariantCulture, $"the link has more than {MaxLink} characters"));
        if (!PaymentRequest.TryParse(link, out _, out var fault)) return Problem.Malformed($"{link} {fault}");
        using var code = QRCodeGenerator.GenerateQrCode(link, QRCodeGenerator.ECCLevel.L);
        using var drawing = new SvgQRCode(code);
        return TypedResults.Text(drawing.GetGraphic(), "image/svg+xml");
    }

    private static Results<Ok<PayeesFacts>, ProblemHttpResult> ReadPayees([FromServices] ChainParameters network, PayeeTable payees)
    {
        if (payees.Table is null) return Problem.Malformed("table is missing");
        var choice = new ColumnChoice
        {
            Address = payees.AddressColumn,
            Amount = payees.AmountColumn,
            Ignored = payees.IgnoredColumns ?? [],
        };
        return TypedResults.Ok(Read(payees.Table, choice, network));
    }

    private static PayeesFacts Read(string table, ColumnChoice choice, ChainParameters network)
    {
        var file = PayeeFile.Read(Encoding.UTF8.GetBytes(table), network.Symbol, choice);
        var stranger = Payee.RefuseNetwork(file.Payees, network.Name, network.GenesisHash.ToString());
        string[] faults = [.. file.Faults, .. stranger is null ? Array.Empty<string>() : [stranger]];
        var outputs = faults.Length > 0 ? [] : Convert(file.Payees.SelectMany(payee => payee.ToOutputs()));
        var amount = file.Payees.Aggregate(0ul, (sum, payee) => sum + payee.Amount);
        var plain = file.Unchecked.Select(one => one.Address).ToHashSet();
        return new PayeesFacts(file.Payees.Count, amount, outputs, faults, file.Repeated)
        {
            Payees = [.. file.Payees.Select((payee, at) => new PayeeFacts(payee.Address.ToString(), payee.Amount, payee.Reference)
            {
                Note = file.Notes[at],
                Checked = !plain.Contains(payee.Address),
            })],
            Columns = file.Columns,
            Ignored = file.Ignored,
        };
    }

    private static OutputFacts[] Convert(IEnumerable<TransactionOutput> outputs) => [.. outputs.Select(output => new OutputFacts(output.Amount, output.Address.ToString()))];
}
