using BloomCoin.Abstractions;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Testing.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>The client in a host that uses Orleans itself. Both clusters have the same grains, and chains of different heights.</summary>
[Collection(TestSilo.Alone)]
public sealed class OwnOrleansTests
{
    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public async Task The_application_and_the_client_each_reach_their_own_cluster(bool isSilo, bool isInBackground)
    {
        var own = new FakeNode(LinkedBlocks.Build(2));
        await using var node = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(5)));
        await using var other = isSilo ? null : await TestSilo.Start(own, cluster: "shop");
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--Bloom:Client:Gateways:0=127.0.0.1:{node.ClientPort}"] });
        builder.Services.AddSingleton(own);
        if (isInBackground) builder.Services.AddBloomCoinBackgroundClient(builder.Configuration);
        if (other is null) builder.UseOrleans(silo => silo.UseLocalhostClustering(ReservedPorts.Take(), ReservedPorts.Take()));
        else builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(other.ClientPort, "bloomcoin", "shop"));
        if (!isInBackground) builder.Services.AddBloomCoinClient(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync();
        var ownTip = await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0).GetTip();

        RequestContext.Set("user", this);   // no call could serialize it
        var client = host.Services.GetRequiredService<IBloomClient>();
        var (tip, grains) = (await client.Chain.GetTip(), client.GetGrainFactory());

        Assert.Equal((ownTip.Height + 3, tip), (tip.Height, await grains.GetGrain<IChainGrain>(0).GetTip()));
        Assert.True(RequestContext.Remove("user"));
        await host.StopAsync();
    }

    [Theory, InlineData("127.0.0.1"), InlineData("localhost")]
    public async Task A_client_of_the_application_that_names_the_node_gets_its_cluster_id(string name)
    {
        await using var node = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(5)));
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--Bloom:Client:Gateways:0={name}:{node.ClientPort}"] });
        builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(node.ClientPort));
        builder.Services.AddBloomCoinClient(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync().WaitAsync(Testing.Eventually.Limit);

        var own = await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0).GetTip();
        Assert.Equal(await host.Services.GetRequiredService<IBloomClient>().Chain.GetTip(), own);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_host_whose_node_has_never_answered_stops()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--Bloom:Client:Gateways:0=127.0.0.1:{ReservedPorts.Take()}"] });
        builder.Services.AddBloomCoinBackgroundClient(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync();

        var peers = host.Services.GetRequiredService<IBloomClient>().Peers;
        await Assert.ThrowsAsync<Client.Connection.NodeUnreachableException>(() => peers.Disconnect("203.0.113.7"));
        await host.StopAsync();
    }
}
