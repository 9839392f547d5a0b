using Orleans.Dashboard;

namespace BloomCoin.Web;

/// <summary>Serves the Orleans dashboard to operators only.</summary>
internal static class Dashboard
{
    public const string Path = "/dashboard";

    /// <summary>The page for people who may not see the dashboard.</summary>
    public const string Refusal = "dashboard.html";

    public static void MapDashboard(this WebApplication application)
    {
        // Create the dashboard at the first request. It compresses all its files, which takes a fifth of the start time of a node.
        var pages = new Lazy<RequestDelegate>(() => Pages(application.Services));

        // One route stands for all that the dashboard maps, so that its policy covers future ones too.
        application.Map($"{Path}/{{**page}}", context =>
        {
            // The dashboard's own redirect names an absolute path, which leads out of the path of a proxy.
            if (context.Request.Path == Path)
                return Results.Redirect($".{Path}/{context.Request.QueryString}", permanent: true).ExecuteAsync(context);
            context.SetEndpoint(null);
            return pages.Value(context);
        }).Requires(Right.Operate).DisableRequestTimeout().ExcludeFromDescription().AsShort();
    }

    private static RequestDelegate Pages(IServiceProvider services)
    {
        var pages = new ApplicationBuilder(services);
        pages.UseRouting();
        pages.UseEndpoints(routes => routes.MapOrleansDashboard(Path).ExcludeFromDescription());
        return pages.Build();
    }
}
