using System.Threading.Channels;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Shop;

/// <summary>Delivers each order whose price is final, and pays back what was paid too much or twice.</summary>
/// <remarks>
/// It stores no sums and no position. After a start it reads all payments again, and every node returns the final ones in the same order.
/// </remarks>
internal sealed class Cashier(BloomWallet wallet, Orders orders)
{
    /// <summary>The shop keeps a surplus that is not worth the fee of a refund. In units.</summary>
    private const ulong LeastRefund = 1_000_000;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    /// <summary>Refunds have a queue, so that one that cannot be paid now delays no delivery.</summary>
    private readonly Channel<(string Output, Payee Payee)> _refunds = Channel.CreateUnbounded<(string, Payee)>();

    private readonly Dictionary<Order, ulong> _due = [];
    private readonly HashSet<string> _counted = [];

    /// <summary>Works until it is stopped. Throws if the shop's files cannot be used.</summary>
    public async Task Run(CancellationToken stop)
    {
        var ended = await Task.WhenAny(FollowPayments(stop), PayRefunds(stop));
        if (!stop.IsCancellationRequested) await ended;
    }

    private async Task FollowPayments(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await foreach (var payment in wallet.Follow(after: "0", stop)) Count(payment);
            }
            catch (NodeException failure)
            {
                // The follower outlasts an outage and tells OnNote of it, but throws if the node does not answer at first.
                Console.WriteLine(failure.Message);
                await Task.Delay(RetryPause, TimeProvider.System, stop);
            }
        }
    }

    private void Count(PaymentEventFacts payment)
    {
        if (payment.State != "final" || orders.Find(payment.Reference) is not { } order) return;
        if (!_counted.Add(payment.Output)) return;   // an event can come twice

        var due = _due.GetValueOrDefault(order, order.Price);
        var used = Math.Min(payment.Amount, due);
        _due[order] = due - used;
        if (used == due && orders.TryDeliver(order)) Console.WriteLine($"delivered {order.Reference}");

        var surplus = payment.Amount - used;
        if (surplus < LeastRefund || payment.Payer is null || orders.IsRefunded(payment.Output)) return;

        // By this reference, the customer's checkout recognises the refund.
        var reference = $"Refund {payment.Output[..12]}:{payment.Output.Split(':')[1]}";
        _refunds.Writer.TryWrite((payment.Output, new Payee(Hash256.Parse(payment.Payer), surplus, reference)));
    }

    private async Task PayRefunds(CancellationToken stop)
    {
        await foreach (var (output, payee) in _refunds.Reader.ReadAllAsync(stop))
        {
            try
            {
                // The id names the payment, so the journal prevents a second refund of it.
                var payout = await wallet.Pay($"refund {output}", payee, stop);
                orders.RecordRefund(output, $"{payout.Parts[0].Transaction.Id}");
                Console.WriteLine($"refunded {Amount.Format(payee.Amount)} of {output}");
            }
            catch (Exception failure) when (failure is PaymentException or NodeException)
            {
                Console.WriteLine($"the refund of {output} has to wait: {failure.Message}");
                await Task.Delay(RetryPause, TimeProvider.System, stop);
                _refunds.Writer.TryWrite((output, payee));
            }
        }
    }
}
