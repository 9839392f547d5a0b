using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Pool;
using Microsoft.Extensions.Logging;
using Orleans.Services;

namespace BloomCoin.Grains.Chain;

/// <summary>Lends the cores of a gateway silo to the mempool.</summary>
/// <remarks>Do not move or rename the interface: Orleans addresses a grain service by the hash of its full name.</remarks>
[Alias("signatures.v1"), SilosOnly]
internal interface ISignatureService : IGrainService
{
    /// <inheritdoc cref="ISignatureChecks.FindInvalid"/>
    [Alias("invalid")]
    Task<int[]> FindInvalid(SignatureBatch transactions);
}

/// <inheritdoc cref="ISignatureService"/>
internal sealed class SignatureService(GrainId id, Silo silo, ILoggerFactory loggers, LocalSignatureChecks checks)
    : GrainService(id, silo, loggers), ISignatureService
{
    public Task<int[]> FindInvalid(SignatureBatch transactions) => checks.FindInvalid(transactions.ToSignatures());
}

/// <summary>The signatures of several transactions on their way to another silo.</summary>
/// <param name="Transactions">The transactions.</param>
/// <param name="Counts">The number of signatures of each.</param>
/// <param name="Inputs">For each signature, the position of its input.</param>
/// <param name="Owners">For each signature, the 32 bytes of the key that must have made it.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("signatures.batch.v1")]
internal sealed record SignatureBatch(
    [property: Id(0)] TransactionBatch Transactions,
    [property: Id(1)] int[] Counts,
    [property: Id(2)] int[] Inputs,
    [property: Id(3)] byte[] Owners)
{
    public static SignatureBatch Of(IReadOnlyList<IReadOnlyList<InputSignature>> transactions)
    {
        var all = transactions.SelectMany(toVerify => toVerify).ToList();
        return new SignatureBatch(
            TransactionBatch.Of(transactions.Select(toVerify => toVerify[0].Transaction.Bytes)),
            [.. transactions.Select(toVerify => toVerify.Count)],
            [.. all.Select(one => one.Input)],
            Hash256.Join([.. all.Select(one => one.Address)]));
    }

    public IReadOnlyList<InputSignature[]> ToSignatures()
    {
        var (all, next) = (new List<InputSignature[]>(Counts.Length), 0);
        foreach (var (bytes, count) in Transactions.Split().Zip(Counts))
        {
            if (!Transaction.TryParse(bytes, out var transaction, out var violation)) throw new InvalidDataException(violation.Detail);
            all.Add(new InputSignature[count]);
            for (var i = 0; i < count; i++, next++)
                all[^1][i] = new InputSignature(transaction, Inputs[next], new Hash256(Owners.AsSpan(next * Hash256.Length)));
        }

        return all;
    }
}
