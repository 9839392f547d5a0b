using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>Valid blocks whose coinbases pay an owner, with the transactions of the test. On a sealed network the owner seals them.</summary>
internal sealed class PayingBranch
{
    private readonly Owner _miner;
    private readonly ChainParameters _parameters;
    private readonly List<Block> _blocks;
    private readonly HeaderWindow _window;

    private PayingBranch(Owner miner, ChainParameters parameters, List<Block> blocks, HeaderWindow window) =>
        (_miner, _parameters, _blocks, _window) = (miner, parameters, blocks, window);

    public static PayingBranch FromGenesis(Owner miner, ChainParameters? parameters = null)
    {
        parameters ??= TestBranch.Parameters;
        return new PayingBranch(miner, parameters, [parameters.Genesis], HeaderWindow.FromGenesis(parameters.Genesis));
    }

    /// <summary>Continues another branch with a different owner.</summary>
    public static PayingBranch On(TestBranch branch, Owner miner) => new PayingBranch(miner, TestBranch.Parameters, [.. branch.Blocks], null!).ForkAt(branch.Height);

    public int Height => _blocks.Count - 1;

    public Hash256 Tip => _blocks[^1].Hash;

    /// <summary>The transactions of all blocks except the coinbases.</summary>
    public IEnumerable<Transaction> Payments => _blocks.SelectMany(block => block.Transactions.Skip(1));

    public IEnumerable<Transaction> PaymentsAt(int height) => _blocks[height].Transactions.Skip(1);

    public Transaction Coinbase(int height) => _blocks[height].Transactions[0];

    /// <summary>A branch that shares this one's blocks up to a height, and whose later coinbases may pay another owner.</summary>
    public PayingBranch ForkAt(int height, Owner? miner = null)
    {
        var shared = _blocks.Take(height + 1).ToList();
        byte[] headers = [.. shared.SelectMany(block => block.Bytes[..BlockHeader.Length].ToArray())];
        return new PayingBranch(miner ?? _miner, _parameters, shared, HeaderWindow.FromAncestors(headers, height));
    }

    /// <summary>Adds blocks with a coinbase only. A shorter interval gives them more work after the next retarget.</summary>
    public PayingBranch Extend(int count, uint nonce = 1, uint seconds = 5)
    {
        for (var i = 0; i < count; i++) Add(nonce, seconds, []);
        return this;
    }

    /// <summary>Adds a block with transactions.</summary>
    public PayingBranch Mine(uint nonce, params Transaction[] transactions)
    {
        Add(nonce, seconds: 5, transactions);
        return this;
    }

    /// <summary>Returns the blocks from a height on as a batch.</summary>
    public BlockBatch Batch(int from) => TestBranch.BatchOf(_blocks.Skip(from));

    private void Add(uint nonce, uint seconds, Transaction[] transactions)
    {
        float[] rounds = [1, 1, 1, 1, 1, 1, 1];
        var (rules, timestamp) = (_parameters.Rules as SealedRules, _window.Timestamp + seconds);
        var coinbase = Transaction.CreateCoinbase(Height + 1, Rewards.At(Height + 1), _miner.Address, version: rules?.CoinbaseVersion ?? 1);
        List<Transaction> all = [coinbase, .. transactions];
        var header = new BlockHeader(
            1, Tip, MerkleRoot.Compute([.. all.Select(one => one.Id)], out _), timestamp, _parameters.Rules.NextDifficulty(_window, timestamp), nonce, 1, 0,
            Constants.Oscillators);
        var block = Block.Create(header, Certificate.Create(0, rounds, new float[7], new float[Constants.Oscillators]), all);
        if (rules is not null) block = _miner.Key.Seal(block, _parameters.GenesisHash);
        var headerBytes = block.Bytes.Span[..BlockHeader.Length];
        if (!_window.TryExtend(headerBytes, block.Hash, _parameters.Rules, DateTimeOffset.MaxValue, out var violation))
            throw new InvalidOperationException(violation!.ToString());
        _blocks.Add(block);
    }
}
