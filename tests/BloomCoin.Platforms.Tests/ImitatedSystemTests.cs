using System.Runtime.InteropServices;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

[assembly: CaptureConsole]
[assembly: Trait("Part", "Shipping")]

namespace BloomCoin.Platforms.Tests;

/// <summary>Nodes in the test's process that decide about TLS between peers as they would on another system.</summary>
[Trait("Needs", "Time"), NeedsLinux("a handshake that certainly succeeds")]
public sealed class ImitatedSystemTests : IAsyncDisposable
{
    private readonly TrialNetwork _network = new();

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task Windows_offers_TLS_only_after_a_handshake_with_itself()
    {
        using var tls = new TlsSupport(OSPlatform.Windows);
        Assert.NotNull(tls.Obstacle);
        await tls.Probe();
        Assert.Null(tls.Obstacle);
    }

    [Fact]
    public async Task Nodes_with_imported_keys_form_a_private_network()
    {
        await _network.Create(Platform.Native, sealers: 2, "--private");
        await using var first = await Start(OSPlatform.Windows, 0);
        await using var second = await Start(OSPlatform.Windows, 1);
        await _network.Pay(Platform.Native, _network.AddressOf(1));
        await Task.WhenAll(first.Application.StopAsync(), second.Application.StopAsync());
    }

    [Fact]
    public async Task Without_TLS_a_node_of_a_private_network_does_not_start()
    {
        await _network.Create(Platform.Native, sealers: 2, "--private");
        var refusal = await Assert.ThrowsAsync<StartupException>(() => Start(OSPlatform.OSX, 0));
        Assert.Matches("the network is private.* no server for TLS 1.3.* Run this node on Linux", refusal.Message);
    }

    [Fact]
    public async Task Without_TLS_the_only_node_of_a_private_network_pays_and_says_why_a_new_member_cannot_connect()
    {
        await _network.Create(Platform.Native, sealers: 1, "--private");
        await using var node = await Start(OSPlatform.OSX, 0);
        await _network.Pay(Platform.Native, _network.AddressOf(0));
        Assert.DoesNotContain("TLS", await _network.Ask(0, "status"), StringComparison.Ordinal);

        await _network.Ask(0, "network", "propose", "--add-member", $"{NetworkDefinition.Devnet.Sealers[0]}", "--yes");

        await Eventually.Passes(async () =>
            Assert.Contains("Run this node on Linux", await _network.Ask(0, "status"), StringComparison.Ordinal));
        await node.Application.StopAsync();
    }

    private Task<NodeHost> Start(OSPlatform system, int node) =>
        NodeHost.Start(_network.SettingsOf(node), services => services.AddSingleton(_ => new TlsSupport(system)));
}
