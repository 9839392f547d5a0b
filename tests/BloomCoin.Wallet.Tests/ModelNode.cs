using System.Net;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Tests;

/// <summary>The final transactions of a network in memory.</summary>
internal sealed class ModelChain
{
    public Dictionary<Hash256, Transaction> Transactions { get; } = [];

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
internal sealed class ModelNode(ModelChain chain) : IWalletNode
{
    private static readonly BlockPlaceFacts FinalBlock = new(7, new string('7', 64), new ConfirmationFacts(2, 3, 2));

    public List<Transaction> Pool { get; } = [];

    /// <summary>Whether the node seals its mempool before each look-up.</summary>
    public bool Seals { get; set; }

    /// <summary>Whether the outputs of pending transactions can be spent only after the next block.</summary>
    public bool IsChainFull { get; set; }

    /// <summary>Whether the node returns the bytes of transactions.</summary>
    public bool CanRead { get; init; } = true;

    public bool MayPay { get; set; } = true;

    public TimeSpan? BlockTime { get; set; }

    /// <summary>Answers a request to wait for finality; by default as a node that cannot wait.</summary>
    public Func<bool> Wait { get; set; } = () => false;

    public Task<bool> PaidBefore { get; set; } = Task.FromResult(false);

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

    public Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation) =>
        Call(() => ("model", TestBlocks.Genesis.Hash.ToString()));

    public Task<AvailableFacts> GetAvailable(Hash256 address, CancellationToken cancellation) => Call(() =>
    {
        var spent = SpentByPool();
        var coins = (
            from transaction in chain.Transactions.Values.Concat(Pool)
            from output in transaction.Outputs.Index()
            let place = new OutPoint(transaction.Id, (uint)output.Index)
            where output.Item.Address == address && !chain.Spent.Contains(place) && !spent.Contains(place)
            orderby output.Item.Amount descending
            select new AvailableOutputFacts(place.ToString(), output.Item.Amount, Pool.Contains(transaction))).ToList();
        var all = coins.Aggregate(0ul, (sum, coin) => sum + coin.Amount);
        coins.RemoveAll(coin => coin.Pending && IsChainFull);
        var sum = coins.Aggregate(0ul, (sum, coin) => sum + coin.Amount);
        return new AvailableFacts(address.ToString(), 7, sum, 0, all - sum, [.. coins.Take(999)]) { FeeRate = chain.FeeRate ?? 1 };
    });

    public Task CheckRightToPay(CancellationToken cancellation) =>
        MayPay ? Task.CompletedTask : throw new NodeException("no right") { Status = HttpStatusCode.Forbidden };

    public Task<bool> HasFeeRate(int height, CancellationToken cancellation) => Task.FromResult(chain.FeeRate is not null);

    public Task Submit(Transaction transaction, CancellationToken cancellation) => Call(() =>
    {
        if (Lookup(transaction.Id) is not null) return true;
        var inputs = transaction.Inputs.Select(input => input.Spends).ToList();
        if (inputs.Exists(chain.Spent.Contains)) throw Refusal("Invalid", FinalBlock);
        if (inputs.Exists(input => Lookup(input.TxId) is null)) throw Refusal("Invalid");
        if (inputs.Exists(SpentByPool().Contains)) throw Refusal("Conflict");
        Assert.InRange(transaction.Bytes.Length, 1, Constants.MaxTransactionLength);
        Assert.All(transaction.Outputs, output => Assert.InRange(output.Amount, 0ul, Constants.MaxAmount));
        if (FeeOf(transaction) < chain.FeeRate * (ulong)transaction.Bytes.Length) throw Refusal("FeeTooLow");
        Pool.Add(transaction);
        return true;
    });

    public Task<TransactionStatus?> Find(Hash256 txid, CancellationToken cancellation) => Call(() =>
    {
        if (Seals) Seal();
        return Lookup(txid) is null ? null : new TransactionStatus(chain.Transactions.ContainsKey(txid) ? FinalBlock : null, false, null);
    });

    public Task<bool> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation) => Task.FromResult(Wait());

    public Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation) => Call(() => CanRead ? Lookup(txid) : null);

    public Task<TimeSpan?> FindBlockTime(CancellationToken cancellation) => Task.FromResult(BlockTime);

    public Task<bool> HasPaid(Hash256 address, CancellationToken cancellation) => PaidBefore;

    public Task<Receipt> GetReceipt(Hash256 txid, CancellationToken cancellation) =>
        throw new NodeException("no answer about the receipt");

    public IAsyncEnumerable<PaymentEventFacts> Follow(Hash256 address, string? after, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ulong FeeOf(Transaction transaction) => checked(
        transaction.Inputs.Aggregate(0ul, (sum, input) => sum + Lookup(input.Spends.TxId)!.Outputs[(int)input.Spends.Index].Amount)
        - transaction.Outputs.Aggregate(0ul, (sum, output) => sum + output.Amount));

    private static NodeException Refusal(string outcome, BlockPlaceFacts? rival = null) =>
        new(outcome) { Status = HttpStatusCode.UnprocessableEntity, Outcome = outcome, Rival = rival };

    private HashSet<OutPoint> SpentByPool() => [.. Pool.SelectMany(transaction => transaction.Inputs).Select(input => input.Spends)];

    private Transaction? Lookup(Hash256 txid) => chain.Transactions.GetValueOrDefault(txid) ?? Pool.Find(one => one.Id == txid);

    private void DropInvalid()
    {
        foreach (var transaction in Pool.ToList())
        {
            if (transaction.Inputs.Any(input => chain.Spent.Contains(input.Spends) || Lookup(input.Spends.TxId) is null))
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
