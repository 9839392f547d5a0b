using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>An output and what is needed to check an input that spends it.</summary>
/// <param name="Amount">The amount in units.</param>
/// <param name="Address">The owner's Ed25519 public key.</param>
/// <param name="Height">The height of the block that created it.</param>
/// <param name="IsCoinbase">Whether a coinbase created it. It can be spent only after 7 blocks then.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Coin(ulong Amount, Hash256 Address, int Height, bool IsCoinbase);

/// <summary>The state of an output that an input refers to.</summary>
/// <param name="Status">Whether the output exists and is unspent.</param>
/// <param name="Coin">The output; undefined if it is missing.</param>
internal readonly record struct CoinState(CoinStatus Status, Coin Coin)
{
    public static readonly CoinState Missing;

    public static CoinState Unspent(in Coin coin) => new(CoinStatus.Unspent, coin);

    public static CoinState Spent(in Coin coin) => new(CoinStatus.Spent, coin);
}

/// <summary>The status of an output at one point of a branch.</summary>
internal enum CoinStatus
{
    /// <summary>The output does not exist on this branch.</summary>
    Missing = 0,

    /// <summary>The output exists and is unspent.</summary>
    Unspent = 1,

    /// <summary>An earlier input has spent the output.</summary>
    Spent = 2,
}

/// <summary>The outputs at one point of a branch: a layer of changes on top of the store or of another view.</summary>
/// <remarks>
/// A block is checked on a new layer. The layer below absorbs it if the block is valid; otherwise it is discarded, and nothing has to be
/// undone.
/// </remarks>
/// <param name="below">Looks up outputs that this layer has not changed, in the store or in the view below.</param>
/// <param name="isClaimedBelow">Looks up claims in the same way; null if there are none below.</param>
/// <param name="signersBelow">Looks up the signers of addresses in the same way; null if no address has set any below.</param>
internal sealed class CoinView(
    Func<OutPoint, CoinState> below, Func<PayerClaim, bool>? isClaimedBelow, Func<Hash256, SignerChange?>? signersBelow = null)
{
    private readonly Dictionary<OutPoint, CoinState> _changed = [];
    private readonly HashSet<PayerClaim> _claims = [];
    private readonly Dictionary<Hash256, SignerChange> _signers = [];

    /// <summary>Creates a view on top of outputs without claims.</summary>
    public CoinView(Func<OutPoint, CoinState> below)
        : this(below, null)
    {
    }

    /// <summary>The number of outputs that were created or spent in this layer.</summary>
    public int Count => _changed.Count;

    /// <summary>Looks up the signers of an address in this layer and those below it; null if the address has set none.</summary>
    public Func<Hash256, SignerChange?> FindSigners =>
        field ??= address => _signers.GetValueOrDefault(address) ?? signersBelow?.Invoke(address);

    /// <summary>Looks up an output in this layer and those below it.</summary>
    public CoinState Find(OutPoint output) => _changed.TryGetValue(output, out var state) ? state : below(output);

    /// <summary>Returns whether a transaction in this layer or below it has a claim.</summary>
    public bool IsClaimed(PayerClaim claim) => _claims.Contains(claim) || isClaimedBelow?.Invoke(claim) == true;

    /// <summary>Creates an empty layer on top of this one.</summary>
    public CoinView Above() => new(Find, IsClaimed, FindSigners);

    /// <summary>Spends the inputs and adds the outputs and the claim of a transaction that has been checked.</summary>
    public void Apply(Transaction transaction, int height)
    {
        if (Mark.Of(transaction) is { } mark) _claims.Add(new PayerClaim(Find(transaction.Inputs[0].Spends).Coin.Address, mark.Name));
        if (!transaction.IsCoinbase)
        {
            foreach (var input in transaction.Inputs) _changed[input.Spends] = CoinState.Spent(Find(input.Spends).Coin);
        }

        for (var i = 0; i < transaction.Outputs.Count; i++)
        {
            var output = transaction.Outputs[i];
            _changed[new OutPoint(transaction.Id, (uint)i)] =
                CoinState.Unspent(new Coin(output.Amount, output.Address, height, transaction.IsCoinbase));
        }
    }

    /// <summary>
    /// Applies the records of a block that has the rule of signers, after all its transactions: they hold from the next block on.
    /// </summary>
    public void ApplySigners(Block block, int height)
    {
        foreach (var transaction in block.Transactions)
        {
            if (SignerRecord.Read(transaction) is { } signers)
                _signers[Find(transaction.Inputs[0].Spends).Coin.Address] = new(height, signers);
        }
    }

    /// <summary>Applies the changes of a layer above this one.</summary>
    public void Absorb(CoinView above)
    {
        Expect(above.Count);
        foreach (var (output, state) in above._changed) _changed[output] = state;
        _claims.UnionWith(above._claims);
        foreach (var (address, change) in above._signers) _signers[address] = change;
    }

    /// <summary>Makes room for the first changes. A table that grew to the size of a full block would leave twice that as large garbage.</summary>
    internal void Expect(int changes)
    {
        if (Count == 0) _changed.EnsureCapacity(changes);
    }
}
