using System.Net;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Proxies;
using BloomCoin.Client;
using BloomCoin.Testing;
using CsCheck;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Positions, the followers of the table, and downloads that are cut.</summary>
public sealed partial class PaymentTableTests
{
    private const string LastHeader = "Bloom-Last-Block";

    [Theory]
    [InlineData(2, true, 409), InlineData(5, true, 409), InlineData(9, true, 409), InlineData(2, false, 404), InlineData(9, false, 404)]
    public async Task A_position_of_another_chain_is_refused_for_good_only_by_a_current_node(int height, bool isCurrent, int status)
    {
        AppendRewards(6, final: 4);
        if (!isCurrent) _node.Sync = new(false, null, 6, 6, 0) { Doubt = SyncDoubt.NoContact };
        var asking = _http.GetAsync($"api/v1/payments.csv?after={height}:{Carol}", Cancellation);
        await Eventually.True("the node has waited for the block", TimeSpan.FromMilliseconds(5), () =>
        {
            Clock.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(asking.IsCompleted);
        });
        Assert.Equal(status, (int)(await asking).StatusCode);
        var isProven = (await (await asking).Content.ReadAsStringAsync(Cancellation)).Contains(
            "\"cause\":\"position_gone\"", StringComparison.Ordinal);
        Assert.Equal(isCurrent && height == 2, isProven);
    }

    [Theory, InlineData(0, 17), InlineData(10, 27)]   // the clock counts each pause as 10 s
    public async Task A_follower_repeats_a_refusal_without_proof_until_160_s_have_passed_without_a_success(int success, int requests)
    {
        AppendRewards(2, final: 2);
        using var proxy = Proxy((number, _) => number == success ? null : ScriptedProxy.Problem(409, "this node's chain ends at block 1"));
        using var api = proxy.Connect();
        var refusal = await Assert.ThrowsAsync<NodeException>(() => Follow(api.FollowAllPayments(PositionAt(2))));
        Assert.Equal((HttpStatusCode.Conflict, requests), (refusal.Status, proxy.Requests.Count));
    }

    [Fact]
    public async Task The_command_and_the_follower_end_at_a_position_of_another_chain()
    {
        AppendRewards(4, final: 4);
        Assert.Equal(0, await _app.Run("payments", Path, "--after", $"{PositionAt(2)}"));
        var before = await File.ReadAllTextAsync(Path, Cancellation);
        foreach (var wrong in (string[])[$"2:{Carol}", "2:", ""]) Assert.Equal(2, await _app.Run("payments", Path, "--after", wrong));
        Assert.Contains("this node has another block there", _app.Error, StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllTextAsync(Path, Cancellation));

        using var proxy = Proxy();
        using var api = proxy.Connect();
        var refusal = await Assert.ThrowsAsync<NodeException>(() => Follow(api.FollowAllPayments(new(2, Carol))));
        Assert.Equal(HttpStatusCode.Conflict, refusal.Status);
        await Assert.ThrowsAsync<ChainReorganisedException>(() => Follow(_node.FollowAllPayments(new(2, Carol))));
    }

    [Fact]
    public async Task A_page_ends_after_500_blocks_or_one_mebibyte_and_has_only_final_blocks()
    {
        while (_chain.Count < 620) Append([Transaction.CreateCoinbase(_chain.Count, 0, Bob)]);
        TransactionOutput[] outputs = [.. Enumerable.Repeat(new TransactionOutput(0, Bob), 2500)];
        while (_chain.Count < 640) Append([Reward(outputs)]);
        Assert.InRange((1 << 20) - _chain[501..629].Sum(block => block.Bytes.Length), 1, _chain[629].Bytes.Length);
        _node.Confirm = height => new(height <= 637 ? 1 : 0, 1);

        using var proxy = Proxy();
        using var api = proxy.Connect();
        foreach (var rows in new[] { api.FollowAllPayments(PositionAt(0)), _node.FollowAllPayments(PositionAt(0)) })
            Assert.Equal([PositionAt(500), PositionAt(629), PositionAt(637)], (await Follow(rows, 637)).Select(row => row.Position));
    }

    [Fact]
    public Task Whatever_happens_to_the_answers_a_follower_and_a_download_get_each_row_once() => Gen.ULong.Seeded().SampleAsync(
        async seed =>
        {
            var random = new PCG(1, seed);
            while (_chain.Count < 7) Append([Reward([.. Divide(random, 99), new(1, Bob), .. Reference("INV-2")])]);
            var whole = await _http.GetByteArrayAsync("api/v1/payments.csv", Cancellation);

            using (var proxy = Proxy((number, body) => number > 20 ? null : Spoil(random, body, isBegun: number > 1)))
                Assert.Equal(0, (await proxy.Run("payments", Path)).Code);
            Assert.Equal(whole, await File.ReadAllBytesAsync(Path, Cancellation));

            using var faulty = Proxy((number, body) => number > 10 ? null : Spoil(random, body, isBegun: true));
            using var api = faulty.Connect();
            Assert.Equal(await Read(after: 1), await Follow(api.FollowAllPayments(PositionAt(1))));
            Assert.All(faulty.Requests, request => Assert.Contains($"{_chain[1].Hash}", $"{request.RequestUri}", StringComparison.Ordinal));
        }, iter: 30, threads: 1);

    [Theory, InlineData("grows", 0), InlineData("is replaced", 2), InlineData("stays away", 2)]
    public async Task A_download_continues_only_up_to_the_block_that_was_announced(string chain, int code)
    {
        AppendRewards(4, final: 9);
        var whole = await _http.GetStringAsync("api/v1/payments.csv", Cancellation);
        using var proxy = Proxy((number, body) =>
        {
            if (number > 1) return chain == "stays away" ? ScriptedProxy.Problem(500, "away") : null;
            if (chain == "is replaced") _chain.RemoveAt(4);
            _node.Rewind(_chain.Count);
            while (_chain.Count < 7) Append([Transaction.CreateCoinbase(_chain.Count, 9, Bob)], nonce: 1);
            return Table(new ByteArrayContent(body, 0, body.Length - 150));
        });
        Assert.Equal(code, (await proxy.Run("payments", Path)).Code);
        Assert.Equal(code == 0 ? whole : null, File.Exists(Path) ? await File.ReadAllTextAsync(Path, Cancellation) : null);
    }

    [Fact]
    public async Task A_follower_pauses_after_an_empty_answer_that_has_not_waited_and_returns_no_row_for_it()
    {
        AppendRewards(2, final: 9);
        using var proxy = Proxy((number, _) =>
        {
            if (number == 3) Append([Transaction.CreateCoinbase(3, 7, Bob)]);
            return null;
        });
        using var api = proxy.Connect();
        var rows = await Follow(api.FollowAllPayments(new(2, null)), through: 3);
        Assert.Equal([PositionAt(2), null, PositionAt(3)], rows.Select(row => row.Position));
        Assert.Equal(2, proxy.Pauses.Pauses.Count);
    }

    [Fact]
    public async Task A_proxy_that_drops_the_header_of_the_last_block_is_an_outage_for_a_follower()
    {
        AppendRewards(2, final: 2);
        using var proxy = new ScriptedProxy(async (number, address, end) =>
        {
            var answer = await Forward(address, end);
            if (number < 3) answer.Headers.Remove(LastHeader);
            return answer;
        });
        using var api = proxy.Connect();
        Assert.Equal(await Read(), await Follow(api.FollowAllPayments()));
        Assert.Equal(3, proxy.Requests.Count);
    }

    private static HttpResponseMessage Table(HttpContent body) => new() { Content = body };

    /// <summary>Returns an answer that a proxy has ended at any byte, whose connection is lost, or that is from no current node.</summary>
    private static HttpResponseMessage Spoil(PCG random, byte[] body, bool isBegun)
    {
        var part = body[..(int)random.Next((uint)body.Length - 2)];
        return random.Next(isBegun ? 6u : 2u) switch
        {
            0 => Table(new ByteArrayContent(part)),
            1 => Table(new StreamContent(new BrokenBody(part, _ => throw new IOException("reset")))),
            2 => ScriptedProxy.Problem(404, "the range is not complete at this node"),
            3 => ScriptedProxy.Problem(503, "the node is stopping"),
            4 => throw new HttpRequestException("refused"),
            _ => new(HttpStatusCode.BadGateway) { Content = new StringContent("", Encoding.UTF8) },
        };
    }

    private Transaction Reward(IReadOnlyList<TransactionOutput> outputs) =>
        Transaction.Create([new(new(default, (uint)_chain.Count), default)], outputs);

    private TablePosition PositionAt(int height) => new(height, _chain[height].Hash);

    /// <summary>Returns the rows of a follower up to the end of a block; by default, of the last one.</summary>
    private async Task<List<PaymentRow>> Follow(IAsyncEnumerable<PaymentRow> follower, int? through = null)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit, TimeProvider.System);
        var rows = new List<PaymentRow>();
        await foreach (var row in follower.WithCancellation(limit.Token))
        {
            rows.Add(row);
            if (row.Position?.Height >= (through ?? _chain.Count - 1)) break;
        }

        return rows;
    }

    /// <summary>Returns a proxy that may replace an answer, by the number of its request and by its body. The header stays.</summary>
    private ScriptedProxy Proxy(Func<int, byte[], HttpResponseMessage?>? replace = null) => new(async (number, address, end) =>
    {
        var answer = await Forward(address, end);
        if (replace?.Invoke(number, await answer.Content.ReadAsByteArrayAsync(end)) is not { } other) return answer;
        if (other.IsSuccessStatusCode) other.Headers.Add(LastHeader, answer.Headers.GetValues(LastHeader));
        return other;
    });

    /// <remarks>The clock of the server stands still, so no request may wait.</remarks>
    private Task<HttpResponseMessage> Forward(Uri address, CancellationToken end) =>
        _http.GetAsync(address.PathAndQuery.Replace("&wait=8", "", StringComparison.Ordinal), end);
}
