using BloomCoin.Web.Api;

namespace BloomCoin.Web;

/// <summary>Tells proxies and clients, in every answer, whether they may keep it, and when to repeat a request that was refused.</summary>
/// <remarks>
/// It overrules what routes and libraries have set. A route allows caching by an entity tag, which a cache must check before each use, and
/// beyond that only with <see cref="MarkImmutable"/>.
/// </remarks>
internal static class AnswerHeaders
{
    /// <summary>In seconds. A failed silo is replaced within seconds.</summary>
    private const string RetryAfter = "2";

    private const string Never = "no-cache,no-store", Revalidate = "no-cache", Forever = "max-age=31536000, immutable";

    private static readonly Immutable Instance = new();

    /// <summary>Must be the first middleware, because the callback that is registered first runs last.</summary>
    public static Task Add(HttpContext context, RequestDelegate next)
    {
        context.Response.OnStarting(static state => Write((HttpContext)state), context);
        return next(context);
    }

    /// <summary>Declares that the content at the request's URL never changes, not even with an upgrade.</summary>
    public static void MarkImmutable(HttpContext context) => context.Features.Set(Instance);

    private static Task Write(HttpContext context)
    {
        var (status, headers) = (context.Response.StatusCode, context.Response.Headers);
        headers.CacheControl = CacheControlOf(context);
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable && headers.RetryAfter.Count == 0)
            headers.RetryAfter = RetryAfter;
        return Task.CompletedTask;
    }

    private static string CacheControlOf(HttpContext context)
    {
        var (status, headers) = (context.Response.StatusCode, context.Response.Headers);
        if (status is not (StatusCodes.Status200OK or StatusCodes.Status304NotModified) || headers.ETag.Count == 0) return Never;
        if (headers.ContainsKey(SyncLag.Header)) return Never;   // a later 304 would not remove that header from the copy

        var isImmutable = context.Features.Get<Immutable>() is not null;
        if (NeedsNoRight(context)) return isImmutable ? $"public, {Forever}" : Revalidate;
        return isImmutable ? $"private, {Forever}" : $"private, {Revalidate}";
    }

    /// <summary>The dashboard replaces the route that was authorized with one of its own, so only its path shows what it needs.</summary>
    private static bool NeedsNoRight(HttpContext context) => !context.IsNodeClosed && RightRequirement.Of(context).IsPublic
        && !context.Request.Path.StartsWithSegments(Dashboard.Path, StringComparison.OrdinalIgnoreCase);

    private sealed class Immutable;
}
