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
        Assert.True(MayUse.ContainsKey(project), $"{project} is not in the table of src/README.md");
        Assert.Empty(Repository.Projects[project].ProjectReferences.Except(MayUse[project]));
    }

    [Fact]
    public void The_table_names_no_other_project() => Assert.Empty(MayUse.Keys.Except(Repository.Projects.Keys));

    [Theory, InlineData("BloomCoin.Chain"), InlineData("BloomCoin.Phases"), InlineData("BloomCoin.Api")]
    public void A_leaf_references_no_package(string project) => Assert.Empty(Repository.Projects[project].PackageReferences);

    [Theory, MemberData(nameof(Projects))]
    public void Orleans_is_known_only_above_the_grain_interfaces(string project)
    {
        if (KnowOrleans.Contains(project))
        {
            return;
        }

        Assert.DoesNotContain(Repository.Projects[project].PackageReferences, package => package.Contains("Orleans", StringComparison.Ordinal));
        var startsItsReferences = project == "BloomCoin.AppHost";   // as processes, so it cannot use their types
        if (!startsItsReferences && ReachesOrleans(project)) Assert.Empty(FindOrleans(project));

        static bool ReachesOrleans(string one) =>
            KnowOrleans.Contains(one) || Repository.Projects[one].ProjectReferences.Any(ReachesOrleans);
    }

    [Fact]
    public void The_search_for_Orleans_finds_it_in_the_grains() => Assert.NotEmpty(FindOrleans("BloomCoin.Grains"));

    [Theory, MemberData(nameof(Projects))]
    public void A_project_is_in_the_solution(string project) =>
        Assert.Contains($@"""src\{project}\{project}.csproj""", File.ReadAllText(Path.Combine(Repository.Root.FullName, "BloomCoin.Orleans.sln")), StringComparison.Ordinal);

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
