using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Api;

namespace BloomCoin.Node.Tests.Web;

/// <summary>A client of the API that uses the records of BloomCoin.Api and no reflection, as a natively compiled one does.</summary>
internal sealed class ApiClient : IDisposable
{
    private readonly HttpClient _http;

    public ApiClient(Uri node, string? token = null)
    {
        _http = new HttpClient { BaseAddress = new Uri(node, "/api/v1/"), Timeout = Eventually.Limit };
        if (token is not null) _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }

    /// <summary>The description against which every answer is validated; null for none.</summary>
    public ApiDocument? Document { get; set; }

    public async Task<T> Get<T>(string path, JsonTypeInfo<T> type) => await Read(await Send(HttpMethod.Get, path), type);

    public async Task<TAnswer> Post<TBody, TAnswer>(string path, TBody body, JsonTypeInfo<TBody> bodyType, JsonTypeInfo<TAnswer> answerType) =>
        await Read(await Send(HttpMethod.Post, path, JsonContent.Create(body, bodyType)), answerType);

    /// <summary>Sends blocks in the form of a .blocks file.</summary>
    public Task<HttpResponseMessage> Import(ReadOnlyMemory<byte> blocks) => Send(
        HttpMethod.Post, "blocks", new ReadOnlyMemoryContent(blocks) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } });

    public async Task<byte[]> GetBytes(string path)
    {
        using var answer = await Send(HttpMethod.Get, path);
        return await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken);
    }

    public async Task<HttpStatusCode> Status(HttpMethod method, string path, HttpContent? content = null)
    {
        using var answer = await Send(method, path, content);
        return answer.StatusCode;
    }

    public static async Task<T> Read<T>(HttpResponseMessage answer, JsonTypeInfo<T> type)
    {
        using (answer)
        {
            if (!answer.IsSuccessStatusCode && typeof(T) != typeof(ProblemFacts))
                throw new InvalidOperationException($"{answer.RequestMessage?.RequestUri}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)}");
            return (await answer.Content.ReadFromJsonAsync(type, TestContext.Current.CancellationToken))!;
        }
    }

    public void Dispose() => _http.Dispose();

    public async Task<HttpResponseMessage> Send(HttpMethod method, string path, HttpContent? content = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        if (Document is not null) await Document.Validate(answer);
        return answer;
    }
}
