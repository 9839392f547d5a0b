using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests;

/// <summary>
/// Two programs pay, repeat and correct orders and refunds at random. Meanwhile they are killed, nodes lose answers
/// and payments, blocks stay away, and the fee rate rises.
/// </summary>
public sealed class CarelessUserTests : IDisposable
{
    private const int Steps = 15;

    private static readonly string[] Ids = ["INV-1", "INV-2", "refund of INV-7", "refund of INV-8"];

    /// <summary>The promised minute, and the pauses of the last rounds.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(65);

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ModelChain _chain = new() { FeeRate = 2 };

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 30)];

    public void Dispose() => _key.Dispose();

    [Theory, MemberData(nameof(Seeds))]
    public async Task Nobody_gets_more_than_was_meant_only_what_is_final_is_paid_and_every_wait_ends(int seed)
    {
        var fate = new Random(seed);
        _chain.Fund(_key.Address, 500_000, 400_000, 20_000);
        ModelNode[] nodes = [new(_chain), new(_chain)];
        foreach (var node in nodes) node.Disturb = () => Disturb(fate, nodes);
        await Task.WhenAll(Play(new Random(~seed), nodes), Play(new Random(1000 + seed), nodes));

        // A payment can wait for another id whose change it spends, so the user repeats all of them until they are paid.
        foreach (var node in nodes) (node.Disturb, node.Seals, node.IsChainFull) = (null, true, false);
        var open = Ids.ToList();
        for (var pass = 0; pass < Ids.Length; pass++)
        {
            foreach (var id in open.ToList())
            {
                if (await Send(nodes[0], id, OrderOf(id, 1000)) || await Send(nodes[0], id, OrderOf(id, 2000))) open.Remove(id);
            }
        }

        nodes[1].Seal();
        Assert.Empty(open);
        var paid = _chain.Transactions.Values.SelectMany(transaction => PaymentReference.ReadAll(transaction.Outputs));
        Assert.Equal(Ids, paid.OfType<string>().Order());
    }

    private static WalletOrder OrderOf(string id, ulong amount) => new(new Payee(TestBlocks.Bob, amount, id));

    private void Disturb(Random fate, ModelNode[] nodes)
    {
        var node = nodes[fate.Next(nodes.Length)];
        switch (fate.Next(400))
        {
            case < 2:
                node.Seal();
                break;
            case < 6:
                node.Pool.Clear();
                break;
            case < 9:
                _chain.FeeRate = Math.Min(_chain.FeeRate!.Value + 1, 30);
                break;
            case < 11:
                node.IsChainFull = !node.IsChainFull;
                break;
            case < 15:
                throw new OperationCanceledException("killed");
            case < 30:
                throw new NodeException("no answer");
        }
    }

    private async Task Play(Random user, ModelNode[] nodes)
    {
        for (var step = 0; step < Steps; step++)
        {
            var id = user.GetItems(Ids, 1)[0];
            var order = OrderOf(id, user.GetItems<ulong>([1000, 1000, 2000, 100_000_000], 1)[0]);
            var fee = user.Next(4) == 0 ? PaymentFee.PerByte(1) : (PaymentFee?)null;
            await Send(user.GetItems(nodes, 1)[0], id + user.GetItems(["", "\r", " "], 1)[0], order with { Fee = fee });
        }
    }

    /// <summary>Starts a program that sends an order, and returns whether it says that the order is paid.</summary>
    private async Task<bool> Send(ModelNode node, string id, WalletOrder order)
    {
        var time = new SkippingTime();
        using var wallet = new BloomWallet(node, _key) { Time = time };
        try
        {
            var part = Assert.Single((await wallet.Send(id, order, TimeSpan.FromSeconds(1))).Parts);
            Assert.Equal(order.Payees[0].Amount, part.Transaction.Outputs[1].Amount);
            lock (_chain) Assert.True(!part.IsFinal || _chain.Transactions.ContainsKey(part.Transaction.Id));
            return part.IsFinal;
        }
        catch (Exception failure) when (failure is PaymentException or NodeException or OperationCanceledException)
        {
            return false;
        }
        finally
        {
            Assert.InRange(time.GetElapsedTime(0), TimeSpan.Zero, LongestWait);
        }
    }
}
