using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Node.Tests.Tls;

public sealed class OwnClientTests
{
    [Fact]
    public async Task A_client_of_the_application_that_names_the_node_gets_the_token_and_the_certificate()
    {
        using var authority = new TestAuthority("cluster CA");
        using var store = NodeStore.Sqlite();
        var silo = TlsCluster.Silo(store, authority.Issue("silo"));
        await using var node = await HostedNode.Start(
            silo with { More = [.. silo.More, $"--Bloom:Http:Token={NodeProcess.Token}", "--Bloom:Cluster:ClientRights=read"] });

        var (builder, files) = (Host.CreateEmptyApplicationBuilder(new()), authority.Issue("shop"));
        builder.UseOrleansClient(orleans => orleans.UseStaticClustering(IPEndPoint.Parse(node.Ports.ClientAddress)));
        builder.Services.AddBloomCoinClient(builder.Configuration).Configure<BloomClientOptions>(options =>
        {
            options.Gateways.Add(node.Ports.ClientAddress);
            (options.Token, options.ConnectTimeout) = (NodeProcess.Token, TimeSpan.FromMinutes(1));
            (options.Tls.Certificate, options.Tls.Key, options.Tls.Authority) = (files.Certificate, files.Key, files.Authority);
        });
        using var host = builder.Build();
        await host.StartAsync().WaitAsync(Eventually.Limit);

        var peer = host.Services.GetRequiredService<IGrainFactory>().GetReputation(IPAddress.Parse("127.1.0.1"));
        Assert.Null(await Record.ExceptionAsync(() => peer.Unban()));
        await host.StopAsync();
    }
}
