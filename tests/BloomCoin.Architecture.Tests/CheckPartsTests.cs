using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>Runs the parts of the checks with stand-ins for the programs that they call.</summary>
[NeedsLinux("the scripts of the checks"), UnsupportedOSPlatform("windows")]
public sealed partial class CheckPartsTests : IDisposable
{
    private static readonly string[] Parts = ["core", "nodes", "shipping"];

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
                if (kind.Contains("Needs=Releases")) Assert.Equal("shipping", part);
            });
            Assert.All(own, run => Assert.Contains(kinds, kind => Chooses(run.Line, kind)));   // the runner fails without any test
        }
    }

    [Fact]
    public async Task A_failed_run_keeps_its_report_and_the_logs_of_the_failed_tests()
    {
        WriteScript("dotnet", """
            [ "$1" = test ] || exit 0
            cd "$BLOOM_TEST_REPORTS" || exit 1
            printf '<test name="Good" result="Pass"><output>a sound node</output></test>' >report.xml
            printf '<test name="Bad" result="Fail"><traits><trait name="Needs" /></traits>' >>report.xml
            printf '<output>--- node\n1 &lt; 2</output></test>' >>report.xml
            printf 'Test run summary:\n  failed: 1\n  succeeded: 1\n'
            exit 2
            """);
        var (code, lines) = await Run(Path.Combine(Repository.Root.FullName, "dev"), "test");

        Assert.Equal((2, "1 passed, 1 failed"), (code, lines[^1]));
        var kept = Assert.Single(_folder.GetFiles("report.xml", SearchOption.AllDirectories)).DirectoryName!;
        Assert.Equal(["=== Bad", "--- node", "1 < 2"], await File.ReadAllLinesAsync(Path.Combine(kept, "failed.log")));
    }

    [Fact]
    public void The_workflow_runs_every_part() => Assert.Contains(
        $"part: [{string.Join(", ", Parts)}]", File.ReadAllText(Path.Combine(Repository.Root.FullName, ".github/workflows/ci.yml")));

    [Theory]
    [InlineData(
        "", "format --check|test --part core|simulate|simulate|simulate|test --part nodes|kit|lint --scripts|prove", "70 passed, 0 failed")]
    [InlineData("nodes", "test --part nodes|kit", "40 passed, 0 failed")]
    [InlineData("shipping", "test --part shipping|kit", "40 passed, 0 failed")]
    public async Task A_run_has_the_steps_of_its_parts_and_the_kit(string part, string steps, string totals)
    {
        var (code, lines) = await RunChecks("case $1 in test | prove) echo '15 passed, 0 failed' ;; esac", part);

        Assert.Equal((0, totals), (code, lines[^1]));
        Assert.Equal(steps.Split('|'), TextsAfter("ran ", lines).Select(step => step.Split(" --no-build")[0]));
        Assert.Equal(
            steps.Split('|').Length, lines.Count(line => line.StartsWith("ci: ", StringComparison.Ordinal) && line.Contains(" s  ")));
    }

    [Fact]
    public async Task The_simulations_have_the_seed_of_the_commit_and_the_run_prints_their_commands()
    {
        _folder.CreateSubdirectory("clone/.git");
        WriteScript("git", "echo 00000ffabcdef");
        var (_, lines) = await RunChecks("", "core");

        Assert.Equal("255", SeedOf(lines));
        Assert.Equal(TextsAfter("ran simulate --no-build ", lines), TextsAfter("./dev simulate ", lines).Distinct());
    }

    [Fact]
    public async Task Without_git_history_the_seed_changes_only_with_the_sources()
    {
        WriteScript("clone/src/One.cs", "");
        var first = SeedOf((await RunChecks("", "core")).Lines);
        WriteScript("clone/src/obj/Generated.cs", "");
        Assert.Equal(first, SeedOf((await RunChecks("", "core")).Lines));
        WriteScript("clone/src/Two.cs", "");
        Assert.NotEqual(first, SeedOf((await RunChecks("", "core")).Lines));
    }

    [Theory]
    [InlineData("[ $1 != lint ]", "25 passed, 1 failed")]
    [InlineData("[ $1 != simulate ]", "25 passed, 3 failed")]
    [InlineData("[ $1 != prove ] || { echo '5 passed, 0 failed'; kill -9 $PPID; }", "30 passed, 1 failed")]   // leaves no exit code
    [InlineData("[ \"$3\" != core ] || { echo '5 passed, 2 failed, 3 skipped'; exit 2; }", "30 passed, 2 failed, 3 skipped")]
    [InlineData("[ \"$3\" != nodes ] || { echo '5 passed, 0 failed'; exit 1; }", "30 passed, 1 failed")]
    public async Task A_step_that_fails_is_counted_and_stops_no_other(string dev, string totals)
    {
        var (code, lines) = await RunChecks(dev, "");
        Assert.Equal((1, totals), (code, lines[^1]));
    }

    [Fact]
    public async Task The_end_of_the_log_names_the_failed_test_of_an_early_step()
    {
        var (_, lines) = await RunChecks("seq 1000; [ \"$3\" != core ] || { echo 'Bad: 1 is not 2'; exit 2; }", "");

        Assert.Contains("Bad: 1 is not 2", lines[^20..]);
        Assert.Equal(["./dev test --part core:"], TextsAfter("the failed step ", lines[^100..]));
    }

    [Fact]
    public async Task An_unknown_part_runs_nothing()
    {
        var (code, lines) = await RunChecks("", "shiping");
        Assert.Equal((2, 0), (code, lines.Length));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>Returns the rest of each line that contains a text.</summary>
    private static IEnumerable<string> TextsAfter(string text, string[] lines) => lines.SelectMany(line => line.Split(text, 2).Skip(1));

    private static string SeedOf(string[] lines) => Assert.Single(TextsAfter("--seed ", lines).Distinct());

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
    private Task<(int Code, string[] Lines)> RunChecks(string dev, string part)
    {
        WriteScript("clone/dev", $"echo \"ran $*\"\n{dev}");
        WriteScript("shared/released/check.py", "");
        WriteScript("python3", "echo 'ran kit'; echo '25 passed, 0 failed'");
        var script = Path.Combine(_folder.CreateSubdirectory("clone/.ci").FullName, "run");
        File.Copy(Path.Combine(Repository.Root.FullName, ".ci/run"), script, overwrite: true);
        return Run(script, part.Split(' ', StringSplitOptions.RemoveEmptyEntries));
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
