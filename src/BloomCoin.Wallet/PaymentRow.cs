using System.ComponentModel;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using BloomCoin.Chain;

namespace BloomCoin.Wallet;

/// <summary>A row of the table of all final payments (docs/books.md). A balance is the sum as payee, less the sum as payer.</summary>
/// <param name="Height">The height of the block. In the last row, it is the last height that the table covers.</param>
/// <param name="Time">The timestamp of that block.</param>
/// <param name="Kind">payment, fee, reward, allocation, contribution, signers or cancelled; <see cref="End"/> in the last row.</param>
public sealed record PaymentRow(int Height, DateTimeOffset Time, string Kind)
{
    /// <summary>The kind of the last row, which proves that the table is whole. That row names the table's last block.</summary>
    public const string End = "end";

    /// <summary>The kind of a row that only keeps a long answer from being silent. The libraries do not return such rows.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public const string Milestone = "milestone";

    /// <summary>The first line of the table. Only the last column can contain a comma.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public const string Columns = "height,item,time,kind,txid,output,payer,payee,amount,units,reference_json,reference";

    /// <summary>The number of the row within its block, from 0. With the height, it identifies the row at every node.</summary>
    public int? Item { get; init; }

    /// <summary>The transaction id. In the row <see cref="End"/>, it is the hash of the block.</summary>
    public Hash256? Txid { get; init; }

    /// <summary>The position of the paid output in its transaction; null for a row that is no output, such as a fee.</summary>
    public int? Output { get; init; }

    /// <summary>The address that pays; null for a reward and an allocation.</summary>
    public Hash256? Payer { get; init; }

    /// <summary>The address that is paid; null for a fee, a change of signers and a cancellation.</summary>
    public Hash256? Payee { get; init; }

    /// <summary>The amount in units.</summary>
    public ulong Amount { get; init; }

    /// <summary>The exact text of the reference; null if the payment has none.</summary>
    public string? Reference { get; init; }

    /// <summary>Where to continue after the row <see cref="End"/>; null in all other rows.</summary>
    [JsonIgnore, IgnoreDataMember]
    public TablePosition? Position => Kind == End ? new(Height, Txid) : null;
}
