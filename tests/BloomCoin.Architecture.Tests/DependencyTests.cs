using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace BloomCoin.Architecture.Tests;

/// <summary>Checks which files of a project use each other. A file uses another one if it names a type, or calls an extension method, that the other declares.</summary>
public sealed class DependencyTests
{
    /// <summary>Files that use each other in a circle can only be understood together.</summary>
    private const int LargestCircle = 4;

    private static readonly List<PortableExecutableReference> Libraries =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(path => MetadataReference.CreateFromFile(path))];

    /// <summary>The build adds these. Without them, a call of an extension method on a list or a task would not resolve.</summary>
    private static readonly SyntaxTree ImplicitUsings = CSharpSyntaxTree.ParseText("""
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        """);

    private static readonly ConcurrentDictionary<string, Dictionary<string, HashSet<string>>> UsesOf = new(StringComparer.Ordinal);

    /// <summary>The folders of the gateway, and those that each may use: features depend on sessions and sessions on connections, never the other way round.</summary>
    public static TheoryData<string, string[]> GatewayLayers => new()
    {
        { "Connections", [] },
        { "Sessions", ["Connections"] },
        { "Blocks", ["Connections", "Sessions"] },
        { "Transactions", ["Connections", "Sessions"] },
        { "Votes", ["Connections", "Sessions"] },
        { "Phases", ["Connections", "Sessions"] },
        { "Addresses", ["Connections", "Sessions"] },
    };

    public static TheoryData<string> Projects => ReferenceTests.Projects;

    [Theory, MemberData(nameof(Projects))]
    [Trait("Needs", "Time")]
    public void At_most_4_files_use_each_other_in_a_circle(string project)
    {
        var uses = UsesOf.GetOrAdd(project, ReadUses);
        var reached = uses.Keys.ToDictionary(file => file, file => Reach(file, uses));
        var circle = uses.Keys.Select(file => reached[file].Where(other => reached[other].Contains(file)).Order().ToList()).MaxBy(files => files.Count)!;
        Rule.Check(
            $"At most {LargestCircle} files use each other in a circle.",
            "Pass a value or a delegate to the lower file, instead of the type that owns it.", circle.Count > LargestCircle ? circle : []);
    }

    [Theory, MemberData(nameof(GatewayLayers))]
    [Trait("Needs", "Time")]
    public void A_folder_of_the_gateway_uses_only_the_layers_below_it(string folder, string[] below)
    {
        var uses = UsesOf.GetOrAdd("BloomCoin.Gateway", ReadUses).Where(file => FolderOf(file.Key) == folder).ToList();
        Assert.NotEmpty(uses);
        Rule.Check(
            $"The gateway's folder {folder} uses only the layers below it.",
            "Move what both need into a lower layer, or let the higher one register a handler.",
            from file in uses
            from used in file.Value
            where FolderOf(used) != folder && FolderOf(used) != "" && !below.Contains(FolderOf(used))
            select $"{file.Key}: {used}");
    }

    private static HashSet<string> Reach(string start, Dictionary<string, HashSet<string>> uses)
    {
        var reached = new HashSet<string>();
        for (var open = new Stack<string>([start]); open.TryPop(out var file);)
        {
            foreach (var used in uses[file].Where(reached.Add)) open.Push(used);
        }

        return reached;
    }

    /// <summary>Lets the compiler resolve the names in a project, and returns for each file the other files that it uses.</summary>
    private static Dictionary<string, HashSet<string>> ReadUses(string project)
    {
        var root = Path.Combine(Repository.Root.FullName, "src", project);
        var files = Repository.Projects[project].Sources()
            .Select(file => CSharpSyntaxTree.ParseText(File.ReadAllText(file.FullName), path: Path.GetRelativePath(root, file.FullName))).ToList();
        var compilation = CSharpCompilation.Create(project, [.. files, ImplicitUsings], Libraries);

        // Only these names can lead to another file. To resolve all names would take twice the time.
        var declared = files.SelectMany(file => file.GetRoot().DescendantNodes()).Select(DeclaredBy).OfType<string>().ToHashSet(StringComparer.Ordinal);
        return files.ToDictionary(file => file.FilePath, file => TypesIn(compilation.GetSemanticModel(file), declared)
            .SelectMany(type => type.DeclaringSyntaxReferences)
            .Select(declaration => declaration.SyntaxTree.FilePath)
            .Where(path => path != file.FilePath)
            .ToHashSet());
    }

    /// <summary>Returns the name of a type, or of a member of a static class, which may be an extension; null for other nodes.</summary>
    private static string? DeclaredBy(SyntaxNode node) => node switch
    {
        BaseTypeDeclarationSyntax type => type.Identifier.Text,
        DelegateDeclarationSyntax type => type.Identifier.Text,
        MethodDeclarationSyntax method when method.Ancestors().OfType<ClassDeclarationSyntax>().Any(type => type.Modifiers.Any(SyntaxKind.StaticKeyword)) => method.Identifier.Text,
        _ => null,
    };

    private static IEnumerable<INamedTypeSymbol> TypesIn(SemanticModel file, HashSet<string> declared) =>
        from name in file.SyntaxTree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
        where !name.IsVar
        where declared.Contains(name.Identifier.Text) || (name.Parent is AttributeSyntax && declared.Contains(name.Identifier.Text + "Attribute"))
        let named = file.GetSymbolInfo(name).Symbol
        let type = named is IMethodSymbol { MethodKind: MethodKind.Constructor or MethodKind.ReducedExtension } ? named.ContainingType : named as INamedTypeSymbol
        where type is not null
        where type.Name != "ApiJson"   // generated metadata of all records, with which their base class reads nested ones
        select type;

    private static string FolderOf(string path) => Path.GetDirectoryName(path)!;
}
