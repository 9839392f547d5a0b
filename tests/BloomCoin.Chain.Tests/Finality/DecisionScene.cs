using System.Text;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Chain.Tests.Finality;

/// <summary>
/// A voter on blocks in memory, which takes one step at a time. Keys are letters; at first, three of a, b, c and d are a quorum. A block is
/// named by the sealers of its chain, so "bc" is c's block on top of b's, and "" is the genesis block.
/// </summary>
internal sealed class DecisionScene : IBlockTree
{
    private readonly Dictionary<Hash256, string> _blocks = new() { [Id("").Hash] = "" };
    private readonly List<VoteSet> _kept = [];

    public DecisionScene(char? key = 'a') => Voter = new(
        FinalityState.Initial(Id("").Hash) with { Key = key is null ? null : Key(key.Value) },
        key is { } own ? new VoteSigner(Key(own), _ => VoteOf(own)) : null);

    public NetworkDefinition Network { get; set; } = new("test", 0, 5, [.. "abcd".Select(Key)], [], []) { Quorum = 3 };

    public Voter Voter { get; }

    public FinalityState State => Voter.State;

    public FinalityStep Last { get; private set; } = null!;

    public BlockId Tip { get; private set; } = Id("");

    /// <summary>The time. A block's date is its height in minutes.</summary>
    public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddDays(1);

    public HashSet<BlockId> Ignored { get; } = [];

    /// <summary>The blocks that the last step has looked for.</summary>
    public HashSet<Hash256> Sought { get; } = [];

    public static BlockId Id(string block) => new(block.Length, DoubleSha256.Of(Encoding.ASCII.GetBytes(block)));

    public static Hash256 Key(char letter) => new(Enumerable.Repeat((byte)letter, Hash256.Length).ToArray());

    /// <summary>Returns the name of a long chain whose sealers take turns.</summary>
    public static string Turns(string sealers, int height) => string.Concat(Enumerable.Repeat(sealers, height))[..height];

    /// <summary>Stores chains, and makes the first the best one.</summary>
    public void Add(string best, params string[] others)
    {
        foreach (var block in others.Append(best).SelectMany(chain => chain.Select((_, last) => chain[..(last + 1)])))
            _blocks[Id(block).Hash] = block;
        Tip = Id(best);
    }

    /// <summary>Adds an entry to the definition.</summary>
    public void Change(int height, string sealers, string? parent = null)
    {
        var entry = new SealerChange(height, [.. sealers.Select(Key)]) { Quorum = 3, Parent = parent is null ? null : Id(parent).Hash };
        Network = Network with { Changes = [.. Network.Changes, entry] };
    }

    public VoteCount Prepare(string block, string keys) => Count(VoteKind.Prepare, block, keys);

    public VoteCount Commit(string block, string keys) => Count(VoteKind.Commit, block, keys);

    /// <summary>Takes a step, and returns its votes, as in "Prepare bc, Commit bc".</summary>
    /// <param name="seconds">The node's uptime; null for a node without rounds.</param>
    /// <param name="mayVote">Whether the sealer may vote.</param>
    public async Task<string> Step(double? seconds = null, bool mayVote = true)
    {
        Sought.Clear();
        Last = await Voter.Decide(Network, this, State, new(Now, mayVote) { Uptime = seconds * TimeSpan.FromSeconds(1) });
        Voter.Apply(Network, Last);
        _kept.AddRange(Last.Quorums);
        Tip = Last.Tip;
        return string.Join(", ", Last.Votes.Select(vote => $"{vote.Ballot.Kind} {_blocks[vote.Ballot.Block]}"));
    }

    /// <summary>Stores a block as the tip, and makes it final.</summary>
    public Task<string> Finalise(string block, string keys = "bcd")
    {
        Add(block);
        Commit(block, keys);
        return Step();
    }

    public Task<TreeBlock?> Find(Hash256 hash)
    {
        Sought.Add(hash);
        return Task.FromResult(_blocks.TryGetValue(hash, out var block) ? Describe(block) : null);
    }

    public Task<Hash256> FindAncestor(BlockId block, int height) => Task.FromResult(Id(_blocks[block.Hash][..height]).Hash);

    public IAsyncEnumerable<TreeBlock> ReadDescendants(BlockId block) => _blocks.Values
        .Where(other => other.Length > block.Height && Id(other[..block.Height]) == block)
        .OrderBy(other => other.Length).Select(Describe).ToAsyncEnumerable();

    public bool IsIgnored(Hash256 hash) => Ignored.Any(block => block.Hash == hash);

    public Task<bool> HasBlockOf(Hash256 key, int height) => throw new NotSupportedException();

    public Task<VoteSet?> FindCommits(int height) =>
        Task.FromResult(_kept.Where(commits => commits.Ballot.Height >= height).MinBy(commits => commits.Ballot.Height));

    private static TreeBlock Describe(string block) =>
        new(Id(block), block.Length == 0 ? default : Id(block[..^1]).Hash, Key(block.LastOrDefault()), 60 * (uint)block.Length);

    private static Vote VoteOf(char key) => new(Key(key), new byte[Vote.SignatureLength]);

    private VoteCount Count(VoteKind kind, string block, string keys) => Voter.Count(Network, Tip,
        new VoteSet(new Ballot(kind, block.Length, Id(block).Hash, SealerList.At(Network, block.Length)!.Hash), keys.Select(VoteOf)));
}
