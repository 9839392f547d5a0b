using BloomCoin.Testing.Processes;

namespace BloomCoin.Testing;

/// <summary>The versions in tests/releases.txt, which tests/build-release builds from the git history once on each machine.</summary>
public static class ReleasedBuild
{
    /// <summary>The version and the commit of each release.</summary>
    private static readonly string[][] Releases =
    [
        .. File.ReadLines(RepositoryFile.Path("tests", "releases.txt"))
            .Where(line => line is [>= '0' and <= '9', ..]).Select(line => line.Split(' ')),
    ];

    /// <summary>The released versions, oldest first.</summary>
    public static IReadOnlyList<string> Versions { get; } = [.. Releases.Select(release => release[0])];

    public static string Last => Versions[^1];

    public static string LastCommit => Releases[^1][1];

    /// <summary>Returns a released version and all later ones.</summary>
    public static IEnumerable<string> Since(string first) => Versions.Contains(first)
        ? Versions.SkipWhile(version => version != first)
        : throw new ArgumentException($"{first} is not in tests/releases.txt", nameof(first));

    /// <summary>Returns the node of a version, for <see cref="ChildProcess.Start"/>.</summary>
    public static Task<string> ProgramOf(string version) => PathOf(version, "Node/BloomCoin.Node");

    /// <summary>Returns a path in the folder of a version. tests/build-release says what is there.</summary>
    public static async Task<string> PathOf(string version, string path)
    {
        await using var build =
            ChildProcess.StartCommand("build-release", ["bash", RepositoryFile.Path("tests", "build-release"), version]);
        return await build.Exit(within: TimeSpan.FromMinutes(10)) == 0
            ? Path.Combine(build.Output.Single(), path)
            : throw new InvalidOperationException(build.Everything);
    }
}
