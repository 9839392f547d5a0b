using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Testing.Agents;

namespace BloomCoin.Node.Tests.Signers;

/// <summary><c>bloom</c> with keys in OpenSSH's agent.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Needs", "SshAgent"), NeedsLinux("ssh-agent")]
public sealed class AgentCommandTests : IAsyncLifetime
{
    private readonly AgentProcess _agent = new();

    private readonly OwnNetwork _files =
        new(sealers: 2, allocation: 1_000_000_000, change: plain => plain with { Sealers = [plain.Sealers[1]], Quorum = 1 });

    public async ValueTask InitializeAsync() => await _agent.Start();

    public ValueTask DisposeAsync()
    {
        _files.Dispose();
        return _agent.DisposeAsync();
    }

    [Fact]
    public async Task Keygen_names_the_only_key_of_the_agent_or_the_chosen_one()
    {
        var (path, agent, second) = (_agent.PathOf("my.key"), $"--agent={_agent.Socket}", $"--address={_files.Keys[1].Address}");
        await Refuses("has no Ed25519 key", agent);
        _agent.MoveKey(_files.KeyPath(0));
        await Refuses("an absolute path", "--agent=agent.sock");
        await Refuses("an absolute path", $"{agent}#1");
        await Refuses("--address needs --agent", second);
        await Refuses("cannot be combined", agent, "--password");
        await Refuses("is not an address", agent, "--address=12");
        await Refuses("lacks the key", agent, second);
        await Writes(key: 0, agent);
        _agent.MoveKey(_files.KeyPath(1));
        await Refuses($"--address accepts {_files.Keys[0].Address}, {_files.Keys[1].Address}", agent);
        await Writes(key: 1, agent, second);

        async Task Refuses(string fault, params string[] options)
        {
            var (code, line) = await Bloom.RunWithoutNode(["keygen", path, .. options]);
            Assert.Contains(fault, line);
            Assert.Equal((2, false), (code, File.Exists(path)));
        }

        async Task Writes(int key, params string[] options)
        {
            Assert.Equal(0, (await Bloom.RunWithoutNode(["keygen", path, .. options])).Code);
            using var read = KeyFile.Read(path).Key!;
            Assert.Equal(_files.Keys[key].RequestBlock(default, 1).Signature.ToArray(), read.RequestBlock(default, 1).Signature.ToArray());
            File.Delete(path);
        }
    }

    [Fact]
    public async Task A_payment_and_a_table_fail_with_a_locked_agent_and_the_same_commands_then_pay_once()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(_files.Sealer(1, store, roundsPerSecond: 400));
        var table = _agent.PathOf("payees.csv");
        using var other = PrivateKey.Generate();
        await File.WriteAllTextAsync(table, $"address,amount\n{AddressText.Format(other.Address)},2\n");
        _agent.MoveKey(_files.KeyPath(0));
        foreach (var order in (string[][])[[$"{other.Address}", "1", "--id=order-1"], ["--file", table, "--yes", "--id=wages"]])
        {
            string[] pay = ["pay", _files.KeyPath(0), .. order, "--wait"];
            _agent.Lock();
            var (code, lines) = await Bloom.Run(node, pay);
            Assert.Matches(@"bloom: cannot sign \d+ bytes: .* is locked.*; .*command.* pays nobody twice$", lines);
            _agent.Unlock();
            Assert.Equal((2, 0), (code, (await Bloom.Run(node, pay)).Code));
        }

        Assert.Contains("\"total\": 300000000", (await Bloom.Run(node, "balance", $"{other.Address}", "--json")).Line);
    }
}
