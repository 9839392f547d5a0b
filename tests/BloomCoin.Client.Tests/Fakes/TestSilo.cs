using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Testing.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>A real silo with real sockets. Its grains return the data of a node in memory.</summary>
internal sealed class TestSilo : IAsyncDisposable
{
    /// <summary>The collection of tests with a silo. They do not run in parallel, because two could choose the same free port.</summary>
    public const string Alone = "silos";

    private readonly IHost _host;

    private TestSilo(IHost host, int port)
    {
        _host = host;
        ClientPort = port;
    }

    public int ClientPort { get; }

    /// <param name="node">The data of its grains.</param>
    /// <param name="cluster">The cluster id.</param>
    /// <param name="clientPort">The client port, for example that of a stopped silo; a free one by default.</param>
    /// <param name="without">The class of a grain that it does not host.</param>
    /// <param name="adjust">Changes the silo.</param>
    public static async Task<TestSilo> Start(
        FakeNode node, string cluster = "bloomcoin", int? clientPort = null, Type? without = null, Action<ISiloBuilder>? adjust = null)
    {
        var (siloPort, gatewayPort) = (ReservedPorts.Take(), clientPort ?? ReservedPorts.Take());
        var builder = Host.CreateEmptyApplicationBuilder(new() { DisableDefaults = true });
        builder.Services.AddSingleton(node);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(siloPort, gatewayPort, serviceId: "bloomcoin", clusterId: cluster);
            if (without is not null) silo.Services.PostConfigure<GrainTypeOptions>(grains => grains.Classes.Remove(without));
            silo.AddIncomingGrainCallFilter(call =>
            {
                var own = new SiloNetwork(node.Network, $"{node.Best[0]}", $"127.0.0.1:{gatewayPort}");
                return RequestContext.Get(ExpectedNetwork.Key) is ExpectedNetwork expected && !expected.Matches(own)
                    ? throw new OtherNetworkException($"{own}")
                    : call.Invoke();
            });
            adjust?.Invoke(silo);
        });
        var host = builder.Build();
        await host.StartAsync();
        return new(host, gatewayPort);
    }

    /// <summary>Connects a client. It is patient, so that on a slow machine it neither gives up nor repeats a call.</summary>
    public Task<ConnectedClient> Connect() => ConnectedClient.With(
        ("Bloom:Client:Gateways:0", $"127.0.0.1:{ClientPort}"),
        ("Bloom:Client:ConnectTimeout", $"{Testing.Eventually.Limit}"),
        ("Bloom:Client:ResponseTimeout", $"{Testing.Eventually.Limit}"));

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
