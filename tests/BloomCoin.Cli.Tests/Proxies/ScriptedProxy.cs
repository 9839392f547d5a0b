using System.Collections.Concurrent;
using System.Net;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>Answers as a test says, by the number of the request from 1 on and by its address.</summary>
internal sealed class ScriptedProxy(Func<int, Uri, CancellationToken, Task<HttpResponseMessage>> answer) : HttpMessageHandler
{
    public ScriptedProxy(Func<int, HttpResponseMessage> answer)
        : this((number, _, _) => Task.FromResult(answer(number)))
    {
    }

    public LimitClock Limits { get; init; } = new();

    public PauseClock Pauses { get; } = new();

    public ConcurrentQueue<HttpRequestMessage> Requests { get; } = new();

    public static HttpResponseMessage Ok(string body, string type = "application/json") =>
        new(HttpStatusCode.OK) { Content = new StringContent(body, null, type) };

    public static HttpResponseMessage Problem(int status, string detail, int? retryAfter = null) => new((HttpStatusCode)status)
    {
        Content = new StringContent($$"""{"detail": "{{detail}}"}""", null, "application/problem+json"),
        Headers = { RetryAfter = retryAfter is { } seconds ? new(TimeSpan.FromSeconds(seconds)) : null },
    };

    public static HttpResponseMessage WithCause(HttpResponseMessage answer, string cause)
    {
        answer.Headers.Add(RefusalCause.Header, cause);
        return answer;
    }

    public NodeApi Connect(string address = "https://node.invalid/") => new(new Uri(address), "token", Pauses, this) { LimitTime = Limits };

    public async Task<(int Code, string Output, string Error)> Run(params string[] arguments)
    {
        using StringWriter output = new(), error = new();
        var context = new CommandContext(new LineView(output, Pauses), output, error)
        {
            Variable = _ => null,
            Time = Pauses,
            LimitTime = Limits,
            CreateHandler = _ => this,
        };
        return (await new BloomApp(context).Run(arguments).WaitAsync(Eventually.Limit), $"{output}", $"{error}");
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Requests.Enqueue(request);
        return answer(Requests.Count, request.RequestUri!, cancellationToken);
    }
}
