using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks;

/// <summary>A thousand owners who pay each other. Each payment has one input, a payee and change.</summary>
internal sealed class Payers : IDisposable
{
    private const ulong Fee = 400;

    private static readonly int Count = Sizes.Peers(1000);

    private readonly PrivateKey[] _keys = [.. Enumerable.Range(0, Count).Select(_ => PrivateKey.Generate())];

    /// <summary>The outputs that can be spent, oldest first.</summary>
    private readonly Queue<(OutPoint Output, ulong Amount, int Owner)> _coins = new();

    private int _paid;

    /// <summary>Defines a network whose coins belong to the first owner.</summary>
    public Payers(IEnumerable<PrivateKey> sealers, DateTimeOffset since, uint blockTime = 5, int? quorum = null, uint? minBlockTimeMs = null)
    {
        Network = ChainParameters.Sealed(new NetworkDefinition("bench", (uint)since.ToUnixTimeSeconds(), blockTime, [.. sealers.Select(key => key.Address)], [], [])
        {
            Quorum = quorum,
            MinBlockTimeMs = minBlockTimeMs,
            Reward = Rewards.At(1),
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Constants.MaxAmount / 100, _keys[0].Address), 100)],
            IdleTime = NetworkDefinition.MaxIdleTime,
        });
    }

    public ChainParameters Network { get; }

    public IEnumerable<Hash256> Addresses => _keys.Select(key => key.Address);

    /// <summary>The owner of all coins at the start.</summary>
    public PrivateKey Treasury => _keys[0];

    /// <summary>The address of one owner.</summary>
    public Hash256 Address => _keys[0].Address;

    /// <summary>Returns the transactions that divide the coins of the start into at least this many outputs, up to 100 000. Call it once, first.</summary>
    public Transaction[] Divide(int outputs) => [.. Enumerable.Range(0, (outputs + Count - 1) / Count).Select(index =>
    {
        var amount = (Network.GenesisTransaction!.Outputs[index].Amount / (ulong)Count) - Fee;
        var divided = _keys[0].Sign(Transaction.Create([new(new(Network.GenesisTransaction.Id, (uint)index), default)], [.. _keys.Select(key => new TransactionOutput(amount, key.Address))]));
        for (var owner = 0; owner < Count; owner++) _coins.Enqueue((new(divided.Id, (uint)owner), amount, owner));
        return divided;
    })];

    /// <summary>Returns the next payment. Its change is spent when all older outputs are.</summary>
    /// <param name="to">The payee; by default another owner.</param>
    public Transaction Pay(Hash256? to = null)
    {
        var (output, amount, owner) = _coins.Dequeue();
        var (payee, price) = ((owner + 1 + (_paid % (Count - 1))) % Count, 1000 + (ulong)(_paid++ % 9973));
        var payment = _keys[owner].Sign(Transaction.Create(
            [new(output, default)], [new(price, to ?? _keys[payee].Address), new(amount - price - Fee, _keys[owner].Address)]));
        _coins.Enqueue((new(payment.Id, 1), amount - price - Fee, owner));
        return payment;
    }

    /// <summary>Returns a chain on top of the genesis block, with one block for each group of transactions.</summary>
    public IEnumerable<StoredBlock> Seal(PrivateKey sealer, IEnumerable<Transaction[]> blocks)
    {
        var genesis = Network.Genesis;
        var end = new SealedBlocks.ChainEnd(genesis.Hash, 0, genesis.Header.Timestamp, genesis.Header.Difficulty);
        foreach (var transactions in blocks)
        {
            var block = SealedBlocks.Next(Network, end, sealer, end.Timestamp + Network.Definition!.BlockTime, transactions);
            end = end.After(block);
            yield return new StoredBlock(block, end.Height, new ChainWork((ulong)end.Height + 1));
        }
    }

    /// <summary>Returns the next payments.</summary>
    public IEnumerable<Transaction> Pay(int count) => Enumerable.Range(0, count).Select(_ => Pay());

    public void Dispose() => Array.ForEach(_keys, key => key.Dispose());
}
