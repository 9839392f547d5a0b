using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing.Peers;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Benchmarks;

/// <summary>A thousand owners who pay each other. Each payment has one input, a mark, a payee and change.</summary>
internal sealed class Payers : IDisposable
{
    public const ulong Fee = 400;

    public const int Count = 1000;

    private readonly PrivateKey[] _keys = [.. Enumerable.Range(0, Count).Select(_ => PrivateKey.Generate())];

    /// <summary>The outputs that each owner can spend, oldest first.</summary>
    private readonly Queue<(OutPoint Output, ulong Amount)>[] _coins =
        [.. Enumerable.Range(0, Count).Select(_ => new Queue<(OutPoint, ulong)>())];

    private int _paid;

    /// <summary>Defines a network whose coins belong to the first owner.</summary>
    public Payers(
        IEnumerable<PrivateKey> sealers, DateTimeOffset since, uint blockTime = 5, int? quorum = null, uint? minBlockTimeMs = null)
    {
        Network = ChainParameters.Sealed(new NetworkDefinition("bench", (uint)since.ToUnixTimeSeconds(), blockTime, [.. sealers.Select(key => key.Address)], [], [])
        {
            Quorum = quorum,
            HasClaims = true,
            MinBlockTimeMs = minBlockTimeMs,
            Reward = Rewards.At(1),
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Constants.MaxAmount / 100, _keys[0].Address), 100)],
            IdleTime = NetworkDefinition.MaxIdleTime,
        });
    }

    public ChainParameters Network { get; }

    public IReadOnlyList<PrivateKey> Keys => _keys;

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
        for (var owner = 0; owner < Count; owner++) _coins[owner].Enqueue((new(divided.Id, (uint)owner), amount));
        return divided;
    })];

    /// <summary>Returns the next payment. Its change is spent when all older outputs are.</summary>
    /// <param name="to">The payee; by default another owner.</param>
    public Transaction Pay(Hash256? to = null)
    {
        var owner = _paid % Count;
        var (payee, price) = ((owner + 1 + (_paid % (Count - 1))) % Count, 1000 + (ulong)(_paid++ % 9973));
        return Pay(owner, to ?? _keys[payee].Address, price);
    }

    /// <summary>Returns a payment from the oldest output of one owner to another.</summary>
    public Transaction Pay(int owner, int payee, ulong price) => Pay(owner, _keys[payee].Address, price);

    /// <summary>Returns the payment that an owner's wallet would sign for an id, from the owner's oldest output.</summary>
    public Transaction Pay(int owner, string id, Payee payee) =>
        Pay(_keys[owner], _coins[owner], payee.Address, payee.Amount, Marks.Split(id, new WalletOrder(payee), [0])[0].Mark);

    /// <summary>Takes one output of each owner, and returns a source of payments that spend only those and their change.</summary>
    public Func<Transaction> SetAside()
    {
        var (coins, next) = (Array.ConvertAll(_coins, all => new Queue<(OutPoint, ulong)>([all.Dequeue()])), 0);
        return () =>
        {
            var owner = next++ % Count;
            return Pay(_keys[owner], coins[owner], _keys[(owner + 1) % Count].Address, price: 1000);
        };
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

    /// <summary>Returns a mark that looks as random as a wallet's.</summary>
    public static TransactionOutput MarkOf(OutPoint spent) =>
        new(0, DoubleSha256.Of([.. spent.TxId.ToArray(), .. BitConverter.GetBytes(spent.Index)]));

    public void Dispose() => Array.ForEach(_keys, key => key.Dispose());

    private Transaction Pay(int owner, Hash256 to, ulong price) => Pay(_keys[owner], _coins[owner], to, price);

    private static Transaction Pay(
        PrivateKey key, Queue<(OutPoint Output, ulong Amount)> coins, Hash256 to, ulong price, Mark? mark = null)
    {
        var (output, amount) = coins.Dequeue();
        TransactionOutput[] outputs = [mark?.ToOutput() ?? MarkOf(output), new(price, to), new(amount - price - Fee, key.Address)];
        var payment = key.Sign(Transaction.Create([new(output, default)], outputs));
        coins.Enqueue((new(payment.Id, (uint)outputs.Length - 1), amount - price - Fee));
        return payment;
    }
}
