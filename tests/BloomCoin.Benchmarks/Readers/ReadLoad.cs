using System.Diagnostics;
using System.Net;
using BloomCoin.Client;

namespace BloomCoin.Benchmarks.Readers;

internal enum ReadKind
{
    Blocks,
    History,
    Unspent,
    Export,
    Statement,
    Table,
    Replay,
    Orleans,
    Funds,
    FundsOfManyOutputs,
}

/// <summary>A patient client waits for the time in Retry-After. The others repeat a refused read at once.</summary>
internal enum ReadManner
{
    WithToken,
    WithoutToken,
    Patient,
}

/// <summary>Clients of one address that each make one long read after the other.</summary>
internal sealed class ReadLoad(NodeUnderTest node, ReadChain chain, ReadKind kind, ReadManner manner)
{
    private const string Token = "the token of the indexers";

    /// <summary>The bytes after which a client leaves a stream, which has no end. They are a part of the shop's replay.</summary>
    private const int ReplayBytes = 1_000_000;

    private readonly Lock _lock = new();
    private long _start = Stopwatch.GetTimestamp();
    private bool _isStopped;

    public static string[] Settings { get; } = [$"--Bloom:Http:Tokens:indexers:Token={Token}", "--Bloom:Http:Tokens:indexers:Rights=read"];

    public Latencies Refusals { get; } = new(100_000);

    public double Seconds { get; private set; }

    public int Answers { get; private set; }

    public long Bytes { get; private set; }

    public int Refused { get; private set; }

    /// <summary>The requests that ended with neither a whole answer nor a refusal.</summary>
    public int Broken { get; private set; }

    public async Task Run(int clients, CancellationToken end)
    {
        using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { Timeout = Timeout.InfiniteTimeSpan };
        if (manner != ReadManner.WithoutToken) http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        var client = kind == ReadKind.Orleans ? await node.Client() : null;
        await Task.WhenAll(Enumerable.Range(0, clients).Select(first => Task.Run(() => Repeat(first), CancellationToken.None)));

        async Task Repeat(int first)
        {
            var buffer = new byte[32 * 1024];
            for (var number = first; !end.IsCancellationRequested; number++)
            {
                var height = chain.Heights[number % chain.Heights.Count];
                var read = client is null ? Get(http, height, buffer, end) : Query(client, height, end);
                await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (read.Exception?.InnerException is LimitExceededException) Count(() => Refused++);
                else if (!read.IsCompletedSuccessfully && !end.IsCancellationRequested) Count(() => Broken++);
            }
        }
    }

    /// <summary>Forgets the counts so far.</summary>
    public void Restart() => Count(() => (_start, Answers, Bytes, Refused) = (Stopwatch.GetTimestamp(), 0, 0, 0));

    public void Stop() => Count(() => (Seconds, _isStopped) = (Stopwatch.GetElapsedTime(_start).TotalSeconds, true));

    private string RouteOf(int height) => kind switch
    {
        ReadKind.Blocks => $"blocks/{height}?limit=1000",
        ReadKind.History => $"addresses/{chain.Shop}/history?limit=1000&before={height + 2}:0",
        ReadKind.Unspent => $"addresses/{chain.Shop}/unspent?limit=1000",
        ReadKind.Export => "blocks/raw",
        ReadKind.Statement => $"addresses/{chain.Shop}/statement.csv",
        ReadKind.Table => "payments.csv",
        ReadKind.Funds => $"addresses/{chain.Account}/available",
        ReadKind.FundsOfManyOutputs => $"addresses/{chain.Shop}/available",
        _ => $"addresses/{chain.Shop}/payments?after=0",
    };

    private async Task Query(IBloomClient client, int height, CancellationToken end)
    {
        var block = await client.Chain.GetBlockAt(height, end);
        Count(() => (Answers, Bytes) = (Answers + 1, Bytes + block!.Bytes.Length));
    }

    private async Task Get(HttpClient http, int height, byte[] buffer, CancellationToken end)
    {
        var start = Stopwatch.GetTimestamp();
        using var answer = await http.GetAsync(node.Api(RouteOf(height)), HttpCompletionOption.ResponseHeadersRead, end);
        if (answer is { StatusCode: HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests, Headers.RetryAfter: not null })
        {
            await answer.Content.LoadIntoBufferAsync(end);
            Refusals.Add(start, Stopwatch.GetTimestamp());
            Count(() => Refused++);
            if (manner == ReadManner.Patient) await Task.Delay(answer.Headers.RetryAfter.Delta!.Value, TimeProvider.System, end);
            return;
        }

        await using var body = await answer.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(end);
        var left = kind == ReadKind.Replay ? ReplayBytes : int.MaxValue;
        while (left > 0 && await body.ReadAsync(buffer, end) is > 0 and var read)
        {
            left -= read;
            Count(() => Bytes += read);
        }

        Count(() => Answers++);
    }

    private void Count(Action change)
    {
        using var locked = _lock.EnterScope();
        if (!_isStopped) change();
    }
}
