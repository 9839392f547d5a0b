using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Paying;

/// <summary>The real bloom, with system calls that strace lets fail.</summary>
[NeedsLinux("strace")]
[Trait("Needs", "Strace")]
public sealed class FailingDiskTests : IDisposable
{
    private readonly FakeNode _node = new([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())]);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-disk-");

    public FailingDiskTests()
    {
        if (!File.Exists("/usr/bin/strace")) Assert.Skip(MissingTool.SkipReason("strace is not installed"));
        using var key = TestBlocks.VectorKey(0);
        KeyFile.Create(PathOf("my.key"), key);
        _node.Own(key.Address, 500_000_000);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("fsync:error=EIO"), InlineData("fsync:error=EIO:when=2"), InlineData("flock:error=ENOLCK")]   // the second syncs the folder
    public async Task Nothing_is_sent_before_a_journal_has_stored_its_entry(string fault)
    {
        var (code, lines) = await Run(fault, "pay my.key my.key 1 --id one --journal ids");
        Assert.True(code == 2 && lines.Contains("bloom: cannot write", StringComparison.Ordinal), lines);
        Assert.Empty(_node.Submitted);
        Assert.Empty(_folder.GetFiles("*.partial"));
    }

    [Fact]
    public async Task An_entry_that_the_disk_has_not_stored_is_not_left_for_the_next_reader()
    {
        var journal = new FileJournal(PathOf("my.key.journal"));
        await journal.TryAppend("other", 0, "entry", default);
        Assert.Equal(2, (await Run("fsync:error=EIO:when=2", "pay my.key my.key 1 --id one")).Code);
        Assert.Empty(await journal.Read("one", default));
    }

    [Theory, InlineData("fsync:error=EIO:when=1"), InlineData("fsync:error=EIO:when=2")]
    public async Task No_address_is_printed_of_a_key_that_may_be_lost(string fault)
    {
        var (code, lines) = await Run(fault, "keygen new.key");
        Assert.Equal((2, false), (code, File.Exists(PathOf("new.key"))));
        Assert.Matches("^bloom: cannot write new.key: the disk has not stored it[^\n]*$", lines);
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    private Task<(int Code, string Lines)> Run(string fault, string arguments) => BloomShell.Run(
        _node, _folder.FullName,
        $"strace -f --seccomp-bpf -o /dev/null -e trace=fsync,flock -e inject={fault} "
        + $"dotnet '{AppContext.BaseDirectory}bloom.dll' {arguments}");
}
