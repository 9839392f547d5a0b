using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using Orleans.Dashboard;

namespace BloomCoin.Web;

/// <summary>Serves the Orleans dashboard to operators only.</summary>
internal static class Dashboard
{
    public const string Path = "/dashboard";

    /// <summary>The page for people who may not see the dashboard.</summary>
    private const string Refusal = "dashboard.html";

    public static void MapDashboard(this WebApplication application)
    {
        // Create the dashboard at the first request. It compresses all its files, which takes a fifth of the start time of a node.
        var pages = new Lazy<RequestDelegate>(() => Pages(application.Services));

        // Use a branch with a guard instead of routes, so that the guard covers all routes that the dashboard maps, including future ones.
        application.MapWhen(context => context.Request.Path.StartsWithSegments(Path, StringComparison.OrdinalIgnoreCase), branch =>
        {
            branch.Use(Guard);
            branch.Run(context =>
            {
                context.Features.Get<IHttpRequestTimeoutFeature>()?.DisableTimeout();
                return pages.Value(context);
            });
        });
    }

    private static RequestDelegate Pages(IServiceProvider services)
    {
        var pages = new ApplicationBuilder(services);
        pages.UseRouting();
        pages.UseEndpoints(routes => routes.MapOrleansDashboard(Path).ExcludeFromDescription());
        return pages.Build();
    }

    private static Task Guard(HttpContext context, RequestDelegate next)
    {
        if (Caller.Of(context).IsOperator) return next(context);
        var hasToken = context.RequestServices.GetRequiredService<AccessToken>().IsSet;
        var status = hasToken ? StatusCodes.Status401Unauthorized : StatusCodes.Status403Forbidden;
        if (hasToken) context.Response.Headers[HeaderNames.WWWAuthenticate] = "Basic realm=\"BloomCoin dashboard\", charset=\"UTF-8\"";
        if (context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase))
        {
            context.Response.StatusCode = status;
            return PageFile.Send(context, Refusal);
        }

        return TypedResults.Problem(hasToken
            ? "the dashboard requires the token, as a bearer token or as the password of any user"
            : "the dashboard is not available: Bloom:Http:Token is not set, and the request did not come from a program of the node's own user and machine", statusCode: status)
            .ExecuteAsync(context);
    }
}
