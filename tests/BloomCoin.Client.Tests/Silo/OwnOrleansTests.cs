using BloomCoin.Abstractions;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Testing.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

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
    public async Task The_health_check_of_a_shared_client_asks_the_node()
    {
        await using var node = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(5)));
        await using var application = Application.Of(Registration.Shared, [node.ClientPort]);
        await application.Start();
        await Testing.Eventually.Passes(async () => Assert.Equal(HealthStatus.Healthy, (await application.CheckHealth()).Status));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Code_that_names_another_node_than_the_configuration_keeps_the_clusters_apart(bool isNamedFirst)
    {
        await using var node = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(5)));
        await using var shop = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(2)), cluster: "shop");

        // This stands for the default gateway, which is also that of UseLocalhostClustering().
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--Bloom:Client:Gateways:0=127.0.0.1:{shop.ClientPort}"] });
        builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(shop.ClientPort, "bloomcoin", "shop"));
        if (isNamedFirst) builder.Services.PostConfigure<BloomClientOptions>(NameNode);
        builder.Services.AddBloomCoinClient(builder.Configuration);
        if (!isNamedFirst) builder.Services.Configure<BloomClientOptions>(NameNode);
        using var host = builder.Build();
        await host.StartAsync().WaitAsync(Testing.Eventually.Limit);

        var own = await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0).GetTip();
        Assert.Equal(own.Height + 3, (await host.Services.GetRequiredService<IBloomClient>().Chain.GetTip()).Height);
        await host.StopAsync();

        void NameNode(BloomClientOptions options) => options.Gateways[0] = $"127.0.0.1:{node.ClientPort}";
    }

    [Fact]
    public async Task A_client_of_the_application_that_names_the_node_gets_its_other_gateways_and_its_deadline()
    {
        var (dead, alive) = (ReservedPorts.Take(), ReservedPorts.Take());
        using (var early = Build("00:00:01"))
            await Assert.ThrowsAsync<Client.Connection.NodeUnreachableException>(() => early.StartAsync());

        await using var node = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(5)), clientPort: alive);
        using var host = Build("00:01:00");
        await host.StartAsync().WaitAsync(Testing.Eventually.Limit);
        await host.StopAsync();

        IHost Build(string deadline)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--Bloom:Client:ConnectTimeout={deadline}"] });
            (builder.Configuration["Bloom:Client:Gateways:0"], builder.Configuration["Bloom:Client:Gateways:1"]) =
                ($"127.0.0.1:{dead}", $"127.0.0.1:{alive}");
            builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(dead));
            builder.Services.AddBloomCoinClient(builder.Configuration);
            return builder.Build();
        }
    }

    [Fact]
    public async Task The_retry_filter_of_a_shared_client_decides_after_the_deadline()
    {
        var (port, asked) = (ReservedPorts.Take(), 0);
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = [$"--Bloom:Client:Gateways=127.0.0.1:{port}", "--Bloom:Client:ConnectTimeout=00:00:01"] });
        builder.UseOrleansClient(own => own.UseLocalhostClustering(port).UseConnectionRetryFilter((_, _) => Task.FromResult(++asked < 2)));
        builder.Services.AddBloomCoinClient(builder.Configuration);
        using var host = builder.Build();

        await Assert.ThrowsAsync<Client.Connection.NodeUnreachableException>(() => host.StartAsync());
        Assert.Equal(2, asked);
    }

    [Theory, InlineData(true, false), InlineData(false, false), InlineData(false, true)]
    public async Task An_application_whose_clock_stands_still_reaches_a_late_node_and_repeats_a_lost_call(bool isInBackground, bool shares)
    {
        var (port, calls) = (ReservedPorts.Take(), 0);
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = [$"--Bloom:Client:Gateways=127.0.0.1:{port}", "--Bloom:Client:ConnectTimeout=00:02:00"] });
        builder.Services.AddSingleton<TimeProvider>(new FakeTimeProvider());
        if (shares) builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(port));
        if (isInBackground) builder.Services.AddBloomCoinBackgroundClient(builder.Configuration);
        else builder.Services.AddBloomCoinClient(builder.Configuration);
        using var host = builder.Build();
        var starting = host.StartAsync();
        var chain = new FakeNode(LinkedBlocks.Build(5));
        await using var node = await TestSilo.Start(chain, clientPort: port, adjust: silo => silo.AddIncomingGrainCallFilter(call =>
            call.MethodName is nameof(IChainGrain.GetTip) && Interlocked.Increment(ref calls) == 1
                ? throw new TimeoutException()
                : call.Invoke()));
        await starting.WaitAsync(Testing.Eventually.Limit);

        var tip = await host.Services.GetRequiredService<IBloomClient>().Chain.GetTip().WaitAsync(Testing.Eventually.Limit);
        Assert.Equal(await chain.GetTip(CancellationToken.None), tip);
        await host.StopAsync().WaitAsync(Testing.Eventually.Limit);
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
