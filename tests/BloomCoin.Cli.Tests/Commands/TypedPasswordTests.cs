using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Commands;

[NeedsLinux("script"), Trait("Needs", "Time")]
public sealed class TypedPasswordTests
{
    [Fact]
    public async Task A_password_is_read_from_the_terminal_although_the_output_is_redirected()
    {
        var node = new FakeNode(LinkedBlocks.Build(1));
        using var app = new TestApp(node);
        var (code, lines) = await BloomShell.Run(node, app.PathOf(""), """
            export -f bloom; printf ' gr[e]en\r gr[e]en\r' |
                SHELL="$BASH" GITHUB_ACTIONS=true script -qec 'bloom keygen my.key --password >out' /dev/null
            """);

        Assert.True(code == 0, lines);
        using var key = KeyFile.Read(app.PathOf("my.key"), () => " gr[e]en").Key;
        Assert.NotNull(key);
        Assert.StartsWith("address", await File.ReadAllTextAsync(app.PathOf("out")), StringComparison.Ordinal);
    }
}
