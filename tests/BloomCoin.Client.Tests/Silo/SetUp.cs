using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Client.Tls;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Connections.Security;
using Orleans.Hosting;
using Orleans.Messaging;
using Orleans.Runtime;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>An application of the table in SetUpTests.</summary>
/// <param name="Client">The column: the application's own Orleans client.</param>
/// <param name="Extra">The row: what else the application does.</param>
/// <param name="Node">What <see cref="IBloomClient"/> must reach.</param>
/// <param name="Own">What the host's <see cref="IGrainFactory"/> must reach.</param>
/// <param name="Tls">The certificate of all.</param>
internal sealed record SetUp(string Client, string Extra, SetUp.Cluster Node, SetUp.Cluster Own, TlsFiles Tls)
{
    private const string Trace = "trace";

    private int _traced;

    public static void Secure(TlsOptions options, TlsFiles files) =>
        TlsPolicy.Apply(options, TlsIdentity.Read(files, "", TlsSide.Silo, TimeProvider.System, out _)!, TimeSpan.FromMinutes(1));

    /// <summary>Runs the application, and returns what went wrong; null if it works.</summary>
    public async Task<string?> FindFault(TimeSpan limit)
    {
        try
        {
            return await Task.Run(Run).WaitAsync(limit);
        }
        catch (Exception failure)
        {
            return failure.Message.ReplaceLineEndings(" ");
        }
    }

    private async Task<string?> Run()
    {
        using var host = Build();
        await host.StartAsync();
        var own = await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0).GetTip();
        RequestContext.Set(Trace, "a text");
        if (Extra == "own context") RequestContext.Set("user", new List<SetUp> { this });
        var ours = await host.Services.GetRequiredService<IBloomClient>().Chain.GetTip();
        RequestContext.Clear();
        var isQuiet = host.Services.GetRequiredService<IOptionsMonitor<LoggerFilterOptions>>().CurrentValue.Rules
            .Any(rule => rule is { CategoryName: "Orleans", LogLevel: LogLevel.Error });
        await host.StopAsync();

        if ((ours.Height, own.Height) != (Node.Height, Own.Height)) return "a call has reached the wrong cluster";
        if (Extra != "filter, log") return null;
        var isShared = Node == Own;
        return (_traced > 0, isQuiet) == (isShared, isShared) ? null : $"the filter has seen {_traced} calls; a quiet log: {isQuiet}";
    }

    private IHost Build()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var (services, settings) = (builder.Services, builder.Configuration.GetSection("Bloom:Client"));
        settings["ConnectTimeout"] = settings["ResponseTimeout"] = "00:01:00";
        if (Extra != "node in code") settings["Gateways:0"] = $"127.0.0.1:{Node.Port}";
        if (Extra is "our TLS" or "both TLS" or "both, later")
            (settings["Tls:Certificate"], settings["Tls:Key"], settings["Tls:Authority"]) = (Tls.Certificate, Tls.Key, Tls.Authority);

        var isLate = Client.StartsWith('+');
        if (!isLate && Client != "none") builder.UseOrleansClient(Configure);
        services.AddBloomCoinClient(builder.Configuration);
        if (isLate) builder.UseOrleansClient(Configure);

        if (Extra == "both, later") builder.UseOrleansClient(orleans => orleans.UseTls(options => Secure(options, Tls)));
        if (Extra == "id in code") services.Configure<ClusterOptions>(cluster => cluster.ClusterId = Own.Id);
        if (Extra == "node in code") services.Configure<BloomClientOptions>(options => options.Gateways.Add($"127.0.0.1:{Node.Port}"));
        if (Extra == "filter, log") services.AddSingleton<IOutgoingGrainCallFilter>(new Filter(this));
        return builder.Build();
    }

    private void Configure(IClientBuilder orleans)
    {
        var kind = Client.TrimStart('+');
        if (kind == "finds") orleans.Services.AddSingleton<IGatewayListProvider>(new Discovery(Own.Port));
        else if (kind == "local") orleans.UseLocalhostClustering(Own.Port);
        else if (kind != "bare") orleans.UseStaticClustering(new IPEndPoint(IPAddress.Loopback, Own.Port));
        if (kind is not ("bare" or "local"))
            orleans.Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = (Own.Id, "bloomcoin"));
        if (Extra is "UseTls" or "both TLS") orleans.UseTls(options => Secure(options, Tls));
    }

    /// <summary>A running cluster, which the height of its chain identifies.</summary>
    internal sealed record Cluster(string Id, int Port, int Height);

    private sealed class Filter(SetUp application) : IOutgoingGrainCallFilter
    {
        public Task Invoke(IOutgoingGrainCallContext context)
        {
            if (RequestContext.Get(Trace) is not null) Interlocked.Increment(ref application._traced);
            return context.Invoke();
        }
    }

    private sealed class Discovery(int port) : IGatewayListProvider
    {
        public TimeSpan MaxStaleness => TimeSpan.FromMinutes(1);

        public bool IsUpdatable => true;

        public Task InitializeGatewayListProvider() => Task.CompletedTask;

        public Task<IList<Uri>> GetGateways() => Task.FromResult<IList<Uri>>([new IPEndPoint(IPAddress.Loopback, port).ToGatewayUri()]);
    }
}
