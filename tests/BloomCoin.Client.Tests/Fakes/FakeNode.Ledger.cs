using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>Balances, which the test sets, and blocks by height and hash.</summary>
internal sealed partial class FakeNode
{
    private readonly HashSet<Hash256> _standIns = [];

    /// <summary>Unspent outputs by address.</summary>
    public Dictionary<Hash256, List<Unspent>> Owned { get; } = [];

    /// <summary>Claims by payer.</summary>
    public Dictionary<Hash256, List<FoundClaim>> Claims { get; } = [];

    /// <summary>The payments of addresses, newest first.</summary>
    public Dictionary<Hash256, List<AddressPayment>> History { get; } = [];

    /// <summary>The first argument of every page request.</summary>
    public List<OutPoint?> Pages { get; } = [];

    /// <summary>Returns who has confirmed the block at a height. By default, blocks have no sealers, as on mainnet.</summary>
    public Func<int, Confirmations?> Confirm { get; set; } = _ => null;

    /// <summary>Runs when a balance has been read, before it is returned.</summary>
    public Action? AfterBalance { get; set; }

    /// <summary>Runs when a page of a history has been read, before it is returned.</summary>
    public Action? AfterHistory { get; set; }

    /// <summary>The only commits that the node has.</summary>
    public VoteSet? Commits { get; set; }

    public Task<VoteSet?> FindCommits(int height, CancellationToken cancellation = default) =>
        Answer(() => Commits?.Ballot.Height >= height ? Commits : null, cancellation);

    public Task<FoundBlock?> FindBlock(Hash256 hash, CancellationToken cancellation = default) => Answer(() => Found(hash), cancellation);

    public Task<FoundBlock?> GetBlockAt(int height, CancellationToken cancellation = default) =>
        Answer(() => height < _best.Count ? Found(_best[height]) : null, cancellation);

    /// <summary>Returns how many blocks the next list can see, as if the node had lost the others for a moment.</summary>
    public Func<int> CountListable { get; set; } = () => int.MaxValue;

    public Task<BlockSummary[]> ListBlocks(int start, int count, CancellationToken cancellation = default) => Answer<BlockSummary[]>(
        () =>
        [
            .. _best.Take(CountListable()).Skip(start).Take(count).Select((hash, index) => new BlockSummary(
                start + index, _blocks[hash].Block[..BlockHeader.Length], _blocks[hash].Block.Length, Block.TryParse(_blocks[hash].Block, out var block, out _) ? block.Transactions.Count : 0,
                Confirm(start + index) is null ? null : TestBlocks.Alice,
                Confirm(start + index))),
        ],
        cancellation);

    /// <remarks>A coin from <see cref="Own"/> is in no block, so its txid finds a stand-in that is final.</remarks>
    async Task<FoundTransaction?> IChainClient.FindTransaction(Hash256 txid, CancellationToken cancellation)
    {
        if (await FindBlockOf(txid, cancellation) is { } found && Block.TryParse(found.Bytes, out var block, out _))
        {
            var bytes = block.Transactions.First(one => one.Id == txid).Bytes.ToArray();
            return new(bytes, found.Height, found.Bytes[..BlockHeader.Length], found.Confirmations);
        }

        var standIn = TestBlocks.Spend(TestBlocks.Somewhere(1), 1, txid).Bytes.ToArray();
        if (!Inspect(() => _standIns.Contains(txid))) return null;
        return new(standIn, 0, TestBlocks.Genesis.Bytes[..BlockHeader.Length].ToArray(), Confirmations: null);
    }

    public Task<FoundBlock?> FindBlockOf(Hash256 txid, CancellationToken cancellation = default) => Answer(
        () => _best.Select(Found).FirstOrDefault(
            found => found is not null && Block.TryParse(found.Bytes, out var block, out _) && block.Transactions.Any(transaction => transaction.Id == txid)),
        cancellation);

    public Task<Balance> GetBalance(Hash256 address, CancellationToken cancellation = default) => Answer(() =>
    {
        var owned = Owned.GetValueOrDefault(address, []);
        var next = _best.Count;
        var immature = Sum(owned.Where(output => output.IsCoinbase && next - output.Height < 7));
        var balance = new Balance(next - 1, Sum(owned), immature, owned.Count);
        AfterBalance?.Invoke();
        return balance;
    }, cancellation);

    public Task<Unspent[]> GetUnspent(Hash256 address, OutPoint? after, int count, CancellationToken cancellation = default) => Answer(() =>
    {
        Pages.Add(after);
        var owned = Owned.GetValueOrDefault(address, []);
        var start = after is { } last ? owned.FindIndex(output => output.Output == last) + 1 : 0;
        return owned.Skip(start).Take(count).ToArray();
    }, cancellation);

    public Task<AvailableFunds> GetAvailable(Hash256 address, CancellationToken cancellation = default) => Answer(() =>
    {
        var (next, spent) = (_best.Count, Waiting.SelectMany(waiting => waiting.Inputs).Select(input => input.Spends).ToHashSet());
        var owned = Owned.GetValueOrDefault(address, []);
        var mature = owned.Where(output => !output.IsCoinbase || next - output.Height >= 7).ToList();
        var made = Waiting.SelectMany(waiting => waiting.Outputs.Select((output, index) => (Output: new OutPoint(waiting.Id, (uint)index), Made: output)))
            .Where(one => one.Made.Address == address).Select(one => new AvailableOutput(one.Output, one.Made.Amount, IsPending: true));
        var all = mature.Select(output => new AvailableOutput(output.Output, output.Amount, IsPending: false)).Concat(made)
            .Where(output => !spent.Contains(output.Output)).OrderByDescending(output => output.Amount).ToList();
        var available = all.FindAll(output => !output.IsPending || !IsChainFull);
        return new AvailableFunds(next - 1, Sum(available), Sum(owned.Except(mature)), Sum(all) - Sum(available), [.. available.Take(999)]);
    }, cancellation);

    public Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation = default) =>
        Answer(() => Claims.GetValueOrDefault(payer, []).Concat(ReadClaims(payer))
            .Where(claim => names.Contains(claim.Name)).DistinctBy(claim => claim.Name).ToArray(), cancellation);

    public async Task<OrderFunds> GetOrderFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation = default) =>
        new(await GetAvailable(payer, cancellation), await FindClaims(payer, names, cancellation));

    public Task<KnownOutput[]> FindOutputs(OutPoint[] outputs, CancellationToken cancellation) => Answer(
        () => (KnownOutput[])[.. from owner in Owned from unspent in owner.Value where outputs.Contains(unspent.Output) select new KnownOutput(unspent.Output, unspent.Amount, owner.Key)],
        cancellation);

    public Task<AddressPayments> GetHistory(Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation) => Answer(
        () =>
        {
            var older = History.GetValueOrDefault(address, [])
                .Where(row => before is not { } last || (row.Place.Height, row.Place.Position).CompareTo((last.Height, last.Position)) < 0);
            var page = new AddressPayments(_best.Count - 1, [.. older.Take(count)]);
            AfterHistory?.Invoke();
            return page;
        },
        cancellation);

    public Task<Supply> GetSupply(CancellationToken cancellation = default) => Answer(() =>
    {
        var all = Owned.Values.SelectMany(outputs => outputs).ToList();
        return new Supply(_best.Count - 1, Sum(all), all.Count);
    }, cancellation);

    /// <summary>Adds an unspent output with its own txid to an address.</summary>
    public OutPoint Own(Hash256 address, ulong amount, int height = 0, bool isCoinbase = false)
    {
        if (!Owned.TryGetValue(address, out var outputs)) Owned[address] = outputs = [];
        var output = new OutPoint(DoubleSha256.Of([.. address.ToArray(), (byte)outputs.Count, (byte)(outputs.Count >> 8)]), 1);
        outputs.Add(new Unspent(output, amount, height, isCoinbase));
        Change(() => _standIns.Add(output.TxId));
        return output;
    }

    private static ulong Sum(IEnumerable<AvailableOutput> outputs) => outputs.Aggregate(0ul, (sum, output) => sum + output.Amount);

    private static ulong Sum(IEnumerable<Unspent> outputs) => outputs.Aggregate(0ul, (sum, output) => sum + output.Amount);

    private FoundBlock? Found(Hash256 hash)
    {
        if (!_blocks.TryGetValue(hash, out var known) || Lost.Contains(hash)) return null;
        var isBest = known.Height < _best.Count && _best[known.Height] == hash;
        return new FoundBlock(hash, known.Height, new ChainWork(known.Height + 1), isBest, known.Block, isBest ? Confirm(known.Height) : null);
    }

    /// <summary>Returns the claims of the transactions in blocks and in the mempool that a payer has signed.</summary>
    private IEnumerable<FoundClaim> ReadClaims(Hash256 payer) =>
        from one in _best.Index().SelectMany(
                at => Block.TryParse(_blocks[at.Item].Block, out var block, out _) ? block.Transactions : [],
                (at, transaction) => (Transaction: transaction, Height: (int?)at.Index))
            .Concat(Waiting.Select(transaction => (Transaction: transaction, Height: (int?)null)))
        let mark = Mark.Of(one.Transaction)
        where mark is not null && Keys.SignatureCheck.Verifies(new Chain.Rules.InputSignature(one.Transaction, 0, payer))
        select new FoundClaim(mark!.Value.Name, mark.Value.Digest, one.Transaction.Id)
        {
            Block = one.Height is { } height
                ? new(height, _blocks[_best[height]].Block[..BlockHeader.Length], 0, 0, null, Confirm(height))
                : null,
        };
}
