using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using CsCheck;

namespace BloomCoin.Ledger.Tests.Pool;

public sealed class DeferredWritesTests
{
    private static readonly WriterEpoch Writer = new("mempool", 1);

    private enum Step
    {
        FromPeer,
        FromClient,
        RepeatedByClient,
        Confirmed,
    }

    [Fact]
    public Task The_store_has_exactly_the_acknowledged_transactions_and_their_ancestors_with_parents_first() =>
        Gen.Select(Gen.Enum<Step>(), Gen.Int[0, 99].Array[0, 2]).List[1, 60].Seeded().SampleAsync(async steps =>
        {
            var store = new Rows();
            var deferred = new DeferredWrites(store, isOn: true);
            var (pool, needed, confirmed) = (new List<Transaction>(), new HashSet<Hash256>(), new HashSet<Hash256>());
            foreach (var (number, (step, choices)) in steps.Index())
            {
                var chosen = pool.Count == 0 ? [] : Array.ConvertAll(choices, choice => pool[choice % pool.Count]);
                if (step is Step.FromPeer or Step.FromClient)
                {
                    pool.Add(Spending(chosen, number));
                    await deferred.Change(Writer, new([new(0, pool[^1].Id, default, step == Step.FromClient, pool[^1].Bytes)], [], []));
                    if (step == Step.FromClient) Need(pool[^1]);
                }
                else if (step == Step.RepeatedByClient)
                {
                    await deferred.Flush(chosen.Select(one => one.Id));
                    Array.ForEach(chosen, Need);
                }
                else if (pool is [var oldest, ..])
                {
                    pool.Remove(oldest);
                    confirmed.Add(oldest.Id);
                    await deferred.Change(Writer, new([], [oldest.Id], []));
                }

                var stored = step == Step.FromClient ? store.Ids : [.. store.Ids.Except(confirmed)];
                Assert.Equal(needed.Except(confirmed).ToHashSet(), [.. stored]);
                Assert.All(pool.Where(one => needed.Contains(one.Id)), child =>
                    Assert.All(child.Inputs, input => Assert.True(stored.IndexOf(input.Spends.TxId) < stored.IndexOf(child.Id))));
            }

            await deferred.Flush();
            Assert.Equal(pool.Select(one => one.Id).Order(), store.Ids.Order());

            void Need(Transaction transaction)
            {
                if (!needed.Add(transaction.Id)) return;
                pool.FindAll(parent => transaction.Inputs.Any(input => input.Spends.TxId == parent.Id)).ForEach(Need);
            }
        });

    private static Transaction Spending(Transaction[] parents, int number) => Transaction.Create(
        [.. parents.Select(parent => parent.Id).Append(default).Select(txid => new TransactionInput(new(txid, (uint)number), default))],
        [new(1, default)]);

    private sealed class Rows : IMempoolStore
    {
        public List<Hash256> Ids { get; } = [];

        public Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default)
        {
            Ids.AddRange(change.Added.Select(row => row.Id));
            Ids.RemoveAll(change.Removed.Contains);
            return Task.CompletedTask;
        }
    }
}
