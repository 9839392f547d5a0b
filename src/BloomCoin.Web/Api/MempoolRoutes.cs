using System.ComponentModel.DataAnnotations;
using BloomCoin.Client;
using BloomCoin.Client.Facts;

namespace BloomCoin.Web.Api;

/// <summary>GET /mempool and /payments</summary>
internal static class MempoolRoutes
{
    private const int MaxPage = 1000, DefaultPage = 100;

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/mempool", Get).WithName("getMempool").WithSummary("Lists pending transactions, highest fee rate first")
            .WithTags("Transactions");
        api.MapGet("/payments", ListPayments).WithName("listPayments").WithSummary("Lists the latest payments, pending ones first")
            .WithTags("Transactions")
            .WithDescription("Finds payments in the last 1000 blocks. "
                + "A payment is an output that does not return to an address that paid the transaction.");
    }

    private static async Task<PaymentsFacts> ListPayments(
        [Range(1, LatestPayments.Limit)] int? limit, LatestPayments latest, CancellationToken cancellation) =>
        new(await latest.Read(limit ?? DefaultPage, cancellation));

    private static async Task<MempoolFacts> Get(IBloomClient node, [Range(1, MaxPage)] int? limit, CancellationToken cancellation) =>
        MempoolFacts.Of(await node.Mempool.List(limit ?? DefaultPage, cancellation));
}
