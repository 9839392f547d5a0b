using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>The start of a node that must fail with an error message. Its other settings are valid.</summary>
internal static class FailingStart
{
    /// <summary>Starts a node inside the test process.</summary>
    /// <returns>The lines that a process would print.</returns>
    public static async Task<IReadOnlyCollection<string>> Run(params string[] arguments)
    {
        using var store = NodeStore.Sqlite();
        return (await Assert.ThrowsAsync<StartupException>(async () =>
        {
            await using var node = await NodeHost.Start(Complete(store, arguments));
        })).Lines;
    }

    /// <summary>Starts a node as a process, which must print nothing else and exit with code 2.</summary>
    /// <returns>The lines on standard error.</returns>
    public static async Task<IReadOnlyCollection<string>> RunProcess(params string[] arguments)
    {
        using var store = NodeStore.Sqlite();
        await using var node = ChildProcess.Start("BloomCoin.Node", Complete(store, arguments));
        var code = await node.Exit();
        Assert.True(code == 2, $"the exit code is {code}{Environment.NewLine}{node.Everything}");
        Assert.Empty(node.Output);
        Assert.DoesNotContain(node.Errors, line =>
            line.TrimStart().StartsWith("at ", StringComparison.Ordinal) || line.Contains("Exception", StringComparison.Ordinal));
        return node.Errors;
    }

    private static string[] Complete(NodeStore store, string[] arguments)
    {
        IEnumerable<string> usual = [.. store.Arguments, .. NodePorts.Free().Arguments];
        return [.. usual.Where(usual => !arguments.Any(argument => argument.StartsWith(KeyOf(usual), StringComparison.Ordinal))), .. arguments];
    }

    private static string KeyOf(string argument) => argument[..(argument.IndexOf('=', StringComparison.Ordinal) + 1)];
}
