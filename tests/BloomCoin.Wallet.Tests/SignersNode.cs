using System.Net;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests;

/// <summary>A <see cref="ModelNode"/> on which one address has signers, and which verifies their signatures.</summary>
internal sealed class SignersNode(ModelChain chain, ModelNode node, Hash256 address) : NodeStub
{
    public bool HasRule { get; set; } = true;

    /// <summary>What the node says about the keys and rules of its network.</summary>
    public NetworkFacts? Facts { get; set; }

    /// <summary>The network, and the sealers whose votes are in every receipt; null for a network without votes.</summary>
    public (ChainParameters Network, PrivateKey[] Sealers)? Votes { get; set; }

    /// <summary>The lowest height with votes, and so with receipts.</summary>
    public int VotesFrom { get; set; } = 1;

    /// <summary>The signers of other addresses.</summary>
    public Dictionary<Hash256, SignerSet> Others { get; } = [];

    /// <summary>An earlier answer about the funds, and how often the node gives it while it says that it is behind.</summary>
    public (AvailableFacts Funds, int Answers)? Behind { get; set; }

    public SignerChange Present =>
        chain.Transactions.Values.Select((one, at) => SignerRecord.Read(one) is { } set ? new SignerChange(at + 1, set) : null)
        .LastOrDefault(change => change is not null) ?? new(0, SignerSet.Of(address));

    public override Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(
        Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        node.FindClaims(payer, names, cancellation);

    public override Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation) => node.Read(txid, cancellation);

    public override Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) => node.Find(txid, cancellation);

    public override Task<Hash256?> FindFirstPayment(
        Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation) =>
        node.FindFirstPayment(payer, payee, fromHeight, toHeight, cancellation);

    public override Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation) =>
        Votes is var (network, _) ? Task.FromResult((network.Name, $"{network.GenesisHash}")) : base.GetNetwork(cancellation);

    public override Task<NetworkFacts?> DescribeNetwork(CancellationToken cancellation) => Task.FromResult(Facts);

    public override Task<bool> HasVotes(int height, CancellationToken cancellation) =>
        Task.FromResult(Votes is not null && height >= VotesFrom);

    public override IAsyncEnumerable<SignersFacts?> ListChanges(Hash256 owner, CancellationToken cancellation) => chain.Transactions.Values
        .Where(one => one.Outputs.Any(output => output.Address == owner && output.Amount > 0)).Reverse()
        .Select(one => SignerRecord.Read(one) is { } set ? FactsOf(set) : null).ToAsyncEnumerable();

    public override Task<Receipt> GetReceipt(Hash256 txid, bool withSource, CancellationToken cancellation)
    {
        var height = chain.Transactions.IndexOf(txid) + 1;
        if (Votes is not var (network, sealers) || height < VotesFrom) return base.GetReceipt(txid, withSource, cancellation);
        var transaction = chain.Transactions[txid];
        var block = Block.Create(network.Genesis.Header with { MerkleRoot = txid }, network.Genesis.Certificate, [transaction]);
        var ballot = new Ballot(VoteKind.Commit, height, block.Hash, SealerList.At(network.Definition!, height)!.Hash);
        var commits = new VoteSet(ballot, sealers.Select(sealer => sealer.Vote(ballot, network.GenesisHash)));
        var receipt = Receipts.Create(network.GenesisHash, [transaction], 0, [block.Bytes[..BlockHeader.Length].ToArray()], commits);
        return Task.FromResult(withSource
            ? receipt with { Source = Convert.ToHexStringLower(chain.Transactions[transaction.Inputs[0].Spends.TxId].Bytes.Span) }
            : receipt);
    }

    public override async Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation)
    {
        if (Behind is (var earlier, > 0 and var answers))
        {
            Behind = (earlier, answers - 1);
            return new(earlier, "the node is behind");
        }

        var (funds, _) = await node.GetFunds(payer, names, cancellation);
        if (payer != address) return new(funds with { Signers = Others.TryGetValue(payer, out var own) ? FactsOf(own) : null });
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
