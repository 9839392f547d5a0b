using BloomCoin.Gateway.Tests.Phases;
using BloomCoin.Gateway.Tests.Scripted;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>A session can outlive its gateway, because the session's end is still being reported to a slow grain.</summary>
public sealed class ShutdownTests
{
    [Fact]
    public async Task Signals_after_disposal_cause_no_error_and_add_up_to_one()
    {
        var gateway = new SessionContext();
        await gateway.DisposeAsync();
        gateway.Sessions.SignalChange();
        gateway.Sessions.SignalChange();
        Assert.True(await gateway.Sessions.WaitForChange(TimeSpan.Zero, TestContext.Current.CancellationToken));
        Assert.False(await gateway.Sessions.WaitForChange(TimeSpan.Zero, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Phases_received_after_disposal_cause_no_error()
    {
        var gateway = new SessionContext();
        await using var pair = await SessionPair.Establish(gateway);
        gateway.Dispose();
        await pair.Peer.Send(TestPhases.Make(1).Frame(1));
        await pair.Peer.ExpectAnswerToPing();
        Assert.True(pair.Connection.IsOpen);
    }
}
