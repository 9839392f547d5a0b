using System.Net;

namespace BloomCoin.Wallet.Reading;

/// <summary>What a route answers. A proxy can send something else with the status 200, such as a sign-in page.</summary>
/// <param name="Name">The word for it in messages.</param>
/// <param name="MediaTypes">The allowed media types. An empty list allows every type.</param>
internal sealed record AnswerType(string Name, params string[] MediaTypes)
{
    public const string Binary = "application/octet-stream", Problem = "application/problem+json";

    /// <summary>What a stand-in for a node in a program's tests sends by default. The content is checked in any case.</summary>
    private const string Text = "text/plain";

    public static readonly AnswerType Json = new("JSON", "application/json", Text, Binary);
    public static readonly AnswerType Events = new("stream of events", "text/event-stream", Text);
    public static readonly AnswerType Table = new("table", "text/csv");
    public static readonly AnswerType Bytes = new("bytes", Binary);

    private static readonly AnswerType Any = new("content");

    /// <summary>Returns the type of a route; any type for a path outside the API.</summary>
    public static AnswerType Of(string path) => SegmentsOf(path) switch
    {
        ["" or "." or ".." or "http:" or "https:", ..] => Any,
        [.., "raw"] or ["backup"] => Bytes,
        ["events"] or ["merges"] or ["addresses", _, "payments"] => Events,
        [.., "statement.csv" or "history.csv" or "payments.csv"] => Table,
        ["payment-request", "qr"] => new("image", "image/svg+xml"),
        _ => Json,
    };

    /// <summary>Returns whether the headers of a successful answer promise a whole body of this type.</summary>
    public bool Allows(HttpResponseMessage answer, HttpMethod method)
    {
        if (answer.StatusCode == HttpStatusCode.NoContent) return method == HttpMethod.Delete;
        var headers = answer.Content.Headers;
        return answer.StatusCode < HttpStatusCode.NoContent && headers.ContentEncoding.All(coding => coding == "identity")
            && (headers.ContentType?.MediaType is not { } type || MediaTypes is []
                || MediaTypes.Contains(type, StringComparer.OrdinalIgnoreCase));
    }

    private static string[] SegmentsOf(string path) =>
        path.ToLowerInvariant().Split('?')[0].Split("/" + ApiNames.Prefix)[^1].TrimEnd('/').Split('/');
}
