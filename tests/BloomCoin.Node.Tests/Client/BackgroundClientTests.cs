using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Node.Tests.Client;

[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class BackgroundClientTests : IDisposable
{
    private readonly NodeStore _store = NodeStore.Sqlite();
    private readonly OwnNetwork _network = new(sealers: 1, allocation: 1_000_000, change: definition => definition with { Quorum = 1 });

    public void Dispose()
    {
        _network.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task An_application_starts_before_its_node_and_follows_final_blocks_and_events_across_a_restart()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var ports = NodePorts.Free();
        using var host = await StartApplication(ports);
        var (client, health) = (host.Services.GetRequiredService<IBloomClient>(), host.Services.GetRequiredService<HealthCheckService>());
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync()).Status);
        var early = client.FollowFinalBlocks().Take(3).ToListAsync(limit.Token).AsTask();

        await using var node = await NodeProcess.Start(_network.Sealer(0, _store), ports);
        var blocks = await early;
        var missed = client.Events.Read(await client.Events.GetPosition()).AnyAsync(what => what is EventsMissed, limit.Token).AsTask();
        var tip = (await client.Chain.GetTip()).Height;
        var later = client.FollowFinalBlocks(blocks[^1].Hash).Take(tip).ToListAsync(limit.Token).AsTask();
        await node.Kill();
        await using var restarted = await HostedNode.Start(_network.Sealer(0, _store), ports);

        blocks.AddRange(await later);
        Assert.Equal(Enumerable.Range(0, tip + 3), blocks.Select(block => block.Height));
        Assert.All(blocks.Skip(1), block => Assert.True(block.Confirmations!.IsFinal));
        Assert.True(await missed);
        await Eventually.True("the check is healthy", async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);
        await Assert.ThrowsAsync<ChainReorganisedException>(async () => await client.FollowFinalBlocks(DoubleSha256.Of([])).FirstAsync());
        await host.StopAsync();
    }

    [Fact]
    public async Task One_trace_shows_a_payment_from_the_application_until_it_is_final()
    {
        var (trace, spans) = (ActivityTraceId.CreateRandom(), new ConcurrentQueue<Activity>());
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.Split('.') is ["BloomCoin", ..] or [_, "Orleans", ..],
            Sample = (ref span) => span.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var node = await HostedNode.Start(_network.Sealer(0, _store) with
        {
            Services = services => services.AddOrleans(silo => silo.AddActivityPropagation()),   // as with a collector
        });
        using var host = await StartApplication(node.Ports);
        using var wallet = host.Services.GetRequiredService<IBloomClient>().OpenWallet(_network.Keys[0]);

        using (new Activity("request").SetParentId(trace, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded).Start())
            await wallet.Pay("traced", new Payee(_network.Keys[0].Address, 1)).WaitAsync(Eventually.Limit);

        foreach (var name in (string[])["bloom.wallet.pay", "bloom.payment.store", "bloom.payment.confirm", "bloom.payment.final"])
            await Eventually.True($"the trace has {name}", () => spans.Any(span => span.TraceId == trace && span.OperationName == name));
        await host.StopAsync();
    }

    private static async Task<IHost> StartApplication(NodePorts ports)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--Bloom:Client:Gateways:0={ports.ClientAddress}"] });
        builder.Services.AddBloomCoinBackgroundClient(builder.Configuration).AddHealthChecks().AddBloomCoinNode();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
