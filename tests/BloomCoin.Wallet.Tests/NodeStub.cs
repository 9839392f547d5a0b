using System.Net;
using BloomCoin.Chain;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Wallet.Tests;

/// <summary>The answers of a node on which paying once does not depend.</summary>
internal abstract class NodeStub : IWalletNode
{
    public bool IsOneNode { get; set; }

    public string? Trouble { get; set; }

    public SharedTrouble SharedTrouble { get; } = new();

    public RecentRepeats Repeats { get; } = new();

    /// <summary>Returns the first claim of each name among the transactions of one payer.</summary>
    public static List<ClaimFacts> ClaimsOf(
        IEnumerable<(Transaction Transaction, BlockPlaceFacts? Block)> all, UInt128[] names, Func<Transaction, ulong>? feeOf = null) =>
    [
        .. all.Select(one => Mark.Of(one.Transaction) is { } mark && names.Contains(mark.Name)
                ? new ClaimFacts(Mark.ToText(mark.Name), Mark.ToText(mark.Digest), $"{one.Transaction.Id}", one.Block)
                {
                    Fee = one.Block is null ? feeOf?.Invoke(one.Transaction) : null,
                }
                : null)
            .OfType<ClaimFacts>().DistinctBy(claim => claim.Name),
    ];

    public abstract Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation);

    public abstract Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation);

    public abstract Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation);

    public string? Symbol => "EUR";

    public abstract Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation);

    public virtual Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation) =>
        Task.FromResult(("model", TestBlocks.Genesis.Hash.ToString()));

    public Task<NodeAnswer<HashSet<Hash256>>> SubmitAll(Transaction[] transactions, CancellationToken cancellation) =>
        throw new NodeException("a batch needs the right to pay") { Status = HttpStatusCode.Forbidden };

    public Task<Block?> ReadBlock(Hash256 hash, CancellationToken cancellation) => throw new NotSupportedException();

    public virtual Task CheckRightToPay(CancellationToken cancellation) => Task.CompletedTask;

    public virtual Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) => throw new NotSupportedException();

    public virtual Task<Hash256?> FindFirstPayment(
        Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public virtual Task<FinalPlace?> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation) =>
        Task.FromResult<FinalPlace?>(null);

    public Task<FinalPlace?> FindFinal(Hash256 txid, CancellationToken cancellation) => Task.FromResult<FinalPlace?>(null);

    public Task<bool> IsFinal(int height, CancellationToken cancellation) => Task.FromResult(true);

    public virtual Task<TimeSpan?> FindBlockTime(CancellationToken cancellation) => Task.FromResult<TimeSpan?>(null);

    public virtual Task<bool> HasFeeRate(int height, CancellationToken cancellation) => Task.FromResult(false);

    public virtual IAsyncEnumerable<SignersFacts?> ListChanges(Hash256 address, CancellationToken cancellation) =>
        AsyncEnumerable.Empty<SignersFacts?>();

    public virtual Task<NetworkFacts?> DescribeNetwork(CancellationToken cancellation) => Task.FromResult<NetworkFacts?>(null);

    public virtual Task<Receipt> GetReceipt(Hash256 txid, bool withSource, CancellationToken cancellation) =>
        throw new NodeException("there are no votes") { Status = HttpStatusCode.NotFound };

    public virtual Task<bool> HasVotes(int height, CancellationToken cancellation) => Task.FromResult(false);

    public Task<ulong?> FindFee(Transaction transaction, CancellationToken cancellation) => Task.FromResult<ulong?>(null);

    public Task<string?> FindTrouble(CancellationToken cancellation) => Task.FromResult(Trouble);

    public IAsyncEnumerable<PaymentEventFacts> Follow(Hash256 address, string? after, CancellationToken cancellation) =>
        throw new NotSupportedException();
}
