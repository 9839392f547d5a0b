using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Pool;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Signing;

/// <summary>
/// Three nodes with the real writer, mempool and store. Signers change, also back again, while payments are pending, blocks are undone, and
/// nodes restart and sync. The rule comes midway. A thief signs under all signers that an address has ever had, with one key too few of the
/// present ones, and seals blocks too. A model that knows who has really signed judges every chain.
/// </summary>
public sealed class SignerSearchTests : IAsyncDisposable
{
    private const int Steps = 120, CoinsEach = 60;

    private static readonly Owner Sealer = new("miner");

    private static readonly Hash256[] Addresses = [Keyring.All[0].Address, Keyring.All[1].Address];

    private static readonly NetworkDefinition File = Owner.NetworkOf(Sealer).Definition! with
    {
        HasClaims = true,
        Allocations = [.. Addresses.SelectMany(address => Enumerable.Repeat(new TransactionOutput(1_000_000, address), CoinsEach))],
    };

    private readonly List<PoolScene> _nodes = [];

    /// <summary>Every valid branch, by its last block.</summary>
    private readonly Dictionary<Hash256, PayingBranch> _branches = [];

    /// <summary>Every signed transaction, by the hash of all its bytes.</summary>
    private readonly OrderedDictionary<Hash256, Signed> _signed = [];

    private readonly List<Order> _orders = [];
    private readonly Dictionary<Hash256, List<SignerSet>> _everHad =
        Addresses.ToDictionary(one => one, one => new List<SignerSet> { SignerSet.Of(one) });
    private readonly Dictionary<string, int> _seen = new(StringComparer.Ordinal);
    private Random _random = null!;
    private int _ruleFrom = int.MaxValue;
    private uint _serial;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 6)];

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
    }

    [Theory, MemberData(nameof(Seeds))]
    public async Task Only_the_signers_of_its_height_spend_in_a_block_and_every_honest_order_ends(int seed)
    {
        _random = new Random(seed);
        for (var i = 0; i < 3; i++) _nodes.Add(await PoolScene.Start(ChainParameters.Sealed(File)));
        _nodes[0].GetsBlocks = _nodes[1].GetsBlocks = true;
        _branches[_nodes[0].Branch.Tip] = _nodes[0].Branch;

        for (var step = 0; step < Steps; step++)
        {
            if (step == Steps / 8) BeginRule();
            var node = Pick(_nodes);
            await (_random.Next(20) switch
            {
                < 2 => Place(node, NewOrder()),
                < 4 => Rotate(node),
                < 6 => Steal(node),
                < 8 => Relay(Pick(_nodes), node),
                < 12 => Seal(node),
                < 16 => SealAsThief(node),
                < 19 => Sync(Pick(_nodes), node),
                _ => node.RestartAll(),
            });
        }

        await Finish();
        Report.Line(string.Join(", ", _seen.Select(one => $"{one.Value} {one.Key}")));
        Assert.All(["changes", "undone blocks", "refused blocks"], what => Assert.True(_seen.GetValueOrDefault(what) > 0, $"no {what}"));
    }

    private void BeginRule()
    {
        _ruleFrom = _branches.Values.Max(branch => branch.Height) + 2;
        foreach (var node in _nodes) node.Network.Redefine(File with { Changes = [new(_ruleFrom, File.Sealers) { AddsSigners = true }] });
    }

    private Order NewOrder()
    {
        var address = Pick(Addresses);
        _orders.Add(new Order(address, ++_serial, _random.Next(2) == 0 ? null : NewSigners(address)));
        return _orders[^1];
    }

    private Order NewPayment(Hash256 address)
    {
        _orders.Add(new Order(address, ++_serial, null));
        return _orders[^1];
    }

    /// <summary>Few keys, so that the signers of an address overlap, and their labels move.</summary>
    private SignerSet NewSigners(Hash256 address)
    {
        if (_random.Next(4) == 0) return Pick(_everHad[address]);
        int[] keys = [.. _random.GetItems([0, 1, 2, 3, 4], Pick([1, 1, 3, 4])).Distinct()];
        _everHad[address].Add(Keyring.SetOf(_random.Next(1, keys.Length + 1), keys));
        return _everHad[address][^1];
    }

    /// <summary>Signs as a wallet does: with the signers that its node names.</summary>
    private async Task Place(PoolScene node, Order order)
    {
        var branch = BranchOf(node);
        var named = await node.Chain.Coins.FindSigners(node.Network.Rules, [order.Address], new(branch.Height, branch.Tip));
        var signers = named.GetValueOrDefault(order.Address)?.Signers ?? SignerSet.Of(order.Address);
        Assert.Equal(Replay(branch).Signers[order.Address], signers);
        var verdict = (await node.Submit(Sign(branch, order, signers, [.. Shuffled(signers.Keys).Take(signers.Threshold)])))[0];
        Assert.False(verdict.HasWrongSigners || verdict.HasBadSignature, verdict.Reason);
    }

    /// <summary>
    /// Replaces the keys by as many others while a payment is pending, and pays with the new ones. A rival branch may then win with other
    /// keys again, for which the same labels stand.
    /// </summary>
    private async Task Rotate(PoolScene node)
    {
        var (address, parent) = (Pick(Addresses), BranchOf(node));
        var present = Replay(parent).Signers[address];
        await Place(node, NewPayment(address));
        Assert.True(await TryAppend(node, parent, SignChange()));
        await Place(node, NewPayment(address));
        if (_random.Next(2) == 0) await Seal(node, isFull: true);
        await SealAsThief(node);
        if (_random.Next(2) == 0) return;

        var (rival, height) = (parent.ForkAt(parent.Height).Mine(++_serial, SignChange()), BranchOf(node).Height);
        _branches[rival.Extend(height + 1 - rival.Height, ++_serial).Tip] = rival;
        await node.Append(rival, parent.Height + 1);
        await Seal(node, isFull: true);

        Transaction SignChange()
        {
            var next = new SignerSet(present.Threshold, Shuffled(Keyring.All).Take(present.Keys.Count).Select(key => key.Address));
            _everHad[address].Add(next);
            return Sign(parent, new Order(address, ++_serial, next), present, [.. present.Keys.Take(present.Threshold)]);
        }
    }

    private async Task Steal(PoolScene node) => await node.Submit(Forge(BranchOf(node)));

    private Transaction Forge(PayingBranch branch)
    {
        var address = Pick(Addresses);
        var present = Replay(branch).Signers[address];
        var signers = _random.Next(2) == 0 ? present : Pick(_everHad[address]);
        var keys = Shuffled(signers.Keys).Take(signers.Threshold).ToArray();
        if (signers.Equals(present) && keys.Length > 1) keys[^1] = keys[0];
        return Sign(branch, new Order(address, ++_serial, _random.Next(4) == 0 ? NewSigners(address) : null), signers, keys);
    }

    /// <summary>Spends four coins and makes four, so that the address always has enough.</summary>
    private Transaction Sign(PayingBranch branch, Order order, SignerSet signers, Hash256[] keys)
    {
        var coins = Shuffled(Replay(branch).Coins.Where(coin => coin.Value.Address == order.Address)).Take(4).ToList();
        var outputs = coins.ConvertAll(coin => coin.Value with { Amount = coin.Value.Amount - 1 });
        outputs.InsertRange(1, order.Sets is null ? [] : SignerRecord.Write(order.Sets));
        var unsigned = Transaction.Create(
            coins.ConvertAll(coin => new TransactionInput(coin.Key, default)), [new Mark(order.Name, 1).ToOutput(), .. outputs],
            version: ++_serial);
        var transaction = Keyring.Sign(unsigned, order.Address, signers, keys);
        _signed[DoubleSha256.Of(transaction.Bytes.Span)] = new Signed(transaction, order, keys);
        return transaction;
    }

    private static async Task Relay(PoolScene from, PoolScene to)
    {
        var pending = (await from.Mempool.Find(await from.Mempool.GetInventory(100), int.MaxValue)).Found;
        if (pending.Blob.Length > 0)
            Assert.DoesNotContain((await to.Mempool.Submit(pending, Guid.Empty)).Verdicts, one => one.HasBadSignature);
    }

    private async Task Seal(PoolScene node, bool isFull = false)
    {
        var selection = await node.Mempool.SelectForBlock(isFull ? 1 << 20 : _random.Next(2000));
        Transaction[] payments = [.. selection.Transactions.Split().Select(bytes => _signed[DoubleSha256.Of(bytes.Span)].Transaction)];
        Assert.True(await TryAppend(node, BranchOf(node), payments), "a node has selected payments that make its block invalid");
    }

    /// <summary>
    /// Seals on the node's tip or shortly below it. Tries the newest payments of replaced keys whose labels still fit, because the node
    /// may have verified them, and then anything that has its coins.
    /// </summary>
    private async Task SealAsThief(PoolScene node)
    {
        var best = BranchOf(node);
        var parent = best.ForkAt(Math.Max(node.Branch.Height, best.Height - Pick([0, 0, 0, 1, 2])));
        var state = Replay(parent);
        var spendable = _signed.Values.Where(one => state.HasCoins(one.Transaction)).ToList();
        var stale = spendable.Where(one => !one.IsBy(state.Signers[one.Order.Address]) && one.Fits(state.Signers[one.Order.Address]));
        Transaction[] tried =
        [
            .. stale.TakeLast(3).Select(one => one.Transaction),
            spendable.Count > 0 && _random.Next(4) > 0 ? Pick(spendable).Transaction : Forge(parent),
        ];
        foreach (var payment in tried)
        {
            if (!await TryAppend(node, parent, payment)) Count("refused blocks");
        }
    }

    private async Task<bool> TryAppend(PoolScene node, PayingBranch parent, params Transaction[] payments)
    {
        var branch = parent.ForkAt(parent.Height).Mine(++_serial, payments);
        if ((await node.Chain.Writer.Append(branch.Batch(branch.Height))).Refusal is not null) return false;
        Replay(_branches[branch.Tip] = branch);
        if (_random.Next(2) == 0) await node.Mempool.OnTip();
        return true;
    }

    /// <summary>A refusal would punish an honest peer.</summary>
    private async Task Sync(PoolScene from, PoolScene to)
    {
        var before = BranchOf(to);
        await to.Append(BranchOf(from), to.Branch.Height);
        if (BranchOf(to).ForkAt(before.Height).Tip != before.Tip) Count("undone blocks");
    }

    /// <summary>Signs the open orders anew until the chain has each. Then all nodes must have that chain.</summary>
    private async Task Finish()
    {
        var node = _nodes[0];
        foreach (var other in _nodes) await Sync(other, node);
        while (BranchOf(node).Height < _ruleFrom) await Seal(node);
        for (var round = 0; _orders.FindAll(order => !Replay(BranchOf(node)).Claims.Contains(order.Name)) is [_, ..] open; round++)
        {
            Assert.True(round < 4 * _orders.Count, "an honest order does not end");
            foreach (var order in open.DistinctBy(order => order.Address)) await Place(node, order);
            await Seal(node, isFull: true);
        }

        foreach (var other in _nodes) await Sync(node, other);
        Assert.Single(_nodes.DistinctBy(one => one.Chain.Writer.Tip.Hash));
        _seen["changes"] = BranchOf(node).Payments.Count(SignerRecord.IsIn);
    }

    /// <summary>Returns the state after a branch, and asserts that each of its payments is signed, and each order paid once.</summary>
    private ModelState Replay(PayingBranch branch)
    {
        var state = new ModelState([], Addresses.ToDictionary(one => one, SignerSet.Of), []);
        state.AddCoins(_nodes[0].Network.GenesisTransaction!);
        for (var height = 1; height <= branch.Height; height++)
        {
            var payments = branch.PaymentsAt(height).Select(one => _signed[DoubleSha256.Of(one.Bytes.Span)]).ToList();
            foreach (var payment in payments)
            {
                var (transaction, order, _) = payment;
                Assert.True(payment.IsBy(state.Signers[order.Address]), $"block {height} has a payment that its signers have not signed");
                Assert.True(state.Claims.Add(order.Name), "an order is paid twice");
                foreach (var input in transaction.Inputs) state.Coins.Remove(input.Spends);
                state.AddCoins(transaction);
            }

            foreach (var (_, order, _) in payments.Where(_ => height >= _ruleFrom))
                state.Signers[order.Address] = order.Sets ?? state.Signers[order.Address];
        }

        return state;
    }

    private PayingBranch BranchOf(PoolScene node) => _branches[node.Chain.Writer.Tip.Hash];

    private T Pick<T>(IReadOnlyList<T> all) => all[_random.Next(all.Count)];

    private IEnumerable<T> Shuffled<T>(IEnumerable<T> all) => all.OrderBy(_ => _random.Next());

    private void Count(string what) => _seen[what] = _seen.GetValueOrDefault(what) + 1;

    private sealed record Order(Hash256 Address, uint Name, SignerSet? Sets);

    /// <summary>A transaction, with the keys that have really signed it.</summary>
    private sealed record Signed(Transaction Transaction, Order Order, Hash256[] Keys)
    {
        public bool IsBy(SignerSet signers) => Keys.All(signers.Keys.Contains) && Keys.Distinct().Count() >= signers.Threshold;

        /// <summary>Returns whether each signature names one of some signers, so that only its verification shows whose it is.</summary>
        public bool Fits(SignerSet signers) =>
            Transaction.Inputs.All(input => signers.FindKey(Order.Address, input.Signature.Span) is not null);
    }

    private sealed record ModelState(
        Dictionary<OutPoint, TransactionOutput> Coins, Dictionary<Hash256, SignerSet> Signers, HashSet<uint> Claims)
    {
        public bool HasCoins(Transaction transaction) => transaction.Inputs.All(input => Coins.ContainsKey(input.Spends));

        public void AddCoins(Transaction maker)
        {
            foreach (var (index, output) in maker.Outputs.Index().Where(one => one.Item.Amount > 0))
                Coins[new(maker.Id, (uint)index)] = output;
        }
    }
}
