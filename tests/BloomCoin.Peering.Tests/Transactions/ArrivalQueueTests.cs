using BloomCoin.Chain;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Peering.Tests.Transactions;

/// <summary>spec/members 3.3: the payments of a key wait for no other key's flood.</summary>
public sealed class ArrivalQueueTests
{
    private readonly ArrivalQueue _queue = new(Bounds.InboxOfOthers);
    private uint _made;

    [Theory, InlineData(1), InlineData(2400)]
    public void Beside_keys_that_have_filled_their_lines_a_payment_is_in_the_next_batch(int outputs)
    {
        foreach (var flooder in Enumerable.Range(1, 5).Select(Connect))
        {
            while (_queue.TryAdd(flooder, Make(outputs), isRequested: false)) Assert.InRange(_queue.Bytes, 1, 3 * Bounds.InboxBytes);
            Assert.False(_queue.HasRoom(flooder.Party));
        }

        var (honest, payment) = (Connect(0), Make(outputs));
        Assert.True(_queue.HasRoom(honest.Party) && _queue.TryAdd(honest, payment, isRequested: true));
        Assert.Same(payment, _queue.DequeueBatch(TransactionInbox.MaxBatch, TransactionInbox.MaxBatchBytes)[^1].Transaction);
    }

    [Fact]
    public void A_batch_keeps_the_order_of_arrival_across_the_lines()
    {
        AskedPeer[] senders = [Connect(0), Connect(0), Connect(0), Connect(1), Connect(0), Connect(2), Connect(1)];
        var sent = Array.ConvertAll(senders, _ => Make(1));
        foreach (var (sender, transaction) in senders.Zip(sent)) Assert.True(_queue.TryAdd(sender, transaction, isRequested: false));

        Assert.Equal(sent, _queue.DequeueBatch(100, 100_000).Select(arrival => arrival.Transaction));
        Assert.Equal((0, 0), (_queue.Count, _queue.Bytes));
    }

    private static AskedPeer Connect(int key) => new(PeerRank.Sealer, AskedPeer.HashOf(key), TimeProvider.System);

    private Transaction Make(int outputs) => Transaction.Create(
        [new(new OutPoint(default, _made++), default)], [.. Enumerable.Repeat(new TransactionOutput(1, default), outputs)]);
}
