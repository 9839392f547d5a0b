using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Npgsql;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>
/// A compute silo on PostgreSQL to which gateways can be added. It follows a sealer in a process of its own, so that mining does not count.
/// </summary>
internal sealed class ScaledCluster : IAsyncDisposable
{
    public const int UsualPaymentsPerSecond = 500;

    private const string Headers = "headers";

    /// <summary>False if BLOOM_BENCH_NODE names another program for the silos, which cannot count its calls.</summary>
    private static readonly bool CountsCalls = string.IsNullOrEmpty(Environment.GetEnvironmentVariable("BLOOM_BENCH_NODE"));

    private readonly PostgreSqlServer _server = PostgreSqlServer.CountingStatements();
    private readonly HttpClient _http = new() { Timeout = Eventually.Limit };
    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentDictionary<uint, long> _sealedAt = [];
    private readonly Lock _adding = new();
    private readonly Deployment _network;
    private NodeUnderTest? _compute;
    private NpgsqlDataSource? _database;
    private Task _paying = Task.CompletedTask;
    private string[] _settings = [];

    private ScaledCluster(Deployment network) => (_network, Chain) = (network, new SealedHeaders(network.Payers.Network.GenesisHash));

    /// <summary>Raised when <see cref="Chain"/> has a new block.</summary>
    public event EventHandler? Sealed;

    public SealedHeaders Chain { get; }

    /// <summary>The connection string of the silos.</summary>
    public string Database { get; private set; } = "";

    public IReadOnlyList<NodeUnderTest> Gateways { get; private set; } = [];

    /// <summary>The only outputs of some addresses, whose balances never change. Empty until the sealer has them in blocks.</summary>
    public IReadOnlyList<TransactionOutput> Savings { get; private set; } = [];

    /// <summary>The resident memory of all gateways together and of the compute silo, in bytes.</summary>
    public (long Gateways, long Compute) Memory => (Gateways.Sum(gateway => gateway.Memory), _compute!.Memory);

    private IBloomClient Sealer { get; set; } = null!;

    /// <summary>Starts the cluster with one gateway. Each gateway has a place for all <paramref name="peers"/>, and is far from full.</summary>
    public static async Task<ScaledCluster> Start(
        int peers, int paymentsPerSecond = UsualPaymentsPerSecond, uint blockTime = 5, params string[] settings)
    {
        var plan = new NetworkPlan(Sealers: 1) { BlockTime = blockTime, HasVotes = false };
        var network = await Deployment.OnSqlite(plan, "--Bloom:Gateway:MaxPeers=0");
        var cluster = new ScaledCluster(network);
        try
        {
            await cluster.StartSilos(Math.Min(2 * peers, 100_000), paymentsPerSecond, settings);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();   // its processes would outlive this program
            throw;
        }
    }

    /// <summary>Starts this program with a hidden verb. The child reads commands, among them the headers after each block.</summary>
    public ChildProcess StartChild(string verb)
    {
        var child = ChildProcess.StartMeasured(verb, [.. NodeUnderTest.AsNode, verb]);
        child.WriteLine($"{Chain.Genesis}");
        SendHeaders();
        Sealed += (_, _) => SendHeaders();
        return child;

        void SendHeaders() => child.WriteLine($"{Headers} {Convert.ToHexString(Chain.All)}");
    }

    /// <summary>In the child: reads the sealer's chain, which its input begins with.</summary>
    public static SealedHeaders ReadChain() =>
        new(Hash256.Parse(Console.ReadLine()!)) { All = Convert.FromHexString(Console.ReadLine()!.Split(' ')[1]) };

    /// <summary>In the child: returns the words of each command until the input ends, and no words after an update of the chain.</summary>
    public static IEnumerable<string[]> ReadCommands(SealedHeaders chain)
    {
        while (Console.ReadLine()?.Split(' ') is { } words)
        {
            if (words[0] == Headers) chain.All = Convert.FromHexString(words[1]);
            yield return words[0] == Headers ? [] : words;
        }
    }

    public Task AddGateways(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(async _ =>
    {
        var gateway = await StartSilo([.. _settings, "--Bloom:Roles=Gateway", .. NodeUnderTest.ConnectTo(_network.Nodes)]);
        lock (_adding) Gateways = [.. Gateways, gateway];
    }));

    /// <summary>Waits until the cluster has the <see cref="Savings"/>, and all other blocks that the sealer has now.</summary>
    public async Task CatchUp()
    {
        await Eventually.True("the savings are paid", () => Savings.Count > 0 || _paying.IsCompleted);
        if (_paying.IsCompleted) await _paying;
        var height = (await _network.ReadBlock(_network.Nodes[0], int.MaxValue - 1)).Height;
        await Eventually.True($"the cluster has block {height}", async () =>
            (await _http.GetFromJsonAsync(Gateways[0].Api("blocks?limit=1"), ApiJson.Default.BlockPage))!.Blocks[0].Height >= height);
    }

    /// <summary>Kills the newest gateway, and returns the port that its peers had.</summary>
    public int KillGateway()
    {
        using var killed = Gateways[^1];
        Gateways = [.. Gateways.SkipLast(1)];
        return killed.PeerPort;
    }

    /// <summary>Kills all silos. The sealer goes on.</summary>
    public void KillSilos()
    {
        while (Gateways.Count > 0) KillGateway();
        _compute?.Dispose();
        _compute = null;
    }

    /// <inheritdoc cref="NodeUnderTest.DescribeClosed"/>
    public Task<string> DescribeClosed() => NodeUnderTest.DescribeClosed(Gateways, _http);

    /// <summary>Returns the timestamp at which the sealer reported the block of a height; null if it has not reported it.</summary>
    public long? SealedAt(uint height) => _sealedAt.TryGetValue(height, out var time) ? time : null;

    /// <summary>Waits until shortly before the next block. A measurement that begins and ends then has all the work for its blocks.</summary>
    public async Task BetweenBlocks()
    {
        var height = Chain.Height;
        await Eventually.True("there is a new block", () => Chain.Height > height || _paying.IsCompleted);
        if (_paying.IsCompleted) await _paying;
        await Task.Delay(TimeSpan.FromSeconds(_network.Payers.Network.BlockTime.TotalSeconds - 1), TimeProvider.System);
    }

    /// <summary>Returns what the cluster uses each second, over some time.</summary>
    public async Task<Usage> Measure(TimeSpan duration)
    {
        var (connections, usage) = await Measure(() => WatchConnections(duration));
        return usage with { Connections = connections };
    }

    /// <summary>Returns the result of some work, and what the cluster uses each second meanwhile.</summary>
    public async Task<(T Result, Usage Usage)> Measure<T>(Func<Task<T>> work)
    {
        var (before, start) = (await ReadUsage(), Stopwatch.GetTimestamp());
        var result = await work();
        if (_paying.IsCompleted) await _paying;
        return (result, (await ReadUsage() - before) / Stopwatch.GetElapsedTime(start).TotalSeconds);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _paying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        KillSilos();
        IDisposable?[] owned = [_database, _http, _end];
        foreach (var one in owned) one?.Dispose();
        await _server.DisposeAsync();
        await _network.DisposeAsync();
    }

    private static Task<NodeUnderTest> StartSilo(string[] settings) =>
        CountsCalls ? NodeUnderTest.ReadyCounted(settings) : NodeUnderTest.Ready(settings);

    private async Task StartSilos(int places, int paymentsPerSecond, string[] settings)
    {
        Sealer = await _network.Nodes[0].Client();
        _paying = Pay(paymentsPerSecond);
        Database = await _server.CreateDatabase();
        _database = NpgsqlDataSource.Create(Database);
        await Query("CREATE EXTENSION pg_stat_statements; SELECT 0::bigint");
        _settings =
        [
            $"--Bloom:Network={_network.NetworkFile}", "--Bloom:Storage:Provider=PostgreSql",
            $"--Bloom:Storage:ConnectionString={Database}", "--Bloom:Gateway:MaxPeers=0", $"--Bloom:Gateway:MaxConnections={places}",
            "--Bloom:Gateway:Trusted=127.0.0.1/32", "--Bloom:Http:RequestsPerSecond=1000000", .. settings,
        ];
        _compute = await StartSilo([.. _settings, "--Bloom:Roles=Compute"]);
        await AddGateways(1);
    }

    private async Task Pay(int perSecond)
    {
        var following = Follow();
        await Submit(_network.Payers.Divide(30 * perSecond));
        await Eventually.True("the coins are divided", async () => (await Sealer.Mempool.List(1)).Count == 0);
        Transaction[] savings = [.. Enumerable.Range(0, 500).Select(_ => PayNewAddress())];
        await Submit(savings);
        await Eventually.True("the savings are paid", async () => (await Sealer.Mempool.List(1)).Count == 0);
        Savings = [.. savings.Select(payment => payment.Outputs[^2])];

        var start = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var paid = 0; !following.IsCompleted && await timer.WaitForNextTickAsync(_end.Token);)
        {
            var due = Math.Min(1000, (int)(Stopwatch.GetElapsedTime(start).TotalSeconds * perSecond) - paid);
            if (due > 0) await Submit(_network.Payers.Pay(due));
            paid += due;
        }

        await following;
    }

    private Transaction PayNewAddress()
    {
        using var key = PrivateKey.Generate();
        return _network.Payers.Pay(key.Address);
    }

    private async Task Submit(IEnumerable<Transaction> payments)
    {
        var report = await Sealer.Transactions.Submit(TransactionBatch.Of(payments.Select(payment => payment.Bytes)));
        if (Array.Find(report.Verdicts, verdict => !verdict.IsHeld()) is { } refused)
            throw new InvalidOperationException($"a payment was refused: {refused.Reason}");
    }

    private async Task Follow()
    {
        await foreach (var tip in Sealer.Events.Read(cancellation: _end.Token).OfType<TipMoved>())
        {
            if (!_sealedAt.TryAdd((uint)tip.Height, Stopwatch.GetTimestamp())) continue;
            Chain.All = (await Sealer.Chain.GetHeaders(0, IChainSegmentGrain.Heights)).Blob.ToArray();
            Sealed?.Invoke(this, EventArgs.Empty);
        }
    }

    /// <summary>Returns the most connections that the silos have to PostgreSQL during some time.</summary>
    private async Task<long> WatchConnections(TimeSpan duration)
    {
        var (connections, start) = (0L, Stopwatch.GetTimestamp());
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        while (Stopwatch.GetElapsedTime(start) < duration && await timer.WaitForNextTickAsync())
            connections = Math.Max(connections, await Query("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'bloomcoin'"));
        return connections;
    }

    private async Task<Usage> ReadUsage() => new(
        CountsCalls ? (await _compute!.ReadMetrics(_http)).Sum(CountedSilo.Metric) : double.NaN,
        await Query("SELECT sum(calls)::bigint FROM pg_stat_statements"),
        Gateways.Sum(gateway => gateway.Cpu.TotalMicroseconds),
        _compute!.Cpu.TotalMicroseconds,
        (await Transient.ReadCpu(_server)).TotalMicroseconds,
        (Environment.CpuUsage.TotalTime + _network.Nodes[0].Cpu).TotalMicroseconds);

    private async Task<long> Query(string sql)
    {
#pragma warning disable CA2100 // The texts are constants of this file.
        await using var command = _database!.CreateCommand(sql);
#pragma warning restore CA2100
        return (long)(await command.ExecuteScalarAsync())!;
    }
}

/// <summary>The work of a cluster.</summary>
/// <param name="Calls">The calls that the compute silo has received.</param>
/// <param name="Statements">The statements that PostgreSQL has run.</param>
/// <param name="Gateways">The processor time of all gateways, in microseconds.</param>
/// <param name="Compute">That of the compute silo.</param>
/// <param name="Database">That of PostgreSQL.</param>
/// <param name="Load">That of this process and the sealer.</param>
internal sealed record Usage(double Calls, double Statements, double Gateways, double Compute, double Database, double Load)
{
    /// <summary>The most connections that all silos had to PostgreSQL.</summary>
    public long Connections { get; init; }

    public static Usage operator -(Usage all, Usage part) => all with
    {
        Calls = all.Calls - part.Calls,
        Statements = all.Statements - part.Statements,
        Gateways = all.Gateways - part.Gateways,
        Compute = all.Compute - part.Compute,
        Database = all.Database - part.Database,
        Load = all.Load - part.Load,
    };

    public static Usage operator /(Usage all, double count) => all with
    {
        Calls = all.Calls / count,
        Statements = all.Statements / count,
        Gateways = all.Gateways / count,
        Compute = all.Compute / count,
        Database = all.Database / count,
        Load = all.Load / count,
    };
}
