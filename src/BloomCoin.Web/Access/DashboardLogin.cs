using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Access;

/// <summary>Opens the dashboard, and nothing else, to a browser that has followed the link <c>/dashboard/login#TOKEN</c>.</summary>
/// <remarks>
/// A browser never sends the part after #, so no log of requests has the token. The page turns it into a cookie for the dashboard's path.
/// </remarks>
internal static class DashboardLogin
{
    /// <summary>The cookie's name ends with the port, because all nodes of a machine get the same cookies.</summary>
    private const string CookiePrefix = "bloom-dashboard-";

    private const string Script = $$"""
        const secure = location.protocol === "https:" ? "; Secure" : "";
        const token = encodeURIComponent(decodeURIComponent(location.hash.slice(1)));
        if (token) document.cookie = `{{CookiePrefix}}${location.port}=${token}; SameSite=Strict${secure}`;
        void document.cookie;   // a browser may store the cookie in the background, and a read waits for that
        location.replace("./");
        """;

    private static readonly string Policy =
        $"default-src 'none'; frame-ancestors 'none'; script-src 'sha256-{Convert.ToBase64String(HashOf(Script))}'";

    public static void MapDashboardLogin(this WebApplication application) => application.MapGet($"{Dashboard.Path}/login", context =>
    {
        (context.Response.ContentType, context.Response.Headers.ContentSecurityPolicy) = ("text/html; charset=utf-8", Policy);
        return context.Response.WriteAsync($"<!doctype html><title>Dashboard</title><script>{Script}</script>", context.RequestAborted);
    }).AllowAnonymous().ExcludeFromDescription().AsShort();

    /// <summary>Returns whether a request is for the dashboard and has the cookie. Compares in constant time.</summary>
    public static bool Admits(HttpContext context) =>
        context.Request.Path.StartsWithSegments(Dashboard.Path, StringComparison.OrdinalIgnoreCase)
        && context.RequestServices.GetRequiredService<WebSettings>().DashboardLinkToken is { } token
        && context.Request.Cookies.Any(cookie => cookie.Key.StartsWith(CookiePrefix, StringComparison.Ordinal)
            && CryptographicOperations.FixedTimeEquals(HashOf(cookie.Value), HashOf(token)));

    private static byte[] HashOf(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
