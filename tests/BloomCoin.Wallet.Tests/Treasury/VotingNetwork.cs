using System.Net;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests.Treasury;

/// <summary>
/// A network of four sealers in memory, with real signatures and receipts. The node's own rule judges each transaction, which is then final
/// in a block of its own.
/// </summary>
internal sealed class VotingNetwork : NodeStub
{
    private const int Sealers = 4, Quorum = 3;

    private readonly Func<PrivateKey> _newKey;
    private readonly Dictionary<Hash256, PrivateKey> _sealers = [];
    private readonly OrderedDictionary<Hash256, FinalTransaction> _final = [];
    private readonly OrderedDictionary<OutPoint, TransactionOutput> _unspent = [];
    private readonly CoinView _coins;
    private int _height;

    public VotingNetwork(Func<PrivateKey> newKey, Hash256 reserve, SignerSet signers, IReadOnlyList<TransactionOutput> allocations)
    {
        _newKey = newKey;
        Parameters = ChainParameters.Sealed(new NetworkDefinition("euro", 1_735_689_600, 5, NewSealers(Sealers), [], [])
        {
            Quorum = Quorum,
            Reward = 0,
            HasClaims = true,
            HasSigners = true,
            Allocations = allocations,
            FirstSigners = new Dictionary<Hash256, SignerSet> { [reserve] = signers },
        });
        _coins = new CoinView(_ => default, null, address => address == reserve ? new SignerChange(0, signers) : null);
        var first = Definition.CreateGenesisTransaction()!;
        _coins.Apply(first, 0);
        Add(new FinalTransaction(first, default, 0, signers, []));
    }

    /// <summary>The network by its present definition.</summary>
    public ChainParameters Parameters { get; private set; }

    public IReadOnlyList<FinalTransaction> Final => _final.Values;

    private NetworkDefinition Definition => Parameters.Definition!;

    public SignerSet SignersOf(Hash256 address) => _coins.FindSigners(address)?.Signers ?? SignerSet.Of(address);

    /// <summary>Returns the unspent outputs of an address, the largest first.</summary>
    public List<(OutPoint Place, ulong Amount)> CoinsOf(Hash256 address) =>
    [
        .. _unspent.Where(coin => coin.Value.Address == address).Select(coin => (coin.Key, coin.Value.Amount))
            .OrderByDescending(coin => coin.Amount),
    ];

    public Transaction? Lookup(Hash256 txid) => _final.GetValueOrDefault(txid)?.Transaction;

    public bool HasCoinsOf(Transaction transaction) => transaction.Inputs.All(input => _unspent.ContainsKey(input.Spends));

    /// <summary>Makes a transaction final if the rules allow it.</summary>
    public bool TryAdd(Transaction transaction)
    {
        if (!HasCoinsOf(transaction)) return false;
        var (coins, signatures) = (_coins.Above(), new List<InputSignature>());
        var block = TestBlocks.On(TestBlocks.Genesis, 0, Transaction.CreateCoinbase(_height + 1, 0, default), transaction);
        if (SpendingRules.Check(block, _height + 1, coins, signatures, Parameters.Rules) is not null
            || !signatures.TrueForAll(signature => SignatureCheck.Verifies(signature)))
            return false;

        var payer = _unspent[transaction.Inputs[0].Spends].Address;
        Add(new FinalTransaction(transaction, payer, ++_height, SignersOf(payer), signatures.ConvertAll(signature => signature.Address)));
        _coins.Absorb(coins);
        return true;
    }

    /// <summary>Replaces some sealers after an empty block, by a repair or by their own votes.</summary>
    public void ReplaceSealers(int count, bool isRepair)
    {
        var entry = new SealerChange(++_height + 1, [.. Definition.SealersAt(_height).Skip(count), .. NewSealers(count)])
        {
            Parent = isRepair ? TestBlocks.Somewhere((byte)_height).TxId : null,
        };
        Parameters = ChainParameters.Sealed(Definition with { Changes = [.. Definition.Changes, entry] });
    }

    /// <summary>Returns the receipt of a final transaction with its source; null for the first coins.</summary>
    public Receipt? ReceiptOf(Hash256 txid)
    {
        if (_final.GetValueOrDefault(txid) is not { Height: > 0 and var height, Transaction: var transaction }) return null;
        var (header, bytes) = (Parameters.Genesis.Header with { MerkleRoot = txid }, new byte[BlockHeader.Length]);
        header.Write(bytes);
        var list = SealerList.At(Definition, height)!;
        var ballot = new Ballot(VoteKind.Commit, height, header.ComputeHash(), list.Hash);
        var commits = new VoteSet(ballot, list.Sealers.Take(Quorum).Select(key => _sealers[key].Vote(ballot, Parameters.GenesisHash)));
        return Receipts.Create(Parameters.GenesisHash, [transaction], 0, [bytes], commits) with
        {
            Source = Convert.ToHexStringLower(Lookup(transaction.Inputs[0].Spends.TxId)!.Bytes.Span),
        };
    }

    public override Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation) =>
        Task.FromResult((Parameters.Name, $"{Parameters.GenesisHash}"));

    public override Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(
        Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
        Task.FromResult(new NodeAnswer<IReadOnlyList<ClaimFacts>>(ClaimsOf(payer, names)));

    public override Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation)
    {
        var coins = CoinsOf(payer).ConvertAll(coin => new AvailableOutputFacts($"{coin.Place}", coin.Amount, false));
        return Task.FromResult(new NodeAnswer<AvailableFacts>(
            new($"{payer}", _height, coins.Aggregate(0ul, (sum, coin) => sum + coin.Amount), 0, 0, coins)
            {
                FeeRate = 0,
                Claims = ClaimsOf(payer, names),
                CanSetSigners = true,
                Signers = _coins.FindSigners(payer) is var (since, signers) ? Forger.FactsOf(signers) with { Height = since } : null,
            }));
    }

    public override Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation) =>
        _final.ContainsKey(transaction.Id) || TryAdd(transaction)
            ? Task.FromResult(new NodeAnswer<Hash256>(transaction.Id))
            : throw new NodeException("the transaction is invalid")
            {
                Status = HttpStatusCode.UnprocessableEntity,
                Outcome = "Invalid",
                Rival = HasCoinsOf(transaction) ? null : BlockAt(_height),
            };

    public override Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation) => Task.FromResult(Lookup(txid));

    public override Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) =>
        Task.FromResult(_final.TryGetValue(txid, out var one) ? new KnownTransaction(BlockAt(one.Height)) : null);

    public override Task<Hash256?> FindFirstPayment(
        Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation) => Task.FromResult(
        Final.FirstOrDefault(one => one.Payer == payer && one.Height >= fromHeight && one.Height <= toHeight
            && one.Transaction.Outputs.Any(output => output.Address == payee))?.Transaction.Id);

    public override Task<NetworkFacts?> DescribeNetwork(CancellationToken cancellation) =>
        Task.FromResult<NetworkFacts?>(new(Parameters.Name, $"{Parameters.GenesisHash}", "", Definition.BlockTime, null, [], [])
        {
            SignersFrom = Definition.SignersFrom,
        });

    public override IAsyncEnumerable<SignersFacts?> ListChanges(Hash256 address, CancellationToken cancellation) => Final
        .Where(one => one.Payer == address || one.Transaction.Outputs.Any(output => output.Address == address && output.Amount > 0))
        .Select(one => one.Payer == address && SignerRecord.Read(one.Transaction) is { } signers ? Forger.FactsOf(signers) : null)
        .Reverse().ToAsyncEnumerable();

    public override Task<Receipt> GetReceipt(Hash256 txid, bool withSource, CancellationToken cancellation) =>
        ReceiptOf(txid) is { } receipt
            ? Task.FromResult(withSource ? receipt : receipt with { Source = null })
            : throw new NodeException("the transaction has no receipt") { Status = HttpStatusCode.NotFound };

    public override Task<bool> HasVotes(int height, CancellationToken cancellation) => Task.FromResult(true);

    private static BlockPlaceFacts BlockAt(int height) => new(height, new string('7', 64), new ConfirmationFacts(2, 3, 2));

    private List<ClaimFacts> ClaimsOf(Hash256 payer, UInt128[] names) =>
        ClaimsOf(Final.Where(one => one.Payer == payer).Select(one => (one.Transaction, (BlockPlaceFacts?)BlockAt(one.Height))), names);

    private List<Hash256> NewSealers(int count)
    {
        var keys = Enumerable.Range(0, count).Select(_ => _newKey()).ToList();
        keys.ForEach(key => _sealers.Add(key.PublicKey, key));
        return keys.ConvertAll(key => key.PublicKey);
    }

    private void Add(FinalTransaction one)
    {
        _final.Add(one.Transaction.Id, one);
        foreach (var input in one.Transaction.Inputs) _unspent.Remove(input.Spends);
        foreach (var (index, output) in one.Transaction.Outputs.Index().Where(output => output.Item.Amount > 0))
            _unspent.Add(new OutPoint(one.Transaction.Id, (uint)index), output);
    }
}

/// <summary>A transaction on the chain.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Payer">The owner of its first input.</param>
/// <param name="Height">The height of its block.</param>
/// <param name="Signers">The signers that the payer had before that block.</param>
/// <param name="SignedBy">The keys whose signatures it carries.</param>
internal sealed record FinalTransaction(Transaction Transaction, Hash256 Payer, int Height, SignerSet Signers, List<Hash256> SignedBy);
