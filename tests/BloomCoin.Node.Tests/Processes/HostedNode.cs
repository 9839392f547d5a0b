using System.Net;
using System.Runtime.CompilerServices;
using BloomCoin.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using Orleans.Configuration;

namespace BloomCoin.Node.Tests.Processes;

/// <summary>
/// A node inside the test process. It starts with a fifth of the processor time of a <see cref="NodeProcess"/>, because its code is already compiled. For tests
/// that do not depend on the process itself: its signals, output, memory and metrics.
/// </summary>
internal sealed class HostedNode : TestNode
{
    /// <summary>Each dashboard would collect the metrics of all nodes in the process. A test's own settings come later, and win.</summary>
    private const string WithoutDashboard = "--Bloom:Http:Dashboard=false";

    public const string WithDashboard = "--Bloom:Http:Dashboard=true";

    private readonly NodeHost _host;

    /// <summary>Removes variables that would change the configuration of the nodes.</summary>
    [ModuleInitializer]
    internal static void Prepare()
    {
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(name => name.StartsWith("Bloom__", StringComparison.OrdinalIgnoreCase)).ToList())
            Environment.SetEnvironmentVariable(name, null);
    }

    private HostedNode(NodeHost host, NodePorts ports)
        : base(ports) => _host = host;

    public IServiceProvider Services => _host.Application.Services;

    /// <inheritdoc cref="NodeHost.WatchForFailure"/>
    public Task<Exception?> WatchForFailure() => _host.WatchForFailure();

    /// <summary>Starts a node and waits until it is ready.</summary>
    public static async Task<HostedNode> Start(NodeSettings settings, NodePorts? ports = null)
    {
        var configure = settings.Services + (services => Lighten(services, settings));
        if (!settings.DetectsFailures)
            configure += services => services.PostConfigure<ClusterMembershipOptions>(options => options.NumMissedProbesLimit = 1000);
        for (var attempt = 1; ; attempt++)
        {
            var chosen = ports ?? NodePorts.Free();
            try
            {
                // On a thread of the pool, so that the node does not share the threads of the tests.
                var host = await Task.Run(() =>
                    NodeHost.Start([WithoutDashboard, .. settings.Arguments, .. chosen.Arguments], configure));
                return await new HostedNode(host, chosen).BecomeReady();
            }
            catch (StartupException exception) when (attempt < PortAttempts && exception.Lines.Any(IsPortTaken))
            {
                ports = null;
            }
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await _host.Application.StopAsync();
        await _host.DisposeAsync();
    }

    /// <summary>Each start of a silo forces full garbage collections, which visit the memory of all nodes. Metrics are half of it.</summary>
    private static void Lighten(IServiceCollection services, NodeSettings settings)
    {
        services.ShareTypeNames();
        if (!settings.HasMetrics) services.ConfigureOpenTelemetryMeterProvider(metrics => metrics.SetMaxMetricStreams(1));   // the least
    }

    private async Task<HostedNode> BecomeReady()
    {
        try
        {
            await Eventually.True("the node is ready", async () => await Health("ready") == HttpStatusCode.OK);
            return this;
        }
        catch
        {
            await DisposeAsync();   // a remaining node would slow down later tests
            throw;
        }
    }
}
