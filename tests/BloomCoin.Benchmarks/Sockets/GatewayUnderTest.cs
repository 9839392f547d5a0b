using System.Net;
using BloomCoin.Chain;
using BloomCoin.Gateway;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>A gateway in this process, composed as in a silo, with grains that answer at once and do nothing.</summary>
internal sealed class GatewayUnderTest : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly PeerListener _listener;
    private readonly TrafficCounts _traffic;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public GatewayUnderTest()
    {
        var options = new GatewayOptions
        {
            Listen = "127.0.0.1:0",
            MaxConnections = 100_000,
            BandwidthLimit = 0,   // the acknowledgements of millions of PHASEs exceed the default
            RateLimits = new Dictionary<string, int>(StringComparer.Ordinal) { ["PHASE"] = int.MaxValue / 4 },   // messages are counted, but never reach the limit
        };
        var silo = new SiloOfOne();
        silo.Services.AddLogging();
        silo.Services.AddSingleton(TimeProvider.System);
        silo.Services.AddSingleton(ChainParameters.Mainnet);
        silo.Services.AddSingleton(Options.Create(options));
        silo.Services.AddSingleton(Options.Create(new GossipOptions()));
        silo.Services.AddSingleton<ILocalSiloDetails>(silo);
        silo.Services.AddSingleton(IdleGrains.Make());
        silo.AddBloomCoinGateway();
        _services = silo.Services.BuildServiceProvider();
        Sessions = _services.GetRequiredService<SessionRegistry>();
        Phases = _services.GetRequiredService<PhaseGossip>();
        _traffic = _services.GetRequiredService<SessionMetrics>().Traffic;
        _listener = _services.GetRequiredService<PeerListener>();
        _listener.Bind();
        _running = Task.WhenAll(_listener.Run(_stopping.Token), Phases.Run(_stopping.Token));
    }

    public SessionRegistry Sessions { get; }

    public PhaseGossip Phases { get; }

    public int Port => _listener.LocalEndPoint!.Port;

    public int Established => Sessions.AllEstablished.Count();

    /// <summary>The bytes received over all connections, closed ones included.</summary>
    public long BytesReceived => _traffic.BytesReceived;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _listener.Dispose();
        foreach (var session in Sessions.All) session.Connection.Dispose();
        await Until(() => !Sessions.All.Any());
        await _services.DisposeAsync();
        _stopping.Dispose();
    }

    /// <summary>Completes when the condition is true. Checks it whenever a peer comes or goes.</summary>
    public async Task Until(Func<bool> condition)
    {
        while (!condition()) await Sessions.WaitForChange(Timeout.InfiniteTimeSpan, CancellationToken.None);
    }

    private sealed class SiloOfOne : ISiloBuilder, ILocalSiloDetails
    {
        public IServiceCollection Services { get; } = new ServiceCollection();

        public IConfiguration Configuration { get; } = new ConfigurationBuilder().Build();

        public string Name => "bench";

        public string ClusterId => Name;

        public string DnsHostName => Name;

        public SiloAddress SiloAddress { get; } = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 1), 1);

        public SiloAddress GatewayAddress => SiloAddress;
    }
}
