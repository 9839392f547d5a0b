using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>Runs the parts of the checks with stand-ins for the programs that they call.</summary>
[NeedsLinux("the scripts of the checks"), UnsupportedOSPlatform("windows")]
public sealed partial class CheckPartsTests : IDisposable
{
    private static readonly string[] Parts = ["core", "nodes", "shipping", "sweeps"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-parts-");

    [Fact]
    public async Task Each_test_belongs_to_exactly_one_part()
    {
        // Prints each start of the test runner as one line, with the projects of its solution filter. Root may make namespaces.
        WriteScript("dotnet", """
            [ "$1" = test ] || exit 0
            for argument; do case "$argument" in *.slnf) projects="$(cat "$argument")" ;; esac; done
            printf 'runner %s %s\nTest run summary:\n  succeeded: 1\n' "$projects" "$*"
            """);
        WriteScript("id", "echo 0");
        WriteScript("unshare", "");
        var runs = new List<(string Part, string Line)>();
        foreach (var part in Parts)
        {
            var (code, lines) = await Run(Path.Combine(Repository.Root.FullName, "dev"), "test", "--part", part);
            Assert.Equal(0, code);
            runs.AddRange(lines.Where(line => line.StartsWith("runner ", StringComparison.Ordinal)).Select(line => (part, line)));
        }

        foreach (var project in Repository.Root.GetDirectories("tests").Single().GetDirectories("*.Tests"))
        {
            var traits = Repository.SourcesIn(project).SelectMany(file => Trait().Matches(File.ReadAllText(file.FullName)))
                .ToLookup(match => match.Groups["assembly"].Success, match => $"{match.Groups["name"]}={match.Groups["value"]}");
            var own = runs.FindAll(run => run.Line.Contains($"tests/{project.Name}", StringComparison.Ordinal));
            var kinds = Subsets([.. traits[false].Distinct()]).Select(some => some.Concat(traits[true]).ToList()).ToList();

            Assert.All(kinds, kind =>
            {
                var part = Assert.Single(own, run => Chooses(run.Line, kind)).Part;
                if (kind.Contains("Part=Sweeps")) Assert.Equal("sweeps", part);
                else if (kind.Contains("Needs=Releases")) Assert.Equal("shipping", part);
            });
            Assert.All(own, run => Assert.Contains(kinds, kind => Chooses(run.Line, kind)));   // the runner fails without any test
        }
    }

    [Theory]
    [InlineData("[ $1 != lint ]", "25 passed, 1 failed")]
    [InlineData("[ $1 != simulate ]", "25 passed, 3 failed")]
    [InlineData("[ $1 != prove ] || { echo '5 passed, 0 failed'; kill -9 $PPID; }", "30 passed, 1 failed")]   // leaves no exit code
    [InlineData("[ \"$3\" != core ] || { echo '5 passed, 2 failed, 3 skipped'; exit 2; }", "30 passed, 2 failed, 3 skipped")]
    [InlineData("[ \"$3\" != nodes ] || { echo '5 passed, 0 failed'; exit 1; }", "30 passed, 1 failed")]
    public async Task A_step_that_fails_is_counted_and_stops_no_other(string dev, string totals)
    {
        var (code, lines) = await RunChecks(dev);
        Assert.Equal((1, totals), (code, lines[^1]));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static IEnumerable<IEnumerable<string>> Subsets(string[] traits) =>
        Enumerable.Range(0, 1 << traits.Length).Select(bits => traits.Where((_, place) => ((bits >> place) & 1) == 1));

    /// <summary>Returns whether the filters in a command of the runner choose a test with some traits.</summary>
    private static bool Chooses(string command, List<string> traits)
    {
        var wanted = ValuesOf("--filter-trait");
        return (wanted is [] || wanted.Exists(traits.Contains)) && !ValuesOf("--filter-not-trait").Exists(traits.Contains);

        List<string> ValuesOf(string option) =>
            [.. command.Split(' ').SkipWhile(word => word != option).Skip(1).TakeWhile(word => !word.StartsWith('-'))];
    }

    /// <summary>Runs a copy of .ci/run beside a kit with 25 checks, and with a script in the place of ./dev.</summary>
    private Task<(int Code, string[] Lines)> RunChecks(string dev)
    {
        WriteScript("clone/dev", dev);
        WriteScript("shared/released/check.py", "");
        WriteScript("python3", "echo '25 passed, 0 failed'");
        var script = Path.Combine(_folder.CreateSubdirectory("clone/.ci").FullName, "run");
        File.Copy(Path.Combine(Repository.Root.FullName, ".ci/run"), script, overwrite: true);
        return Run(script);
    }

    private void WriteScript(string name, string text)
    {
        var path = Path.Combine(_folder.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, $"#!/bin/sh\n{text}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    private async Task<(int Code, string[] Lines)> Run(string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("bash", [script, .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{_folder.FullName}:{start.Environment["PATH"]}";
        start.Environment["BLOOM_TEST_RESULTS"] = Path.Combine(_folder.FullName, "results");
        using var process = Process.Start(start)!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(string.Concat(texts));
        return (process.ExitCode, texts[0].Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [GeneratedRegex("""(?<assembly>assembly: )?Trait\("(?<name>\w+)", "(?<value>\w+)"\)""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Trait();
}
