using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Blocks;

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
    private readonly BlockId _fork;
    private readonly Dictionary<OutPoint, CoinState> _loaded;
    private readonly HashSet<PayerClaim> _claimed;
    private readonly Dictionary<Hash256, SignerChange> _signers;
    private readonly BranchCoins? _below;
    private readonly CoinView _view;

    private BranchCoins(ICoinStore store, BlockId fork, Dictionary<OutPoint, CoinState> loaded, BranchCoins? below)
    {
        (_store, _fork, _loaded, _below) = (store, fork, loaded, below);
        _claimed = below?._claimed ?? [];
        _signers = below?._signers ?? [];
        _view = below?._view.Above()
            ?? new CoinView(output => _loaded.GetValueOrDefault(output), _claimed.Contains, _signers.GetValueOrDefault);
    }

    /// <summary>Returns the outputs of the best chain at one of its blocks, whose hash may be zero if it is not at hand.</summary>
    public static BranchCoins At(BlockId fork, ICoinStore store) => new(store, fork, [], null);

    /// <summary>Returns a layer on top of this one, with room for the blocks that will be tried on it.</summary>
    public BranchCoins Above(IEnumerable<StoredBlock> blocks)
    {
        var layer = new BranchCoins(_store, _fork, _loaded, this);
        layer._view.Expect(blocks.Sum(block => block.Transactions.Sum(one => one.Inputs.Count + one.Outputs.Count)));
        return layer;
    }

    /// <summary>Returns the changes of this layer on top of the best chain at a block, without the layers between them.</summary>
    public BranchCoins OnStore(BlockId fork)
    {
        var coins = At(fork, _store);
        coins._view.Absorb(_view);
        return coins;
    }

    /// <summary>Merges the changes of this layer into the one below, and returns that.</summary>
    public BranchCoins MergeDown()
    {
        _below!._view.Absorb(_view);
        return _below;
    }

    /// <summary>Reads the outputs that the blocks spend and do not create themselves, and their claims at the fork.</summary>
    public async Task Load(IReadOnlyList<Block> blocks)
    {
        _loaded.Clear();
        _claimed.Clear();
        var count = blocks.Sum(block => block.Transactions.Count);
        var (made, wanted, names) = (new HashSet<Hash256>(count), new List<OutPoint>(count), new List<UInt128>(count));
        foreach (var transaction in blocks.SelectMany(block => block.Transactions))
        {
            foreach (var (output, _) in transaction.IsCoinbase ? [] : transaction.Inputs)
            {
                if (!made.Contains(output.TxId)) wanted.Add(output);
            }

            if (Mark.Of(transaction) is { } mark) names.Add(mark.Name);
            made.Add(transaction.Id);
        }

        if (wanted.Count + names.Count == 0) return;
        var (coins, mayBeClaimed) = await _store.ReadInputs(wanted, names);
        _loaded.EnsureCapacity(wanted.Count);
        for (var i = 0; i < wanted.Count; i++)
        {
            if (coins[i] is { } coin) _loaded[wanted[i]] = AtFork(coin);
        }

        if (mayBeClaimed) await LoadClaims(blocks);
    }

    /// <summary>
    /// Reads the signers at the fork of the addresses whose outputs the blocks spend. <see cref="Load"/> must have read these.
    /// </summary>
    public async Task LoadSigners(IReadOnlyList<StoredBlock> blocks, IRuleSet rules)
    {
        _signers.Clear();
        foreach (var (address, signers) in await _store.FindSigners(rules, FindOwners(blocks), _fork)) _signers.Add(address, signers);
    }

    /// <summary>
    /// Checks the next block by rule 6, except for the signatures, which are added to <paramref name="signatures"/>, and applies it.
    /// After a violation, this layer has a part of the block and must be discarded.
    /// </summary>
    public RuleViolation? Take(Block block, int height, List<InputSignature> signatures, IRuleSet rules) =>
        SpendingRules.Check(block, height, _view, signatures, rules);

    /// <summary>Applies a block that is known to be valid on this branch.</summary>
    public void Add(Block block, int height, IRuleSet rules)
    {
        foreach (var transaction in block.Transactions) _view.Apply(transaction, height);
        if (rules.HasSigners(height)) _view.ApplySigners(block, height);
    }

    private async Task LoadClaims(IReadOnlyList<Block> blocks)
    {
        var made = new Dictionary<Hash256, Transaction>();
        var wanted = new List<PayerClaim>();
        var find = Find;
        foreach (var transaction in blocks.SelectMany(block => block.Transactions))
        {
            if (PayerClaim.Of(transaction, find) is { } claim) wanted.Add(claim);
            made.TryAdd(transaction.Id, transaction);
        }

        var places = await _store.ReadClaims(wanted);
        _claimed.UnionWith(wanted.Where((_, i) => places[i]?.Height <= _fork.Height));

        CoinState Find(OutPoint output) => made.TryGetValue(output.TxId, out var maker) && output.Index < (uint)maker.Outputs.Count
            ? CoinState.Unspent(default(Coin) with { Address = maker.Outputs[(int)output.Index].Address })
            : _view.Find(output);
    }

    private IEnumerable<Hash256> FindOwners(IReadOnlyList<StoredBlock> blocks)
    {
        Dictionary<Hash256, Transaction>? made = null;
        var transactions = blocks.SelectMany(block => block.Transactions);
        foreach (var (output, _) in transactions.Where(one => !one.IsCoinbase).SelectMany(one => one.Inputs))
        {
            if (_view.Find(output) is { Status: not CoinStatus.Missing } found) yield return found.Coin.Address;
            else if ((made ??= transactions.DistinctBy(one => one.Id).ToDictionary(one => one.Id)).TryGetValue(output.TxId, out var maker)
                && output.Index < (uint)maker.Outputs.Count) yield return maker.Outputs[(int)output.Index].Address;
        }
    }

    /// <summary>Returns the state of an output at the fork, without the later blocks of the best chain.</summary>
    private CoinState AtFork(StoredCoin stored) =>
        stored.Coin.Height > _fork.Height ? CoinState.Missing
        : stored.SpentHeight <= _fork.Height ? CoinState.Spent(stored.Coin)
        : CoinState.Unspent(stored.Coin);
}
