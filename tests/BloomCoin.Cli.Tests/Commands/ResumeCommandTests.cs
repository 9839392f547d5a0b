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
}
