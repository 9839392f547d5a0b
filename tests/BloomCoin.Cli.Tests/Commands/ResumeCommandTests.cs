using BloomCoin.Abstractions;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class ResumeCommandTests
{
    [Theory]
    [InlineData("y\n", 0)]
    [InlineData("n\n", 1)]
    [InlineData("", 1)]
    [InlineData("", 0, "--yes")]
    public async Task The_risk_is_named_and_only_a_yes_resumes_the_sealer(string answer, int code, params string[] options)
    {
        var node = new FakeNode(LinkedBlocks.Build(1)) { IsSealerWaiting = true };
        using var app = new TestApp(node) { Input = new StringReader(answer) };

        Assert.Equal(code, await app.Run(["resume", .. options]));
        Assert.Contains("payments that were final can be undone", app.Error, StringComparison.Ordinal);
        Assert.Equal(code != 0, node.IsSealerWaiting);
    }

    [Theory, InlineData("resume"), InlineData("lost", "shop:8333")]
    public async Task The_question_comes_after_the_hold_and_after_what_has_changed_in_it(params string[] command)
    {
        var (node, answers) = (new FakeNode(LinkedBlocks.Build(3)) { IsSealerWaiting = true }, 0);
        node.KnownNodes = () =>
        {
            var isTooEarly = ++answers < 4;
            if (!isTooEarly) node.Rewind(2);
            return new([new KnownNodeEntry("shop:8333", !isTooEarly) { IsAwaited = isTooEarly }], false) { IsTooEarly = isTooEarly };
        };
        using var app = new TestApp(node) { Input = new StringReader("n\n") };

        Assert.Equal(1, await app.RunInTime(command));
        Assert.Matches(@"(?s)^Waiting .* tip has gone from \d to 1\. The sealer no longer waits for 1 of 1 .*\[y/N\]", app.Error);
    }
}
