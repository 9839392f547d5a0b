using BloomCoin.Testing.Processes;

namespace BloomCoin.Testing;

/// <summary>The versions in tests/releases.txt. tests/build-release builds the last one from the git history, once on a machine.</summary>
public static class ReleasedBuild
{
    /// <summary>The version and the commit of each release.</summary>
    private static readonly string[][] Releases =
    [
        .. File.ReadLines(RepositoryFile.Path("tests", "releases.txt"))
            .Where(line => line is [>= '0' and <= '9', ..]).Select(line => line.Split(' ')),
    ];

    private static readonly Lazy<Task<string>> Folder = new(Build);

    /// <summary>The released versions, oldest first.</summary>
    public static IReadOnlyList<string> Versions { get; } = [.. Releases.Select(release => release[0])];

    public static string Last => Versions[^1];

    public static string LastCommit => Releases[^1][1];

    /// <summary>Returns a path in the folder of the last release. tests/build-release says what is there.</summary>
    public static async Task<string> PathOf(string path) => Path.Combine(await Folder.Value, path);

    private static async Task<string> Build()
    {
        await using var build = ChildProcess.StartCommand("build-release", ["bash", RepositoryFile.Path("tests", "build-release")]);
        return await build.Exit(within: TimeSpan.FromMinutes(10)) == 0
            ? build.Output.Single()
            : throw new InvalidOperationException(build.Everything);
    }
}
