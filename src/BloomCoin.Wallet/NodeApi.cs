using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Chain;

namespace BloomCoin.Wallet;

/// <summary>The HTTP API of a node (docs/http.md). Every failure is a <see cref="NodeException"/>.</summary>
/// <remarks>Requests that exceed the node's rate limit wait and are sent again.</remarks>
public sealed class NodeApi : IDisposable
{
    /// <summary>The environment variable with the node's token. It is no option, because other users of a machine can read command lines.</summary>
    public const string TokenVariable = "BLOOM_TOKEN";

    /// <summary>The header of a node that is not current.</summary>
    internal const string BehindHeader = "Bloom-Behind";

    private const string Prefix = "api/v1/", Binary = "application/octet-stream", SymbolHeader = "Bloom-Symbol";

    private const int MaxAttempts = 30;

    /// <summary>How long to wait for an answer to begin, and then for its end. The node itself limits most requests to 10 s.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(15);

    /// <summary>How long to wait for an answer of a node that is one of several.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    private readonly Uri _node;
    private readonly bool _hasToken;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;

    /// <summary>Connects with the token in the environment variable BLOOM_TOKEN, if there is one.</summary>
    /// <param name="node">The address, such as http://127.0.0.1:8080/.</param>
    public NodeApi(Uri node)
        : this(node, Environment.GetEnvironmentVariable(TokenVariable)?.Trim() is { Length: > 0 } token ? token : null, TimeProvider.System)
    {
    }

    /// <inheritdoc cref="NodeApi(Uri, string, TimeProvider, HttpMessageHandler)"/>
    /// <remarks>A proxy in the environment is used for other machines only. Finding it would also cost time.</remarks>
    public NodeApi(Uri node, string? token, TimeProvider time)
        : this(node, token, time, new SocketsHttpHandler { UseProxy = !node.IsLoopback, ConnectTimeout = AnswerTimeout })
    {
    }

    /// <param name="node">The address, such as http://127.0.0.1:8080/.</param>
    /// <param name="token">The node's token; null if it has none.</param>
    /// <param name="time">The clock for pauses.</param>
    /// <param name="handler">
    /// Sends the requests, and is disposed with this object. It must not repeat a POST: a wallet counts its submissions.
    /// </param>
    public NodeApi(Uri node, string? token, TimeProvider time, HttpMessageHandler handler)
    {
        (_node, _hasToken, _time) = (node.AbsolutePath.EndsWith('/') ? node : new Uri($"{node}/"), token is not null, time);
        _http = new HttpClient(handler) { BaseAddress = new Uri(_node, Prefix), Timeout = Timeout.InfiniteTimeSpan };
        if (token is not null) _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }

    /// <summary>Receives the symbol of the network's coins with each answer of a network that has one of its own.</summary>
    public Action<string>? OnSymbol { get; init; }

    /// <summary>Whether a follower of payments waits for a node that is down at the start, as it does during later outages.</summary>
    public bool WaitsForNode { get; init; }

    /// <summary>The blocks that the node knew that it lacked at its last answer; 0 unless it is catching up.</summary>
    public int BlocksBehind { get; private set; }

    /// <summary>Why the node's last answer, or its open stream of payments, may be out of date; null if the node is current.</summary>
    public string? WhyNotCurrent { get; internal set; }

    /// <summary>The address of the node.</summary>
    public Uri Address => _node;

    internal TimeProvider Time => _time;

    /// <summary>Returns whether the node answers soon.</summary>
    public async Task<bool> Answers(CancellationToken cancellation)
    {
        try
        {
            using var answer = await Send(HttpMethod.Get, "tip", null, ProbeTimeout, cancellation);
            return true;
        }
        catch (NodeException)
        {
            return false;
        }
    }

    /// <summary>Returns the answer of a route, such as "tip", or of the <c>next</c> path of a page.</summary>
    public async Task<T> Get<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        using var answer = await Send(HttpMethod.Get, path, null, AnswerTimeout, cancellation);
        return await Read(answer, type, cancellation);
    }

    /// <summary>Returns the answer of a route; null if the item does not exist.</summary>
    public async Task<T?> Find<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await Get(path, type, cancellation);
        }
        catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Returns the pages of a list.</summary>
    /// <param name="path">The path of the first page.</param>
    /// <param name="type">The type of a page.</param>
    /// <param name="next">Returns the path of the next page; null for the last one.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public async IAsyncEnumerable<T> GetPages<T>(string path, JsonTypeInfo<T> type, Func<T, string?> next, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var at = path; at is not null;)
        {
            var page = await Get(at, type, cancellation);
            yield return page;
            at = next(page);
        }
    }

    /// <summary>Returns the body of an answer with bytes. Disposing it closes the connection.</summary>
    public Task<Stream> Open(string path, CancellationToken cancellation) => Open(path, AnswerTimeout, cancellation);

    /// <summary>Returns the body of an answer that may take a while to begin.</summary>
    public async Task<Stream> Open(string path, TimeSpan timeout, CancellationToken cancellation)
    {
        var answer = await Send(HttpMethod.Get, path, null, timeout, cancellation);
        return await answer.Content.ReadAsStreamAsync(cancellation);
    }

    public async Task<TAnswer> Post<TBody, TAnswer>(
        string path, TBody body, JsonTypeInfo<TBody> bodyType, JsonTypeInfo<TAnswer> answerType, CancellationToken cancellation)
    {
        using var answer = await Send(HttpMethod.Post, path, () => JsonContent.Create(body, bodyType), AnswerTimeout, cancellation);
        return await Read(answer, answerType, cancellation);
    }

    /// <summary>Sends bytes. There is no time limit, because the node may need long for large blocks.</summary>
    public async Task<T> Post<T>(string path, ReadOnlyMemory<byte> body, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        using var answer = await Send(
            HttpMethod.Post, path, () => new ReadOnlyMemoryContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(Binary) } }, Timeout.InfiniteTimeSpan, cancellation);
        return await Read(answer, type, cancellation);
    }

    /// <summary>Submits a signed transaction. Submitting it again is harmless.</summary>
    public Task<SubmittedFacts> Submit(Transaction transaction, CancellationToken cancellation) => Post(
        "transactions", new SignedTransaction(Convert.ToHexStringLower(transaction.Bytes.Span)),
        ApiJson.Default.SignedTransaction, ApiJson.Default.SubmittedFacts, cancellation);

    /// <summary>Follows the payments to any address, as <see cref="BloomWallet.Follow"/> does for its key.</summary>
    public IAsyncEnumerable<PaymentEventFacts> FollowPayments(
        Hash256 address, string? after = null, CancellationToken cancellation = default) =>
        new HttpWalletNode(this).Follow(address, after, cancellation);

    public async Task Delete(string path, CancellationToken cancellation) =>
        (await Send(HttpMethod.Delete, path, null, AnswerTimeout, cancellation)).Dispose();

    public async Task<T> Delete<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        using var answer = await Send(HttpMethod.Delete, path, null, AnswerTimeout, cancellation);
        return await Read(answer, type, cancellation);
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Describes a failure while the body of an answer was read.</summary>
    public NodeException Lost(Exception failure) => new($"the connection to {_node} was lost: {failure.Message}", failure);

    /// <summary>Reads the body of an answer. A connection can die in the middle of it without a sign.</summary>
    internal async Task<T> ReadInTime<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(AnswerTimeout);
        try
        {
            return await read(limit.Token);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            throw Lost(failure);
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new NodeException($"the answer of {_node} did not end within {AnswerTimeout.TotalSeconds:0} s", late);
        }
    }

    /// <summary>Sends a request and returns its successful answer as soon as its headers have arrived.</summary>
    private async Task<HttpResponseMessage> Send(
        HttpMethod method, string path, Func<HttpContent>? body, TimeSpan timeout, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var request = new HttpRequestMessage(method, RelativeToPrefix(path)) { Content = body?.Invoke() };
            var answer = await Send(request, timeout, cancellation);
            if (answer.Headers.TryGetValues(SymbolHeader, out var symbols) && symbols.First() is var symbol && symbol.All(char.IsAsciiLetterOrDigit)) OnSymbol?.Invoke(symbol);
            ReadLag(answer);
            if (answer.IsSuccessStatusCode) return answer;
            using (answer)
            {
                if (answer.StatusCode != HttpStatusCode.TooManyRequests || answer.Headers.RetryAfter?.Delta is not { } pause || attempt == MaxAttempts)
                    throw NodeException.Of(answer, await ReadProblem(answer, cancellation), _node, _hasToken);
                await Task.Delay(pause, _time, cancellation);
            }
        }
    }

    private async Task<HttpResponseMessage> Send(HttpRequestMessage request, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        }
        catch (HttpRequestException failure)
        {
            throw NodeException.Of(failure, _node);
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new NodeException($"no node answers at {_node} within {timeout.TotalSeconds:0} s", late);
        }
    }

    private void ReadLag(HttpResponseMessage answer)
    {
        var isBehind = answer.Headers.TryGetValues(BehindHeader, out var values);
        if (!isBehind && !answer.IsSuccessStatusCode && answer.StatusCode != HttpStatusCode.NotFound) return;   // it may be from a proxy
        BlocksBehind = int.TryParse(values?.First(), CultureInfo.InvariantCulture, out var blocks) ? blocks : 0;
        WhyNotCurrent = !isBehind ? null
            : answer.Headers.TryGetValues("Bloom-Behind-Reason", out var reasons) ? reasons.First()
            : FormattableString.Invariant($"the node is at least {blocks} blocks behind");
    }

    /// <summary>The node's paths begin with its own prefix, before which a proxy may add another one.</summary>
    private static string RelativeToPrefix(string path) => path.StartsWith("/" + Prefix, StringComparison.Ordinal) ? path[(Prefix.Length + 1)..] : path;

    private async Task<T> Read<T>(HttpResponseMessage answer, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        try
        {
            return await ReadInTime(limit => answer.Content.ReadFromJsonAsync(type, limit), cancellation) ?? throw new JsonException();
        }
        catch (JsonException failure)
        {
            throw new NodeException($"there is no BloomCoin node at {_node}: {answer.RequestMessage?.RequestUri?.AbsolutePath} is not answered with the expected JSON", failure);
        }
    }

    private async Task<ProblemFacts?> ReadProblem(HttpResponseMessage answer, CancellationToken cancellation)
    {
        if (answer.Content.Headers.ContentType?.MediaType != "application/problem+json") return null;
        try
        {
            return await ReadInTime(limit => answer.Content.ReadFromJsonAsync(ApiJson.Default.ProblemFacts, limit), cancellation);
        }
        catch (Exception failure) when (failure is JsonException or NodeException)
        {
            return null;
        }
    }
}
