using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering.Transactions;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality;

/// <summary>Submits payments, each of them once, and remembers those that a node has accepted.</summary>
/// <param name="world">The schedule.</param>
/// <param name="key">Owns all coins.</param>
/// <param name="genesis">The transaction that creates them.</param>
internal sealed class Payers(World world, PrivateKey key, Transaction genesis)
{
    /// <summary>The number of coins, more than a schedule without fast blocks spends, and the amount of each.</summary>
    public const int Coins = 40, Coin = 1_000_000;

    private readonly List<Transaction> _payments = [];
    private readonly List<(Transaction Payment, Machine Node, int Setbacks)> _accepted = [];
    private int _spent;

    /// <summary>The number of payments that nodes have accepted.</summary>
    public int Accepted => _accepted.Count;

    /// <summary>All payments that were made, the newest first.</summary>
    public IEnumerable<Transaction> Newest => Enumerable.Reverse(_payments);

    /// <summary>Called when a payment is on its way to a node.</summary>
    public Action? Paid { get; set; }

    /// <summary>Pays with a new coin, with the change of a recent payment, with both, or as the rival of a recent payment.</summary>
    public void Pay(Machine node)
    {
        var recent = _accepted.Count == 0 ? null : _accepted[^world.Random.Next(1, Math.Min(3, _accepted.Count) + 1)].Payment;
        Submit(node, (recent is null ? 0 : world.Random.Next(_spent < genesis.Outputs.Count - 10 ? 0 : 3, 8)) switch
        {
            0 or 1 => Create(NextCoin()),
            2 => Create(new OutPoint(recent!.Id, 0), NextCoin()),
            3 => Create(world.Pick(recent!.Inputs).Spends),
            _ => Create(new OutPoint(recent!.Id, 0)),
        });
    }

    /// <summary>Pays with a new coin.</summary>
    public Transaction PayNew(Machine node) => Submit(node, Create(NextCoin()));

    /// <summary>Pays with a new coin to so many outputs that no sealer pushes the payment.</summary>
    public Transaction PayLong(Machine node) => PayMany(node, outputs: TransactionPushes.MaxLength / Hash256.Length);

    /// <summary>Pays with a new coin to a number of outputs.</summary>
    public Transaction PayMany(Machine node, int outputs) => Submit(node, Create([NextCoin()], outputs));

    /// <summary>Gives each node another payment of one new coin.</summary>
    public List<Transaction> PayRivals(List<Machine> nodes)
    {
        var coin = NextCoin();
        return nodes.ConvertAll(node => Submit(node, Create(coin)));
    }

    /// <summary>Makes a payment that no node is given, with one of the last coins, which others do not use.</summary>
    public Transaction CreateSecret() =>
        Create(new OutPoint(genesis.Id, (uint)(genesis.Outputs.Count - world.Random.Next(1, 4))));

    /// <summary>
    /// Describes an accepted payment that is neither final nor lost at one of the nodes; null if there is none. A node that is gone or
    /// shut out, or whose database has gone back since, is not held to its word, nor for what depends on a payment that it has lost.
    /// </summary>
    public string? FindOpen(IReadOnlyList<Machine> nodes) => (
        from one in _accepted
        where one.Node.IsLeft && one.Node.Database.Setbacks == one.Setbacks && !HasLostAncestor(one.Payment, one.Node)
        from node in nodes
        where !IsFinal(one.Payment, node) && !HasLost(one.Payment, FinalOf(node))
        select $"{one.Payment.Id}, which {one.Node.Name} has accepted, is neither final nor lost at {node.Name}").FirstOrDefault();

    public static bool IsFinal(Transaction payment, Machine node) => Contains(FinalOf(node), payment);

    private static LinkedBlock? FinalOf(Machine node) => node.Database.State.Best.ElementAtOrDefault(node.Database.State.FinalHeight);

    private static bool Contains(LinkedBlock? chain, Transaction payment) => chain?.Coins.ContainsKey(new OutPoint(payment.Id, 0)) == true;

    /// <summary>Returns whether another final payment spends a coin that this one or one of its ancestors needs.</summary>
    private bool HasLost(Transaction payment, LinkedBlock? final) => final is not null && !Contains(final, payment) && payment.Inputs.Any(
        input => final.Coins.TryGetValue(input.Spends, out var coin)
            ? coin.SpentHeight is not null
            : HasLost(_payments.Find(parent => parent.Id == input.Spends.TxId)!, final));

    private bool HasLostAncestor(Transaction payment, Machine node) => _accepted.Exists(parent =>
        parent.Node == node && payment.Inputs.Any(input => input.Spends.TxId == parent.Payment.Id) && !IsFinal(parent.Payment, node)
        && (parent.Setbacks != node.Database.Setbacks || HasLostAncestor(parent.Payment, node)));

    private OutPoint NextCoin() => new(genesis.Id, (uint)_spent++);

    private Transaction Create(params OutPoint[] coins) => Create(coins, outputs: 1);

    /// <summary>Creates a payment with less than any earlier one has, so that it differs from them and can spend each of them.</summary>
    private Transaction Create(OutPoint[] coins, int outputs)
    {
        var amount = (ulong)(Coin - (1_000 * (_payments.Count + 1)));
        var inputs = Array.ConvertAll(coins, coin => new TransactionInput(coin, default));
        var output = new TransactionOutput(amount / (ulong)outputs, key.Address);
        _payments.Add(key.Sign(Transaction.Create(inputs, [.. Enumerable.Repeat(output, outputs)])));
        world.Story?.Name(_payments[^1].Id, $"P{_payments.Count}");
        return _payments[^1];
    }

    public Transaction Submit(Machine node, Transaction payment)
    {
        var (silo, setbacks) = (node.Running, node.Database.Setbacks);
        silo?.Begin(async () =>
        {
            var verdict = (await silo.Pool.Submit(TransactionBatch.Of([payment.Bytes]), source: null)).Verdicts[0];
            var coins = payment.Inputs.Select(input => input.Spends)
                .Select(coin => coin.TxId == genesis.Id ? $"coin {coin.Index}" : $"{coin.TxId}");
            world.Story?.Tell(silo.Process.Name, $"is given {payment.Id}, which spends {string.Join(" and ", coins)}: {verdict.Outcome}");
            if (verdict.Outcome == SubmitOutcome.Accepted) _accepted.Add((payment, node, setbacks));
        });
        Paid?.Invoke();
        return payment;
    }
}
