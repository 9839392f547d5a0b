using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>How the stores keep an output of amount 0, whose address is usually a mark, a reference or a record.</summary>
/// <remarks>
/// The address is in the column <c>output.data</c>. No balance counts the output, and no history or list has it. The rules still allow a
/// block to spend it. Rows from before that column have an owner and a history like any other, so the column decides, and not the amount.
/// </remarks>
internal static class DataOutputs
{
    /// <summary>The one owner that all unspent data shares. No key has this address, because it is not a point of the curve.</summary>
    public static readonly Hash256 Nobody = new([2, .. new byte[Hash256.Length - 1]]);

    /// <summary>Returns the value of <c>output.data</c> for a new row.</summary>
    public static Hash256? DataOf(Coin coin) => coin.Amount == 0 ? coin.Address : null;

    /// <summary>Returns the address that <c>output.owner_id</c> names in a new row.</summary>
    /// <remarks>Spent data has its true owner, who may be the payer of a claim. A sealer has a row in the history for each block.</remarks>
    public static Hash256 OwnerOf(OutPoint output, StoredCoin made) =>
        made is { Coin.Amount: 0, SpentHeight: null } && !(made.Coin.IsCoinbase && output.Index == 0) ? Nobody : made.Coin.Address;
}
