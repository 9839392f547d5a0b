using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Orders;

/// <summary>Adds up what an address can pay with, from pages of its outputs and what the mempool says about them.</summary>
/// <param name="balance">Its balance on the chain.</param>
internal sealed class FundsSum(AddressBalance balance)
{
    private readonly int _height = balance.Tip?.Height ?? 0;
    private readonly List<AvailableOutput> _outputs = [];
    private ulong _spent;

    /// <summary>The number of outputs on the chain that were added, and that no pending transaction spends.</summary>
    public int Count => _outputs.Count;

    /// <summary>Begins the sum of an address whose unspent outputs at a tip are all known.</summary>
    public static FundsSum OfAll(ChainTip tip, IReadOnlyList<Unspent> coins) => new(new AddressBalance(
        tip, Sum(coins.Select(coin => coin.Amount)),
        ulong.CreateSaturating(Sum(coins.Where(coin => !IsMature(coin, tip.Height)).Select(coin => coin.Amount))), coins.Count));

    /// <summary>Returns the outputs that the next block may spend.</summary>
    public Unspent[] SelectMature(IReadOnlyList<Unspent> page) => [.. page.Where(coin => IsMature(coin, _height))];

    /// <summary>Adds mature outputs, with the mempool's answer about them.</summary>
    public void Add(Unspent[] mature, PendingFunds pending)
    {
        for (var i = 0; i < mature.Length; i++)
        {
            if (pending.Spent[i]) _spent += mature[i].Amount;
            else _outputs.Add(new AvailableOutput(mature[i].Output, mature[i].Amount, IsPending: false));
        }
    }

    /// <remarks>Pages can be newer than both the balance and the mempool. A sum of all outputs counts each once even then.</remarks>
    /// <param name="pending">The mempool's last answer.</param>
    /// <param name="hasAll">Whether all mature outputs were added.</param>
    /// <param name="signers">The signers of the address; null if its own key signs.</param>
    /// <param name="network">The network.</param>
    public AvailableFunds ToFunds(PendingFunds pending, bool hasAll, SignerChange? signers, ChainParameters network)
    {
        var all = _outputs.Concat(pending.Available).DistinctBy(output => output.Output).ToList();
        var confirmed = balance.Total - balance.Immature;
        var available = hasAll
            ? Sum(all.Select(output => output.Amount))
            : confirmed - UInt128.Min(confirmed, _spent) + Sum(pending.Available.Select(output => output.Amount));
        var largest = all.OrderByDescending(output => output.Amount).Take(Payment.MaxInputs);
        var count = hasAll ? all.Count : balance.Outputs + pending.Available.Length;
        return new AvailableFunds(_height, ulong.CreateSaturating(available), balance.Immature, pending.Waiting, [.. largest])
        {
            FeeRate = network.Definition?.FeeRateAt(_height + 1),
            Signers = signers,
            CanSetSigners = network.Rules.HasSigners(_height + 1),
            PendingSigners = pending.Signers,
            Unlisted = count > Payment.MaxInputs ? count - Payment.MaxInputs : null,
        };
    }

    private static bool IsMature(Unspent coin, int tip) => !coin.IsCoinbase || tip + 1 - coin.Height >= Constants.CoinbaseMaturity;

    private static UInt128 Sum(IEnumerable<ulong> amounts) => amounts.Aggregate(UInt128.Zero, (sum, amount) => sum + amount);
}
