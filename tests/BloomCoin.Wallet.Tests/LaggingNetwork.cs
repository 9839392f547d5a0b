using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Tests;

/// <summary>
/// Sealers in memory behind a <see cref="Balancer"/>. Each hears of payments and blocks after a random time, unless it has a fault.
/// </summary>
/// <remarks>A block is final at a node that has the next one.</remarks>
internal sealed class LaggingNetwork
{
    private const int MaxAncestors = 25;

    private readonly Random _random;
    private readonly SimulatedTime _time;
    private readonly Node[] _nodes;
    private readonly Dictionary<Hash256, (Transaction Transaction, int Height)> _confirmed = [];
    private readonly Dictionary<OutPoint, int> _spentAt = [];
    private readonly Dictionary<PayerClaim, HashSet<Hash256>> _claimants = [];
    private readonly Dictionary<int, Block> _blocks = [];
    private int _height = 1;

    /// <param name="random">Decides the faults and the delays.</param>
    /// <param name="time">The clock.</param>
    /// <param name="owner">Who has coins from the start.</param>
    /// <param name="coins">Their amounts.</param>
    /// <param name="nodes">The number of sealers.</param>
    public LaggingNetwork(Random random, SimulatedTime time, Hash256 owner, IEnumerable<ulong> coins, int nodes = 3)
    {
        (_random, _time, _nodes) = (random, time, [.. Enumerable.Range(0, nodes).Select(_ => new Node(this))]);
        Balancer = new(this, random, time);
        var funding = Transaction.Create(
            [new(TestBlocks.Somewhere(1), default)], [.. coins.Select(one => new TransactionOutput(one, owner))]);
        _confirmed[funding.Id] = (funding, 0);
        time.After(TimeSpan.FromMilliseconds(200), Seal);
    }

    /// <summary>The most milliseconds after which a node hears of a payment or a block.</summary>
    public int LongestLag { get; init; }

    public int BlockMilliseconds { get; init; } = 200;

    public Balancer Balancer { get; }

    public IReadOnlyList<Node> Nodes => _nodes;

    /// <summary>Whether a node sometimes loses its pending payments before it has passed them on.</summary>
    public bool LosesPayments { get; init; }

    /// <summary>Whether refusals name their cause. A proxy can drop the header.</summary>
    public bool NamesCauses { get; init; } = true;

    /// <summary>The transactions that were submitted although an accepted one spends the same coin.</summary>
    public int Rivals { get; private set; }

    /// <summary>The last word of each request's route, such as "available" or "batch"; "transaction" for a question about one.</summary>
    public List<string> Requests { get; } = [];

    /// <summary>The status with which nodes refuse every batch; null if they take batches.</summary>
    public int? BatchRefusal { get; set; }

    /// <summary>Changes the blocks that nodes send.</summary>
    public Func<Block, Block> AlterBlock { get; init; } = block => block;

    /// <summary>Runs when a transaction arrives at a node.</summary>
    public Action<Transaction>? OnSubmission { get; set; }

    private Dictionary<OutPoint, Hash256> Accepted { get; } = [];

    /// <summary>Connects through the balancer, or to one node.</summary>
    public NodeApi Connect(Node? only = null) => new(new Uri("http://127.0.0.1/"), token: null, _time, Balancer.CreateHandler(only));

    /// <summary>Answers as a node that is too busy to carry out a request.</summary>
    public HttpResponseMessage Busy() => WithCause(Problem(503, "the node is busy and has not carried out the request; repeat it"), "busy");

    /// <summary>Returns the amounts of all outputs in blocks that have paid an address.</summary>
    public IEnumerable<ulong> PaidTo(Hash256 address) => _confirmed.Values.SelectMany(one => one.Transaction.Outputs)
        .Where(output => output.Address == address).Select(output => output.Amount).Order();

    /// <summary>Asserts that a payout has the receipt that a node gives.</summary>
    public void AssertReceipt(Payout payout) => Assert.Equal(
        JsonSerializer.Serialize(ReceiptOf(payout.Parts[0].Transaction.Id), ApiJson.Default.Receipt),
        JsonSerializer.Serialize(payout.Receipt, ApiJson.Default.Receipt));

    private Receipt ReceiptOf(Hash256 txid)
    {
        var (transaction, height) = _confirmed[txid];
        var txids = _blocks[height].Transactions.Select(one => one.Id).ToList();
        string[] path = [.. new MerkleTree(txids).PathOf(txids.IndexOf(txid)).Select(hash => $"{hash}")];
        return new("", Hex(transaction.Bytes), txids.IndexOf(txid), path, [Hex(_blocks[height].Bytes[..BlockHeader.Length])], height, [])
        {
            Source = Hex(_confirmed[transaction.Inputs[0].Spends.TxId].Transaction.Bytes),
        };

        static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexStringLower(bytes.Span);
    }

    private static HttpResponseMessage Bytes(ReadOnlyMemory<byte> bytes) =>
        new() { Content = new ReadOnlyMemoryContent(bytes) { Headers = { ContentType = new("application/octet-stream") } } };

    private static IEnumerable<OutPoint> InputsOf(Transaction transaction) => transaction.Inputs.Select(input => input.Spends);

    private static HttpResponseMessage Json<T>(T value, JsonTypeInfo<T> type) => new() { Content = JsonContent.Create(value, type) };

    private static HttpResponseMessage Problem(int status, ProblemFacts problem) => new((HttpStatusCode)status)
    {
        Content = new StringContent(JsonSerializer.Serialize(problem, ApiJson.Default.ProblemFacts), null, "application/problem+json"),
    };

    private static HttpResponseMessage Problem(int status, string detail) =>
        Problem(status, new ProblemFacts(status, "", detail, 0, null, null));

    private HttpResponseMessage WithCause(HttpResponseMessage answer, string cause)
    {
        if (NamesCauses) answer.Headers.Add("Bloom-Cause", cause);
        return answer;
    }

    private void Spread(Action<Node> arrive)
    {
        foreach (var node in _nodes)
        {
            _time.After(TimeSpan.FromMilliseconds(_random.Next(LongestLag + 1)), () =>
            {
                if (!node.IsFrozen) arrive(node);
            });
        }
    }

    private void Seal()
    {
        var sealer = _random.GetItems(Array.FindAll(_nodes, node => !node.IsFrozen), 1)[0];
        sealer.Reach(_height);
        var height = ++_height;
        foreach (var transaction in sealer.Pool.Values)
        {
            _confirmed.Add(transaction.Id, (transaction, height));
            foreach (var input in InputsOf(transaction)) _spentAt.Add(input, height);
        }

        if (sealer.Pool.Count > 0)
        {
            var header = TestBlocks.Genesis.Header with { MerkleRoot = MerkleRoot.Compute([.. sealer.Pool.Keys], out _) };
            _blocks[height] = Block.Create(header, TestBlocks.Genesis.Certificate, [.. sealer.Pool.Values]);
        }

        sealer.Reach(height);
        Spread(node => node.Reach(height));
        if (LosesPayments && _random.Next(8) == 0) _nodes[_random.Next(_nodes.Length)].Lose();
        _time.After(TimeSpan.FromMilliseconds(BlockMilliseconds), Seal);
    }

    internal sealed class Node(LaggingNetwork network)
    {
        /// <summary>The transactions in a block that this node has sealed while it was cut off.</summary>
        private readonly HashSet<Hash256> _sealedAlone = [];

        /// <summary>The block that has ruled out each transaction which this node had.</summary>
        private readonly Dictionary<Hash256, int> _lostAt = [];

        /// <summary>The transactions of other nodes that this one could not accept yet.</summary>
        private readonly List<Transaction> _relayed = [];

        private int _height = 1;

        /// <summary>Parents come before their children.</summary>
        public OrderedDictionary<Hash256, Transaction> Pool { get; } = [];

        public NodeFault Fault { get; private set; }

        /// <summary>Whether its answers name its process. A proxy can drop the header.</summary>
        public bool HasMark { get; set; } = true;

        /// <summary>Whether it hears of nothing, and tells nothing.</summary>
        public bool IsFrozen => Fault is not (NodeFault.None or NodeFault.OtherTokens);

        /// <summary>Gives the node a fault, or ends it. The node then catches up, and passes its payments on.</summary>
        public void Suffer(NodeFault fault)
        {
            Fault = fault;
            if (IsFrozen) return;
            _sealedAlone.Clear();
            Reach(network._height);
            foreach (var transaction in Pool.Values) Relay(transaction);
        }

        /// <summary>Puts its pending payments into a block that no other node gets, if it is cut off and has not done so yet.</summary>
        public void SealAlone()
        {
            if (Fault is NodeFault.CutOff or NodeFault.KnowsCutOff && _sealedAlone.Count == 0) _sealedAlone.UnionWith(Pool.Keys);
        }

        /// <summary>Accepts the payments of another device of a key, which spend some of its coins and pay them back.</summary>
        public void AcceptRivals(Hash256 owner)
        {
            foreach (var coin in ListCoins(owner).Outputs.Where(_ => network._random.Next(2) == 0))
            {
                Assert.True(OutPoint.TryParse(coin.Output, out var output));
                Submit(TestBlocks.Spend(output, coin.Amount, owner)).Dispose();
            }
        }

        public HttpResponseMessage Answer(string[] path, Transaction[] submitted)
        {
            network.Requests.Add(path is ["addresses", ..] ? path[2] : path is [_, { Length: 64 }] ? "transaction" : path[^1]);
            var answer = (submitted, Fault) switch
            {
                ([], _) => Get(path),
                (_, NodeFault.FullDisk) => Problem(503, "the database accepts no writes"),
                (_, NodeFault.OtherTokens) => Problem(403, "this needs the right to pay"),
                _ => path is [_, "batch"] ? SubmitAll(submitted) : Submit(submitted[0]),
            };
            if (answer.StatusCode == HttpStatusCode.ServiceUnavailable) answer.Headers.RetryAfter = new(TimeSpan.FromSeconds(2));
            if (Fault == NodeFault.KnowsCutOff) answer.Headers.Add("Bloom-Behind", "0");
            if (HasMark) answer.Headers.Add("Bloom-Process", $"{Array.IndexOf(network._nodes, this)}");
            return answer;
        }

        public bool IsFinal(Hash256 txid) => Find(txid) is { } known && BlockOf(known)?.IsFinal() == true;

        public void Reach(int height)
        {
            _height = Math.Max(_height, height);
            foreach (var one in Pool.Values.ToList())
            {
                var rival = InputsOf(one).Select(RivalOf).FirstOrDefault(block => block is not null);
                if (rival is not null || InputsOf(one).Any(input => Find(input.TxId) is null)
                    || (FindClaimant(ClaimOf(one)) ?? one).Id != one.Id)
                    Pool.Remove(one.Id);
                if (rival is not null && Find(one.Id) is null) _lostAt[one.Id] = rival.Height;
            }

            AdmitRelayed();
        }

        public void Lose()
        {
            foreach (var txid in Pool.Keys.Except(_sealedAlone).ToList()) Pool.Remove(txid);
            _relayed.Clear();
        }

        private HttpResponseMessage SubmitAll(Transaction[] transactions)
        {
            if (network.BatchRefusal is { } status) return status == 413 ? new((HttpStatusCode)status) : Problem(status, "no batches");
            var results = Array.ConvertAll(transactions, transaction =>
            {
                var outcome = Judge(transaction)?.Outcome ?? "Accepted";
                Submit(transaction).Dispose();
                return new SubmissionFacts($"{transaction.Id}", outcome, null, null);
            });
            return Json(new SubmittedListFacts(results), ApiJson.Default.SubmittedListFacts);
        }

        private HttpResponseMessage Submit(Transaction transaction)
        {
            network.OnSubmission?.Invoke(transaction);
            if (InputsOf(transaction).Any(input => network.Accepted.GetValueOrDefault(input, transaction.Id) != transaction.Id))
                network.Rivals++;
            if (Judge(transaction) is var (outcome, rival))
            {
                var problem = new ProblemFacts(422, "", outcome, outcome == "Invalid" ? 6 : 0, outcome, null) { Rival = rival };
                var answer = Problem(422, problem);
                return (outcome, rival) is ("Invalid", null) ? network.WithCause(answer, "missing_input") : answer;
            }

            if (Find(transaction.Id) is null)
            {
                Pool.Add(transaction.Id, transaction);
                if (ClaimOf(transaction) is { } claim)
                    network._claimants[claim] = [.. network._claimants.GetValueOrDefault(claim, []), transaction.Id];
                foreach (var input in InputsOf(transaction)) network.Accepted[input] = transaction.Id;
                if (!IsFrozen) Relay(transaction);
            }

            return Json(new SubmittedFacts($"{transaction.Id}", WasHeld: false, null), ApiJson.Default.SubmittedFacts);
        }

        private void Relay(Transaction transaction) => network.Spread(node =>
        {
            if (Find(transaction.Id) is not null) node._relayed.Add(transaction);
            node.AdmitRelayed();
        });

        private HttpResponseMessage Get(string[] path)
        {
            var known = path is ["transactions", var txid, ..] ? Find(Hash256.Parse(txid)) : null;
            var block = known is null ? null : BlockOf(known);
            return path switch
            {
                ["network"] => Json(
                    new NetworkFacts("model", $"{TestBlocks.Genesis.Hash}", "", 1, new(0, [], 2) { Quorum = 2 }, [], []),
                    ApiJson.Default.NetworkFacts),
                ["addresses", var address, "available", var names] =>
                    Json(ListCoins(Hash256.Parse(address)) with { Claims = FindClaims(address, names) }, ApiJson.Default.AvailableFacts),
                ["addresses", var address, "claims", var names] =>
                    Json(new ClaimsFacts(address, FindClaims(address, names)), ApiJson.Default.ClaimsFacts),
                ["transactions", _] when known is not null => Json(
                    new FoundTransactionFacts(new($"{known.Id}", 0, false, [], [], 0, 0), block), ApiJson.Default.FoundTransactionFacts),
                ["transactions", _, "final"] when block?.IsFinal() == true => Json(
                    new FoundTransactionFacts(new($"{known!.Id}", 0, false, [], [], 0, 0), block) { Receipt = network.ReceiptOf(known.Id) },
                    ApiJson.Default.FoundTransactionFacts),
                ["transactions", _, "raw"] when known is not null => Bytes(known.Bytes),
                ["transactions", _, "receipt"] when block?.IsFinal() == true => Json(network.ReceiptOf(known!.Id), ApiJson.Default.Receipt),
                ["blocks", var hash, "raw"] when Convert.ToInt32(hash[^8..], 16) is var height && height <= _height =>
                    Bytes(network.AlterBlock(network._blocks[height]).Bytes),
                ["transactions" or "blocks", ..] => Problem(404, "the node does not have this"),
                _ => throw new InvalidOperationException($"{string.Join('/', path)} is not expected"),
            };
        }

        private BlockPlaceFacts? BlockOf(Transaction known) =>
            _sealedAlone.Contains(known.Id) ? new(_height + 1, new('a', 64), new ConfirmationFacts(1, 3, 2))
            : network._confirmed.TryGetValue(known.Id, out var place) ? BlockAt(place.Height) : null;

        private List<ClaimFacts> FindClaims(string payer, string names) => [.. names.Split(',').SelectMany(text => NodeStub.ClaimsOf(
            Mark.TryParseHalf(text, out var name) && FindClaimant(new(Hash256.Parse(payer), name)) is { } one ? [(one, BlockOf(one))] : [],
            [name]))];

        /// <summary>Returns the transaction that has a claim at this node. One in a block comes first.</summary>
        private Transaction? FindClaimant(PayerClaim? claim) => claim is null ? null
            : network._claimants.GetValueOrDefault(claim, []).Select(Find).OfType<Transaction>().MinBy(one => Pool.ContainsKey(one.Id));

        private PayerClaim? ClaimOf(Transaction transaction) =>
            Mark.Of(transaction) is { } mark && transaction.Inputs[0].Spends is var first && Find(first.TxId) is { } parent
                ? new(parent.Outputs[(int)first.Index].Address, mark.Name)
                : null;

        private BlockPlaceFacts? BlockAt(int height) =>
            height > _height ? null : new(height, $"{height:x64}", new ConfirmationFacts(height < _height ? 2 : 1, 3, 2));

        private BlockPlaceFacts? RivalOf(OutPoint input) =>
            network._spentAt.TryGetValue(input, out var height) || _lostAt.TryGetValue(input.TxId, out height) ? BlockAt(height) : null;

        private Transaction? Find(Hash256 txid) => network._confirmed.TryGetValue(txid, out var one) && one.Height <= _height
            ? one.Transaction
            : Pool.GetValueOrDefault(txid);

        private (string Outcome, BlockPlaceFacts? Rival)? Judge(Transaction transaction)
        {
            var inputs = InputsOf(transaction).ToList();
            return Find(transaction.Id) is not null ? null
                : inputs.Select(RivalOf).FirstOrDefault(block => block is not null) is { } rival ? ("Invalid", rival)
                : inputs.Exists(input => Find(input.TxId) is null) ? ("Invalid", null)
                : Pool.Values.SelectMany(InputsOf).Any(inputs.Contains) || FindClaimant(ClaimOf(transaction)) is not null
                    ? ("Conflict", null)
                : Depth(transaction) > MaxAncestors ? ("NotRelayed", null)
                : null;
        }

        private int Depth(Transaction transaction) => InputsOf(transaction).Select(input => input.TxId).Distinct()
            .Max(txid => Pool.TryGetValue(txid, out var parent) ? 1 + Depth(parent) : 0);

        private void AdmitRelayed()
        {
            _relayed.RemoveAll(one => Find(one.Id) is not null || Judge(one) is (_, not null));
            while (_relayed.Find(one => Judge(one) is null) is { } valid)
            {
                _relayed.Remove(valid);
                if (Find(valid.Id) is null) Pool.Add(valid.Id, valid);
            }
        }

        private AvailableFacts ListCoins(Hash256 address)
        {
            var spent = Pool.Values.SelectMany(InputsOf).ToHashSet();
            var coins = (
                from maker in network._confirmed.Values.Where(one => one.Height <= _height).Select(one => one.Transaction)
                    .Concat(Pool.Values)
                from output in maker.Outputs.Index()
                let place = new OutPoint(maker.Id, (uint)output.Index)
                where output.Item.Address == address && RivalOf(place) is null && !spent.Contains(place)
                let isPending = Pool.ContainsKey(maker.Id) && !_sealedAlone.Contains(maker.Id)
                orderby output.Item.Amount descending
                select (Facts: new AvailableOutputFacts($"{place}", output.Item.Amount, isPending),
                    Waits: isPending && Depth(maker) >= MaxAncestors))
                .ToLookup(coin => coin.Waits, coin => coin.Facts);
            var height = _height + Math.Min(_sealedAlone.Count, 1);
            return new($"{address}", height, Sum(coins[false]), 0, Sum(coins[true]), [.. coins[false].Take(999)]) { FeeRate = 1 };

            static ulong Sum(IEnumerable<AvailableOutputFacts> some) => some.Aggregate(0ul, (sum, coin) => sum + coin.Amount);
        }
    }
}

internal enum NodeFault
{
    None,

    /// <summary>It has no peers, and has not noticed that.</summary>
    CutOff,

    /// <summary>It has no peers, and says so in each answer.</summary>
    KnowsCutOff,

    FullDisk,

    /// <summary>It answers nothing.</summary>
    Hangs,

    /// <summary>It refuses the caller's submissions, as during a change of the tokens.</summary>
    OtherTokens,
}
