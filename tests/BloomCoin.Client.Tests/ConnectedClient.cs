using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Client.Tests;

/// <summary>A client application that is connected to a node. Disposing it disconnects.</summary>
internal sealed class ConnectedClient : IAsyncDisposable
{
    private static readonly TimeSpan DisconnectTimeout = TimeSpan.FromSeconds(1);

    private readonly IHost _host;

    private ConnectedClient(IHost host) => _host = host;

    public IServiceProvider Services => _host.Services;

    public IBloomClient Node => _host.Services.GetRequiredService<IBloomClient>();

    public IGrainFactory Grains => _host.Services.GetRequiredService<IGrainFactory>();

    /// <summary>Connects to silos at their client addresses.</summary>
    public static Task<ConnectedClient> To(params IEnumerable<string> silos) => With(silos.Select((silo, index) => ($"Bloom:Client:Gateways:{index}", silo)));

    /// <summary>Connects with settings of the client.</summary>
    public static async Task<ConnectedClient> With(params IEnumerable<(string Key, string Value)> settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddBloomCoinClient(
            new ConfigurationBuilder().AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create(setting.Key, (string?)setting.Value))).Build());
        var host = builder.Build();
        try
        {
            await host.StartAsync();
            return new(host);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Disconnects. Waits for at most a second, because the node may be gone.</summary>
    public async ValueTask DisposeAsync()
    {
        using var limit = new CancellationTokenSource(DisconnectTimeout, TimeProvider.System);
        try
        {
            await _host.StopAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            // The node does not answer.
        }

        _host.Dispose();
    }
}
