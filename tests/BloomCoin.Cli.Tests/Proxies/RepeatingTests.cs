using System.Net;
using BloomCoin.Chain;
using static BloomCoin.Cli.Tests.Proxies.ScriptedProxy;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>Which answers bloom repeats, and what it says when the last attempt fails too.</summary>
public sealed class RepeatingTests
{
    private const string Accepted = """{"txid": "ab", "was_held": false}""";

    private const string AllAccepted =
        """{"transactions": [{"txid": "ab", "outcome": "Accepted"}, {"txid": "cd", "outcome": "Accepted"}]}""";

    private static readonly string Hex = Convert.ToHexString(TestBlocks.Spend(TestBlocks.Somewhere(1), 5, TestBlocks.Bob).Bytes.Span);

    [Theory, InlineData(429), InlineData(503)]
    public async Task Without_Retry_After_the_pauses_grow_differ_and_end_after_a_minute(int status)
    {
        using var proxy = new ScriptedProxy(_ => new((HttpStatusCode)status));
        proxy.Pauses.Shortest = TimeSpan.Zero;
        Assert.Equal(2, (await proxy.Run("tip")).Code);
        var pauses = proxy.Pauses.Pauses.Select(pause => pause.TotalSeconds).ToList();
        Assert.All(pauses.Index(), pause => Assert.InRange(pause.Item / Math.Min(5, 0.25 * Math.Pow(2, pause.Index)), 0.5, 1));
        Assert.InRange(pauses.Sum(), 55, 65);
        Assert.NotEqual(1, pauses.Skip(5).Distinct().Count());
    }

    [Theory, InlineData(429), InlineData(502), InlineData(503)]
    public async Task A_submission_that_a_proxy_turns_away_is_repeated(int status)
    {
        using var proxy = new ScriptedProxy(number => number < 3 ? new((HttpStatusCode)status) : Ok(Accepted));
        Assert.Equal((0, 3), ((await proxy.Run("send", Hex)).Code, proxy.Requests.Count));
    }

    [Fact]
    public async Task A_busy_node_is_known_by_its_header()
    {
        using var proxy = new ScriptedProxy(
            number => number == 3 ? Ok(AllAccepted) : WithCause(Problem(503, "any words", 2), RefusalCause.Busy));
        Assert.Equal((0, 3), ((await proxy.Run("send", Hex, Hex)).Code, proxy.Requests.Count));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_missing_input_is_asked_again_and_refused_after_a_minute(bool isBatch)
    {
        string[] command = isBatch ? ["send", Hex, Hex] : ["send", Hex];
        using var late = new ScriptedProxy(
            number => number < 3 ? Rejection(isBatch, isMissing: true) : Ok(isBatch ? AllAccepted : Accepted));
        Assert.Equal((0, 3), ((await late.Run(command)).Code, late.Requests.Count));

        using var never = new ScriptedProxy(_ => Rejection(isBatch, isMissing: true));
        never.Pauses.Shortest = TimeSpan.Zero;
        Assert.Equal(1, (await never.Run(command)).Code);
        Assert.InRange(never.Pauses.Pauses.Sum(pause => pause.TotalSeconds), 50, 60);

        using var invalid = new ScriptedProxy(_ => Rejection(isBatch, isMissing: false));
        Assert.Equal((1, 1), ((await invalid.Run(command)).Code, invalid.Requests.Count));
    }

    [Theory, InlineData(429, false), InlineData(502, false), InlineData(503, false), InlineData(429, true), InlineData(503, true)]
    public async Task After_an_attempt_that_may_have_reached_the_node_a_rejection_is_not_the_result(int status, bool isBatch)
    {
        using var proxy = new ScriptedProxy(number => number == 1 ? new((HttpStatusCode)status) : Rejection(isBatch, isMissing: false));
        var (code, output, error) = await proxy.Run(isBatch ? ["send", "--json", Hex, Hex] : ["send", "--json", Hex]);
        var isCertain = status == 429;
        Assert.Equal((isCertain ? 1 : 2, isCertain), (code, output.Contains("\"rejected\"", StringComparison.Ordinal)));
        Assert.Equal(!isCertain, error.Contains("may have reached", StringComparison.Ordinal));
    }

    private static HttpResponseMessage Rejection(bool isBatch, bool isMissing)
    {
        var item = $$"""{"txid": "ab", "outcome": "Invalid", "detail": "no"{{(isMissing ? ", \"cause\": \"missing_input\"" : "")}}}""";
        if (isBatch) return Ok($$"""{"transactions": [{{item}}]}""");
        var answer = Ok(item, "application/problem+json");
        answer.StatusCode = HttpStatusCode.UnprocessableEntity;
        return isMissing ? WithCause(answer, RefusalCause.MissingInput) : answer;
    }
}
