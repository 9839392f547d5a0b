using System.Net;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests;

/// <summary>
/// Programs without any memory pay two versions of each order, cancel it, and ask for it. The node's own rule judges the blocks, and every
/// signed transaction can arrive at any later time. In half of the runs, the key has a predecessor, which a thief has.
/// </summary>
public sealed class OrderSearchTests
{
    private const int Seeds = 60, Ids = 3, Cancel = -1, Ask = -2;

    [Theory, InlineData(0), InlineData(12)]   // the rule from the start, and from midway
    public void No_id_is_paid_twice_or_from_two_versions_no_affordable_order_is_refused_and_every_order_ends(int ruleFrom) =>
        Searches.Search((random, time) => Play(new World(random, time, ruleFrom), random, time), Seeds);

    [Theory, InlineData(0, false, true), InlineData(int.MaxValue, true, false)]
    public void The_search_fails_without_the_rule_or_without_the_warning_that_it_is_missing(int ruleFrom, bool obeysRule, bool warns)
    {
        var failures = Enumerable.Range(0, Seeds).Select(seed => Record.Exception(() =>
        {
            var (random, time) = (new Random(seed), new SimulatedTime());
            Play(new World(random, time, ruleFrom) { ObeysRule = obeysRule, Warns = warns }, random, time);
        }));
        Assert.Contains(failures, failure => failure?.Message.Contains("paid twice", StringComparison.Ordinal) == true);
    }

    [Fact]
    public void One_seed_repeats_a_run()
    {
        Assert.Equal(Run(), Run());

        static List<Hash256> Run()
        {
            var (random, time) = (new Random(5), new SimulatedTime());
            var world = new World(random, time, ruleFrom: 12);
            Play(world, random, time);
            return [.. world.Final.Select(transaction => transaction.Id)];
        }
    }

    /// <summary>Returns one of the two versions of an order. The last order has four parts. An amount names its payee.</summary>
    private static WalletOrder OrderOf(int id, int version) => new(Enumerable.Range(1, id == Ids - 1 ? 121 : 1)
        .Select(payee => new Payee(TestBlocks.Bob, (ulong)((10_000 * id) + (1000 * version) + payee), new string('x', 128))));

    private static void Play(World world, Random random, SimulatedTime time)
    {
        var checks = new List<(int Restores, Action Check)>();
        time.Run(async () =>
        {
            await Task.WhenAll(from id in Enumerable.Range(0, Ids) from _ in Enumerable.Range(0, 5) select RunProgram(id));
            await Task.Delay(TimeSpan.FromSeconds(45), time);

            // After a restore, the operator repeats each order.
            foreach (var id in Enumerable.Range(0, Ids))
            {
                await Act(id, version: 0);
                await Act(id, version: 1);
            }

            await Task.Delay(TimeSpan.FromSeconds(20), time);
        });

        foreach (var paid in Enumerable.Range(0, Ids).Select(PaidUnder))
        {
            Assert.True(paid.Distinct().Count() == paid.Count, "a payee is paid twice");
            Assert.True(paid.DistinctBy(amount => amount / 1000).Count() <= 1, "two versions are paid twice");
            Assert.True(paid.Select(amount => amount % 1000).SequenceEqual(Enumerable.Range(1, paid.Count)), "the order has a hole");
        }

        checks.FindAll(one => one.Restores == world.Restores).ForEach(one => one.Check());

        List<int> PaidUnder(int id) =>
        [
            .. world.Final.SelectMany(transaction => transaction.Outputs).Where(output => output.Address == TestBlocks.Bob)
                .Select(output => (int)output.Amount).Where(amount => amount / 10_000 == id).Order(),
        ];

        async Task RunProgram(int id)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(20_000)), time);
            await Act(id, random.GetItems([0, 0, 0, 0, 1, 1, 1, Cancel, Cancel, Ask], 1)[0]);
        }

        async Task Act(int id, int version)
        {
            while (true)
            {
                using var wallet = new BloomWallet(world, world.Key) { Time = time, Random = random };
                var (restores, begun) = (world.Restores, time.GetTimestamp());
                try
                {
                    if (version >= 0)
                    {
                        var order = OrderOf(id, version) with { Fee = random.Next(3) == 0 ? PaymentFee.PerByte(3) : null };
                        Assert.True((await wallet.Pay($"{id}", order)).IsFinal);
                        checks.Add((restores, () => Assert.Equal(order.Payees.Select(payee => (int)payee.Amount), PaidUnder(id))));
                        return;
                    }

                    if (version == Cancel) world.Cancelled.Add(id);
                    var status = await (version == Cancel ? wallet.Cancel($"{id}") : wallet.FindOrder($"{id}"));
                    Assert.True(version == Ask || status.State is not (OrderState.Open or OrderState.Unknown));
                    checks.Add((restores, () => Check(id, status)));
                    return;
                }
                catch (PaymentException early) when (early.Message == Paying.Marks.LacksRule && world.HasLackedRule(since: begun))
                {
                    await Task.Delay(TimeSpan.FromSeconds(2), time);
                }
                catch (PaymentException failure)
                {
                    Assert.NotEqual(PaymentFailure.Refused, failure.Failure);
                    if (failure.Order is { } status) checks.Add((restores, () => Check(id, status)));
                    if (failure.Failure is not (PaymentFailure.OtherOrder or PaymentFailure.Cancelled)) continue;
                    Assert.True(failure.Failure == PaymentFailure.OtherOrder || world.Cancelled.Contains(id), "a thief has cancelled");
                    checks.Add((restores, () => Assert.Equal(PaidUnder(id).Count(one => one / 1000 % 10 == version), failure.Payees)));
                    return;
                }
                catch (Exception failure) when (failure is OperationCanceledException or NodeException)
                {
                    // The program starts again.
                }
            }
        }

        void Check(int id, OrderStatus status)
        {
            var (paid, hasEnded) = (PaidUnder(id), status.State is not (OrderState.Open or OrderState.Unknown));
            Assert.Equal(hasEnded ? paid : paid.Take(status.Paid.Count), status.Paid.Select(payee => (int)payee.Amount));
            var all = OrderOf(id, 0).Payees.Count;
            var state = paid.Count == 0 ? OrderState.Cancelled : paid.Count == all ? OrderState.Paid : OrderState.PartlyPaid;
            if (hasEnded) Assert.Equal(state, status.State);
        }
    }

    /// <summary>One block of a branch, with the coins and claims after it.</summary>
    private sealed record Tip(Tip? Parent, int Height, CoinView Coins, List<Transaction> Transactions)
    {
        public IEnumerable<Tip> Branch => Parent is null ? [this] : [.. Parent.Branch, this];
    }

    /// <summary>Three nodes, each with some earlier state of the network. For 40 s, everything fails that can.</summary>
    private sealed class World : NodeStub
    {
        private readonly Random _random;
        private readonly SimulatedTime _time;
        private readonly int _ruleFrom;
        private readonly View[] _views;

        /// <summary>Every transaction that was ever submitted.</summary>
        private readonly List<Transaction> _signed = [];

        private Tip _tip, _final;
        private long _lackedRule = -1;

        public World(Random random, SimulatedTime time, int ruleFrom)
        {
            (_random, _time, _ruleFrom) = (random, time, ruleFrom);
            var outputs = Enumerable.Repeat(new TransactionOutput(100_000_000, Key.Address), random.GetItems([1, 3, 12], 1)[0]);
            List<Transaction> first = [Transaction.Create([new(TestBlocks.Somewhere(1), default)], [.. outputs])];
            if (random.Next(2) == 0) first.AddRange(Succeed());
            var coins = new CoinView(_ => default);
            first.ForEach(transaction => coins.Apply(transaction, 0));
            _tip = _final = new Tip(null, 0, coins, first);
            _views = [new(_tip, 0, []), new(_tip, 0, []), new(_tip, 0, [])];
            time.After(TimeSpan.FromSeconds(1), Step);
        }

        public PrivateKey Key { get; } = TestBlocks.VectorKey(0);

        public bool ObeysRule { get; init; } = true;

        public bool Warns { get; init; } = true;

        /// <summary>The ids that a program has tried to cancel.</summary>
        public HashSet<int> Cancelled { get; } = [];

        public int Restores { get; private set; }

        public IEnumerable<Transaction> Final => _final.Branch.SelectMany(block => block.Transactions);

        private bool IsCalm => _time.GetElapsedTime(0).TotalSeconds > 40;

        public bool HasLackedRule(long since) => _lackedRule >= since;

        public override Task<NodeAnswer<AvailableFacts>> GetFunds(
            Hash256 payer, UInt128[] names, CancellationToken cancellation) => Call(view =>
        {
            var (all, coins) = (view.All.ToList(), Apply(view));
            var owned = (
                from maker in all
                from output in maker.Transaction.Outputs.Index()
                let place = new OutPoint(maker.Transaction.Id, (uint)output.Index)
                where output.Item.Address == payer
                select (Place: place, maker.Height, Facts: new AvailableOutputFacts($"{place}", output.Item.Amount, maker.Height is null)))
                .ToList();
            var free = owned.Where(coin => coins.Find(coin.Place).Status == CoinStatus.Unspent).Select(coin => coin.Facts)
                .OrderByDescending(coin => coin.Amount).ToList();
            var hasRule = view.FinalHeight + 1 >= _ruleFrom || !Warns;
            if (!hasRule) _lackedRule = _time.GetTimestamp();
            return new NodeAnswer<AvailableFacts>(new($"{payer}", view.Tip.Height, (ulong)free.Sum(coin => (long)coin.Amount), 0, 0, free)
            {
                Claims = ClaimsOf(view, payer, names),
                MustWait = hasRule ? null : true,
            });
        });

        public override Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(
            Hash256 payer, UInt128[] names, CancellationToken cancellation) =>
            Call(view => new NodeAnswer<IReadOnlyList<ClaimFacts>>(ClaimsOf(view, payer, names)));

        public override Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation) => Call(view =>
        {
            if (!_signed.Exists(one => one.Id == transaction.Id)) _signed.Add(transaction);
            if (view.All.Any(one => one.Transaction.Id == transaction.Id)) return new NodeAnswer<Hash256>(transaction.Id);
            if (!TryAdd(Apply(view), transaction, hasRule: true))
                throw new NodeException("conflict") { Status = HttpStatusCode.UnprocessableEntity, Outcome = "Conflict" };
            view.Pool.Add(transaction);
            return new(transaction.Id);
        });

        public override Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation) =>
            Call(view => view.All.Select(one => one.Transaction).FirstOrDefault(one => one.Id == txid));

        public override Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) => Call(view =>
            view.All.Where(one => one.Transaction.Id == txid)
                .Select(one => new KnownTransaction(view.PlaceOf(one.Height))).FirstOrDefault());

        public override Task<Hash256?> FindFirstPayment(
            Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation) =>
            Call(view => (Hash256?)view.All.ElementAt(4).Transaction.Id);

        private static List<ClaimFacts> ClaimsOf(View view, Hash256 payer, UInt128[] names)
        {
            var coins = Apply(view);
            return ClaimsOf(
                view.All.Where(one => coins.Find(one.Transaction.Inputs[0].Spends).Coin.Address == payer)
                    .Select(one => (one.Transaction, view.PlaceOf(one.Height))),
                names,
                one => (ulong)(one.Inputs.Sum(input => (long)coins.Find(input.Spends).Coin.Amount)
                    - one.Outputs.Sum(to => (long)to.Amount)));
        }

        /// <summary>
        /// Returns the transactions by which the key has succeeded one that has paid the first id. A thief then uses that one.
        /// </summary>
        private List<Transaction> Succeed()
        {
            var old = TestBlocks.Alice;
            var funding = Transaction.Create(
                [new(TestBlocks.Somewhere(2), default)],
                [new(100_000, Key.Address), .. Enumerable.Repeat(new TransactionOutput(100_000, old), 4)]);
            _signed.Add(OldRecords.Marked(new(funding.Id, 3), "1", OrderOf(1, 0), new TransactionOutput(1, old)));
            _signed.Add(OldRecords.Marked(new(funding.Id, 4), "2", order: null, new TransactionOutput(1, old)));
            return
            [
                funding,
                OldRecords.Marked(new(funding.Id, 1), "0", OrderOf(0, 0)),
                OldRecords.Record(new(funding.Id, 0), 1, old),
                TestBlocks.Spend(new(funding.Id, 2), 1, Key.Address),
            ];
        }

        private static CoinView Apply(View view)
        {
            var coins = view.Tip.Coins.Above();
            foreach (var pending in view.Pool) coins.Apply(pending, view.Tip.Height + 1);
            return coins;
        }

        /// <summary>Applies a transaction if the node's rules allow a block with it.</summary>
        private bool TryAdd(CoinView coins, Transaction transaction, bool hasRule)
        {
            if (transaction.Inputs.Any(input => coins.Find(input.Spends).Status != CoinStatus.Unspent)) return false;   // saves time
            var rules = (hasRule && ObeysRule ? ChainParameters.Devnet : ChainParameters.Mainnet).Rules;
            var block = TestBlocks.On(TestBlocks.Genesis, 0, Transaction.CreateCoinbase(1, 0, default), transaction);
            return SpendingRules.Check(block, 1, coins, [], rules) is null;
        }

        private bool Happens(int percent) => !IsCalm && _random.Next(100) < percent;

        private void Step()
        {
            if (Happens(15) && _tip != _final) _tip = _tip.Parent!;

            if (Happens(3) && _final.Height > _ruleFrom)
                (_tip, _final, Restores) = (_final.Parent!, _final.Parent!, Restores + 1);

            var (coins, arrived) = (_tip.Coins.Above(), _signed.Where(_ => !Happens(60)).ToArray());
            _random.Shuffle(arrived);
            _tip = new Tip(_tip, _tip.Height + 1, coins, [.. arrived.Where(one => TryAdd(coins, one, _tip.Height + 1 >= _ruleFrom))]);
            if (!Happens(50)) _final = _tip.Parent!;
            for (var at = 0; at < _views.Length; at++)
            {
                if (Happens(40 * at)) continue;
                var pool = _tip.Coins.Above();
                _views[at] = new(_tip, _final.Height, Happens(30) ? [] : _views[at].Pool.FindAll(one => TryAdd(pool, one, hasRule: true)));
            }

            _time.After(TimeSpan.FromSeconds(1), Step);
        }

        private async Task<T> Call<T>(Func<View, T> answer)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1 + _random.Next(100)), _time);
            if (Happens(10)) throw new NodeException("the request is lost");
            var result = answer(_random.GetItems(_views, 1)[0]);
            if (Happens(8)) throw new OperationCanceledException("killed");
            return Happens(10) ? throw new NodeException("the answer is lost") : result;
        }
    }

    /// <summary>What one node has.</summary>
    private sealed record View(Tip Tip, int FinalHeight, List<Transaction> Pool)
    {
        private readonly List<(Transaction, int?)> _confirmed =
            [.. Tip.Branch.SelectMany(block => block.Transactions, (block, one) => (one, (int?)block.Height))];

        /// <summary>All transactions, oldest first. Pending ones have no height.</summary>
        public IEnumerable<(Transaction Transaction, int? Height)> All => _confirmed.Concat(Pool.Select(one => (one, (int?)null)));

        public BlockPlaceFacts? PlaceOf(int? height) =>
            height is { } at ? new(at, "", new ConfirmationFacts(at <= FinalHeight ? 2 : 1, 3, 2)) : null;
    }
}
