using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace BloomCoin.Architecture.Tests;

/// <summary>Each C# example on the pages about paying is a whole program, as a reader pastes it into a new console project.</summary>
public sealed class PayingProgramsTests
{
    private const string ImplicitUsings = "global using System; global using System.IO; global using System.Linq;";

    [Theory, InlineData("docs/payments.md", 2), InlineData("docs/treasury.md", 1), InlineData("src/BloomCoin.Wallet/README.md", 1)]
    [Trait("Needs", "Time")]
    public void Every_example_compiles_without_a_warning(string page, int examples)
    {
        var libraries = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)).ToList();
        var options = new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable);
        var programs = new MarkdownPage(page).Text.Split("```csharp\n")[1..].Select(rest => rest.Split("```")[0]).ToList();
        Assert.Equal(examples, programs.Count);
        Assert.All(programs, program => Assert.Empty(CSharpCompilation
            .Create("Example", [CSharpSyntaxTree.ParseText(program), CSharpSyntaxTree.ParseText(ImplicitUsings)], libraries, options)
            .GetDiagnostics().Where(finding => finding.Severity >= DiagnosticSeverity.Warning && finding.Location.IsInSource)));
    }
}
