using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Orders;
using BloomCoin.Grains.Waiting;
using BloomCoin.Keys;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Storage;
using Orleans.Concurrency;
using Orleans.Dashboard;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="ILedgerGrain"/>
/// <remarks>Reentrant, so that a question that takes long does not delay those after it. The grain has no state.</remarks>
[StatelessWorker, Reentrant]
internal sealed class LedgerGrain(
    IChainStore chain, ICoinStore coins, BlockQueries queries, GatheredQueries gathered, LocalBalances balances, IFinalTransactions finals,
    ChainParameters parameters, TimeProvider time) : Grain, ILedgerGrain, IIncomingGrainCallFilter
{
    /// <summary>The largest number of outputs (about 60 KB) or block summaries (about 150 KB) in one page.</summary>
    private const int MaxPage = 1000;

    private const int MaxPayments = 10;

    /// <summary>How long callers wait for an answer by default. They wait for the supply six times as long.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10), LongQueryTimeout = 6 * QueryTimeout;

    /// <summary>How often the funds are read if a new block arrives each time.</summary>
    private const int MaxReads = 5;

    public Task Invoke(IIncomingGrainCallContext context) => ReaderQueue.AsReader(context.Invoke);

    public Task<Balance> GetBalance(Hash256 address) => Ask(QueryTimeout, end => balances.Read(address, end));

    public async Task<Unspent[]> GetUnspent(Hash256 address, OutPoint? after, int count) =>
        [.. await Ask(QueryTimeout, end => coins.ReadUnspent(address, after, Math.Clamp(count, 1, MaxPage), end))];

    public async Task<KnownOutput[]> FindOutputs(OutPoint[] outputs)
    {
        if (outputs.Length > MaxPage) throw new ArgumentException($"{outputs.Length} outputs were requested; the maximum is {MaxPage}", nameof(outputs));
        var found = await Ask(QueryTimeout, end => coins.ReadCoins(outputs, end));
        var known = new List<KnownOutput>(outputs.Length);
        for (var i = 0; i < outputs.Length; i++)
        {
            if (found[i] is { Coin: var coin }) known.Add(new KnownOutput(outputs[i], coin.Amount, coin.Address));
        }

        return [.. known];
    }

    public async Task<AddressPayments> GetHistory(Hash256 address, TransactionPlace? before, int count)
    {
        var page = await Ask(QueryTimeout, end => coins.ReadHistory(address, before, Math.Clamp(count, 1, MaxPage), end));
        return page with { Transactions = Array.ConvertAll(page.Transactions, WithoutVoidRecord) };

        AddressPayment WithoutVoidRecord(AddressPayment row) =>
            row.Signers is null || parameters.Rules.HasSigners(row.Place.Height) ? row : row with { Signers = null };
    }

    public async Task<BlockPayment[]> ListPayments(int start, int count, int perBlock) => [.. await Ask(
        QueryTimeout,
        end => coins.ReadPayments(Math.Max(0, start), Math.Clamp(count, 1, MaxPage), Math.Clamp(perBlock, 1, MaxPayments), end))];

    public Task<Supply> GetSupply() => Ask(LongQueryTimeout, coins.ReadSupply);

    public async Task<FoundBlock?> FindBlock(Hash256 hash)
    {
        if (await chain.FindHeader(hash) is not { } header) return null;
        var bytes = (await chain.ReadBlocks([hash], Constants.MaxBlockLength))[0];
        return bytes is null ? null : new FoundBlock(hash, header.Height, header.Work, header.OnBestChain, bytes, await CountConfirmations(header))
        {
            GenesisTransaction = header.Height == 0 ? parameters.GenesisTransaction?.Bytes.ToArray() : null,
        };
    }

    public async Task<FoundBlock?> GetBlockAt(int height)
    {
        var header = height < 0 ? [] : await chain.ReadHeaders(height, 1);
        return header.Length == 0 ? null : await FindBlock(BlockHeader.HashOf(header));
    }

    public Task<BlockSummary[]> ListBlocks(int start, int count) => queries.ListBlocks(Math.Max(0, start), Math.Clamp(count, 1, MaxPage));

    public Task<VoteSet?> FindCommits(int height) => queries.FindCommits(height);

    public Task<ReceiptVotes?> FindReceiptVotes(int height) => queries.FindReceiptVotes(height);

    /// <remarks>Every transaction has an output 0, and the store keeps outputs after they are spent, each with the height of its block.</remarks>
    public async Task<FoundBlock?> FindBlockOf(Hash256 txid)
    {
        // A reorganisation can come between the two reads. A final block stays, so the height only has to be read again; any other is
        // searched.
        for (var attempt = 0; attempt < MaxReads && await FindHeight() is { } height; attempt++)
        {
            if (await GetBlockAt(height) is not { OnBestChain: true } block) continue;
            var isThere = height == 0 || (block.Confirmations?.IsFinal == true
                ? await FindHeight() == height
                : Block.TryParse(block.Bytes, out var parsed, out _) && parsed.Transactions.Any(transaction => transaction.Id == txid));
            if (isThere) return block;
        }

        return null;

        async Task<int?> FindHeight() => (await coins.ReadCoins([new OutPoint(txid, 0)]))[0]?.Coin.Height;
    }

    public Task<FoundTransaction?> FindTransaction(Hash256 txid) => Ask(QueryTimeout, end => gathered.FindTransaction(txid, end));

    [NoProfiling]   // the dashboard would show the wait as the duration of a call
    public Task<FinalTransaction?> FindWhenFinal(Hash256 txid, TimeSpan longest)
    {
        var wait = TimeSpan.FromSeconds(Math.Clamp(longest.TotalSeconds, 0, IFinalTransactions.MaxSeconds));
        return Ask(wait + QueryTimeout, end => finals.Wait(txid, wait, ReceiptNeed.Usual, end));
    }

    public async Task<AvailableFunds> GetAvailable(Hash256 address)
    {
        for (var reads = 1; ; reads++)
        {
            var (funds, isConsistent) = await ReadAvailable(address);

            // During a sync or a rebuild, the mempool may not catch up. The outputs are right in any case, and the sums only miss the
            // transactions of the newest blocks.
            if (isConsistent || reads == MaxReads) return funds;
            await GrainFactory.GetGrain<IMempoolFeed>(0).FollowStore().WaitAsync(Mempool.FollowTimeout, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>Asks the store, and ends the question when its caller no longer waits. Otherwise abandoned questions would slow down all others.</summary>
    private async Task<T> Ask<T>(TimeSpan patience, Func<CancellationToken, Task<T>> question)
    {
        using var end = new CancellationTokenSource(patience, time);
        return await question(end.Token);
    }

    /// <summary>Returns null if the block has no sealer or is not on the best chain, which may have changed since its header was read.</summary>
    private async Task<Confirmations?> CountConfirmations(StoredHeader header)
    {
        if (parameters.Definition is null || !header.OnBestChain) return null;
        var blocks = await ListBlocks(header.Height, 1);
        return blocks.Length > 0 && BlockHeader.HashOf(blocks[0].Header) == header.Hash ? blocks[0].Confirmations : null;
    }

    /// <summary>Reads the available funds, and returns whether the store and the mempool had the same tip.</summary>
    private async Task<(AvailableFunds Funds, bool IsConsistent)> ReadAvailable(Hash256 address)
    {
        var mempool = GrainFactory.GetGrain<IMempoolGrain>(0);
        var balance = await Ask(QueryTimeout, end => coins.ReadBalance(address, end));
        var (sum, isConsistent) = (new FundsSum(balance), true);
        PendingFunds pending;
        IReadOnlyList<Unspent> page = [];
        do
        {
            var last = page.Count == 0 ? null : page[^1];
            page = await Ask(QueryTimeout, end => coins.ReadLargest(address, last, Payment.MaxInputs, end));
            var mature = sum.SelectMature(page);
            pending = await mempool.GetFunds(address, Array.ConvertAll(mature, one => one.Output));
            isConsistent &= pending.Tip == balance.Tip?.Hash;
            sum.Add(mature, pending);
        }
        while (page.Count == Payment.MaxInputs && sum.Count < Payment.MaxInputs);

        // The store has a block a moment before the mempool. Only the sum of all outputs holds even if the tip has moved.
        var hasAll = page.Count < Payment.MaxInputs;
        if (!hasAll || pending.Waiting > 0) isConsistent = isConsistent && (await chain.ReadTip())?.Hash == balance.Tip?.Hash;
        var signers = await Ask(QueryTimeout, end => balances.FindSigners(address, balance.Tip, end));
        return (sum.ToFunds(pending, hasAll, signers, parameters), isConsistent);
    }
}
