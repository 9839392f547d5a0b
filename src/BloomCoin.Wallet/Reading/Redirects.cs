using System.Net;

namespace BloomCoin.Wallet.Reading;

/// <summary>Decides which redirects are followed: those that keep the request as it is. Names the address to use in their place.</summary>
internal sealed class Redirects(Uri node)
{
    public const string NoToken = "the token is sent to no other address";

    /// <summary>As many as the handlers of .NET follow.</summary>
    private const int MaxHops = 50;

    private bool _isTold;

    /// <summary>Returns where an answer redirects to; null if it is no redirect.</summary>
    public static Uri? FindTarget(HttpResponseMessage answer, Uri from) =>
        (int)answer.StatusCode is (>= 300 and <= 303) or 307 or 308 && answer.Headers.Location is { } location
            && Uri.TryCreate(from, location, out var target) ? target : null;

    /// <summary>Returns an address without its user and query, which can be secrets.</summary>
    public static string Redact(Uri address) =>
        address.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    /// <summary>Returns whether an address has the scheme, host and port of the node.</summary>
    public bool MayHaveToken(Uri target) => (target.Scheme, target.IdnHost, target.Port) == (node.Scheme, node.IdnHost, node.Port);

    /// <summary>Returns why a request cannot go on after an answer; null if it can.</summary>
    /// <param name="method">The method of the first request.</param>
    /// <param name="asked">Its address.</param>
    /// <param name="answer">The last answer.</param>
    /// <param name="next">Where that answer redirects to; null if it is no redirect.</param>
    /// <param name="hops">The redirects so far.</param>
    public string? FindFault(HttpMethod method, Uri asked, HttpResponseMessage answer, Uri? next, int hops)
    {
        var (sent, status) = (answer.RequestMessage!, (int)answer.StatusCode);
        var keepsMethod = next is null || method == HttpMethod.Get || status >= 307 || (method == HttpMethod.Delete && status != 303);
        if (!keepsMethod || sent.Method != method) return $"a {method} cannot follow this kind of redirect";
        if (next is null) return LosesQuery(asked, sent.RequestUri!) ? "a redirect drops the query of the request" : null;
        if ((sent.RequestUri!.Scheme, next.Scheme) is not ((_, "https") or ("http", "http"))) return "a redirect is not secure";
        return hops == MaxHops ? "the redirects do not end" : null;
    }

    public string Describe(Uri asked, Uri reached) => FindAddress(asked, reached) is { } address
        ? $"{node} redirects to {address}, so use that address"
        : $"{node} redirects to {Redact(reached)}";

    /// <summary>Names the node's new address after the first request that has worked there.</summary>
    public void TellOnce(Uri asked, Uri reached, bool lacksToken, Action<string> note)
    {
        if (FindAddress(asked, reached) is not null && !Interlocked.Exchange(ref _isTold, true))
            note((lacksToken ? $"{NoToken}, and answers may show less without it: " : "") + Describe(asked, reached));
    }

    /// <remarks>A change is never reported as refused, because the answer that redirects it is not the node's.</remarks>
    public NodeException Refuse(Uri asked, Uri reached, string fault, HttpMethod method, HttpStatusCode status) =>
        new($"{fault}: {Describe(asked, reached)}")
        {
            Status = method == HttpMethod.Get ? status : HttpStatusCode.BadGateway,
            HasMoved = FindAddress(asked, reached) is not null,
        };

    /// <summary>Returns the node's other address; null if a redirect leads to something else, such as a sign-in page.</summary>
    private string? FindAddress(Uri asked, Uri reached) =>
        FindBase(asked, reached) is { } address && address != Redact(node) && (reached.Scheme == node.Scheme || reached.Scheme == "https")
            ? address
            : null;

    /// <summary>Returns what precedes the asked route in another address; null if that address has another route.</summary>
    private string? FindBase(Uri asked, Uri reached) =>
        asked.AbsolutePath.StartsWith(node.AbsolutePath, StringComparison.Ordinal)
            && asked.AbsolutePath[node.AbsolutePath.Length..] is var route && Redact(reached).EndsWith(route, StringComparison.Ordinal)
            ? Redact(reached)[..^route.Length]
            : null;

    /// <summary>Without a position or a period, the node answers another question. The parameters excepted here only save work.</summary>
    private bool LosesQuery(Uri asked, Uri reached) => reached != asked && FindBase(asked, reached) is not null
        && NamesOf(asked).Except([.. NamesOf(reached), "limit", "wait", "end"], StringComparer.Ordinal).Any();

    private static IEnumerable<string> NamesOf(Uri address) =>
        address.Query.Split(['?', '&'], StringSplitOptions.RemoveEmptyEntries).Select(parameter => parameter.Split('=')[0]);
}
