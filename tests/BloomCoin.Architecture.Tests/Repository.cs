using System.Xml.Linq;

namespace BloomCoin.Architecture.Tests;

/// <summary>The repository from which these tests were built.</summary>
internal static class Repository
{
    public static DirectoryInfo Root { get; } = FindRoot();

    /// <summary>The projects under src, by name.</summary>
    public static IReadOnlyDictionary<string, Project> Projects { get; } = new DirectoryInfo(Path.Combine(Root.FullName, "src"))
        .EnumerateFiles("*.csproj", SearchOption.AllDirectories)
        .ToDictionary(file => Path.GetFileNameWithoutExtension(file.Name), file => new Project(file));

    /// <summary>All source files under src, except generated ones.</summary>
    public static IReadOnlyList<FileInfo> Sources { get; } = [.. Projects.Values.SelectMany(project => project.Sources())];

    /// <summary>The paths of the manual's pages, of the guides, and of the READMEs.</summary>
    public static IEnumerable<string> Pages => ((string[])["docs", "deploy"])
        .SelectMany(folder => new DirectoryInfo(Path.Combine(Root.FullName, folder)).EnumerateFiles("*.md", SearchOption.AllDirectories))
        .Select(PathOf).Concat(["README.md", "src/README.md", "tests/README.md"])
        .Concat(Projects.Keys.Select(name => $"src/{name}/README.md").Where(page => File.Exists(Path.Combine(Root.FullName, page))));

    /// <summary>Returns the path of a file from the root, with slashes.</summary>
    public static string PathOf(FileInfo file) => Path.GetRelativePath(Root.FullName, file.FullName).Replace('\\', '/');

    /// <summary>Returns the source files below a folder, except generated ones.</summary>
    public static IEnumerable<FileInfo> SourcesIn(DirectoryInfo folder) => folder.EnumerateFiles("*.cs", SearchOption.AllDirectories)
        .Where(source => !Path.GetRelativePath(Root.FullName, source.FullName).Split(Path.DirectorySeparatorChar).Any(part => part is "bin" or "obj"));

    private static DirectoryInfo FindRoot()
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "BloomCoin.Orleans.sln")))
            {
                return at;
            }
        }

        throw new DirectoryNotFoundException("no solution above " + AppContext.BaseDirectory);
    }
}

/// <summary>The parts of a project file that the tests check.</summary>
internal sealed class Project(FileInfo file)
{
    private readonly XDocument _document = XDocument.Load(file.FullName);

    public IEnumerable<string> ProjectReferences => Includes("ProjectReference").Select(path => Path.GetFileNameWithoutExtension(path.Replace('\\', '/')));

    public IEnumerable<string> PackageReferences => Includes("PackageReference");

    public IEnumerable<FileInfo> Sources() => Repository.SourcesIn(file.Directory!);

    private IEnumerable<string> Includes(string item) => _document.Descendants(item).Select(element => element.Attribute("Include")!.Value);
}
