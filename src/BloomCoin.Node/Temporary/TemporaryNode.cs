using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Console;

namespace BloomCoin.Node.Temporary;

/// <summary>
/// A node for the tests of applications: the only sealer of a new network, on free ports, in a folder that ends with the process.
/// </summary>
internal sealed class TemporaryNode : IDisposable
{
    public const string Option = "--temporary";

    /// <summary>Not the default, because a killed test cannot be told from a script that leaves its node to later steps.</summary>
    private const string EndOption = "--end-with-caller";

    private const string FeeOption = "--fee-rate";

    /// <summary>What the funded key owns, in units.</summary>
    private const ulong Funds = 1_000_000 * Constants.UnitsPerBloom;

    private const uint BlockTime = NetworkDefinition.MinBlockTime;

    /// <summary>The starts to try. Another process can take a free port before the node listens on it.</summary>
    private const int PortAttempts = 5;

    private static readonly TimeSpan ReadyInterval = TimeSpan.FromMilliseconds(50);

    private readonly byte[] _seed = RandomNumberGenerator.GetBytes(PrivateKey.SeedLength);
    private readonly TaskCompletionSource _stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<PosixSignalRegistration> _signals;
    private readonly TemporaryFolder _folder;
    private readonly Abandonment _abandonment = new();
    private ITimer? _watch;

    /// <exception cref="StartupException">The folder cannot be created.</exception>
    public TemporaryNode()
    {
        // A node handles signals only after it has opened its store. One that comes earlier must not leave the folder behind.
        PosixSignal[] signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT, PosixSignal.SIGHUP];
        _signals = [.. signals.Select(signal => PosixSignalRegistration.Create(signal, RequestStop))];
        _folder = new TemporaryFolder();
    }

    private string NetworkFile => _folder.PathOf("network.json");

    private string SealerKeyFile => _folder.PathOf("sealer.key");

    private string FundedKeyFile => _folder.PathOf("funded.key");

    /// <summary>The settings that make the node temporary and its key funded. The command line cannot change them.</summary>
    private (string Key, string Value)[] FixedSettings =>
    [
        ("Bloom:Network", NetworkFile),
        ("Bloom:DataDirectory", _folder.PathOf("data")),
        ("Bloom:Storage:Provider", nameof(StorageProvider.Sqlite)),
        ("Bloom:Mining:KeyFile", SealerKeyFile),
    ];

    /// <summary>Starts the node, and prints one line of JSON when it is ready. The log goes to standard error.</summary>
    /// <param name="args">The command line. Its other arguments are settings.</param>
    /// <exception cref="StartupException">A setting is invalid, or the folder cannot be written.</exception>
    public async Task<NodeHost> Start(string[] args)
    {
        NodeConfiguration.IgnoreEnvironment();
        if (args.Contains(EndOption)) _watch = _abandonment.Watch(() => _stopRequested.TrySetResult());
        var (feeRate, settings) = ReadFeeRate([.. args.Where(argument => argument is not (Option or EndOption))]);
        var given = new ConfigurationBuilder().AddCommandLine([.. settings.Where(argument => argument is not ['-', not '-', ..])]).Build();
        if (FixedSettings.Select(setting => setting.Key).FirstOrDefault(key => given[key] is not null) is { } refused)
            throw new StartupException($"{refused} cannot be set with {Option}, which makes a network of its own and keeps nothing");

        var address = CreateNetwork(feeRate);
        var node = await StartOnFreePorts(settings);
        var lifetime = node.Application.Lifetime;
        _stopRequested.Task.ContinueWith(_ => lifetime.StopApplication(), TaskScheduler.Default).Ignore();
        var health = node.Application.Services.GetRequiredService<HealthCheckService>();
        while (!lifetime.ApplicationStopping.IsCancellationRequested && (await health.CheckHealthAsync()).Status == HealthStatus.Unhealthy)
            await Task.Delay(ReadyInterval, TimeProvider.System);
        _abandonment.OnAnnounced();
        if (!lifetime.ApplicationStopping.IsCancellationRequested) Console.WriteLine(Describe(node.Application, address));
        return node;
    }

    public void Dispose()
    {
        _watch?.Dispose();
        _folder.Dispose();
        _signals.ForEach(signal => signal.Dispose());
    }

    private void RequestStop(PosixSignalContext signal) => signal.Cancel |= _stopRequested.TrySetResult();

    /// <summary>Returns the fee rate among some arguments, and the other arguments. Its value follows a blank or an equals sign.</summary>
    private static (ulong? Rate, string[] Others) ReadFeeRate(string[] args)
    {
        string[] words = [.. args.SelectMany(argument => argument.Split('=', 2) is [FeeOption, _] both ? both : [argument])];
        var at = Array.IndexOf(words, FeeOption);
        if (at < 0) return (null, words);
        return at == Array.LastIndexOf(words, FeeOption)
            && ulong.TryParse(words.ElementAtOrDefault(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var rate)
            && rate <= NetworkDefinition.MaxFeeRate
                ? (rate, [.. words[..at], .. words[(at + 2)..]])
                : throw new StartupException($"{FeeOption} takes one whole number of units a byte, 0 to {NetworkDefinition.MaxFeeRate}");
    }

    /// <summary>Writes the definition and the keys, and returns the address of the funded key.</summary>
    private Hash256 CreateNetwork(ulong? feeRate)
    {
        using PrivateKey sealer = PrivateKey.Generate(), funded = PrivateKey.FromSeed(_seed);
        var genesisTime = (uint)TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() - BlockTime;
        var definition = new NetworkDefinition("temporary", genesisTime, BlockTime, [sealer.Address], Changes: [], Seeds: [])
        {
            Quorum = 1,
            HasClaims = true,
            HasSigners = true,
            Reward = 0,
            FeeRate = feeRate,
            Allocations = [new TransactionOutput(Funds, funded.Address)],
            IdleTime = NetworkDefinition.MaxIdleTime,
        };
        try
        {
            File.WriteAllText(NetworkFile, definition.ToJson());
            KeyFile.Create(SealerKeyFile, sealer);
            KeyFile.Create(FundedKeyFile, funded);
            return funded.Address;
        }
        catch (IOException exception)
        {
            throw new StartupException($"cannot write the temporary network: {exception.Message}", exception);
        }
    }

    private async Task<NodeHost> StartOnFreePorts(string[] settings)
    {
        for (var attempt = 1; ; attempt++)
        {
            var ports = FindFreePorts(4);
            string[] defaults =
            [
                .. FixedSettings.Select(setting => $"--{setting.Key}={setting.Value}"),
                $"--Bloom:Http:Listen=127.0.0.1:{ports[0]}",
                $"--Bloom:Gateway:Listen=127.0.0.1:{ports[1]}",
                $"--Bloom:Cluster:SiloPort={ports[2]}",
                $"--Bloom:Cluster:ClientPort={ports[3]}",
                $"--Bloom:Http:Token={RandomNumberGenerator.GetHexString(32, lowercase: true)}",
                "--Bloom:Http:RequestsPerSecond=1000000",
                "--Bloom:Mining:RoundsPerSecond=0",
                "--Bloom:SlowAfterMs=0",   // the machines of tests are busy
                "--Logging:LogLevel:Default=Warning",
            ];
            try
            {
                return await NodeHost.Start([.. defaults, .. settings], services => services
                    .Configure<ConsoleLoggerOptions>(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
                    .AddSingleton(provider =>
                        provider.GetRequiredService<MiningPlan>().Settings with { IsKeyUnused = true, ConsumeFirstStart = null })
                    .AddSingleton<TimeProvider>(provider => new BlockClock(provider.GetRequiredService<LocalChain>(), BlockTime)));
            }
            catch (StartupException exception) when (attempt < PortAttempts && exception.Lines.Any(IsAboutTakenPort))
            {
                // Try other ports.
            }
        }
    }

    private static bool IsAboutTakenPort(string line) => line.EndsWith(Ports.Taken, StringComparison.Ordinal);

    private static int[] FindFreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(listener => listener.Start());
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        listeners.ForEach(listener => listener.Dispose());
        return ports;
    }

    private string Describe(WebApplication node, Hash256 address)
    {
        var cluster = node.Configuration.Bind<ClusterOptions>(ClusterOptions.Section);
        return JsonSerializer.Serialize(
            new
            {
                Http = NodeHost.PageOf(node),
                Client = $"{new IPEndPoint(SiloMembership.AddressOf(cluster), cluster.ClientPort)}",
                Peers = node.Configuration["Bloom:Gateway:Listen"],
                Token = node.Configuration["Bloom:Http:Token"],
                NetworkFile,
                Address = $"{address}",
                Key = Convert.ToHexStringLower(_seed),
                KeyFile = FundedKeyFile,
                Balance = Funds,
            },
            JsonSerializerOptions.Web);
    }
}
