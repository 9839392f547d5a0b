using System.ComponentModel;
using System.Net;
using System.Runtime.ExceptionServices;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Reading;
using BloomCoin.Wallet;

namespace BloomCoin.Web.Api;

/// <summary>GET /addresses/{address}/balance and /order: the balance at a past moment, and the state of an id (docs/support.md).</summary>
internal static class SupportRoutes
{
    private const string Owner = "An Ed25519 public key, 64 hexadecimal digits.";

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/addresses/{address}/balance", GetBalanceAt).WithName("getBalanceAt").WithTags("Addresses")
            .WithSummary("Returns the balance of an address at the end of a day, or at a time")
            .WithDescription("The answer is 404 until this node has a final block that is dated after that moment.")
            .ProducesProblem(StatusCodes.Status404NotFound);
        api.MapGet("/addresses/{address}/order", FindOrder).WithName("findOrder").WithTags("Addresses")
            .WithSummary("Returns whether an address has paid an id, and whom")
            .WithDescription("A node that is not current answers 503 unless the id is decided. An order of more than "
                + $"{OrderLookUp.MaxParts} transactions gets 422.")
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    private static async Task<Results<Ok<PastBalanceFacts>, ProblemHttpResult>> GetBalanceAt(
        IBloomClient node, [Description(Owner)] string address, [Description(StatementPeriod.ToText)] string at,
        CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        if (StatementPeriod.Parse(from: null, at) is not { Last: var moment })
            return Problem.Malformed("at must be a day such as 2026-03-31, or a time with an offset such as 2026-12-31T23:59:59+01:00");
        try
        {
            return TypedResults.Ok(await PastBalance.Read(node, owner, moment, cancellation));
        }
        catch (NodeException refusal)
        {
            return Refuse(refusal);
        }
    }

    private static async Task<Results<Ok<OrderStatusFacts>, ProblemHttpResult>> FindOrder(
        IBloomClient node, [Description(Owner)] string address,
        [Description("The id of the order, 1 to 200 characters. Encode characters such as # and + for the URL.")] string id,
        CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var payer, out var fault)) return Problem.Malformed($"{address} {fault}");
        try
        {
            return TypedResults.Ok(await OrderLookUp.Describe(node, payer, id, cancellation));
        }
        catch (Exception failure) when (failure is ArgumentException { ParamName: nameof(id) } or PaymentException)
        {
            return Problem.Malformed($"id must have 1 to {BloomWallet.MaxIdLength} characters in UTF-8");
        }
        catch (NodeException refusal)
        {
            // An outage gets the answer of every other route, whose text depends on the caller's rights.
            if (refusal.InnerException is { } outage) ExceptionDispatchInfo.Throw(outage);
            return Refuse(refusal);
        }
    }

    private static ProblemHttpResult Refuse(NodeException refusal) =>
        TypedResults.Problem(refusal.Message, statusCode: (int)(refusal.Status ?? HttpStatusCode.ServiceUnavailable));
}
