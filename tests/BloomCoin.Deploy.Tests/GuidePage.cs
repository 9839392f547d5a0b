using System.Diagnostics;
using System.Text.RegularExpressions;
using BloomCoin.Testing;

namespace BloomCoin.Deploy.Tests;

/// <summary>A page with the commands that lead to a cluster. Tests run them as they are on the page.</summary>
internal sealed partial class GuidePage(params string[] path)
{
    public static GuidePage Kubernetes { get; } = new("deploy", "kubernetes", "README.md");

    public static GuidePage Azure { get; } = new("deploy", "azure", "README.md");

    public static GuidePage Security { get; } = new("docs", "security.md");

    public string Text { get; } = File.ReadAllText(RepositoryFile.Path(path));

    /// <summary>The shell commands of the page. Continued lines are joined, and comments removed.</summary>
    /// <remarks>The choice of the cluster is left out: the page's function <c>kube</c> appears as <c>kubectl</c>.</remarks>
    public IEnumerable<string> Commands =>
        from block in Blocks
        from line in block.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n')
        let command = line.Split(" #", 2)[0].Trim()
        where command.Length > 0 && !command.StartsWith("kube() ", StringComparison.Ordinal)
            && !command.StartsWith("context=", StringComparison.Ordinal)
        select Kube().Replace(command, "kubectl ").Replace(" --context \"${context:?}\"", "", StringComparison.Ordinal);

    /// <summary>The blocks of shell commands.</summary>
    public IEnumerable<string> Blocks => Block().Matches(Text).Select(block => block.Groups["lines"].Value);

    /// <summary>Runs the page's only command <c>./dev bloom VERB</c> in a folder, and returns what it prints.</summary>
    /// <param name="verb">The first words after bloom.</param>
    /// <param name="folder">The folder that takes the place of the repository.</param>
    /// <param name="values">Values for the page's placeholders.</param>
    public string Bloom(string verb, string folder, params IEnumerable<(string Placeholder, string Value)> values)
    {
        var command = values.Aggregate(
            Commands.Single(command => command.StartsWith($"./dev bloom {verb} ", StringComparison.Ordinal)),
            (text, one) => text.Replace(one.Placeholder, one.Value, StringComparison.Ordinal));
        var words = command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return Run("dotnet", [Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll"), .. words[2..]], folder);
    }

    /// <summary>Runs a program that must succeed, and returns its standard output.</summary>
    public static string Run(string program, IEnumerable<string> arguments, string folder = "")
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder,
        };
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, errors.Result);
        return output;
    }

    [GeneratedRegex(@"^ *```bash\n(?<lines>.*?)^ *```", RegexOptions.ExplicitCapture | RegexOptions.Multiline | RegexOptions.Singleline, Timeout.Infinite)]
    private static partial Regex Block();

    [GeneratedRegex(@"(?<=^|\$\()kube ", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Kube();
}
