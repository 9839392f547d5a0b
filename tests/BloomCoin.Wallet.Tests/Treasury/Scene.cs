using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests.Treasury;

/// <summary>What the people of one seed share: the network, the dice, and the promises that were broken.</summary>
internal sealed class Scene : IDisposable
{
    public const ulong Coin = Constants.UnitsPerBloom;

    /// <summary>The two kinds of reserve. Their keys are the first ones of each run, because deriving an address is slow.</summary>
    private static readonly (SignerSet Signers, Hash256 Address)[] Reserves = [ReserveOf(2, 3), ReserveOf(3, 5)];

    private readonly List<PrivateKey> _keys = [];
    private readonly List<IDisposable> _opened = [];
    private readonly SimulatedTime _time;

    public Scene(Random random, SimulatedTime time, Lapse lapse)
    {
        (Random, _time, Lapse) = (random, time, lapse);
        (var signers, Reserve) = Pick(Reserves);
        Treasurers = [.. signers.Keys.Select(_ => NewKey())];
        (CompanyKey, ThiefKey) = (NewKey(), NewKey());

        // Wallets spend the largest coin and its change, so a forged draft that spends the others stays valid.
        Network = new VotingNetwork(NewKey, Reserve, signers,
        [
            new(1_000_000 * Coin, Reserve),
            .. Enumerable.Repeat(new TransactionOutput(1000 * Coin, Reserve), 60),
            .. Enumerable.Repeat(new TransactionOutput(1000 * Coin, CompanyKey.Address), 8),
            new(1000 * Coin, ThiefKey.Address),
        ]);
    }

    public Random Random { get; }

    public Lapse Lapse { get; }

    public VotingNetwork Network { get; }

    public Hash256 Reserve { get; }

    /// <summary>The first signers of the reserve.</summary>
    public PrivateKey[] Treasurers { get; }

    public PrivateKey CompanyKey { get; }

    public PrivateKey ThiefKey { get; }

    /// <summary>The broken promises. A run goes on after one, so that it cannot hide the others.</summary>
    public SortedSet<string> Faults { get; } = new(StringComparer.Ordinal);

    public void Dispose() => _opened.Concat(_keys).ToList().ForEach(one => one.Dispose());

    public void Require(bool holds, string fault)
    {
        if (!holds) Faults.Add(fault);
    }

    public bool OneIn(int cases) => Random.Next(cases) == 0;

    public T Pick<T>(params IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];

    public PrivateKey NewKey()
    {
        _keys.Add(TestBlocks.VectorKey(100 + _keys.Count));
        return _keys[^1];
    }

    /// <summary>Starts a program, which remembers nothing of earlier ones.</summary>
    public BloomWallet Open(Hash256 address, params PrivateKey[] keys)
    {
        var wallet = new BloomWallet(Network, address, keys) { Time = _time, Random = Random };
        _opened.Add(wallet);
        return wallet;
    }

    /// <summary>Returns the rows that an address has paid. Every row pays Bob, and has an amount of its own.</summary>
    public List<ulong> RowsPaidBy(Hash256 payer) =>
    [
        .. Network.Final.Where(one => one.Payer == payer).SelectMany(one => one.Transaction.Outputs)
            .Where(output => output.Address == TestBlocks.Bob).Select(output => output.Amount),
    ];

    private static (SignerSet, Hash256) ReserveOf(int threshold, int count)
    {
        var signers = new SignerSet(threshold, Enumerable.Range(100, count).Select(number =>
        {
            using var key = TestBlocks.VectorKey(number);
            return key.PublicKey;
        }));
        return (signers, signers.DeriveAddress());
    }
}

/// <summary>The step of docs/treasury.md that the honest people leave out.</summary>
public enum Lapse
{
    None = 0,

    /// <summary>They sign although the program has a remark.</summary>
    Remarks = 1,

    /// <summary>They do not compare the number of a change with the next one.</summary>
    Number = 2,

    /// <summary>They sign a correction while an earlier order of its statement can still be paid.</summary>
    Correction = 3,
}
