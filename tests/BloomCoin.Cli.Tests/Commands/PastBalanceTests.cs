using System.Net;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Proxies;
using BloomCoin.Client;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Bob has got two coins in the blocks 1 and 2 by the end of March 2026, and gets two more later.</summary>
public sealed class PastBalanceTests(StatementTests.Books books) : IClassFixture<StatementTests.Books>
{
    private static readonly string[] Command = ["balance", $"{TestBlocks.Bob}", "--at"];
    private static readonly DateOnly March = new(2026, 3, 31);

    [Theory]
    [InlineData("2026-03-31", 0, "2026-03-31T23:59:59Z block 2 time 2025-12-31T23:40:00Z total 2.00000000 BLOOM")]
    [InlineData("2025-12-31T23:59+01:00", 0, "2025-12-31T22:59:59Z block 1 time 2025-12-31T22:59:59Z total 1.00000000 BLOOM")]
    [InlineData("1999-12-31", 0, "1999-12-31T23:59:59Z total 0.00000000 BLOOM")]
    [InlineData("2029-01-01", 1, "is not final"), InlineData("March", 2, "at must be a day"), InlineData("2026-03-31&at=", 2, "must be")]
    public async Task The_command_names_the_moment_and_the_block_or_says_why_not(string at, int code, string text)
    {
        using var proxy = new ScriptedProxy((_, uri, end) => books.Http.GetAsync(uri.PathAndQuery, end));
        var result = await proxy.Run([.. Command, at]);
        Assert.Equal(code, result.Code);
        var words = $"{result.Output}{result.Error}".Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        Assert.Contains(text, string.Join(' ', words), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_lacks_blocks_at_any_step_of_the_search_gives_the_right_balance_or_none()
    {
        var refusals = 0;
        foreach (var (step, kept) in from step in Enumerable.Range(0, 6) from kept in Enumerable.Range(0, 6) select (step, kept))
        {
            var calls = 0;
            books.Node.CountListable = () => calls++ == step ? kept : int.MaxValue;
            try
            {
                var balance = await books.Node.GetBalanceAt(TestBlocks.Bob, March);
                Assert.Equal((2 * Constants.UnitsPerBloom, 2), (balance.Total, balance.Block?.Height));
            }
            catch (NodeException)
            {
                refusals++;
            }
        }

        books.Node.CountListable = () => int.MaxValue;
        Assert.InRange(refusals, 1, 35);
    }

    [Fact]
    public async Task A_row_that_still_lacks_its_balance_gives_no_answer()
    {
        books.Node.History[TestBlocks.Alice] = [books.Node.History[TestBlocks.Bob][^1] with { Balance = null }];
        using var answer = await books.Http.GetAsync($"api/v1/addresses/{TestBlocks.Alice}/balance?at=2026-03-31");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
    }

    [Fact]
    public async Task The_library_refuses_the_answers_of_a_cache_that_ignores_the_query()
    {
        using var api = new NodeApi(books.Http.BaseAddress!, token: null, TimeProvider.System, new FirstQueryOnly());
        await api.GetBalanceAt(TestBlocks.Bob, March);
        await Assert.ThrowsAsync<NodeException>(() => api.GetBalanceAt(TestBlocks.Bob, March.AddMonths(1)));
        var first = await api.ReadHistory(TestBlocks.Bob, count: 1);
        await Assert.ThrowsAsync<NodeException>(() => api.ReadHistory(TestBlocks.Bob, first.Next, count: 1));
    }

    private sealed class FirstQueryOnly() : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        private readonly Dictionary<string, Uri> _first = new(StringComparer.Ordinal);

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            _first.TryAdd(request.RequestUri!.AbsolutePath, request.RequestUri);
            request.RequestUri = _first[request.RequestUri.AbsolutePath];
            return base.SendAsync(request, cancellationToken);
        }
    }
}
