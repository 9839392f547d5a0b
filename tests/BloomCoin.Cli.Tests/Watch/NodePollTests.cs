using BloomCoin.Web.Live;

namespace BloomCoin.Cli.Tests.Watch;

public sealed class NodePollTests
{
    private readonly FakeNode _node = new([.. TestBlocks.Chain(4).Select(block => block.Bytes.ToArray())]);

    [Fact]
    public async Task Idle_miners_are_queried_in_every_tenth_poll()
    {
        _node.Miners[1] = _node.Miners[6] = new(true, 4, 0, 1, 0.5, 0, FakeNode.Phases(0), 0, 0);
        var polls = new NodePoll(_node);
        for (var poll = 0; poll < 11; poll++)
        {
            if (poll == 5) _node.Miners.Remove(6);
            Assert.Equal(poll < 5 ? [1, 6] : [1], (await polls.Read(CancellationToken.None)).Miners.Select(miner => miner.Key));
        }

        int[] all = [0, 1, 2, 3, 4, 5, 6, 7];
        Assert.Equal([.. all, 1, 6, 1, 6, 1, 6, 1, 6, 1, 6, 1, 1, 1, 1, .. all], _node.AskedMiners);
    }

    [Fact]
    public async Task The_end_of_an_unchanged_chain_is_read_in_every_eighth_poll()
    {
        var (reads, polls) = (0, new NodePoll(_node));
        _node.BeforeEnd = () => reads++;
        for (var poll = 0; poll <= NodePoll.EndEvery; poll++) Assert.Equal(new DateTimeOffset(2025, 1, 1, 0, 3, 0, TimeSpan.Zero), (await polls.Read(CancellationToken.None)).TipTime);
        Assert.Equal(2, reads);
    }

    [Theory, InlineData(1), InlineData(3), InlineData(9), InlineData(64)]
    public async Task Only_the_miners_that_the_node_has_are_queried(int count)
    {
        for (var miner = 0; miner < count; miner++)
            _node.Miners[miner] = new(true, 4, 0, 1, 0.5, 0, FakeNode.Phases(0), 0, 0) { Miners = count };
        Assert.Equal(count, (await new NodePoll(_node).Read(CancellationToken.None)).Miners.Count);
        Assert.Equal(Enumerable.Range(0, count), _node.AskedMiners);
    }
}
