using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Testing;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>A name with several addresses.</summary>
[NeedsLinux("a full backlog that drops connections")]
public sealed class DialerTests
{
    private readonly StoppedClock _time = new();

    [Fact]
    public async Task A_silent_address_and_a_refusing_one_do_not_hide_the_next()
    {
        using var silent = new SilentPort();
        var (port, refusing, open) = (silent.EndPoint.Port, ScriptedPeer.NewAddress(), ScriptedPeer.NewAddress());
        using var listener = new ScriptedListener($"{open}:{port}");

        var dial = Dialer.Dial([silent.EndPoint.Address, refusing, open], port, _time, TestContext.Current.CancellationToken);
        _time.Advance(Dialer.Stagger);

        using var socket = await dial.WithinLimit();
        Assert.Equal(open, ((IPEndPoint)socket.RemoteEndPoint!).Address.MapToIPv4());
    }

    [Fact]
    public async Task The_dial_fails_when_the_last_address_has_failed()
    {
        using var silent = new SilentPort();
        IPAddress[] addresses = [silent.EndPoint.Address, ScriptedPeer.NewAddress()];

        var dial = Dialer.Dial(addresses, silent.EndPoint.Port, _time, TestContext.Current.CancellationToken);

        await Assert.ThrowsAsync<SocketException>(() => _time.StepWhile(() => true, Dialer.Timeout, until: dial));
    }
}
