using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Client.Facts;
using BloomCoin.Keys;

namespace BloomCoin.Web.Api;

/// <summary>Adds to transactions which keys have signed them, and which signers they set (spec/chain 4.6 and 4.7).</summary>
internal sealed class TransactionSigners(IStoredChain chain, ChainParameters network)
{
    /// <param name="described">The transactions of one block of the best chain, or pending ones, each with its facts.</param>
    /// <param name="height">The height of the block; null for pending transactions.</param>
    /// <param name="cancellation">Ends the query.</param>
    public async Task<TransactionFacts[]> AddTo(
        IReadOnlyList<(Transaction Transaction, TransactionFacts Facts)> described, int? height, CancellationToken cancellation)
    {
        // A signature without a label is the owner's own, so most transactions cost no query.
        var owners = described.SelectMany(one => one.Facts.Inputs.Zip(one.Transaction.Inputs))
            .Where(input => input.First.Address is not null && SignatureLabel.Read(input.Second.Signature.Span) is not null)
            .Select(input => Hash256.Parse(input.First.Address)).ToHashSet();
        var sets = owners.Count == 0 ? null : await chain.FindSigners(owners, (height - 1) ?? int.MaxValue, cancellation);
        return [.. described.Select(one => Complete(one.Transaction, one.Facts))];

        TransactionFacts Complete(Transaction transaction, TransactionFacts facts)
        {
            var verified = new Dictionary<Hash256, bool>();
            return facts with
            {
                Inputs = [.. facts.Inputs.Select((input, index) => input with { Signer = FindKey(input.Address, index) })],
                NewSigners = network.Rules.HasSigners(height ?? int.MaxValue) ? SignersFacts.Of(SignerRecord.Read(transaction)) : null,
            };

            string? FindKey(string? address, int input)
            {
                var signature = transaction.Inputs[input].Signature.Span;
                if (address is null || SignatureLabel.Read(signature) is null) return address;
                var owner = Hash256.Parse(address);
                if (sets?.GetValueOrDefault(owner)?.Signers.FindKey(owner, signature) is not { } key) return null;

                // A block may have changed the signers since a pending transaction was read. Its label would then name another key.
                if (height is null && !verified.ContainsKey(key))
                    verified[key] = SignatureCheck.Verifies(new InputSignature(transaction, input, key));
                return height is not null || verified[key] ? key.ToString() : null;
            }
        }
    }
}
