using System.Net;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace BloomCoin.Web.Access;

/// <summary>The port to which a reverse proxy sends customers. It serves only the routes that are marked for them.</summary>
/// <remarks>The connection decides whether a request has come through the entrance, so no header or token can change that.</remarks>
public static class Entrance
{
    /// <summary>The highest right at the entrance, whatever token a caller has.</summary>
    internal const Right HighestRight = Right.Pay;

    /// <summary>Marks the connections of the entrance, and the routes that it serves.</summary>
    private static readonly Marker Mark = new();

    /// <summary>Opens the entrance. Only a proxy may reach the address, because the entrance believes its X-Forwarded-For.</summary>
    public static void ListenAsEntrance(this KestrelServerOptions kestrel, IPEndPoint address) => kestrel.Listen(address, listener =>
        listener.Use(next => connection =>
        {
            connection.Features.Set(Mark);
            return next(connection);
        }));

    /// <summary>Returns whether a request has come through the entrance.</summary>
    internal static bool Admitted(HttpContext context) => context.Features.Get<Marker>() is not null;

    /// <summary>Lets the entrance serve a route or a group, except for the routes that need a higher right than a customer has.</summary>
    internal static TRoute ForCustomers<TRoute>(this TRoute route) where TRoute : IEndpointConventionBuilder => route.WithMetadata(Mark);

    /// <summary>Takes the caller from the last address in X-Forwarded-For. Only that one is written by the proxy.</summary>
    internal static void UseEntranceCaller(this IApplicationBuilder application)
    {
        var oneProxy = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedFor, ForwardLimit = 1 };
        oneProxy.KnownProxies.Clear();
        oneProxy.KnownIPNetworks.Clear();
        application.UseWhen(Admitted, entrance => entrance.UseForwardedHeaders(oneProxy));
    }

    /// <summary>Answers 404 at the entrance unless the route is for customers. It runs after the route is chosen.</summary>
    internal static Task RefuseOtherRoutes(HttpContext context, RequestDelegate next) => !Admitted(context) || IsForCustomers(context)
        ? next(context)
        : TypedResults.Problem(
            "this address serves only the pages and the API for customers; operators use the node's own port",
            statusCode: StatusCodes.Status404NotFound).ExecuteAsync(context);

    /// <summary>The page of the API has no route: a middleware serves its files.</summary>
    private static bool IsForCustomers(HttpContext context) => context.GetEndpoint() is { } route
        ? route.Metadata.Contains(Mark) && RightRequirement.Of(context).Right <= HighestRight
        : ApiDescription.IsPage(context);

    private sealed class Marker;
}
