using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>The outputs of amount 0 by which a marked transaction sets the signers of its payer (spec/chain 4.7).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SignerRecord
{
    /// <summary>The position of a record's first output: behind the mark and one output with an amount.</summary>
    public const int Position = 2;

    private const int ThresholdAt = Hash256.Length - 2, CountAt = Hash256.Length - 1;

    /// <summary>
    /// No UTF-8 text has the byte 0xFF. So no reference can spell a record, and no reader takes a record for a reference.
    /// </summary>
    private static readonly byte[] Tag = [0xFF, .. "BloomCoin signers"u8];

    /// <summary>
    /// Returns the outputs of a record. They must begin at <see cref="Position"/>, and an output after them needs an amount.
    /// </summary>
    public static TransactionOutput[] Write(SignerSet signers)
    {
        Span<byte> head = stackalloc byte[Hash256.Length];
        head.Clear();
        Tag.CopyTo(head);
        (head[ThresholdAt], head[CountAt]) = ((byte)signers.Threshold, (byte)signers.Keys.Count);
        return [new(0, new Hash256(head)), .. signers.Keys.Select(key => new TransactionOutput(0, key))];
    }

    /// <summary>Returns whether a transaction has a record, even a malformed one.</summary>
    public static bool IsIn(Transaction transaction) => HasTag(transaction.Outputs) && !transaction.CreatesCoins;

    /// <summary>Returns the signers that a transaction sets; null if it has no record, or a malformed one.</summary>
    public static SignerSet? Read(Transaction transaction) => transaction.CreatesCoins ? null : Read(transaction.Outputs);

    /// <summary>Returns the signers among the outputs of a transaction that is no coinbase; null without a well-formed record.</summary>
    public static SignerSet? Read(IReadOnlyList<TransactionOutput> outputs)
    {
        if (!HasTag(outputs)) return null;
        var record = outputs.Skip(Position).TakeWhile(output => output.Amount == 0).Take(SignerSet.MaxKeys + 2).ToList();
        var (threshold, keys) = (record[0].Address.ToArray()[ThresholdAt], record[1..].ConvertAll(output => output.Address));
        return SignerSet.TryCreate(threshold, keys, out var signers, out _) && record.SequenceEqual(Write(signers)) ? signers : null;
    }

    private static bool HasTag(IReadOnlyList<TransactionOutput> outputs)
    {
        if (outputs is not [{ Amount: 0 }, { Amount: > 0 }, { Amount: 0 } head, ..]) return false;
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        head.Address.CopyTo(bytes);
        return bytes.StartsWith(Tag);
    }
}
