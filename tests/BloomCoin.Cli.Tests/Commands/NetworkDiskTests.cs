using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>The real bloom writes a definition, and strace lets fsync fail.</summary>
[NeedsLinux("strace")]
[Trait("Needs", "Strace")]
public sealed class NetworkDiskTests : IDisposable
{
    private readonly FakeNode _node = new([.. TestBlocks.Chain(1).Select(block => block.Bytes.ToArray())]);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-disk-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(1, "new other --sealers 1 --key $key"), InlineData(2, "new other --sealers 1 --key $key")]
    [InlineData(1, "change shop/network.json --private"), InlineData(2, "change shop/network.json --private")]
    public async Task A_definition_that_the_disk_has_not_stored_is_a_failure(int call, string command)
    {
        if (!File.Exists("/usr/bin/strace")) Assert.Skip(MissingTool.SkipReason("strace is not installed"));
        using var key = PrivateKey.Generate();
        var (code, lines) = await BloomShell.Run(
            _node, _folder.FullName,
            $"key={key.Address}; bloom network new shop --sealers 1 >/dev/null && strace -f --seccomp-bpf -o /dev/null -e trace=fsync "
            + $"-e inject=fsync:error=EIO:when={call} dotnet '{AppContext.BaseDirectory}bloom.dll' network {command}");
        Assert.Equal((2, true), (code, lines.Contains("the disk has not stored", StringComparison.Ordinal)));
    }
}
