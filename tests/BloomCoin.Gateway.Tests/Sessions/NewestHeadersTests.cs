using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Relay.Blocks;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Gateway.Tests.Sessions;

public sealed class NewestHeadersTests
{
    private readonly TipView _tip = new();
    private readonly NewestHeaders _newest;

    public NewestHeadersTests() => _newest = new NewestHeaders(_tip, new FakeTimeProvider());

    [Fact]
    public void Pushes_add_up_to_the_limit()
    {
        for (var height = 1; height <= 100; height++) Push(Range(height, 1));
        Assert.Equal(ReferenceChain.Headers(37, 64), _newest.Find(37, 2000)!.Blob.ToArray());
        Assert.Equal(ReferenceChain.Headers(90, 3), _newest.Find(90, 3)!.Blob.ToArray());
        Assert.Null(_newest.Find(36, 2000));
        Assert.Null(_newest.Find(101, 1));
    }

    [Fact]
    public void Nothing_is_answered_after_a_lost_push()
    {
        Push(Range(1, 8));
        _tip.MoveTo(9, new Hash256(ReferenceChain.Hash(9)));   // as the heartbeat does
        Assert.Null(_newest.Find(8, 1));
        Push(Range(10, 1));
        Assert.Null(_newest.Find(8, 1));
        Assert.NotNull(_newest.Find(10, 1));
    }

    [Fact]
    public async Task Peers_share_a_call_for_the_same_headers_while_it_is_under_way_and_the_tip_stays()
    {
        var (answer, calls) = (new TaskCompletionSource<HeaderRange>(), 0);
        Task<HeaderRange>[] same = [Ask(8), Ask(8), Ask(8)];
        Assert.Equal(1, calls);
        var other = Ask(7);
        _tip.MoveTo(8, new Hash256(ReferenceChain.Hash(8)));
        var later = Ask(8);
        Assert.Equal(3, calls);

        answer.SetResult(Range(8, 1));
        Assert.All(await Task.WhenAll([.. same, other, later]), headers => Assert.Equal(8, headers.Start));
        Assert.NotNull(_newest.Find(8, 1));
        await Ask(8);
        Assert.Equal(4, calls);

        Task<HeaderRange> Ask(int start) => _newest.Share(start, 1, () =>
        {
            calls++;
            return answer.Task;
        });
    }

    [Fact]
    public void A_late_answer_of_a_segment_does_not_replace_newer_headers()
    {
        Push(Range(1, 8));
        _newest.Add(Range(7, 1));
        Assert.Equal(8, _newest.Find(1, 2000)!.Count);
    }

    [Fact]   // branches whose pushes are lost, cut short, or go back
    public void Whatever_is_pushed_the_answer_is_a_part_of_the_best_chain_up_to_its_tip()
    {
        var (random, answered) = (new Random(1), 0);
        List<byte[]> chain = [ReferenceChain.Headers(0, 1)];
        for (var step = 0; step < 3000; step++)
        {
            var undone = random.Next(4) == 0 ? random.Next(Math.Min(12, chain.Count)) : 0;
            chain.RemoveRange(chain.Count - undone, undone);
            for (var added = random.Next(undone == 0 ? 1 : 0, 10); added > 0; added--) chain.Add(ChildOf(chain[^1], random));
            var count = random.Next(1, Math.Min(8, chain.Count) + 1);
            _tip.MoveTo(chain.Count - 1, BlockHeader.HashOf(chain[^1]));
            if (random.Next(5) > 0) _newest.Add(new HeaderRange(chain.Count - count, Join(chain[^count..])));

            var start = Math.Max(0, chain.Count - random.Next(1, 20));
            if (_newest.Find(start, 2000) is not { } found) continue;
            Assert.Equal(Join(chain[start..]), found.Blob.ToArray());
            answered++;
        }

        Assert.InRange(answered, 500, 3000);
    }

    private static byte[] Join(IEnumerable<byte[]> headers) => [.. headers.SelectMany(header => header)];

    private static byte[] ChildOf(byte[] parent, Random random)
    {
        var header = new byte[BlockHeader.Length];
        random.NextBytes(header);
        BlockHeader.HashOf(parent).CopyTo(header.AsSpan(sizeof(uint)));
        return header;
    }

    private static HeaderRange Range(int start, int count) => new(start, ReferenceChain.Headers(start, count));

    private void Push(HeaderRange headers)
    {
        _tip.MoveTo(headers.End - 1, new Hash256(ReferenceChain.Hash(headers.End - 1)));
        _newest.Add(headers);
    }
}
