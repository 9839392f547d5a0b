using System.Net.Http.Headers;
using System.Net.Mime;

namespace BloomCoin.Node.Hosting;

/// <summary>Passes the requests of one OpenTelemetry exporter on, and logs when the collector stops or resumes taking them.</summary>
/// <remarks>The exporter reports its failures only to a diagnostic source. It sends one request at a time.</remarks>
/// <param name="signal">What the exporter sends, such as "metrics". A collector may take only some signals.</param>
/// <param name="createClient">Creates OpenTelemetry's own client, which has the time limit and the certificates of its variables.</param>
/// <param name="findLog">Returns the log; null while the node is built, because the log has an exporter itself.</param>
/// <param name="time">The clock.</param>
internal sealed partial class CollectorWatch(string signal, Func<HttpClient> createClient, Func<ILogger?> findLog, TimeProvider time)
    : HttpMessageHandler
{
    /// <summary>The least time between two warnings, for a collector that fails now and then.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(5);

    private const int LongestAnswer = 4 << 20, LongestCause = 300;

    private HttpClient? _client;

    /// <summary>The cause in the last warning; null if a request has succeeded since.</summary>
    private string? _reported;

    private long? _warnedAt;

    private HttpClient Client => _client ??= Bound(createClient());

    /// <summary>Returns the client for the exporter, which owns this object.</summary>
    public HttpClient CreateExporterClient() => new(this) { Timeout = Client.Timeout };

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Forward(request, copy => Task.FromResult(Client.Send(copy, cancellationToken))).GetAwaiter().GetResult();

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Forward(request, copy => Client.SendAsync(copy, cancellationToken));

    protected override void Dispose(bool disposing)
    {
        if (disposing) _client?.Dispose();
        base.Dispose(disposing);
    }

    private static HttpClient Bound(HttpClient client)
    {
        client.MaxResponseContentBufferSize = LongestAnswer;
        return client;
    }

    /// <summary>Returns why an answer is no receipt; null if it is one.</summary>
    private static string? FindRefusal(HttpResponseMessage answer)
    {
        if (!answer.IsSuccessStatusCode) return $"it answers {(int)answer.StatusCode} {answer.StatusCode}";
        if (answer.Content.Headers.ContentType?.MediaType == MediaTypeNames.Text.Html) return "it answers with a web page";
        return (Read("grpc-status") ?? "0") is var status and not "0"
            ? $"it answers with gRPC status {status} {Uri.UnescapeDataString(Read("grpc-message") ?? "")}"
            : null;

        string? Read(string name) => ReadIn(answer.TrailingHeaders, name) ?? ReadIn(answer.Headers, name);

        static string? ReadIn(HttpHeaders headers, string name) => headers.TryGetValues(name, out var values) ? values.First() : null;
    }

    private async Task<HttpResponseMessage> Forward(HttpRequestMessage request, Func<HttpRequestMessage, Task<HttpResponseMessage>> send)
    {
        // A client refuses a message that has passed another client.
        using var copy = new HttpRequestMessage(request.Method, request.RequestUri)
        {
            Content = request.Content,
            Version = request.Version,
            VersionPolicy = request.VersionPolicy,
        };
        foreach (var (name, values) in request.Headers.NonValidated) copy.Headers.TryAddWithoutValidation(name, values);
        try
        {
            var answer = await send(copy);
            Record(request.RequestUri!, FindRefusal(answer));
            return answer;
        }
        catch (Exception failure)
        {
            Record(request.RequestUri!, failure is OperationCanceledException ? "it is too slow" : failure.GetBaseException().Message);
            throw;
        }
    }

    private void Record(Uri collector, string? cause)
    {
        // The next request resolves the name again, which may have moved from a proxy that still answers.
        if (cause is not null) Interlocked.Exchange(ref _client, null)?.Dispose();
        if (cause == _reported || findLog() is not { } log) return;

        // The user's name and the query may be secrets.
        var address = collector.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        if (cause is null)
        {
            Delivered(log, address, signal);
            _reported = null;
        }
        else if (_warnedAt is not { } last || time.GetElapsedTime(last) >= Pause)
        {
            var line = string.Concat(cause.Take(LongestCause).Select(letter => char.IsControl(letter) ? ' ' : letter)).TrimEnd(' ', '.');
            NotDelivered(log, address, signal, line);
            (_reported, _warnedAt) = (cause, time.GetTimestamp());
        }
    }

    [LoggerMessage(1081, LogLevel.Warning, "The collector at {Address} does not take the {Signal}, which are dropped: {Cause}. "
        + "Check Bloom:Telemetry:Otlp, Bloom:Telemetry:Protocol and OTEL_EXPORTER_OTLP_HEADERS")]
    private static partial void NotDelivered(ILogger log, string address, string signal, string cause);

    [LoggerMessage(1082, LogLevel.Information, "The collector at {Address} takes the {Signal} again")]
    private static partial void Delivered(ILogger log, string address, string signal);
}
