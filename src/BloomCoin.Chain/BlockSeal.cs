using System.ComponentModel;
using System.Security.Cryptography;

namespace BloomCoin.Chain;

/// <summary>The seal of a block: an Ed25519 signature of all its other bytes (spec/networks 2.2).</summary>
/// <param name="Sealer">The public key that must have made the signature.</param>
/// <param name="Message">The signed bytes.</param>
/// <param name="Signature">The 64 bytes of the signature.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BlockSeal(Hash256 Sealer, byte[] Message, ReadOnlyMemory<byte> Signature)
{
    private static readonly byte[] NoSignature = new byte[TransactionInput.SignatureLength];

    /// <summary>Returns the seal of a block that has a coinbase.</summary>
    /// <param name="block">The block.</param>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    public static BlockSeal Of(Block block, Hash256 genesisHash)
    {
        var signature = SignatureIn(block);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(block.Bytes.Span[..signature.Start.Value]);
        hash.AppendData(NoSignature);
        hash.AppendData(block.Bytes.Span[signature.End.Value..]);
        return new BlockSeal(block.Sealer, [.. "BloomCoin seal"u8, .. genesisHash.ToArray(), .. hash.GetHashAndReset()], block.Bytes[signature]);
    }

    /// <summary>Returns a copy of a block with the given seal.</summary>
    public static Block Attach(Block block, ReadOnlySpan<byte> signature)
    {
        var bytes = block.Bytes.ToArray();
        signature.CopyTo(bytes.AsSpan(SignatureIn(block)));
        return Block.TryParse(bytes, out var @sealed, out var violation) ? @sealed : throw new ArgumentException(violation.Detail, nameof(block));
    }

    /// <summary>Returns where the signature of the coinbase's input is in the block's bytes.</summary>
    private static Range SignatureIn(Block block)
    {
        const int BeforeTransactions = 2 * sizeof(uint);   // their number and the length of the first
        var coinbase = BlockHeader.Length + sizeof(uint) + block.Certificate.Bytes.Length + BeforeTransactions;
        var start = coinbase + Transaction.FirstSignatureAt;
        return start..(start + TransactionInput.SignatureLength);
    }
}
