namespace BloomCoin.Web;

/// <summary>Answers HEAD like GET, without a body, for every route that GET has. The routes themselves know only GET; the server drops what they write.</summary>
internal sealed class HeadRequest
{
    private static readonly HeadRequest Instance = new();

    /// <summary>Handles a request before its route is chosen.</summary>
    public static Task Convert(HttpContext context, RequestDelegate next)
    {
        if (HttpMethods.IsHead(context.Request.Method))
        {
            context.Features.Set(Instance);
            context.Request.Method = HttpMethods.Get;
        }

        return next(context);
    }

    /// <summary>Returns whether only the headers are wanted. Routes with a long answer then leave it out.</summary>
    public static bool Is(HttpContext context) => context.Features.Get<HeadRequest>() is not null;
}
