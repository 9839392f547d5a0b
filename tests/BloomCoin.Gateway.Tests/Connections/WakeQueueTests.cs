using BloomCoin.Gateway.Connections;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>The send loops of strangers do not hold up other work. A queue stands in for the thread pool.</summary>
public sealed class WakeQueueTests
{
    private const int Vote = -1;

    private readonly Queue<IThreadPoolWorkItem> _pool = new();
    private readonly List<int> _done = [];
    private readonly WakeQueue _strangers;

    public WakeQueueTests() => _strangers = new WakeQueue(_pool.Enqueue);

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void A_vote_waits_for_one_group_of_3000_woken_loops(int doneBefore)
    {
        for (var loop = 0; loop < 3000; loop++) _strangers.Add(new Work(_done, loop));
        while (_done.Count < doneBefore) _pool.Dequeue().Execute();
        _pool.Enqueue(new Work(_done, Vote));
        RunAll();

        Assert.InRange(_done.IndexOf(Vote), doneBefore, doneBefore + WakeQueue.AtOnce);
    }

    [Fact]
    public void Every_loop_runs_once_and_in_order_however_it_arrives()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var (random, added) = (new Random(seed), 0);
            _done.Clear();
            for (var burst = 0; burst < 20; burst++)
            {
                for (var count = random.Next(3 * WakeQueue.AtOnce); count > 0; count--) _strangers.Add(new Work(_done, added++));
                for (var count = random.Next(3 * WakeQueue.AtOnce); count > 0 && _pool.Count > 0; count--) _pool.Dequeue().Execute();
            }

            RunAll();
            Assert.Equal(Enumerable.Range(0, added), _done);
        }
    }

    private void RunAll()
    {
        while (_pool.TryDequeue(out var work)) work.Execute();
    }

    private sealed class Work(List<int> done, int number) : IThreadPoolWorkItem
    {
        public void Execute() => done.Add(number);
    }
}
