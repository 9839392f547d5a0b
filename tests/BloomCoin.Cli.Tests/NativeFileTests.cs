using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Client.Tests;
using BloomCoin.Client.Tests.Packages;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests;

/// <summary>Installs bloom as a native file and runs it.</summary>
[Trait("Needs", "Time"), Trait("Needs", "Linker"), Trait("Part", "Shipping")]
[NeedsLinux("./dev install")]
public sealed class NativeFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-tool-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]   // compiled code can lack what a command finds only at run time
    public async Task The_native_file_can_use_keys_and_query_a_node()
    {
        await DotNet.RunProgram(Path.Combine(Repository.Root, "dev"), Repository.Root, "install", _folder.FullName);
        Assert.StartsWith("address  ", await Bloom("keygen", "my.key"), StringComparison.Ordinal);

        using var server = await NodeServer.Start(new FakeNode([.. TestBlocks.Chain(4).Select(block => block.Bytes.ToArray())]));
        Assert.Contains("\"height\": 3", await Bloom("tip", "--json", "--node", server.Address), StringComparison.Ordinal);
        Assert.Contains(TestBlocks.Chain(4)[2].Hash.ToString(), await Bloom("block", "2", "--node", server.Address), StringComparison.Ordinal);

        // Tables and links call libsodium from another assembly than keys do, and an encrypted key needs the library for PKCS #8.
        Assert.StartsWith("bloom:", await Bloom("request", TestApp.Bob, "--node", server.Address), StringComparison.Ordinal);
        const string Encrypted =
            "echo secret | ./bloom keygen a.key --password >made && sed -i /^address/d a.key && echo secret | ./bloom address a.key";
        var opened = await DotNet.RunProgram("bash", _folder.FullName, "-c", Encrypted);
        Assert.Equal((await File.ReadAllTextAsync(Path.Combine(_folder.FullName, "made"))).Trim(), opened.Trim());

        Task<string> Bloom(params string[] arguments) => DotNet.RunProgram(Path.Combine(_folder.FullName, "bloom"), _folder.FullName, arguments);
    }
}
