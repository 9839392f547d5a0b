using System.Net;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Tests;

/// <summary>The final transactions of a network in memory.</summary>
internal sealed class ModelChain
{
    /// <summary>Each transaction has a block of its own.</summary>
    public OrderedDictionary<Hash256, Transaction> Transactions { get; } = [];

    public HashSet<OutPoint> Spent { get; } = [];

    /// <summary>The least fee in units a byte; null if the network sets none.</summary>
    public ulong? FeeRate { get; set; }

    public void Add(Transaction transaction)
    {
        Transactions.Add(transaction.Id, transaction);
        Spent.UnionWith(transaction.Inputs.Select(input => input.Spends));
    }

    /// <summary>Gives an address new coins.</summary>
    public void Fund(Hash256 owner, params IEnumerable<ulong> amounts) => Add(Transaction.Create(
        [new(TestBlocks.Somewhere((byte)Transactions.Count), default)],
        [.. amounts.Select(amount => new TransactionOutput(amount, owner))]));

    /// <summary>Returns the amounts of all outputs that have paid an address.</summary>
    public IEnumerable<ulong> PaidTo(Hash256 address) =>
        Transactions.Values.SelectMany(transaction => transaction.Outputs).Where(output => output.Address == address)
            .Select(output => output.Amount);
}

/// <summary>
/// A node without peers, with a mempool of its own. It remembers nothing about transactions that it has dropped, as after a restart.
/// </summary>
internal sealed class ModelNode(ModelChain chain) : NodeStub
{
    public List<Transaction> Pool { get; } = [];

    /// <summary>Whether the node seals its mempool before each look-up.</summary>
    public bool Seals { get; set; }

    /// <summary>Whether the outputs of pending transactions can be spent only after the next block.</summary>
    public bool IsChainFull { get; set; }

    /// <summary>Whether the pending transactions are old enough to be replaced (spec/chain 4.4).</summary>
    public bool Replaces { get; set; }

    public bool MayPay { get; set; } = true;

    /// <summary>False for a node of version 0.17.0.</summary>
    public bool CountsUnlisted { get; set; } = true;

    public TimeSpan? BlockTime { get; set; }

    /// <summary>Answers a request to wait for finality; by default as a node that cannot wait.</summary>
    public Func<bool> Wait { get; set; } = () => false;

    public Action<Transaction>? OnSubmission { get; set; }

    /// <summary>Delays each call, and may throw.</summary>
    public Func<Task> Delay { get; set; } = async () => await Task.Yield();

    /// <summary>Runs before and after each call has its effect, and may throw.</summary>
    public Action? Disturb { get; set; }

    /// <summary>Makes all valid transactions of the mempool final.</summary>
    public void Seal()
    {
        DropInvalid();
        Pool.ForEach(chain.Add);
        Pool.Clear();
    }

    public override Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation) =>
        Call(() => ("model", TestBlocks.Genesis.Hash.ToString()));

    public override Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(
        Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        Call(() =>
        {
            if (Seals) Seal();
            return new NodeAnswer<IReadOnlyList<ClaimFacts>>(ClaimsOf(payer, names));
        });

    public override Task<NodeAnswer<AvailableFacts>> GetFunds(
        Hash256 address, UInt128[] names, CancellationToken cancellation) => Call(() =>
    {
        var spent = SpentByPool();
        var coins = (
            from transaction in chain.Transactions.Values.Concat(Pool)
            from output in transaction.Outputs.Index()
            let place = new OutPoint(transaction.Id, (uint)output.Index)
            where output.Item.Address == address && output.Item.Amount > 0 && !chain.Spent.Contains(place) && !spent.Contains(place)
            orderby output.Item.Amount descending
            select new AvailableOutputFacts(place.ToString(), output.Item.Amount, Pool.Contains(transaction))).ToList();
        var all = coins.Aggregate(0ul, (sum, coin) => sum + coin.Amount);
        coins.RemoveAll(coin => coin.Pending && IsChainFull);
        var sum = coins.Aggregate(0ul, (sum, coin) => sum + coin.Amount);
        return new NodeAnswer<AvailableFacts>(new(address.ToString(), chain.Transactions.Count, sum, 0, all - sum, [.. coins.Take(999)])
        {
            FeeRate = chain.FeeRate ?? 1,
            Claims = ClaimsOf(address, names),
            Unlisted = coins.Count > 999 && CountsUnlisted ? coins.Count - 999 : null,
        });
    });

    public override Task CheckRightToPay(CancellationToken cancellation) =>
        MayPay ? Task.CompletedTask : throw new NodeException("no right") { Status = HttpStatusCode.Forbidden };

    public override Task<bool> HasFeeRate(int height, CancellationToken cancellation) => Task.FromResult(chain.FeeRate is not null);

    public override Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation) => Call(() =>
    {
        OnSubmission?.Invoke(transaction);
        if (Lookup(transaction.Id) is not null) return new NodeAnswer<Hash256>(transaction.Id);
        var inputs = transaction.Inputs.Select(input => input.Spends).ToList();
        if (inputs.Exists(chain.Spent.Contains)) throw Refusal("Invalid", BlockAt(chain.Transactions.Count));
        if (inputs.Exists(input => Lookup(input.TxId) is null)) throw Refusal("Invalid");
        if (Replaces && FindRival(transaction) is { Block: null } held) Replace(Lookup(Hash256.Parse(held.Txid))!, FeeOf(transaction));
        if (inputs.Exists(SpentByPool().Contains)) throw Refusal("Conflict");
        if (FindRival(transaction) is { } rival) throw Refusal(rival.Block is null ? "Conflict" : "Invalid", rival.Block);
        Assert.InRange(transaction.Bytes.Length, 1, Constants.MaxTransactionLength);
        Assert.All(transaction.Outputs, output => Assert.InRange(output.Amount, 0ul, Constants.MaxAmount));
        if (FeeOf(transaction) < chain.FeeRate * (ulong)transaction.Bytes.Length) throw Refusal("FeeTooLow");
        Pool.Add(transaction);
        return new(transaction.Id);
    });

    public override Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) => Call(() =>
    {
        if (Seals) Seal();
        return Lookup(txid) is null ? null : new KnownTransaction(BlockOf(txid));
    });

    public override async Task<FinalPlace?> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation) =>
        Wait() && (await Find(txid, cancellation))?.Block is { } block ? new(block) : null;

    public override Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation) => Call(() => Lookup(txid));

    public override Task<Hash256?> FindFirstPayment(
        Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation) => Call(() =>
        chain.Transactions.Values.Take(toHeight).Skip(fromHeight - 1)
            .FirstOrDefault(one => PayerOf(one) == payer && one.Outputs.Any(output => output.Address == payee))?.Id);

    public override Task<TimeSpan?> FindBlockTime(CancellationToken cancellation) => Task.FromResult(BlockTime);

    public ulong FeeOf(Transaction transaction) => checked(
        transaction.Inputs.Aggregate(0ul, (sum, input) => sum + Lookup(input.Spends.TxId)!.Outputs[(int)input.Spends.Index].Amount)
        - transaction.Outputs.Aggregate(0ul, (sum, output) => sum + output.Amount));

    private static NodeException Refusal(string outcome, BlockPlaceFacts? rival = null) =>
        new(outcome) { Status = HttpStatusCode.UnprocessableEntity, Outcome = outcome, Rival = rival };

    private static BlockPlaceFacts BlockAt(int height) => new(height, new string('7', 64), new ConfirmationFacts(2, 3, 2));

    private BlockPlaceFacts? BlockOf(Hash256 txid) => chain.Transactions.IndexOf(txid) is >= 0 and var at ? BlockAt(at + 1) : null;

    private void Replace(Transaction held, ulong fee)
    {
        List<Transaction> replaced = [held];
        replaced.AddRange(Pool.Where(one => one.Inputs.Any(input => replaced.Exists(parent => parent.Id == input.Spends.TxId))));
        if (fee > replaced.Aggregate(FeeOf(held), (sum, one) => sum + FeeOf(one))) Pool.RemoveAll(replaced.Contains);
    }

    private Hash256? PayerOf(Transaction transaction) =>
        transaction.Inputs[0].Spends is var first ? Lookup(first.TxId)?.Outputs[(int)first.Index].Address : null;

    private List<ClaimFacts> ClaimsOf(Hash256 payer, UInt128[] names) => ClaimsOf(
        chain.Transactions.Values.Concat(Pool).Where(one => PayerOf(one) == payer).Select(one => (one, BlockOf(one.Id))), names, FeeOf);

    /// <summary>Returns the claim that another transaction has of the same name.</summary>
    private ClaimFacts? FindRival(Transaction transaction) => Mark.Of(transaction) is { } mark
        ? ClaimsOf(PayerOf(transaction)!.Value, [mark.Name]).Find(claim => claim.Txid != $"{transaction.Id}")
        : null;

    private HashSet<OutPoint> SpentByPool() => [.. Pool.SelectMany(transaction => transaction.Inputs).Select(input => input.Spends)];

    private Transaction? Lookup(Hash256 txid) => chain.Transactions.GetValueOrDefault(txid) ?? Pool.Find(one => one.Id == txid);

    private void DropInvalid()
    {
        foreach (var transaction in Pool.ToList())
        {
            if (transaction.Inputs.Any(input => chain.Spent.Contains(input.Spends) || Lookup(input.Spends.TxId) is null)
                || FindRival(transaction) is not null)
                Pool.Remove(transaction);
        }
    }

    private async Task<T> Call<T>(Func<T> answer)
    {
        await Delay();
        lock (chain)
        {
            Disturb?.Invoke();
            DropInvalid();
            var result = answer();
            Disturb?.Invoke();
            return result;
        }
    }
}
