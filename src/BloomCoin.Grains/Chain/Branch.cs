using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Storage;

namespace BloomCoin.Grains.Chain;

/// <summary>The end of one branch, with all that rules 3 to 7 need to judge the next blocks on it.</summary>
/// <param name="window">The branch's last headers.</param>
/// <param name="sealers">The sealers of its last blocks.</param>
/// <param name="work">The total work of the branch, from the genesis block on.</param>
/// <param name="readCoins">Reads the branch's outputs. Called once, for the first block whose header is valid, because it can take long.</param>
internal sealed class Branch(HeaderWindow window, SealerHistory sealers, ChainWork work, Func<Task<BranchCoins>> readCoins)
{
    private BranchCoins? _coins;

    private Branch(HeaderWindow window, SealerHistory sealers, ChainWork work, BranchCoins coins)
        : this(window, sealers, work, () => Task.FromResult(coins)) => _coins = coins;

    public Hash256 Hash => window.Hash;

    public int Height => window.Height;

    /// <summary>The last block's timestamp, in Unix seconds.</summary>
    public uint Timestamp => window.Timestamp;

    /// <summary>The last block's difficulty in compact form.</summary>
    public uint Difficulty => window.Difficulty;

    /// <summary>The sealers of the last blocks. Do not modify them.</summary>
    public SealerHistory Sealers => sealers;

    public ChainWork Work => work;

    public ChainTip Tip => new(Hash, Height, Work);

    /// <summary>True once the outputs were read. Only then is the branch worth caching.</summary>
    public bool HasCoins => _coins is not null;

    /// <summary>
    /// Judges the leading candidates that follow each other on this branch, by all rules but the signatures. The branch is not modified.
    /// </summary>
    /// <remarks>All headers are checked before any output is read from the store, because a sender can make up headers at no cost.</remarks>
    public async Task<BranchRun> Extend(ReadOnlyMemory<CandidateBlock> candidates, ChainParameters parameters, DateTimeOffset now)
    {
        var linked = candidates[..Linked(candidates.Span)];
        var headers = Follow(linked.Span, parameters, now, out var violation);
        var signatures = new CandidateBlock.OpenSignatures();
        if (headers.Blocks.Count == 0) return new BranchRun(this, this, [], violation, signatures);

        var outputs = _coins ??= await readCoins();
        return await Task.Run(async () =>
        {
            await outputs.Load(headers.Blocks.Select(block => block.Block));
            var coins = outputs.Above();
            for (var i = 0; i < headers.Blocks.Count; i++)
            {
                var next = headers.Blocks[i];
                if (signatures.Add(linked.Span[i], claims => coins.Take(next.Block, next.Height, claims, parameters.Rules)) is not { } failure) continue;
                violation = failure;
                headers = Follow(linked.Span[..i], parameters, now, out _);
                break;
            }

            return new BranchRun(this, new Branch(headers.Window, headers.Sealers, headers.Work, coins), headers.Blocks, violation, signatures);
        });
    }

    /// <summary>Returns this trial as a side branch: its outputs are merged into those of the branch that it extends.</summary>
    public Branch Accept() => new(window, sealers, work, _coins!.MergeDown());

    /// <summary>Returns this trial for blocks that are judged on top of it while the store writes it.</summary>
    /// <param name="height">The height of the branch that it extends, which the store has.</param>
    public Branch Above(int height) => new(window, sealers, work, () => Task.FromResult(_coins!.OnStore(height)));

    /// <summary>Returns this trial as the best chain, whose outputs are in the store now.</summary>
    public Branch AcceptAsBest(ICoinStore store) => new(window, sealers, work, BranchCoins.At(Height, store));

    /// <summary>Checks everything that needs no outputs, up to the first block that breaks a rule.</summary>
    private (HeaderWindow Window, SealerHistory Sealers, ChainWork Work, List<StoredBlock> Blocks) Follow(
        ReadOnlySpan<CandidateBlock> candidates, ChainParameters parameters, DateTimeOffset now, out RuleViolation? violation)
    {
        var (end, turns, sum, blocks) = (window.Clone(), sealers.Clone(), work, new List<StoredBlock>(candidates.Length));
        violation = null;
        foreach (var candidate in candidates)
        {
            violation = CheckWithoutCoins(candidate, end, turns, parameters, now);
            if (violation is not null) break;
            turns.Add(candidate.Block!.Sealer, candidate.Block.Transactions.Count);
            sum += parameters.Rules.WorkOf(end.Difficulty);
            blocks.Add(new StoredBlock(candidate.Block!, end.Height, sum));
        }

        return (end, turns, sum, blocks);
    }

    /// <summary>
    /// Checks rules 1 to 5 and 7. A violation of a bound that version 0.1.0 does not have is returned only if the block breaks no other rule: 0.1.0
    /// accepts such a block.
    /// </summary>
    internal static RuleViolation? CheckWithoutCoins(
        CandidateBlock candidate, HeaderWindow parent, SealerHistory turns, ChainParameters parameters, DateTimeOffset now)
    {
        if (candidate.Violation is { IsNotIn010: false } broken) return broken;
        var block = candidate.Block!;
        if (BlockRules.CheckCoinbaseHeight(block, parent.Height + 1) is { } misplaced) return misplaced;
        if (parameters.Rules.CheckTurn(block, parent.Height + 1, turns) is { } early) return early;
        if (candidate.Violation is not null) parent = parent.Clone();
        return parent.TryExtend(block.Bytes.Span[..BlockHeader.Length], block.Hash, parameters.Rules, now, out var violation) ? candidate.Violation : violation;
    }

    /// <summary>
    /// Counts the leading candidates that follow each other. Bytes that are no block end the run and are part of it, so that they are refused.
    /// </summary>
    private static int Linked(ReadOnlySpan<CandidateBlock> candidates)
    {
        var count = 1;
        while (count < candidates.Length
            && candidates[count - 1].Block is { } parent
            && (candidates[count].Block is not { } next || next.Header.PrevHash == parent.Hash)) count++;
        return count;
    }
}

/// <summary>Consecutive blocks that are valid on a branch, provided that their signatures verify.</summary>
/// <param name="Parent">The branch that they extend.</param>
/// <param name="Trial">The branch with these blocks.</param>
/// <param name="Blocks">The blocks; empty if the first candidate broke a rule.</param>
/// <param name="Violation">The rule that the next candidate breaks; null if there is none.</param>
/// <param name="Signatures">The signatures that are still to be verified.</param>
internal sealed record BranchRun(
    Branch Parent, Branch Trial, IReadOnlyList<StoredBlock> Blocks, RuleViolation? Violation, CandidateBlock.OpenSignatures Signatures);

/// <summary>
/// The outputs at the end of one branch: the store's outputs at the fork from the best chain, and the changes by the branch's blocks.
/// </summary>
/// <remarks>
/// The store marks a spent output with the height at which it was spent instead of deleting it, so the state at any fork can be read. A branch takes
/// about 100 bytes of memory for each output that it created or spent, until it becomes the best chain or leaves the cache.
/// </remarks>
internal sealed class BranchCoins
{
    private readonly ICoinStore _store;
    private readonly int _forkHeight;
    private readonly Dictionary<OutPoint, CoinState> _loaded;
    private readonly BranchCoins? _below;
    private readonly CoinView _view;

    private BranchCoins(ICoinStore store, int forkHeight, Dictionary<OutPoint, CoinState> loaded, BranchCoins? below)
    {
        (_store, _forkHeight, _loaded, _below) = (store, forkHeight, loaded, below);
        _view = below is null ? new CoinView(output => _loaded.GetValueOrDefault(output)) : below._view.Above();
    }

    /// <summary>Returns the outputs of the best chain at a height.</summary>
    public static BranchCoins At(int height, ICoinStore store) => new(store, height, [], null);

    /// <summary>Returns a layer on top of this one, on which blocks can be tried.</summary>
    public BranchCoins Above() => new(_store, _forkHeight, _loaded, this);

    /// <summary>Returns the changes of this layer on top of the best chain at a height, without the layers between them.</summary>
    public BranchCoins OnStore(int height)
    {
        var coins = At(height, _store);
        coins._view.Absorb(_view);
        return coins;
    }

    /// <summary>Merges the changes of this layer into the one below, and returns that.</summary>
    public BranchCoins MergeDown()
    {
        _below!._view.Absorb(_view);
        return _below;
    }

    /// <summary>Reads, in one query, the outputs that the blocks spend and do not create themselves.</summary>
    public async Task Load(IEnumerable<Block> blocks)
    {
        _loaded.Clear();
        var made = new HashSet<Hash256>();
        var wanted = new List<OutPoint>();
        foreach (var transaction in blocks.SelectMany(block => block.Transactions))
        {
            if (!transaction.IsCoinbase) wanted.AddRange(transaction.Inputs.Select(input => input.Spends).Where(output => !made.Contains(output.TxId)));
            made.Add(transaction.Id);
        }

        if (wanted.Count == 0) return;
        var coins = await _store.ReadCoins(wanted);
        _loaded.EnsureCapacity(wanted.Count);
        for (var i = 0; i < wanted.Count; i++)
        {
            if (coins[i] is { } coin) _loaded[wanted[i]] = AtFork(coin);
        }
    }

    /// <summary>
    /// Checks the next block by rule 6, except for the signatures, which are added to <paramref name="claims"/>. A valid block is applied.
    /// </summary>
    public RuleViolation? Take(Block block, int height, List<SignatureClaim> claims, IRuleSet rules)
    {
        var layer = _view.Above();
        var violation = SpendingRules.Check(block, height, layer, claims, rules);
        if (violation is null) _view.Absorb(layer);
        return violation;
    }

    /// <summary>Applies a block that is known to be valid on this branch.</summary>
    public void Add(Block block, int height)
    {
        foreach (var transaction in block.Transactions) _view.Apply(transaction, height);
    }

    /// <summary>Returns the state of an output at the fork, without the later blocks of the best chain.</summary>
    private CoinState AtFork(StoredCoin stored) =>
        stored.Coin.Height > _forkHeight ? CoinState.Missing
        : stored.SpentHeight <= _forkHeight ? CoinState.Spent(stored.Coin)
        : CoinState.Unspent(stored.Coin);
}

/// <summary>Reads branches from the store, and caches the most recent ones, so that a growing branch is read only once.</summary>
internal sealed class Branches(IChainStore chain, ICoinStore coins, IRuleSet rules)
{
    /// <summary>The number of cached branches: more than honest miners extend at the same time.</summary>
    private const int MaxCached = 8;

    /// <summary>The number of blocks in one query.</summary>
    private const int Chunk = 250;

    /// <summary>Most recently used first.</summary>
    private readonly LinkedList<Branch> _cached = [];

    /// <summary>
    /// Returns the branch that ends in a stored block; null if the block is not stored. Reads at most 200 headers; the branch reads its blocks when
    /// it needs them.
    /// </summary>
    public async Task<Branch?> Find(Hash256 hash)
    {
        if (_cached.FirstOrDefault(branch => branch.Hash == hash) is { } cached) return cached;
        if (await chain.FindHeader(hash) is not { } header) return null;

        var window = HeaderWindow.FromAncestors(await chain.ReadAncestors(hash, HeaderWindow.Length), header.Height);
        var sealers = new SealerHistory();
        if (rules.SealersKept > 0)
        {
            foreach (var block in await chain.ReadOutlines(hash, rules.SealersKept)) sealers.Add(block.Sealer, block.Transactions);
        }

        return new Branch(window, sealers, header.Work, () => ReadCoins(hash));
    }

    /// <summary>
    /// Caches a branch whose outputs were read. It replaces the cached branch that ends in <paramref name="replaced"/>: itself, or the branch that it
    /// extends.
    /// </summary>
    public void Cache(Branch branch, Hash256 replaced)
    {
        if (_cached.FirstOrDefault(cached => cached.Hash == replaced) is { } shorter) _cached.Remove(shorter);
        _cached.AddFirst(branch);
        if (_cached.Count > MaxCached) _cached.RemoveLast();
    }

    /// <summary>Empties the cache. Required after a reorganisation, because it changes where the side branches fork from the best chain.</summary>
    public void Clear() => _cached.Clear();

    /// <summary>Parses a block of the store.</summary>
    /// <exception cref="InvalidOperationException">The block is missing or damaged.</exception>
    public static Block Parse(byte[]? bytes) => bytes is not null && Block.TryParse(bytes, out var block, out _)
        ? block
        : throw new InvalidOperationException("a block of a stored branch is missing or damaged");

    /// <summary>Reads the outputs at the fork and applies the branch's blocks to them.</summary>
    private async Task<BranchCoins> ReadCoins(Hash256 hash)
    {
        var path = await chain.FindBranch(hash) ?? throw new InvalidOperationException($"the store has lost block {hash}, the end of a branch");
        var branch = BranchCoins.At(path.ForkHeight, coins);
        for (var next = 0; next < path.Blocks.Count;)
        {
            var bodies = await chain.ReadBlocks([.. path.Blocks.Skip(next).Take(Chunk)], Constants.MaxBlockLength);
            var blocks = bodies.Select(Parse).ToList();
            await branch.Load(blocks);
            foreach (var block in blocks) branch.Add(block, path.ForkHeight + ++next);
        }

        return branch;
    }
}
