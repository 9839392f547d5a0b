using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>The ways in which the library gets its Orleans client.</summary>
public enum Registration
{
    Plain,
    Background,

    /// <summary>The application has added an Orleans client for the node.</summary>
    Shared,
}

/// <summary>A patient application with the client and its health check.</summary>
internal sealed class Application(IHost host) : IAsyncDisposable
{
    private bool _hasStarted;

    public IServiceProvider Services => host.Services;

    public IBloomClient Node => Services.GetRequiredService<IBloomClient>();

    public static Application Of(Registration registration, int[] ports, string? network = null, Action<IServiceCollection>? adjust = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var settings = builder.Configuration.GetSection(BloomClientOptions.Section);
        settings["Gateways"] = string.Join(',', ports.Select(port => $"127.0.0.1:{port}"));
        settings["ConnectTimeout"] = settings["ResponseTimeout"] = $"{Eventually.Limit}";
        if (network is not null) settings["Network"] = network;
        if (registration == Registration.Shared) builder.UseOrleansClient(own => own.UseLocalhostClustering(ports[0]));
        if (registration == Registration.Background) builder.Services.AddBloomCoinBackgroundClient(builder.Configuration);
        else builder.Services.AddBloomCoinClient(builder.Configuration);
        builder.Services.AddHealthChecks().AddBloomCoinNode();
        adjust?.Invoke(builder.Services);
        return new(builder.Build());
    }

    public async Task Start()
    {
        await host.StartAsync().WaitAsync(Eventually.Limit);
        _hasStarted = true;
    }

    public async Task<HealthReportEntry> CheckHealth() =>
        (await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Single().Value;

    public async ValueTask DisposeAsync()
    {
        if (_hasStarted) await host.StopAsync();
        host.Dispose();
    }
}
