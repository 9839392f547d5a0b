using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Testing.Agents;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Chain.Tests.Keys.Signers;

/// <summary>A known key in OpenSSH's agent.</summary>
[Trait("Needs", "SshAgent"), NeedsLinux("ssh-agent")]
public sealed class SshAgentTests : IAsyncLifetime
{
    private readonly AgentProcess _agent = new();
    private readonly PrivateKey _seeded = PrivateKey.OfDevnet();
    private PrivateKey _key = null!;

    public async ValueTask InitializeAsync()
    {
        await _agent.Start();
        KeyFile.Create(_agent.PathOf("my.key"), _seeded);
        _agent.MoveKey(_agent.PathOf("my.key"));
        _key = KeyFile.Read(_agent.PathOf("my.key")).Key!;
    }

    public ValueTask DisposeAsync()
    {
        _seeded.Dispose();
        return _agent.DisposeAsync();
    }

    [Fact]
    public void Every_kind_of_signature_has_the_same_bytes_as_with_the_seed()
    {
        var (network, hash) = (ChainParameters.Devnet, ChainParameters.Devnet.GenesisHash);
        var first = network.Genesis.Header;
        var block = SealedBlocks.Next(network, new(hash, 0, first.Timestamp, first.Difficulty), _seeded, first.Timestamp + 10);
        Func<PrivateKey, ReadOnlyMemory<byte>>[] kinds =
        [
            key => key.Sign(Transaction.Create([new(new OutPoint(hash, 0), default)], [new(1, hash)])).Bytes,
            key => key.Seal(block, hash).Bytes,
            key => key.Vote(new Ballot(VoteKind.Commit, 1, block.Hash, hash), hash).Signature,
            key => key.Approve(new Amendment(hash, hash, 1, new NetworkChange { FeeRate = 2 })).Signature,
            key => key.RequestBlock(hash, 1).Signature,
            key => key.ProveNodeId(hash, block.Hash, 1).Signature,
            key => key.Certify(block.Hash, 1, hash).ToArray(),
            key => key.SignBytes(new byte[10_000]),
        ];
        Assert.All(kinds, sign => Assert.Equal(sign(_seeded).ToArray(), sign(_key).ToArray()));
    }

    [Fact]
    public async Task Each_outage_names_its_cause_and_the_key_signs_afterwards()
    {
        using var other = new SshAgent(_agent.Socket, Eventually.Limit).OpenKey(ChainParameters.Devnet.GenesisHash);
        Assert.EndsWith($"lacks the key {other.Address}", Fail(other));
        _agent.Lock();
        Assert.Contains("is locked", Fail(_key));
        await _agent.Kill();
        Assert.Equal($"cannot sign 1 bytes: the agent at {_agent.Socket} does not run", Fail(_key));
        File.Delete(_agent.Socket);
        Assert.EndsWith("does not run", Fail(_key));

        await _agent.Start();
        _agent.AddKeysAgain();
        Assert.Equal(_seeded.SignBytes([2]), _key.SignBytes([2]));
    }

    [Fact]
    public async Task A_paused_agent_blocks_nobody_even_with_a_full_backlog_and_its_late_answers_are_dropped()
    {
        using var hasty = new SshAgent(_agent.Socket, TimeSpan.FromMilliseconds(1)).OpenKey(_seeded.Address);
        await _agent.Process.Pause();
        await Eventually.Passes(() => Assert.EndsWith("does not answer within 0.001 s", Fail(hasty)));
        Assert.Contains(Enumerable.Range(0, 5_000), _ => Fail(hasty).EndsWith("accepts no further connection", StringComparison.Ordinal));

        await _agent.Process.Continue();
        await Eventually.True("the agent has room again", () => _key.Agent!.Probe() is null);
        Assert.Equal(_seeded.SignBytes([2]), _key.SignBytes([2]));
    }

    private static string Fail(PrivateKey key) => Assert.Throws<SignerException>(() => key.SignBytes([1])).Message;
}
