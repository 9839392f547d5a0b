using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class MemberOptionsTests : IDisposable
{
    private static readonly string Alice = $"{TestBlocks.Alice}", Bob = $"{TestBlocks.Bob}";

    private readonly TestApp _app = new(node: null);   // members need no node

    private string Path => _app.PathOf("shop/network.json");

    private NetworkDefinition Definition => NetworkDefinition.Parse(File.ReadAllBytes(Path));

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Members_come_and_go_and_the_network_stays_private_and_the_same()
    {
        Assert.Equal(0, await _app.Run("network", "new", _app.PathOf("shop"), "--sealers", "1", "--private", "--member", Alice));
        var identity = Definition.ComputeIdentity();
        Assert.Equal([TestBlocks.Alice], Definition.Members);
        Assert.Equal("only the sealers and these members may connect", _app.Fact("private"));

        Assert.Equal(0, await _app.Run("network", "change", Path, "--add-member", Bob, "--remove-member", Alice));
        Assert.Equal([TestBlocks.Bob], Definition.Members);
        Assert.Equal(0, await _app.Run("network", "change", Path, "--remove-member", Bob));
        Assert.Equal((0, identity, 0), (Definition.Members!.Count, Definition.ComputeIdentity(), Definition.Changes.Count));
    }

    [Fact]
    public async Task An_open_network_is_closed_only_when_the_command_says_so()
    {
        Assert.Equal(2, await _app.Run("network", "new", _app.PathOf("shop"), "--sealers", "1", "--member", Alice));
        Assert.Equal(0, await _app.Run("network", "new", _app.PathOf("shop"), "--sealers", "1"));
        await IsRefused("add --private to close it", "--add-member", Alice);
        Assert.Equal(0, await _app.Run("network", "change", Path, "--private", "--add-member", Alice));

        await IsRefused("is a member already", "--add-member", Alice);
        await IsRefused("is not a member; a sealer leaves with --remove", "--remove-member", $"{Definition.Sealers[0]}");
        await IsRefused("--add-member 12 ", "--add-member", "12");
        await IsRefused("run the command twice", "--add-member", Bob, "--reward", "1");
    }

    [Fact]
    public async Task A_sealer_that_has_left_the_members_with_its_seat_can_be_removed_again()
    {
        Assert.Equal(0, await _app.Run("network", "new", _app.PathOf("shop"), "--sealers", "1", "--private"));
        await File.WriteAllTextAsync(Path, (Definition with { Changes = [new SealerChange(100, [TestBlocks.Bob])] }).ToJson());
        Assert.Equal(0, await _app.Run("network", "change", Path, "--remove-member", $"{Definition.Sealers[0]}"));
        await IsRefused("is not a member", "--remove-member", Alice);
    }

    private async Task IsRefused(string error, params string[] options)
    {
        var before = await File.ReadAllTextAsync(Path);
        Assert.Equal(2, await _app.Run(["network", "change", Path, .. options]));
        Assert.Contains(error, _app.Error, StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllTextAsync(Path));
    }
}
