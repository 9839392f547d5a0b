using BloomCoin.Chain;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>The blocks of a node up to one that an operator names as <c>parent</c>. They are read when they are needed.</summary>
internal sealed class NodeBranch
{
    private const int Page = 50, MostListed = 100;

    private readonly NodeApi _node;
    private readonly CancellationToken _cancellation;
    private readonly Dictionary<int, (string Hash, Hash256? Sealer)> _blocks = [];

    /// <summary>The height of the last block that the branch shares with the node's best chain.</summary>
    private int _fork;

    private BlockSummaryFacts _final = null!;

    private NodeBranch(NodeApi node, CancellationToken cancellation) => (_node, _cancellation) = (node, cancellation);

    /// <summary>The height of the named block.</summary>
    public int Height { get; private set; }

    /// <summary>The height of the last block of the branch that the node calls final.</summary>
    public int FinalHeight => Math.Min(_fork, _final.Height);

    /// <summary>The heights of the blocks that were read.</summary>
    public IEnumerable<int> Heights => _blocks.Keys;

    /// <exception cref="NodeException">The node does not have the block.</exception>
    public static async Task<NodeBranch> Read(NodeApi node, Hash256 end, CancellationToken cancellation)
    {
        var branch = new NodeBranch(node, cancellation);
        var block = await branch.ReadStart($"{end}");
        for (branch.Height = block.Header.Height; block.Header.Branch != "best"; block = await branch.ReadStart(block.Header.Previous))
            branch.Add(block.Header.Height, block.Header.Hash, block.Sealer);
        branch._fork = block.Header.Height;
        await branch.LoadFinal();
        return branch;
    }

    /// <summary>Returns the sealer of a block that was read; otherwise null.</summary>
    public Hash256? SealerAt(int height) => _blocks.GetValueOrDefault(height).Sealer;

    /// <summary>Reads the blocks of some heights, as far as the branch has them.</summary>
    public async Task Load(int from, int to)
    {
        for (var height = Math.Min(to, _fork); height >= Math.Max(1, from); height--)
        {
            if (_blocks.ContainsKey(height)) continue;
            var page = await _node.Get(Invariant($"blocks?before={height + 1}&limit={Page}"), ApiJson.Default.BlockPage, _cancellation);
            foreach (var block in page.Blocks) Add(block.Height, block.Hash, block.Sealer);
        }
    }

    /// <summary>Returns the units that a block has created: what its coinbase claims beyond the fees.</summary>
    public async Task<Int128> ReadCreated(int height)
    {
        await Load(height, height);
        var created = Int128.Zero;
        await foreach (var transaction in ListTransactions(_blocks[height].Hash))
            created += transaction.Coinbase ? transaction.Outputs.Sum(output => (long)output.Amount) : -(Int128)(transaction.Fee ?? 0);
        return created;
    }

    /// <summary>Returns whether the node has a receipt for a block of its best chain that is valid under a definition.</summary>
    public async Task<bool> HasVotesUnder(NetworkDefinition network, int height)
    {
        var coinbase = (await ReadStart(Invariant($"{height}"))).Transactions[0].Txid;
        var receipt = await _node.Find($"transactions/{coinbase}/receipt", ApiJson.Default.Receipt, _cancellation);
        return receipt?.TryVerify(ChainParameters.Sealed(network), out _, out _) == true;
    }

    /// <summary>Lists the payments in the node's final blocks that are not on the branch; null if it has no such block.</summary>
    public async Task<string?> DescribeUndone()
    {
        await LoadFinal();   // again, because the checks of the branch take time
        if (_final.Height <= _fork) return null;
        var payments = await ListDown(_final.Height).TakeWhile(block => block.Height > _fork).Where(block => block.Transactions > 1)
            .SelectMany(block => ListTransactions(block.Hash).Skip(1).Select(one => Invariant($"  block {block.Height}  txid {one.Txid}")))
            .Take(MostListed + 1).ToListAsync(_cancellation);
        if (payments.Count > MostListed) payments[^1] = "  and more, which bloom block HEIGHT shows";
        var warning = Invariant($"WARNING: the node calls block {_final.Height} final, {_final.Hash}. This parent undoes the final blocks ")
            + Invariant($"{_fork + 1} to {_final.Height}, {(payments.Count == 0 ? "which have no payments." : "with these payments:")}");
        return string.Join(Environment.NewLine, [warning, .. payments]);
    }

    private async Task LoadFinal() =>
        _final = await ListDown(int.MaxValue - 1).FirstAsync(block => block.Confirmations?.Final != false, _cancellation);

    private void Add(int height, string hash, string? sealer) => _blocks[height] = (hash, sealer is null ? null : Hash256.Parse(sealer));

    /// <summary>Reads a block with its coinbase only.</summary>
    private Task<BlockFacts> ReadStart(string block) => _node.Get($"blocks/{block}?limit=1", ApiJson.Default.BlockFacts, _cancellation);

    private IAsyncEnumerable<BlockSummaryFacts> ListDown(int height) => _node
        .GetPages(Invariant($"blocks?before={height + 1}&limit={Page}"), ApiJson.Default.BlockPage, page => page.Next, _cancellation)
        .SelectMany(page => page.Blocks);

    private IAsyncEnumerable<TransactionFacts> ListTransactions(string hash) => _node
        .GetPages($"blocks/{hash}", ApiJson.Default.BlockFacts, block => block.Next, _cancellation).SelectMany(block => block.Transactions);
}
