using System.Collections.Concurrent;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Web;
using BloomCoin.Web.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Testing;

/// <summary>Serves a node in memory with the node's own HTTP routes.</summary>
internal sealed class NodeServer : IDisposable
{
    private readonly WebApplication _application;

    private NodeServer(WebApplication application) => _application = application;

    public string Address => Addresses.First();

    /// <summary>The address of the entrance, if the server was started with one.</summary>
    public string EntranceAddress => Addresses.ElementAt(1);

    public IServiceProvider Services => _application.Services;

    /// <summary>The log messages of level Warning and above, and those that say who changed something.</summary>
    public required IEnumerable<string> Log { get; init; }

    private ICollection<string> Addresses => Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses;

    /// <param name="node">The node.</param>
    /// <param name="token">The token for restricted routes; null to allow them to this machine.</param>
    /// <param name="trustedProxies">The networks of trusted proxies, as in 127.0.0.2/32.</param>
    /// <param name="requestsPerSecond">The rate limit.</param>
    /// <param name="port">The port, for example that of a stopped server; a free one by default.</param>
    /// <param name="hasDashboard">Whether to serve the Orleans dashboard.</param>
    /// <param name="reasons">Returns why the node is degraded; empty while it is healthy.</param>
    /// <param name="network">The network; the devnet by default.</param>
    /// <param name="settings">Changes further settings.</param>
    /// <param name="hasEntrance">Whether to open the entrance too. The server then maps /metrics, as a node does.</param>
    public static async Task<NodeServer> Start(IBloomClient node, string? token = null, string[]? trustedProxies = null, int requestsPerSecond = 100_000, int port = 0, bool hasDashboard = true, Func<string>? reasons = null, ChainParameters? network = null,
        Func<WebSettings, WebSettings>? settings = null, bool hasEntrance = false)
    {
        var log = new Lines();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(log).SetMinimumLevel(LogLevel.Warning)
            .AddFilter("BloomCoin.Web.Access", LogLevel.Information);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        if (hasEntrance) builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenAsEntrance(new IPEndPoint(IPAddress.Loopback, 0)));

        // The clock stands still, so that no service queries the node by itself: only the requests of a test do.
        builder.Services.AddSingleton<TimeProvider>(new FakeTimeProvider(TimeProvider.System.GetUtcNow()));
        builder.Services.AddSingleton(network ?? ChainParameters.Devnet).AddSingleton(node);
        builder.Services.AddSingleton(node as IStoredChain ?? new OnlyBalances(node));
        builder.Services.AddSingleton<IFinalTransactions, NoWaits>();
        if (node is ISealerClient sealer) builder.Services.AddSingleton(sealer);
        var web = new WebSettings(
            IsLoopback: true, token, [.. (trustedProxies ?? []).Select(proxy => IPNetwork.Parse(proxy))], hasDashboard, requestsPerSecond);
        if (!OperatingSystem.IsLinux()) web = web with { IsFromOwnUser = _ => true };   // what Linux answers for this process
        builder.Services.AddBloomCoinWeb(settings?.Invoke(web) ?? web);

        // The limit for a request counts real time, which a busy machine can use up while it compiles the first request.
        builder.Services.AddRequestTimeouts(timeouts => timeouts.DefaultPolicy = null);
        builder.Services.AddHealthChecks().AddCheck("test", () => reasons?.Invoke() is { Length: > 0 } why ? HealthCheckResult.Degraded(why) : HealthCheckResult.Healthy());
        var application = builder.Build();

        // A wait would never end on that clock. So this server ignores the parameter.
        application.Use((context, next) =>
        {
            if (context.Request.Query.ContainsKey("wait")) context.Request.QueryString = default;
            return next(context);
        });
        if (hasEntrance) application.MapGet("/metrics", context => Task.CompletedTask);
        application.MapBloomCoinWeb();
        await application.StartAsync();
        return new NodeServer(application) { Log = log.Written };
    }

    public void Dispose() => ((IDisposable)_application).Dispose();

    private sealed class OnlyBalances(IBloomClient node) : IStoredChain
    {
        public Task<Balance> ReadBalance(Hash256 address, CancellationToken cancellation) => node.Ledger.GetBalance(address, cancellation);

        public Task<IReadOnlyList<Block>> ReadBlocks(int start, int count, int maxBytes, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<TransactionOutput?[]> ReadOutputs(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<IReadOnlyDictionary<Hash256, SignerChange>> FindSigners(
            IEnumerable<Hash256> addresses, int height, CancellationToken cancellation) => throw new NotSupportedException();
    }

    private sealed class NoWaits : IFinalTransactions
    {
        public Task<FinalTransaction?> Wait(Hash256 txid, TimeSpan longest, ReceiptNeed receipt, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<FinalTransaction?> Find(Hash256 txid, ReceiptNeed receipt, ReadPermit permit, CancellationToken cancellation) =>
            Task.FromResult<FinalTransaction?>(null);

        public Task<TransactionOutput?[]?> ReadSpent(FinalTransaction final, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }

    private sealed class Lines : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Written { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public void Dispose()
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Written.Enqueue($"{logLevel}: {formatter(state, exception)}{(exception is null ? "" : $": {exception.Message}")}");
    }
}
