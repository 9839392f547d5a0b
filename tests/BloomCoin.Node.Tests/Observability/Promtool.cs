namespace BloomCoin.Node.Tests.Observability;

/// <summary>Prometheus' tool for rules.</summary>
internal static class Promtool
{
    /// <summary>Checks a file of rules, or runs a file of tests, and fails with the tool's report.</summary>
    public static async Task Run(string verb, string file)
    {
        var tool = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "promtool")).FirstOrDefault(File.Exists);
        if (tool is null) Assert.Skip(MissingTool.SkipReason("promtool, of Debian's package prometheus, is not installed"));
        await using var check = ChildProcess.StartCommand("promtool", [tool, verb, "rules", file]);
        Assert.True(await check.Exit() == 0, check.Everything);
    }
}
