using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>
/// A block whose news is lost reaches the peers nevertheless. On a sealed network of which just enough sealers run, nobody makes another block before they
/// have it (spec/networks 2.4).
/// </summary>
public sealed class LostNewsTests : IDisposable
{
    private readonly SessionContext _gateway = new();

    public void Dispose() => _gateway.Dispose();

    [Fact]
    public async Task A_tip_that_was_not_pushed_to_the_gateway_is_announced_once()
    {
        _gateway.Tip.MoveTo(10, new Hash256(ReferenceChain.Hash(10)));
        _gateway.Chain.Height = 10;
        await using var pair = await SessionPair.Establish(_gateway);
        using var stop = new CancellationTokenSource();
        var heartbeat = _gateway.Blocks.Run(stop.Token);

        _gateway.Chain.Height = 11;
        var changed = _gateway.Time.GetTimestamp();
        await Eventually.True("the tip is announced", () =>
        {
            _gateway.Time.Advance(TimeSpan.FromMilliseconds(100));
            _gateway.Sessions.SignalChange();
            return _gateway.Tip.Current is { IsAnnounced: true, Height: 11 };
        });

        Assert.True(_gateway.Time.GetElapsedTime(changed) >= TimeSpan.FromSeconds(1), "its push could still have come");
        Assert.Equal(Wire.Headers(11, ReferenceChain.Headers(11, 1))[FrameHeader.Size..], await pair.Peer.Expect(MessageType.Headers));
        _gateway.Sessions.SignalChange();
        await pair.Peer.ExpectAnswerToPing();
        await stop.CancelAsync();
        await heartbeat;
    }

    [Theory, InlineData(null), InlineData(RefusalKind.TooEarly)]   // null: the call fails
    public async Task A_pushed_block_that_the_chain_could_not_take_now_is_left_to_the_sync(RefusalKind? refusal)
    {
        _gateway.Chain.Judge = _ => refusal is null ? throw new TimeoutException() : Task.FromResult(refusal);
        await using var pair = await SessionPair.Establish(_gateway);
        await pair.Peer.Send(Wire.Block(ReferenceChain.Block(7)));
        await pair.Peer.ExpectAnswerToPing();
        Assert.Equal(new Hash256(ReferenceChain.Hash(7)), pair.Blocks.Announced);
    }
}
