using System.Net;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>The rate of inbound TLS handshakes, and who gets a turn while strangers use it up (spec/members 3).</summary>
public sealed class HandshakeLimiterTests
{
    private static readonly IPAddress Flooder = IPAddress.Parse("198.51.100.1"), Sealer = IPAddress.Parse("203.0.113.7");

    private readonly FakeTimeProvider _time = new();
    private readonly HandshakeLimiter _pace;

    public HandshakeLimiterTests() => _pace = new HandshakeLimiter(TrustedNetworks.Loopback, _time);

    [Fact]
    public async Task A_flood_from_one_network_delays_another_by_one_handshake()
    {
        using var end = new CancellationTokenSource();
        var flood = Flood(HandshakeLimiter.PerSecond + 8, _ => Flooder, end.Token);
        var sealer = _pace.AwaitTurn(Sealer, CancellationToken.None);

        _time.Advance(TimeSpan.FromSeconds(2.5 / HandshakeLimiter.PerSecond));
        Assert.True(await sealer.WithinLimit());
        await end.CancelAsync();
        Assert.Equal(HandshakeLimiter.PerSecond + 1, (await Task.WhenAll(flood)).Count(hasBegun => hasBegun));
    }

    [Fact]
    public async Task No_number_of_networks_delays_an_address_that_has_proved_a_key_or_is_trusted()
    {
        using var end = new CancellationTokenSource();
        _pace.Remember(Sealer);
        var flood = Flood(1000, number => new IPAddress([(byte)(11 + (number / 250)), (byte)(number % 250), 0, 1]), end.Token);

        Assert.True(await _pace.AwaitTurn(Sealer, CancellationToken.None).WithinLimit());
        Assert.True(await _pace.AwaitTurn(IPAddress.Loopback, CancellationToken.None).WithinLimit());
        await end.CancelAsync();
        Assert.Equal(HandshakeLimiter.PerSecond, (await Task.WhenAll(flood)).Count(hasBegun => hasBegun));
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_gateway_paces_the_handshakes_of_strangers_and_admits_a_sealer_meanwhile()
    {
        await using var network = new KeyedNetwork();
        var node = await network.Start(KeyedNetwork.Private, KeyedNetwork.Sealers[0]);
        var start = node.Time.GetTimestamp();
        var strangers = Task.WhenAll(Enumerable.Range(1, 6).Select(async group =>
        {
            for (var host = 1; host <= HandshakeLimiter.PerSecond / 2; host++)
            {
                using var stranger = await ScriptedPeer.Connect(node.EndPoint, from: $"127.{group}.0.{host}");
                await stranger.Encrypt(KeyedNetwork.TestCertificate);
            }
        }));

        await network.AllowHandshakesUntil(network.Establish(node, KeyedNetwork.Sealers[1], from: "127.9.0.1"));
        await network.AllowHandshakesUntil(strangers);
        Assert.True(node.Time.GetElapsedTime(start) >= TimeSpan.FromSeconds(2), "the handshakes of three seconds take two");
    }

    private Task<bool>[] Flood(int count, Func<int, IPAddress> from, CancellationToken end) =>
        [.. Enumerable.Range(0, count).Select(number => _pace.AwaitTurn(from(number), end))];
}
