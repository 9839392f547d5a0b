using System.Net;
using System.Text;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>The usual ways in which a proxy or a link spoils an answer.</summary>
internal enum Spoil
{
    None,
    BadGateway,
    Forbidden,
    SignInPage,

    /// <summary>A sign-in page that has the type of the node's answer.</summary>
    MislabelledPage,
    ForeignJson,
    RedirectToSignIn,

    /// <summary>301 to another host, which serves the node too.</summary>
    Moved,

    /// <summary>307 to the same address.</summary>
    Bounced,
    HalfAndReset,
    HalfAndEnd,

    /// <summary>The whole lines of the first half, and a clean end.</summary>
    LinesAndEnd,
    HalfAndSilence,
    Empty,
    Silence,
    TooManyRequests,
    Unavailable,
}

/// <summary>Passes requests to a node, and spoils the n-th answer. A change is made, unless the answer denies that.</summary>
/// <remarks>It also ends the first stream after two events, so that the answers of a reconnection are spoiled too.</remarks>
/// <param name="isLasting">Whether all later answers are spoiled too.</param>
internal sealed class SpoilingProxy(HttpClient node, Spoil spoil = Spoil.None, int n = 0, bool isLasting = false) : HttpMessageHandler
{
    public static readonly Uri Address = new("http://proxy.invalid/");

    public static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(7);

    private const string OtherHost = "other.invalid", Page = "<!doctype html>\n\n<title>Sign in</title>\n\n";

    private int _answers, _streams;

    public LimitClock Limits { get; } = new();

    public PauseClock Pauses { get; } = new();

    public int Answers => Volatile.Read(ref _answers);

    public bool HasLeakedToken { get; private set; }

    /// <summary>The method of the n-th request; null if its answer had no body to spoil.</summary>
    public HttpMethod? Spoiled { get; private set; }

    /// <summary>Runs before each answer, with its number.</summary>
    public Action<int>? BeforeAnswer { get; set; }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var uri = request.RequestUri!;
        if (uri.Host == OtherHost)
        {
            HasLeakedToken |= request.Headers.Authorization is not null;
            return uri.AbsolutePath == "/login" ? Answer(200) : await Pass(request, Spoil.None, cancellationToken);
        }

        var number = Interlocked.Increment(ref _answers);
        BeforeAnswer?.Invoke(number);
        if (number == n) Spoiled = request.Method;
        var now = number == n || (isLasting && number > n) ? spoil : Spoil.None;
        var own = now switch
        {
            Spoil.BadGateway or Spoil.Silence => Answer(502),
            Spoil.Forbidden => Answer(403),
            Spoil.SignInPage => Answer(200),
            Spoil.ForeignJson => Answer(200, """{"name": "Unauthorized", "next": "/login", "message": "sign in"}""", "application/json"),
            Spoil.RedirectToSignIn => Redirect(302, $"http://{OtherHost}/login?state=SECRET"),
            Spoil.Moved => Redirect(301, $"http://{OtherHost}{uri.PathAndQuery}"),
            Spoil.Bounced => Redirect(307, uri.PathAndQuery),
            Spoil.TooManyRequests => new(HttpStatusCode.TooManyRequests) { Headers = { RetryAfter = new(RetryAfter) } },
            Spoil.Unavailable =>
                new(HttpStatusCode.ServiceUnavailable) { Headers = { RetryAfter = new(Pauses.GetUtcNow() + RetryAfter) } },
            _ => null,
        };
        if (own is null) return await Pass(request, now, cancellationToken);
        if (request.Method != HttpMethod.Get && now is not (Spoil.Moved or Spoil.Bounced or Spoil.TooManyRequests))
            (await Forward(request, cancellationToken)).Dispose();
        if (now == Spoil.Silence) await Limits.BeSilent(cancellationToken);
        return own;
    }

    private static HttpResponseMessage Answer(int status, string body = Page, string type = "text/html") =>
        new((HttpStatusCode)status) { Content = new StringContent(body, Encoding.UTF8, type) };

    private static HttpResponseMessage Redirect(int status, string location) =>
        new((HttpStatusCode)status) { Headers = { Location = new Uri(location, UriKind.RelativeOrAbsolute) } };

    /// <summary>Returns the rest of five payments. The node's own stream needs a clock that runs.</summary>
    private static HttpResponseMessage PaymentsAfter(int position)
    {
        var events = Enumerable.Range(position + 1, 5 - position).Select(next =>
            $$"""data: {"position": "{{next}}", "state": "final", "output": "ab:{{next}}", "amount": 500}""" + $"\nid: {next}\n\n");
        return Answer(200, $"id: {position}\n\n{string.Concat(events)}", "text/event-stream");
    }

    private static async Task<byte[]> ReadEvents(HttpContent content, int count, CancellationToken cancellation)
    {
        using var lines = new StreamReader(await content.ReadAsStreamAsync(cancellation));
        var text = new StringBuilder();
        while (await lines.ReadLineAsync(cancellation) is { } line)
        {
            text.Append(line).Append('\n');
            if (line.StartsWith("data:", StringComparison.Ordinal)) count--;
            if (line.Length == 0 && count == 0) break;
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private async Task<HttpResponseMessage> Pass(HttpRequestMessage request, Spoil now, CancellationToken cancellation)
    {
        var answer = await Forward(request, cancellation);
        var type = answer.Content.Headers.ContentType;
        var isStream = type?.MediaType == "text/event-stream";
        var isFirstStream = isStream && Interlocked.Increment(ref _streams) == 1;
        if (isStream && !isFirstStream && now == Spoil.None) return answer;

        using var content = answer.Content;
        var whole = isStream
            ? await ReadEvents(content, isFirstStream ? 2 : 1, cancellation)
            : await content.ReadAsByteArrayAsync(cancellation);
        if (whole.Length == 0 && now != Spoil.None) Spoiled = null;
        var half = whole[..(whole.Length / 2)];
        answer.Content = new StreamContent(now switch
        {
            Spoil.MislabelledPage => new MemoryStream(Encoding.UTF8.GetBytes(Page)),
            Spoil.HalfAndReset => new BrokenBody(half, _ => throw new IOException("Connection reset by peer")),
            Spoil.HalfAndSilence => new BrokenBody(half, Limits.BeSilent),
            Spoil.HalfAndEnd => new MemoryStream(half),
            Spoil.LinesAndEnd => new MemoryStream(half[..(Array.LastIndexOf(half, (byte)'\n') + 1)]),
            Spoil.Empty => new MemoryStream(),
            _ => new MemoryStream(whole),
        });
        answer.Content.Headers.ContentType = type;
        return answer;
    }

    /// <summary>Asks until the node has noticed that the previous export or backup has ended.</summary>
    private async Task<HttpResponseMessage> Forward(HttpRequestMessage request, CancellationToken cancellation)
    {
        if (request.RequestUri!.AbsolutePath.EndsWith("/payments", StringComparison.Ordinal))
            return PaymentsAfter(request.RequestUri.Query[^1] - '0');
        while (true)
        {
            using var copy = new HttpRequestMessage(request.Method, request.RequestUri.PathAndQuery) { Content = request.Content };
            copy.Headers.Authorization = request.Headers.Authorization;
            var answer = await node.SendAsync(copy, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (answer.StatusCode != HttpStatusCode.ServiceUnavailable) return answer;
            answer.Dispose();
        }
    }
}

/// <summary>Some bytes, and then something else than the end.</summary>
internal sealed class BrokenBody(byte[] bytes, Func<CancellationToken, Task> then) : MemoryStream(bytes)
{
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Position == Length) await then(cancellationToken);
        return await base.ReadAsync(buffer, cancellationToken);
    }
}
