namespace BloomCoin.Cli.LocalNetwork;

/// <summary>Finds the node's program on this machine.</summary>
internal static class NodeProgram
{
    /// <summary>The environment variable that names the program: an executable, or the DLL of a build.</summary>
    public const string Variable = "BLOOM_PROGRAM";

    /// <summary>Returns the command that starts a node; null if there is no program.</summary>
    /// <param name="variable">Returns an environment variable.</param>
    public static string[]? Find(Func<string, string?> variable)
    {
        if (variable(Variable) is { Length: > 0 } named)
            return named.EndsWith(".dll", StringComparison.OrdinalIgnoreCase) ? ["dotnet", named] : [named];

        // The package and the image have both programs in one folder. A .NET tool is on the PATH.
        var extension = OperatingSystem.IsWindows() ? ".exe" : "";
        var onPath = (variable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, $"bloomcoin{extension}"));
        var beside = Path.Combine(AppContext.BaseDirectory, $"BloomCoin.Node{extension}");
        return onPath.Prepend(beside).FirstOrDefault(File.Exists) is { } found ? [found] : FindInClone();
    }

    /// <summary>Finds the node's build if bloom runs from its own build in a clone, such as src/BloomCoin.Cli/bin/Debug/net10.0.</summary>
    private static string[]? FindInClone()
    {
        if (new DirectoryInfo(AppContext.BaseDirectory).Parent?.Parent?.Parent is not { Name: "BloomCoin.Cli" } project) return null;
        var output = Path.GetRelativePath(project.FullName, AppContext.BaseDirectory);
        var node = Path.Combine(project.Parent!.FullName, "BloomCoin.Node", output, "BloomCoin.Node.dll");
        return File.Exists(node) ? ["dotnet", node] : null;
    }
}
