using Microsoft.AspNetCore.Http;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Lets a <see cref="ReverseProxy"/> spoil answers, after the node has carried out their requests.</summary>
internal static class Spoiler
{
    public enum Way { BadGateway, Forbidden, SignInPage, Redirect, HalfBody, Silence }

    private const string SignInPath = "/sign-in";

    /// <summary>Returns a value for <see cref="ReverseProxy.Intercept"/>.</summary>
    /// <param name="choose">Returns how to spoil the answer to a request; null to pass it on.</param>
    public static Func<HttpContext, HttpResponseMessage, Task?> Of(Func<HttpRequest, Way?> choose) => (context, answer) =>
        (context.Request.Path == SignInPath ? Way.SignInPage : choose(context.Request)) is { } way ? Spoil(way, context, answer) : null;

    private static Task Spoil(Way way, HttpContext context, HttpResponseMessage answer) => way switch
    {
        Way.BadGateway => Results.Text("<h1>Bad Gateway</h1>", "text/html", statusCode: 502).ExecuteAsync(context),
        Way.Forbidden => Results.Text("""{"message": "Forbidden"}""", "application/json", statusCode: 403).ExecuteAsync(context),
        Way.SignInPage => Results.Text("<h1>Sign in</h1>\r\n", "text/html").ExecuteAsync(context),
        Way.Redirect => Results.Redirect(SignInPath).ExecuteAsync(context),
        Way.HalfBody => SendHalf(context, answer),
        _ => Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, context.RequestAborted),
    };

    /// <summary>Ends the answer as if it were whole, which is harder to notice than a broken connection.</summary>
    private static async Task SendHalf(HttpContext context, HttpResponseMessage answer)
    {
        var type = answer.Content.Headers.ContentType?.ToString();
        var body = type == "text/event-stream"
            ? "event: changed\n"u8.ToArray()
            : await answer.Content.ReadAsByteArrayAsync(context.RequestAborted);
        (context.Response.StatusCode, context.Response.ContentType) = ((int)answer.StatusCode, type);
        if (body.Length > 0) await context.Response.Body.WriteAsync(body.AsMemory(0, body.Length / 2), context.RequestAborted);
    }
}
