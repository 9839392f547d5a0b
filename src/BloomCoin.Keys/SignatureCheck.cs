using System.Buffers;
using System.ComponentModel;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using NSec.Cryptography;

namespace BloomCoin.Keys;

/// <summary>Verifies the Ed25519 signatures of transactions (rule 6), blocks (rule 7) and votes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SignatureCheck
{
    /// <summary>
    /// The number of signatures that a thread verifies before it lets other work of the thread pool run: about a millisecond.
    /// </summary>
    private const int Step = 16;

    /// <summary>The longest signing bytes that are copied to the stack.</summary>
    private const int StackLength = 1024;

    /// <summary>Finds the first invalid signature.</summary>
    /// <remarks>
    /// Uses all cores, but yields every millisecond: the signatures of one block can take seconds, and the rest of the process must go on
    /// meanwhile.
    /// </remarks>
    /// <returns>Its index; -1 if all signatures are valid.</returns>
    public static async Task<int> FindInvalid(IReadOnlyList<InputSignature> signatures)
    {
        var next = 0;
        var threads = Math.Min(Environment.ProcessorCount, (signatures.Count + Step - 1) / Step);
        var found = await Task.WhenAll(Enumerable.Range(0, threads).Select(_ => Task.Run(VerifySteps)));
        return found.Where(position => position >= 0).DefaultIfEmpty(-1).Min();

        // Threads take steps in order. So when one finds an invalid signature, all steps before it are done or in progress.
        async Task<int> VerifySteps()
        {
            for (var from = Take(); from < signatures.Count; from = Take())
            {
                for (var i = from; i < Math.Min(from + Step, signatures.Count); i++)
                {
                    if (Verifies(signatures[i])) continue;
                    Volatile.Write(ref next, signatures.Count);
                    return i;
                }

                await Task.Yield();
            }

            return -1;
        }

        int Take() => Interlocked.Add(ref next, Step) - Step;
    }

    /// <summary>Returns whether a signature is valid. It is invalid if the address is not a valid public key.</summary>
    public static bool Verifies(in InputSignature input)
    {
        var length = input.Transaction.SigningLength;
        var rented = length > StackLength ? ArrayPool<byte>.Shared.Rent(length) : null;
        var signed = rented is null ? stackalloc byte[StackLength] : rented;
        input.Transaction.WriteSigningBytes(signed);
        Span<byte> signature = stackalloc byte[TransactionInput.SignatureLength];
        input.Transaction.Inputs[input.Input].Signature.Span.CopyTo(signature);
        SignatureLabel.Remove(signature);
        var isValid = Verifies(input.Address, signed[..length], signature);
        if (rented is not null) ArrayPool<byte>.Shared.Return(rented);
        return isValid;
    }

    /// <summary>Returns whether a credential was signed for a certificate and a network. Does not look at its end.</summary>
    public static bool Verifies(PeerCredential credential, Hash256 certificate, Hash256 genesisHash) =>
        Verifies(credential.Key, PeerCredential.GetSignedBytes(genesisHash, credential.End, certificate), credential.Signature.Span);

    /// <summary>Returns whether the seal of a block is valid (rule 7).</summary>
    public static bool Verifies(BlockSeal seal) => Verifies(seal.Sealer, seal.Message, seal.Signature.Span);

    /// <summary>Returns whether all votes are valid on the network with this genesis hash. Stops at the first one that is not.</summary>
    public static bool Verifies(VoteSet votes, Hash256 genesisHash)
    {
        var signed = votes.Ballot.GetSignedBytes(genesisHash);
        return votes.Votes.All(vote => Verifies(vote.Key, signed, vote.Signature.Span));
    }

    /// <summary>Returns whether a signature of some bytes is valid. It is invalid if the address is not a valid public key.</summary>
    public static bool Verifies(Hash256 address, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        address.CopyTo(bytes);
        return PublicKey.TryImport(SignatureAlgorithm.Ed25519, bytes, KeyBlobFormat.RawPublicKey, out var key)
            && SignatureAlgorithm.Ed25519.Verify(key!, message, signature);
    }
}
