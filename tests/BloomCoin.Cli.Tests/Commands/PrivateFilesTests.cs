using System.Runtime.Versioning;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Files with a network's payments are private, and writing one changes no other file.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class PrivateFilesTests : IDisposable
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly FakeNode _node = new([.. TestBlocks.Chain(2).Select(block => block.Bytes.ToArray())]);
    private readonly TestApp _app;

    public PrivateFilesTests() => _app = new(_node);

    public void Dispose() => _app.Dispose();

    [Theory, InlineData("backup"), InlineData("export"), NeedsLinux("modes and symbolic links")]
    public async Task Only_its_owner_can_read_a_copy_of_the_chain_and_a_planted_link_costs_no_key(string verb)
    {
        using var server = await NodeServer.Start(_node, settings: web => web with { CopyDatabase = () => (new MemoryStream([1]), 1) });
        _app.Variables[NodeAddress.Variable] = server.Address;
        var key = Plant("chain.partial");
        Assert.Equal(0, await _app.Run(verb, _app.PathOf("chain")));
        Assert.Equal((Private, "key"), (File.GetUnixFileMode(_app.PathOf("chain")), await File.ReadAllTextAsync(key)));
    }

    [Theory, InlineData("draft"), InlineData("draft.partial"), NeedsLinux("modes and symbolic links")]
    public void A_replaced_file_is_private_and_follows_no_link(string planted)
    {
        var (key, path) = (Plant(planted), _app.PathOf("draft"));
        DurableFile.Replace(path, "new"u8);
        Assert.Equal((Private, "new", "key"), (File.GetUnixFileMode(path), File.ReadAllText(path), File.ReadAllText(key)));
    }

    [Theory, InlineData("backup"), InlineData("payments"), NeedsLinux("modes and groups")]
    public async Task A_file_keeps_the_readers_that_its_owner_has_given_it(string verb)
    {
        using var server = await NodeServer.Start(_node, settings: web => web with { CopyDatabase = () => (new MemoryStream([1]), 1) });
        _app.Variables[NodeAddress.Variable] = server.Address;
        var path = _app.PathOf("chain");
        Assert.Equal((0, Private), (await _app.Run(verb, path), File.GetUnixFileMode(path)));

        // Root can give a file to anybody, and another user only to one of its own groups.
        const string Show = "stat --format '%a %u %g' chain";
        var shared = await Shell($"chmod 640 chain && {{ chown 1:1 chain 2>&- || chgrp $(id -G | sed 's/.* //') chain; }} && {Show}");
        Assert.Equal(0, await _app.Run(verb, path));
        Assert.Equal(shared, await Shell(Show));
    }

    [Fact, Trait("Needs", "Root"), NeedsLinux("owners")]
    public async Task A_stranger_who_creates_the_file_in_a_public_folder_cannot_read_the_table()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can create the file of another user");
        await Shell("chmod 1777 . && touch table && chown 1:1 table && chmod 666 table");
        Assert.Equal(0, await _app.Run("payments", _app.PathOf("table")));
        Assert.Equal("600 0", await Shell("stat --format '%a %u' table"));
    }

    private async Task<string> Shell(string command)
    {
        await using var shell = ChildProcess.StartCommand("bash", ["bash", "-c", command], _app.PathOf(""));
        var (code, lines) = await shell.ExitAndLines();
        Assert.True(code == 0, lines);
        return lines;
    }

    private string Plant(string link)
    {
        File.WriteAllText(_app.PathOf("my.key"), "key");
        File.CreateSymbolicLink(_app.PathOf(link), "my.key");
        return _app.PathOf("my.key");
    }
}
