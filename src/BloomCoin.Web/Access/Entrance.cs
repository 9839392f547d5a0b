using System.Net;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Access;

/// <summary>The port to which a reverse proxy sends customers. It serves only the routes that are marked for them.</summary>
/// <remarks>The connection decides whether a request has come through the entrance, so no header or token can change that.</remarks>
public static class Entrance
{
    /// <summary>The highest right at the entrance, whatever token a caller has.</summary>
    internal const Right HighestRight = Right.Pay;

    /// <summary>Marks the connections of the entrance, and the routes that it serves.</summary>
    private static readonly Tag OfEntrance = new();

    /// <summary>Opens the entrance. Only a proxy may reach the address, because the entrance believes its X-Forwarded-For.</summary>
    public static void ListenAsEntrance(this KestrelServerOptions kestrel, IPEndPoint address) => kestrel.Listen(address, listener =>
        listener.Use(next => connection =>
        {
            connection.Features.Set(OfEntrance);
            return next(connection);
        }));

    /// <summary>Returns whether a request has come through the entrance.</summary>
    internal static bool Admitted(HttpContext context) => context.Features.Get<Tag>() is not null;

    /// <summary>Lets the entrance serve a route or a group, except for the routes that need a higher right than a customer has.</summary>
    internal static TRoute ForCustomers<TRoute>(this TRoute route) where TRoute : IEndpointConventionBuilder =>
        route.WithMetadata(OfEntrance);

    /// <summary>Takes the caller from the last address in X-Forwarded-For. Only that one is written by the proxy.</summary>
    internal static void UseEntranceCaller(this IApplicationBuilder application)
    {
        var oneProxy = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedFor, ForwardLimit = 1 };
        oneProxy.KnownProxies.Clear();
        oneProxy.KnownIPNetworks.Clear();
        application.UseWhen(Admitted, entrance => entrance.UseForwardedHeaders(oneProxy));
    }

    /// <summary>
    /// Answers 404 at the entrance for a route that is not for customers. It runs after the route is chosen. A request without a route
    /// reaches no handler except the page of the API, and gets the same answer as at the node's own port.
    /// </summary>
    internal static void UseEntranceFilter(this IApplicationBuilder application)
    {
        var paths = new Lazy<(RouteEndpoint Route, TemplateMatcher Path)[]>(() =>
        [
            .. application.ApplicationServices.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
                .Select(route => (route, new TemplateMatcher(new RouteTemplate(route.RoutePattern), []))),
        ]);
        application.Use((context, next) => !Admitted(context) || Serves(context)
            ? next(context)
            : TypedResults.Problem(
                "this address serves only the pages and the API for customers; operators use the node's own port",
                statusCode: StatusCodes.Status404NotFound).ExecuteAsync(context));

        bool Serves(HttpContext context)
        {
            if (context.GetEndpoint() is not { } chosen) return true;
            if (chosen is RouteEndpoint) return IsForCustomers(chosen);

            // The router refuses the method or the type of the body, and does not say which route was meant.
            var atPath = paths.Value.Where(one => one.Path.TryMatch(context.Request.Path, [])).Select(one => one.Route).ToList();
            var meant = atPath.Find(route => route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods
                .Contains(context.Request.Method, StringComparer.OrdinalIgnoreCase) == true);
            return meant is null ? atPath.Count == 0 || atPath.Exists(IsForCustomers) : IsForCustomers(meant);
        }
    }

    private static bool IsForCustomers(Endpoint route) =>
        route.Metadata.Contains(OfEntrance)
        && (route.Metadata.GetMetadata<RightRequirement>() ?? RightRequirement.Default).Right <= HighestRight;

    private sealed class Tag;
}
