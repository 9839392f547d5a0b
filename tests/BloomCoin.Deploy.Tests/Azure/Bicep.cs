using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using BloomCoin.Testing;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>The Bicep compiler from the NuGet package. It needs no network.</summary>
internal static partial class Bicep
{
    /// <summary>The folder with the templates.</summary>
    public static readonly string Folder = RepositoryFile.Path("deploy", "azure");

    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private static readonly string Program = typeof(Bicep).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(attribute => attribute.Key == "Bicep").Value!;

    /// <summary>Runs a command of the compiler until it ends. The parameters that are secrets get an example value from the environment.</summary>
    public static async Task<(int Code, string Output, string Errors)> Run(params string[] arguments)
    {
        if (!OperatingSystem.IsLinux()) Assert.Skip("the package contains the compiler for Linux only");
        MakeExecutable();
        var start = new ProcessStartInfo(Program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["POSTGRES_PASSWORD"] = start.Environment["DASHBOARD_TOKEN"] = "not-needed-for-this";
        using var process = Start(start);
        var errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, Colours().Replace(output, ""), await errors);
    }

    /// <summary>Returns the linter's findings for all templates in a folder, and the number of templates.</summary>
    public static async Task<(int Templates, IReadOnlySet<Finding> Findings)> Lint(string folder)
    {
        var (_, output, errors) = await Run("lint", "--pattern", Path.Combine(folder, "**", "*.bicep"), "--diagnostics-format", "sarif");
        Assert.True(output.StartsWith('{'), output + errors);
        var logs = Logs(output);
        return (logs.Count, logs.SelectMany(log => log.GetProperty("runs").EnumerateArray())
            .SelectMany(run => run.GetProperty("results").EnumerateArray()).Select(result => Finding.Read(result, folder)).ToHashSet());
    }

    /// <summary>Splits the output into its SARIF logs, one for each template.</summary>
    private static List<JsonElement> Logs(string output)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(output), new JsonReaderOptions { AllowMultipleValues = true });
        var logs = new List<JsonElement>();
        while (reader.Read()) logs.Add(JsonElement.ParseValue(ref reader));
        return logs;
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception denied) when (File.Exists(Program))
        {
            Assert.Skip(MissingTool.SkipReason($"{Program} cannot be started: {denied.Message}"));
            throw;
        }
    }

    /// <summary>Sets the file's executable bits. NuGet packages do not store them, and not every restore sets them for all users.</summary>
    private static void MakeExecutable()
    {
        if (!OperatingSystem.IsLinux() || !File.Exists(Program)) return;
        var mode = File.GetUnixFileMode(Program);
        if (mode.HasFlag(Executable)) return;
        try
        {
            File.SetUnixFileMode(Program, mode | Executable);
        }
        catch (UnauthorizedAccessException)
        {
            // The file belongs to another user. The start shows whether it can be executed anyway.
        }
    }

    [GeneratedRegex(@"\e\[[0-9;]*m", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Colours();
}

/// <summary>A finding of the linter. Type errors are only warnings for it, so the tests accept no finding of any level.</summary>
internal sealed record Finding(string File, int Line, string Rule, string Message)
{
    public override string ToString() => $"{File}:{Line} {Rule}: {Message}";

    /// <summary>Reads a SARIF result.</summary>
    public static Finding Read(JsonElement result, string folder)
    {
        var place = result.GetProperty("locations")[0].GetProperty("physicalLocation");
        var file = new Uri(place.GetProperty("artifactLocation").GetProperty("uri").GetString()!).LocalPath;
        return new Finding(Path.GetRelativePath(folder, file), place.GetProperty("region").GetProperty("startLine").GetInt32(),
            result.GetProperty("ruleId").GetString()!, result.GetProperty("message").GetProperty("text").GetString()!);
    }
}
