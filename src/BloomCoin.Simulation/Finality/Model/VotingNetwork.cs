using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Simulation.Finality.Model;

/// <summary>Nodes that are all connected to each other, the blocks that exist, and the judge of what any node calls final.</summary>
/// <remarks>Blocks have no contents, and signatures are not computed.</remarks>
internal sealed class VotingNetwork
{
    private readonly Dictionary<Hash256, TreeBlock> _blocks = [];

    public VotingNetwork(int seed, RuleOfFinality without)
    {
        (Random, Without) = (new Random(seed), without);
        Genesis = new TreeBlock(new BlockId(0, NewHash()), default, default, Timestamp: 0);
        (_blocks[Genesis.Id.Hash], Final) = (Genesis, Genesis.Id);
    }

    public VirtualTime Time { get; } = new(DateTimeOffset.UnixEpoch + TimeSpan.FromDays(1));

    public Random Random { get; }

    /// <summary>The rule that the nodes leave out.</summary>
    public RuleOfFinality Without { get; }

    public TreeBlock Genesis { get; }

    public List<VotingNode> Nodes { get; } = [];

    /// <summary>Returns how long a message takes; null if it is lost. Votes have a kind, blocks have none.</summary>
    public Func<VotingNode, VotingNode, VoteKind?, TimeSpan?> Delay { get; set; } = (_, _, _) => TimeSpan.Zero;

    /// <summary>Whether nodes pass on the single votes of others. They always pass on the commits of a final block.</summary>
    public bool Relays { get; set; }

    /// <summary>The probability that a node crashes between storing a step and sending its votes.</summary>
    public double CrashRate { get; set; }

    /// <summary>Whether sealers keep the growing pause. It is a policy, so safety must not depend on it.</summary>
    public bool Pauses { get; set; } = true;

    /// <summary>The first violation of safety; null while there is none.</summary>
    public string? Fault { get; set; }

    /// <summary>Called when a node has a new final block.</summary>
    public Action<VotingNode, BlockId>? OnFinal { get; set; }

    /// <summary>The time at which each block was sealed.</summary>
    public Dictionary<Hash256, TimeSpan> SealedAt { get; } = [];

    /// <summary>The highest block that any node has called final.</summary>
    public BlockId Final { get; private set; }

    public Hash256 NewHash()
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        Random.NextBytes(bytes);
        return new Hash256(bytes);
    }

    public TimeSpan Between(double least, double most) => TimeSpan.FromSeconds(least + (Random.NextDouble() * (most - least)));

    public TreeBlock Seal(BlockId parent, Hash256 sealer, DateTimeOffset now)
    {
        var block = new TreeBlock(new BlockId(parent.Height + 1, NewHash()), parent.Hash, sealer, (uint)now.ToUnixTimeSeconds());
        (_blocks[block.Id.Hash], SealedAt[block.Id.Hash]) = (block, Time.Elapsed);
        return block;
    }

    /// <summary>Returns a block and its ancestors without the genesis block, highest first.</summary>
    public IEnumerable<TreeBlock> Walk(Hash256 hash)
    {
        for (var block = _blocks[hash]; block.Id.Height > 0; block = _blocks[block.Parent]) yield return block;
    }

    /// <summary>Returns whether a definition lets a key seal on a block (spec/networks 2, rules 1 and 4).</summary>
    public bool Allows(NetworkDefinition file, Hash256 parent, Hash256 sealer) =>
        file.SealersAt(_blocks[parent].Id.Height + 1) is var sealers && sealers.Contains(sealer)
        && Walk(parent).Take(SealedRules.OthersBetween(sealers.Count)).All(block => block.Sealer != sealer);

    public void Send(VotingNode from, VotingNode to, VoteKind? kind, Action<VotingNode> arrives)
    {
        if (from == to) return;
        if (Delay(from, to, kind) is not { } delay)
        {
            from.Lose(to);
            return;
        }

        Time.Schedule(delay, () =>
        {
            if (to.IsUp) arrives(to);
        });
    }

    /// <summary>Checks a block that a node calls final against all that any node has called final.</summary>
    public void Judge(VotingNode node, BlockId block)
    {
        var (lower, higher) = block.Height < Final.Height ? (block, Final) : (Final, block);
        if (lower.Height > 0 && Walk(higher.Hash).First(one => one.Id.Height == lower.Height).Id != lower)
            Fault ??= $"the final blocks {lower.Height} and {higher.Height} are on different branches";
        Final = higher;
        OnFinal?.Invoke(node, block);
    }
}
