using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Client.Tests;
using BloomCoin.Client.Tests.Packages;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests;

/// <summary>Installs bloom in both ways, as a .NET tool and as a native file, and runs it.</summary>
[Trait("Builds", "Programs")]
public sealed class ToolPackageTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-tool-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_installed_tool_runs_and_can_use_keys()
    {
        var (packages, tools) = (Path.Combine(_folder.FullName, "packages"), Path.Combine(_folder.FullName, "tools"));
        await DotNet.Run(Repository.Root, "pack", "src/BloomCoin.Cli", "-c", Repository.Configuration, "--no-build", "-o", packages, "-v", "quiet");
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "nuget.config"), $"""<configuration><packageSources><clear /><add key="packed" value="{packages}" /></packageSources></configuration>""");
        await DotNet.Run(_folder.FullName, "tool", "install", "BloomCoin.Cli", "--tool-path", tools);
        Assert.StartsWith("address  ", await DotNet.RunProgram(Path.Combine(tools, "bloom"), _folder.FullName, "keygen", "my.key"), StringComparison.Ordinal);
    }

    [Fact]   // compiled code can lack what a command finds only at run time
    public async Task The_native_file_can_use_keys_and_query_a_node()
    {
        await DotNet.RunProgram(Path.Combine(Repository.Root, "dev"), Repository.Root, "install", _folder.FullName);
        Assert.StartsWith("address  ", await Bloom("keygen", "my.key"), StringComparison.Ordinal);

        using var server = await NodeServer.Start(new FakeNode([.. TestBlocks.Chain(4).Select(block => block.Bytes.ToArray())]));
        Assert.Contains("\"height\": 3", await Bloom("tip", "--json", "--node", server.Address), StringComparison.Ordinal);
        Assert.Contains(TestBlocks.Chain(4)[2].Hash.ToString(), await Bloom("block", "2", "--node", server.Address), StringComparison.Ordinal);

        Task<string> Bloom(params string[] arguments) => DotNet.RunProgram(Path.Combine(_folder.FullName, "bloom"), _folder.FullName, arguments);
    }
}
