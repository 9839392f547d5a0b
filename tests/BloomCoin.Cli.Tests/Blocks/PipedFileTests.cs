using System.IO.Compression;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Blocks;

/// <summary>- stands for standard input and output, and a file may be a pipe or compressed.</summary>
[NeedsLinux("the pipes and devices of its shell")]
[Trait("Needs", "Time")]
public sealed class PipedFileTests : IDisposable
{
    private static readonly byte[][] Chain = LinkedBlocks.Build(300);

    private readonly FakeNode _empty = new(Chain[..1]);
    private readonly TestApp _app;

    public PipedFileTests() => _app = new(_empty);

    public void Dispose() => _app.Dispose();

    [Theory, InlineData("bloom export - | cat > out"), InlineData("bloom export /dev/stdout > out"), InlineData("bloom export >(cat > out; echo exported >&2); wait $!")]
    public async Task Blocks_can_be_exported_to_a_pipe(string line)
    {
        var (code, lines) = await BloomShell.Run(new FakeNode(Chain), _app.PathOf(""), line);
        Assert.Equal(0, code);
        Assert.Contains("exported", lines, StringComparison.Ordinal);
        Assert.Equal(LinkedBlocks.File(Chain), await File.ReadAllBytesAsync(_app.PathOf("out")));
    }

    [Fact]
    public async Task An_export_ends_quietly_when_its_reader_has_exited() =>
        Assert.Equal((0, "4"), await BloomShell.Run(new FakeNode(LinkedBlocks.Build(1000, length: 10_000)), _app.PathOf(""), "bloom export - | head -c 4 | wc -c"));

    [Theory, InlineData("bloom import - < chain"), InlineData("cat chain | bloom import -"), InlineData("gzip < chain | bloom import /dev/stdin")]
    public async Task Blocks_can_be_imported_from_a_pipe(string line)
    {
        await File.WriteAllBytesAsync(_app.PathOf("chain"), LinkedBlocks.File(Chain));
        var (code, lines) = await BloomShell.Run(_empty, _app.PathOf(""), line);
        Assert.Equal((0, $"imported 299 blocks, tip 299 {Hash256.Parse(TipOf(Chain))}"), (code, lines.Split('\n')[^1]));   // a slow import shows its progress first
    }

    [Fact]
    public async Task A_file_compressed_with_gzip_can_be_imported()
    {
        Assert.Equal(0, await _app.Run("import", _app.FileWith(Compress(LinkedBlocks.File(Chain)))));
        Assert.StartsWith("imported 299 blocks", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_incomplete_compressed_file_is_reported_in_one_line()
    {
        Assert.NotEqual(0, await _app.Run("import", _app.FileWith(Compress(LinkedBlocks.File(Chain))[..^100])));
        Assert.Single(_app.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Theory, InlineData("bloom network show - < net.json"), InlineData("bloom network show <(cat net.json)")]
    public async Task A_network_definition_can_be_read_from_a_pipe(string line)
    {
        await File.WriteAllTextAsync(_app.PathOf("net.json"), (NetworkDefinition.Devnet with { Name = "shop" }).ToJson());
        var (code, lines) = await BloomShell.Run(_empty, _app.PathOf(""), line);
        Assert.Equal(0, code);
        Assert.StartsWith("network          shop", lines, StringComparison.Ordinal);
    }

    private static string TipOf(byte[][] chain) => BlockHeader.HashOf(chain[^1]).ToString();

    private static byte[] Compress(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest)) gzip.Write(bytes);
        return compressed.ToArray();
    }
}
