using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>bloom network run, when the network cannot run. The tests of docs/own-network.md run real nodes with it.</summary>
public sealed class RunNetworkTests : IDisposable
{
    private readonly TestApp _app = new(node: null);

    // Away from the default ports and from the HTTP ports of other tests. No node listens, and a port that is in use is skipped.
    public RunNetworkTests() => _app.Variables["BLOOM_NETWORK_OFFSET"] = "-6000";

    private string Folder => _app.PathOf("shop");

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task It_says_what_is_missing()
    {
        await Fails($"there is no {Path.Combine(Folder, "network.json")}: bloom network new {Folder} ");
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "1"));
        await Fails("bloomcoin is not installed: run ./dev install --node");
        _app.Variables["BLOOM_PROGRAM"] = _app.PathOf("missing");
        await Fails("cannot start node-1: ");
        _app.Variables["BLOOM_NETWORK_OFFSET"] = "60000";
        await Fails("BLOOM_NETWORK_OFFSET = \"60000\" is not a whole number");
        File.Delete($"{Folder}/sealer-1.key");
        await Fails($"there is no {Path.Combine(Folder, "sealer-1.key")}");
    }

    [Fact]
    [NeedsLinux("/bin/echo in the place of a node")]
    public async Task Each_node_gets_its_key_and_the_settings_and_the_end_of_its_log_is_shown_if_it_ends()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "2"));
        File.CreateSymbolicLink(_app.PathOf("bloomcoin"), "/bin/echo");
        _app.Variables["PATH"] = _app.PathOf("");
        Assert.Equal(1, await _app.Run("network", "run", Folder, "--Bloom:Logging:Json=true"));
        Assert.Matches(@"sealer-2\.key .* --Bloom:Gateway:Connect:0=127\.0\.0\.1:\d+ --Bloom:Logging:Json=true\n", _app.Error);
        Assert.EndsWith(
            $"network: node-2 ended: see {Folder}/node-2.log\nnetwork: no node has started\n", _app.Error, StringComparison.Ordinal);
    }

    [Fact]
    [NeedsLinux("/bin/echo in the place of a node")]
    public async Task Missing_keys_are_named_and_the_keys_after_them_get_their_nodes()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "4"));
        File.Delete($"{Folder}/sealer-2.key");
        File.Move($"{Folder}/sealer-4.key", $"{Folder}/sealer-old.key");
        _app.Variables["BLOOM_PROGRAM"] = "/bin/echo";
        await Fails($"there is no {Folder}/sealer-2.key, so node-2 does not run here\nnetwork: there is no {Folder}/sealer-4.key");
        Assert.Matches(@"sealer-3\.key \S+/node-3 .* --Bloom:Gateway:Connect:0=127\.0\.0\.1:\d+\n", _app.Error);
        Assert.Equal(2, Directory.GetFiles(Folder, "*.log").Length);
    }

    private async Task Fails(string message)
    {
        Assert.Equal(1, await _app.Run("network", "run", $"{Folder}/"));
        Assert.Contains($"network: {message}", _app.Error, StringComparison.Ordinal);
    }
}
