using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace BloomCoin.Architecture.Tests;

/// <summary>Each C# sample of a page compiles with the <c>using</c> lines that it shows, as a reader pastes it into a new project.</summary>
[Trait("Needs", "Time")]
public sealed class SampleTests
{
    private const string Start = "```csharp\n";

    private const string ImplicitUsings = """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;
        """;

    /// <summary>What a page says that the project of its samples has already.</summary>
    private static readonly Dictionary<string, string> Given = new(StringComparer.Ordinal)
    {
        ["docs/client.md"] = "global using static Given; static class Given { public static BloomCoin.Client.IBloomClient node = null!; }",
        ["docs/testing.md"] = "global using Xunit;",
    };

    private static readonly MetadataReference[] Libraries =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    public static TheoryData<string> Pages =>
        [.. Repository.Pages.Where(page => new MarkdownPage(page).Text.Contains(Start, StringComparison.Ordinal))];

    [Theory, MemberData(nameof(Pages))]
    public void Every_sample_compiles_without_a_warning(string page) => Assert.Empty(
        new MarkdownPage(page).Text.Split(Start)[1..].SelectMany(rest => FaultsOf(rest.Split("```")[0], Given.GetValueOrDefault(page))));

    [Fact]
    public void A_missing_using_line_is_found() => Assert.NotEmpty(
        FaultsOf("using BloomCoin.Client; await foreach (var block in node.FollowFinalBlocks()) block.Parse();", Given["docs/client.md"]));

    private static IEnumerable<Diagnostic> FaultsOf(string sample, string? given)
    {
        var code = CSharpSyntaxTree.ParseText(sample);
        var isProgram = code.GetCompilationUnitRoot().Members.Any(member => member.IsKind(SyntaxKind.GlobalStatement));
        var options = new CSharpCompilationOptions(
            isProgram ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary,
            nullableContextOptions: NullableContextOptions.Enable);
        return CSharpCompilation.Create("Sample", [code, CSharpSyntaxTree.ParseText(ImplicitUsings + given)], Libraries, options)
            .GetDiagnostics().Where(finding => finding.Severity >= DiagnosticSeverity.Warning && finding.Location.IsInSource);
    }
}
