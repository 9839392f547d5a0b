using System.IO.Compression;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Client.Tests.Packages;

/// <summary>
/// Packs the libraries and uses them outside of this repository: in the example of the README with the other files of the sample.
/// The node and bloom are installed as .NET tools.
/// </summary>
[Trait("Needs", "Time"), Trait("Needs", "Releases")]
[NeedsLinux("the tools that it installs and starts")]
public sealed class PackageTests : IDisposable
{
    private static readonly string[] Libraries = ["Api", "Chain", "Phases", "Keys", "Wallet", "Abstractions", "Client"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-packages-");

    private string Packages => PathOf("packages");

    [Fact]
    public async Task An_application_compiles_with_the_packages_alone_and_works_with_the_tools()
    {
        await DotNet.Run(Repository.Root, "pack", "-c", Repository.Configuration, "--no-build", "-o", Packages, "-v", "quiet");
        foreach (var library in Libraries) HasWhatAPackageNeeds(library);

        await Write("app", "src/BloomCoin.Client.Sample");
        await File.WriteAllTextAsync(PathOf("app", "Program.cs"), ExampleOfTheReadme());
        await File.WriteAllTextAsync(PathOf("nuget.config"), await SourcesAndWhatIsHere());
        await DotNet.Run(_folder.FullName, "build", "app/app.csproj", "-c", "Release", "-v", "quiet", "--packages", PathOf("restored"));

        foreach (var tool in (string[])["BloomCoin.Node", "BloomCoin.Cli"]) await DotNet.Run(_folder.FullName, "tool", "install", tool, "--tool-path", "tools", "--source", Packages);
        var (ports, empty) = (NodePorts.Free(), _folder.CreateSubdirectory("empty").FullName);
        await using var node = ChildProcess.StartCommand("bloomcoin", [PathOf("tools", "bloomcoin"), .. ports.Arguments], empty);
        await node.Line("is ready on devnet");
        await using var app = ChildProcess.StartCommand(
            "app",
            [
                PathOf("app", "bin/Release/net10.0/app"), "--address", new string('7', 64),
                $"--Bloom:Client:Gateways:0={ports.ClientAddress}", "--Bloom:Client:ConnectTimeout=00:02:00",
            ],
            empty);
        await app.Line("balance 0.00000000 at block");
        await app.Line(line => line.StartsWith("block ", StringComparison.Ordinal), "block");
        Assert.StartsWith("address  ", await DotNet.RunProgram(PathOf("tools", "bloom"), empty, "keygen", "my.key"), StringComparison.Ordinal);
        Assert.Contains("devnet", await DotNet.RunProgram(PathOf("tools", "bloom"), empty, "tip", "--json", "--node", ports.HttpEndpoint), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private string PathOf(params string[] parts) => Path.Combine([_folder.FullName, .. parts]);

    /// <summary>Writes a project with the sources of a folder of this repository.</summary>
    private async Task Write(string name, string sources)
    {
        _folder.CreateSubdirectory(name);
        foreach (var source in Directory.GetFiles(Path.Combine(Repository.Root, sources), "*.cs")) File.Copy(source, PathOf(name, Path.GetFileName(source)));
        var version = Path.GetFileNameWithoutExtension(PackageOf("Client"))["BloomCoin.Client.".Length..];
        var project = ConsoleProject.With($"""<PackageReference Include="BloomCoin.Client" Version="{version}" />""");
        await File.WriteAllTextAsync(PathOf(name, $"{name}.csproj"), project);
    }

    /// <summary>Returns the program in the README, which a reader pastes into an empty project.</summary>
    private static string ExampleOfTheReadme() =>
        File.ReadAllText(Path.Combine(Repository.Root, "README.md")).Split("```csharp\n", 2)[1].Split("```", 2)[0];

    private string PackageOf(string library) => Assert.Single(Directory.GetFiles(Packages, $"BloomCoin.{library}.*.nupkg"));

    private void HasWhatAPackageNeeds(string library)
    {
        using var package = ZipFile.OpenRead(PackageOf(library));
        var files = package.Entries.Select(entry => entry.FullName).ToList();
        Assert.Contains("README.md", files);
        Assert.Contains($"lib/net10.0/BloomCoin.{library}.dll", files);
        Assert.Contains($"lib/net10.0/BloomCoin.{library}.xml", files);
        using var specification = new StreamReader(package.GetEntry($"BloomCoin.{library}.nuspec")!.Open());
        Assert.DoesNotContain("Package Description", specification.ReadToEnd(), StringComparison.Ordinal);   // the default when the project has no description
        Assert.Single(Directory.GetFiles(Packages, $"BloomCoin.{library}.*.snupkg"));
    }

    /// <summary>Uses the package cache of this repository's restore as the only source, so that nothing is downloaded.</summary>
    private async Task<string> SourcesAndWhatIsHere()
    {
        var here = (await DotNet.Run(Repository.Root, "nuget", "locals", "global-packages", "--list")).Split(':', 2)[1].Trim();
        return $"""
            <configuration>
              <packageSources><clear /><add key="packed" value="{Packages}" /></packageSources>
              <fallbackPackageFolders><clear /><add key="here" value="{here}" /></fallbackPackageFolders>
            </configuration>
            """;
    }
}
