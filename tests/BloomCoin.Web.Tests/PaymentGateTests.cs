using System.Net;
using System.Net.Sockets;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Testing;
using BloomCoin.Web.Api;
using BloomCoin.Web.Limits;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>More submissions than the node can have in progress. Its mempool answers only when the test says so.</summary>
public sealed class PaymentGateTests : ITransactionsClient, IAsyncLifetime
{
    private const string Token = "the token of these tests";

    private readonly TaskCompletionSource<SubmitReport> _report = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HttpClient _http = new() { DefaultRequestHeaders = { Authorization = new("Bearer", Token) } };
    private NodeServer _node = null!;
    private int _submitted;

    public async ValueTask InitializeAsync()
    {
        var node = SilentNode.Make();
        node.Transactions = this;
        _node = await NodeServer.Start(node.Client, Token);
    }

    public ValueTask DisposeAsync()
    {
        Answer();
        _http.Dispose();
        _node.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Further_batches_are_refused_with_a_pause_and_a_single_payment_passes_them()
    {
        var admitted = await FillPlaces(isBatch: true, CancellationToken.None);
        await AssertRefused(isBatch: true);
        Assert.InRange(_node.Log.Count(), 1, 4);   // one for each minute

        var single = Post(isBatch: false, CancellationToken.None);
        await Eventually.True("the payment has reached the mempool", () => _submitted == PaymentGate.BatchPlaces + 1);
        Answer();
        Assert.All(await Task.WhenAll([single, .. admitted]), answer => Assert.Equal(HttpStatusCode.OK, answer.StatusCode));
    }

    [Fact]
    public async Task A_caller_that_leaves_frees_its_place_only_when_its_work_has_ended()
    {
        using var leave = new CancellationTokenSource();
        var left = await FillPlaces(isBatch: false, leave.Token);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(left));
        await AssertRefused(isBatch: false);

        Answer();
        using var answer = await Post(isBatch: false, CancellationToken.None);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task Fewer_new_orders_begin_while_a_single_payment_waits_for_a_place()
    {
        var line = _node.Services.GetRequiredService<ReadLimiter>().Funds;
        List<Task> posts = [.. await FillPlaces(isBatch: false, CancellationToken.None), Post(isBatch: false, CancellationToken.None)];
        await Eventually.True("the payment waits", async () => await CountPassing() == FundsLine.PlacesBehindPayments / 2);
        Answer();
        await Task.WhenAll(posts);
        Assert.Equal(FundsLine.PlacesPerCaller, await CountPassing());

        async Task<int> CountPassing()
        {
            using var leave = new CancellationTokenSource();
            var lookUps = Enumerable.Range(0, FundsLine.Places).Select(_ => line.Enter("service", leave.Token).AsTask()).ToList();
            await leave.CancelAsync();
            var passed = lookUps.FindAll(one => one.IsCompletedSuccessfully);
            foreach (var place in await Task.WhenAll(passed)) place!.Dispose();
            return passed.Count;
        }
    }

    [Fact]
    public async Task Long_batches_for_which_there_is_no_room_to_wait_are_refused_only_after_the_pause_too()
    {
        const int PlacesOfLongBatch = 16, Count = (PaymentGate.MaxWaiting / PlacesOfLongBatch) + 10;
        await FillPlaces(isBatch: true, CancellationToken.None);
        var time = (FakeTimeProvider)_node.Services.GetRequiredService<TimeProvider>();
        var start = time.GetTimestamp();
        var answered = Task.WhenAll(Enumerable.Range(0, Count).Select(async _ =>
        {
            using var answer = await Post(isBatch: true, CancellationToken.None, padding: 70_000);
            return (answer.StatusCode, IsLate: time.GetElapsedTime(start) >= PaymentGate.RefusalDelay);
        }));
        await Eventually.True("the requests are answered", () =>
        {
            time.Advance(PaymentGate.LongestWait / 10);
            return answered.IsCompleted;
        });
        Assert.All(await answered, answer => Assert.Equal((HttpStatusCode.ServiceUnavailable, true), answer));
    }

    [Fact]
    public async Task Senders_whose_bodies_never_arrive_hold_no_place()
    {
        var slow = Enumerable.Range(0, PaymentGate.SinglePlaces).Select(_ => new TcpClient()).ToList();
        try
        {
            foreach (var sender in slow)
            {
                await sender.ConnectAsync(IPAddress.Loopback, new Uri(_node.Address).Port);
                await sender.Client.SendAsync(Encoding.ASCII.GetBytes("POST /api/v1/transactions HTTP/1.1\r\nHost: localhost\r\n"
                    + "Content-Type: application/json\r\nContent-Length: 12\r\nExpect: 100-continue\r\n\r\n"));
                await sender.Client.ReceiveAsync(new byte[100]);   // the node has begun to read the body
            }

            Answer();
            using var answer = await Post(isBatch: false, CancellationToken.None);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }
        finally
        {
            slow.ForEach(sender => sender.Dispose());
        }
    }

    Task<SubmitReport> ITransactionsClient.Submit(TransactionBatch transactions, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _submitted);
        return _report.Task.WaitAsync(cancellation);
    }

    private static int PlacesOf(bool isBatch) => isBatch ? PaymentGate.BatchPlaces : PaymentGate.SinglePlaces;

    private void Answer() => _report.TrySetResult(new SubmitReport([new(default(Hash256), SubmitOutcome.Accepted, 0, "")]));

    private async Task<List<Task<HttpResponseMessage>>> FillPlaces(bool isBatch, CancellationToken cancellation)
    {
        var requests = Enumerable.Range(0, PlacesOf(isBatch)).Select(_ => Post(isBatch, cancellation)).ToList();
        await Eventually.True("all places are taken", () => _submitted == requests.Count);
        return requests;
    }

    private async Task AssertRefused(bool isBatch)
    {
        var answers = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Post(isBatch, CancellationToken.None)));
        await Eventually.True("the requests are answered", () =>
        {
            ((FakeTimeProvider)_node.Services.GetRequiredService<TimeProvider>()).Advance(PaymentGate.LongestWait / 3);
            Assert.Equal(PlacesOf(isBatch), _submitted);
            return answers.IsCompleted;
        });
        Assert.All(await answers, answer =>
            Assert.Equal((HttpStatusCode.ServiceUnavailable, "2"), (answer.StatusCode, $"{answer.Headers.RetryAfter}")));
    }

    private async Task<HttpResponseMessage> Post(bool isBatch, CancellationToken cancellation, int padding = 0)
    {
        var json = isBatch ? """{"hex":["00"]}""" : """{"hex":"00"}""";
        using var body = new StringContent(json.PadRight(padding), Encoding.UTF8, "application/json");
        return await _http.PostAsync(new Uri($"{_node.Address}/api/v1/transactions{(isBatch ? "/batch" : "")}"), body, cancellation);
    }
}
