namespace BloomCoin.Web.Limits;

/// <summary>
/// The caller by which reads, streams and waits are limited. Each token counts for itself, so that an indexer, a till and a stranger behind
/// one address share no limit.
/// </summary>
internal sealed record RequestCaller(CallerAccount Account, string? Token)
{
    public RequestCaller(HttpContext context)
        : this(CallerAccount.Of(context), context.User.Identity?.Name)
    {
    }
}
