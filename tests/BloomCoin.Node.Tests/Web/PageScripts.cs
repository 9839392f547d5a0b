namespace BloomCoin.Node.Tests.Web;

/// <summary>Runs the scripts of this folder that test the pages' modules in Node.js.</summary>
internal static class PageScripts
{
    public static async Task Run(ITestOutputHelper output, string file, params string[] arguments)
    {
        var script = RepositoryFile.Path("tests", "BloomCoin.Node.Tests", "Web", file);
        await using var node = ChildProcess.StartCommand(file, ["node", script, .. arguments]);
        var (code, lines) = await node.ExitAndLines();
        output.WriteLine(lines);
        Assert.True(code == 0, lines);
    }
}
