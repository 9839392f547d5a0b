using System.Net;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests;

/// <summary>A <see cref="ModelNode"/> on which one address has signers, and which verifies their signatures.</summary>
internal sealed class SignersNode(ModelChain chain, ModelNode node, Hash256 address) : NodeStub
{
    public bool HasRule { get; set; } = true;

    public SignerChange Present =>
        chain.Transactions.Values.Select((one, at) => SignerRecord.Read(one) is { } set ? new SignerChange(at + 1, set) : null)
        .LastOrDefault(change => change is not null) ?? new(0, SignerSet.Of(address));

    public override Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(
        Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        node.FindClaims(payer, names, cancellation);

    public override Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation) => node.Read(txid, cancellation);

    public override Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) => node.Find(txid, cancellation);

    public override async Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation)
    {
        var (funds, _) = await node.GetFunds(payer, names, cancellation);
        lock (chain)
        {
            return new(funds with
            {
                Signers = Present is { Height: > 0 } change ? FactsOf(change.Signers) with { Height = change.Height } : null,
                PendingSigners = node.Pool.Select(SignerRecord.Read).OfType<SignerSet>().Select(FactsOf).FirstOrDefault(),
                CanSetSigners = HasRule ? true : null,
            });
        }
    }

    public override Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation)
    {
        lock (chain)
        {
            var (signers, keys) = (Present.Signers, new HashSet<Hash256?>());
            foreach (var signature in transaction.Inputs.Select(input => input.Signature.ToArray()).DistinctBy(Convert.ToHexString))
            {
                var key = signers.FindKey(address, signature);
                SignatureLabel.Remove(signature);
                keys.Add(key is not null && SignatureCheck.Verifies(key.Value, transaction.GetSigningBytes(), signature) ? key : null);
            }

            if (!chain.Transactions.ContainsKey(transaction.Id) && (keys.Contains(null) || keys.Count < signers.Threshold))
                throw new NodeException("wrong signers") { Status = HttpStatusCode.UnprocessableEntity, Outcome = "Invalid", Rule = 6 };
        }

        return node.Submit(transaction, cancellation);
    }

    private static SignersFacts FactsOf(SignerSet signers) => new(signers.Threshold, [.. signers.Keys.Select(key => $"{key}")]);
}
