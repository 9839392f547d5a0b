using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace BloomCoin.Architecture.Tests;

/// <summary>Projects may reference only the projects and packages that the table in src/README.md allows.</summary>
public sealed class ReferenceTests
{
    /// <summary>The references that each project may have: the first table of the page.</summary>
    private static readonly Dictionary<string, string[]> MayUse = new MarkdownPage("src/README.md").Rows("")
        .TakeWhile(row => row.Length == 3)   // the next table has two columns
        .ToDictionary(row => $"BloomCoin.{row[0]}", row => row[2].Split(", ").Except(["-"]).Select(name => $"BloomCoin.{name}").ToArray());

    private static readonly string[] KnowOrleans =
    [
        "BloomCoin.Abstractions", "BloomCoin.Grains", "BloomCoin.Gateway", "BloomCoin.Client", "BloomCoin.Client.Sample", "BloomCoin.Web",
        "BloomCoin.Node",
    ];

    /// <summary>The types that Abstractions makes part of its contracts: in records, and as the refusal of a busy mempool.</summary>
    private static readonly string[] InContracts = ["Orleans.Runtime.SiloAddress", "Orleans.Runtime.LimitExceededException"];

    public static TheoryData<string> Projects => [.. Repository.Projects.Keys];

    [Theory, MemberData(nameof(Projects))]
    public void A_project_references_only_what_the_table_allows(string project)
    {
        Assert.True(MayUse.ContainsKey(project), $"{project} is not in the table of src/README.md: add its row");
        Rule.Check(
            $"{project} references only what its row in src/README.md allows.",
            "Move the code to a project that may use both, or change the row if the design changes.",
            Repository.Projects[project].ProjectReferences.Except(MayUse[project]));
    }

    [Fact]
    public void The_table_names_no_other_project() => Rule.Check(
        "The table of src/README.md names only projects that exist.", "Remove the row.", MayUse.Keys.Except(Repository.Projects.Keys));

    [Theory, InlineData("BloomCoin.Chain"), InlineData("BloomCoin.Phases"), InlineData("BloomCoin.Api")]
    public void A_leaf_references_no_package(string project) => Rule.Check(
        $"{project} brings no package into programs.", "Use the package in a project above.",
        Repository.Projects[project].PackageReferences);

    [Theory, MemberData(nameof(Projects))]
    public void Orleans_is_known_only_above_the_grain_interfaces(string project)
    {
        if (KnowOrleans.Contains(project))
        {
            return;
        }

        var (rule, remedy) = ($"{project} works without Orleans.", "Move the code that needs Orleans to Grains, Gateway or Client.");
        Rule.Check(rule, remedy,
            Repository.Projects[project].PackageReferences.Where(name => name.Contains("Orleans", StringComparison.Ordinal)));
        var startsItsReferences = project == "BloomCoin.AppHost";   // as processes, so it cannot use their types
        if (!startsItsReferences && ReachesOrleans(project)) Rule.Check(rule, remedy, FindOrleans(project));

        static bool ReachesOrleans(string one) =>
            KnowOrleans.Contains(one) || Repository.Projects[one].ProjectReferences.Any(ReachesOrleans);
    }

    [Fact]
    public void The_search_for_Orleans_finds_it_in_the_grains() => Assert.NotEmpty(FindOrleans("BloomCoin.Grains"));

    [Theory, MemberData(nameof(Projects))]
    public void A_project_is_in_the_solution(string project) => Assert.True(
        File.ReadAllText(Path.Combine(Repository.Root.FullName, "BloomCoin.Orleans.sln"))
            .Contains($@"""src\{project}\{project}.csproj""", StringComparison.Ordinal),
        $"each project is in the solution: run dotnet sln add src/{project}");

    /// <summary>Reads the compiled project, because a reference to Abstractions brings Orleans along, with global usings.</summary>
    /// <returns>The types of Orleans that it uses, except <see cref="InContracts"/>.</returns>
    private static List<string> FindOrleans(string project)
    {
        using var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, $"{project}.dll")));
        var metadata = file.GetMetadataReader();
        var types = metadata.TypeReferences.Select(metadata.GetTypeReference)
            .Select(type => $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}");
        return [.. types.Where(name => name.StartsWith("Orleans.", StringComparison.Ordinal)).Except(InContracts)];
    }
}
