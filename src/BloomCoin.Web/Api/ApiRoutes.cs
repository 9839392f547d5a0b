using BloomCoin.Chain;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Api;

/// <summary>Maps all routes of the API, in the order of the OpenAPI document.</summary>
internal static class ApiRoutes
{
    /// <summary>The header with the symbol of the network's coins, unless that is BLOOM. So a client can write amounts without another request.</summary>
    private const string SymbolHeader = "Bloom-Symbol";

    public static void MapApi(this IEndpointRouteBuilder application)
    {
        var api = application.MapGroup(ApiPath.Prefix).WithMetadata(ApiRate.Limited).ForCustomers()
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status429TooManyRequests)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        ((IEndpointConventionBuilder)api).Finally(AccessControl.CompleteRoute);
        api.AddEndpointFilter((call, next) =>
        {
            var network = call.HttpContext.RequestServices.GetRequiredService<ChainParameters>();
            if (network.Symbol != NetworkDefinition.DefaultSymbol) call.HttpContext.Response.Headers[SymbolHeader] = network.Symbol;
            return next(call);
        });
        api.AddEndpointFilter(SyncLag.Filter);
        NodeRoutes.Map(api);
        SearchRoute.Map(api);
        EventsRoute.Map(api);
        TipRoute.Map(api);
        BlockRoutes.Map(api);
        BlockTransfer.Map(api);
        HeaderRoute.Map(api);
        SegmentRoute.Map(api);
        TransactionRoutes.Map(api);
        MempoolRoutes.Map(api);
        PaymentTable.Map(api);
        AddressRoutes.Map(api);
        HistoryTable.Map(api);
        PayeeRoutes.Map(api);
        PhaseRoutes.Map(api);
        MergesRoute.Map(api);
        PeerRoutes.Map(api);
        BanRoutes.Map(api);
        BackupRoute.Map(api);
        ResumeRoute.Map(api);
        KnownNodeRoutes.Map(api);
        ProposalRoutes.Map(api);
    }
}
