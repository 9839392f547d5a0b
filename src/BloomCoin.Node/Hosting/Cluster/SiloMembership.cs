using System.Data.Common;
using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Connections.Security;
using ClusterOptions = BloomCoin.Node.Configuration.ClusterOptions;

namespace BloomCoin.Node.Hosting;

/// <summary>The membership of a silo in its cluster: who it is, when a silo counts as dead, and how this one ends then.</summary>
internal static class SiloMembership
{
    /// <summary>The time limit for connecting to another silo, with TLS. Orleans' five seconds are too short for a silo that starts on a busy machine.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    /// <param name="silo">The silo.</param>
    /// <param name="previous">The newest generation that the cluster knows at this silo's address; see <see cref="NewestGeneration"/>.</param>
    /// <param name="failure">Says why the silo could not join.</param>
    public static void Configure(ISiloBuilder silo, int previous, JoinFailure failure)
    {
        silo.Configure<ClusterMembershipOptions>(DetectFailures);
        silo.Configure<ConnectionOptions>(options => options.OpenConnectionTimeout = ConnectTimeout);
        silo.Services.AddSingleton<ILocalSiloDetails>(services => ActivatorUtilities.CreateInstance<SiloIdentity>(services, previous));
        silo.Services.AddSingleton(failure);
        silo.Services.AddSingleton<IFatalErrorHandler, SiloEnd>();
        KeepGrainsWhenSilosLeave(silo);
    }

    /// <summary>Returns the newest generation of the silos that have used this silo's address and port; 0 if there was none.</summary>
    public static async Task<int> NewestGeneration(DbDataSource orleans, ClusterOptions cluster, CancellationToken cancellation)
    {
        await using var connection = await orleans.OpenConnectionAsync(cancellation);
        await using var query = connection.CreateCommand();
        query.CommandText = "SELECT coalesce(max(Generation), 0) FROM OrleansMembershipTable WHERE DeploymentId = @id AND Address = @address AND Port = @port";
        foreach (var (name, value) in new (string, object)[] { ("@id", cluster.Id), ("@address", AddressOf(cluster).ToString()), ("@port", cluster.SiloPort) })
        {
            var parameter = query.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value);
            query.Parameters.Add(parameter);
        }

        return Convert.ToInt32(await query.ExecuteScalarAsync(cancellation), provider: null);
    }

    /// <summary>Returns the address at which other silos reach this one.</summary>
    public static IPAddress AddressOf(ClusterOptions cluster) => cluster.AdvertisedAddress is { } address ? IPAddress.Parse(address) : IPAddress.Loopback;

    /// <summary>
    /// Makes the cluster notice a killed silo after 3 to 5 s, and one that hangs after 9 to 12 s. Silos are patient with one that has just joined, and with clocks
    /// that differ by a minute.
    /// </summary>
    /// <remarks>
    /// Three probes must fail, and a silo whose messages still arrive is alive. ProbeTimeout applies to the first four probes; later, Orleans adapts to the response
    /// times and waits about half of it.
    /// </remarks>
    public static void DetectFailures(ClusterMembershipOptions options)
    {
        options.ProbeTimeout = TimeSpan.FromSeconds(3);
        options.MaxProbeTimeout = TimeSpan.FromSeconds(3);
        options.NumMissedProbesLimit = 3;
        options.TableRefreshTimeout = TimeSpan.FromSeconds(2);

        // Silos ignore one whose last sign of life in the table is older than 70 s by their own clocks. After the loss of all silos, new ones at other addresses
        // would wait as long for the old ones, so RunningSilos declares those dead.
        options.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(2);
        options.NumMissedTableIAmAliveLimit = 35;

        // This also compares clocks. Probes find a silo that died while it joined.
        options.EvictWhenMaxJoinAttemptTimeExceeded = false;
    }

    /// <summary>Selects the grain directory that hands over or rebuilds the part of a silo that leaves.</summary>
    /// <remarks>
    /// Every silo holds a part of the directory. When a silo leaves, the default directory of Orleans 10 deactivates all grains that are
    /// registered in its part, wherever they run. A stopping gateway would then make the chain load again. Tests: StoppedGatewayTests.
    /// </remarks>
    private static void KeepGrainsWhenSilosLeave(ISiloBuilder silo)
    {
#pragma warning disable ORLEANSEXP003 // It is the default of Orleans 11.
        silo.AddDistributedGrainDirectory();
#pragma warning restore ORLEANSEXP003

        // A lease would delay the grains of a dead silo by about 20 s, in case that silo still runs. The database fences such a silo off.
        silo.Configure<GrainDirectoryOptions>(options => options.RangeLeaseDuration = TimeSpan.Zero);
    }
}

/// <summary>Explains why a silo could not join its cluster.</summary>
internal sealed class JoinFailure(TimeProvider time)
{
    public string Line { get; private set; } = "this silo and those that run on its database cannot reach each other: compare their "
        + "Bloom:Cluster:Tls and versions (docs/upgrading.md), check Bloom:Cluster:AdvertisedAddress, and open Bloom:Cluster:SiloPort in "
        + "the firewall";

    /// <summary>Notes when TLS rejects a certificate that has expired, or whose CA has.</summary>
    public void Observe(TlsOptions tls)
    {
        var validate = tls.RemoteCertificateValidation!;
        tls.RemoteCertificateValidation = (certificate, chain, errors) =>
        {
            if (validate(certificate, chain, errors)) return true;
            if (chain?.ChainElements.Min(element => (DateTimeOffset?)element.Certificate.NotAfter) is { } end && end < time.GetUtcNow())
                Line = $"this silo cannot join, because another silo's certificate or CA expired at {end:u}: {CertificateWatch.WayOut}";
            return false;
        };
    }
}

/// <summary>The name and address of this silo.</summary>
/// <remarks>
/// The address includes a generation, by which Orleans distinguishes the silos that use an address and port one after the other: the newest one is alive. Orleans
/// takes the time of the start. After a correction of the clock backwards, the cluster would end the new silo as an old one.
/// </remarks>
internal sealed class SiloIdentity(
    IOptions<SiloOptions> silo, IOptions<Orleans.Configuration.ClusterOptions> cluster, IOptions<EndpointOptions> endpoints, int previous) : ILocalSiloDetails
{
    public string Name => silo.Value.SiloName;

    public string ClusterId => cluster.Value.ClusterId;

    public string DnsHostName { get; } = Dns.GetHostName();

    public SiloAddress SiloAddress { get; } =
        SiloAddress.New(endpoints.Value.AdvertisedIPAddress, endpoints.Value.SiloPort, Math.Max(SiloAddress.AllocateNewGeneration(), previous + 1));

    public SiloAddress GatewayAddress { get; } = SiloAddress.New(endpoints.Value.AdvertisedIPAddress, endpoints.Value.GatewayPort, 0);
}

/// <summary>Ends the process when Orleans cannot go on, mostly because the other silos declared this one dead. A supervisor starts it again.</summary>
internal sealed class SiloEnd(IServiceProvider services, ILogger<SiloEnd> log) : IFatalErrorHandler
{
    /// <summary>The exit code. 2 means that the configuration must be changed, or that something it names is missing.</summary>
    public const int ExitCode = 3;

    public bool IsUnexpected(Exception exception) => true;

    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
    {
        var isDead = services.GetRequiredService<ISiloStatusOracle>().CurrentStatus == SiloStatus.Dead;
        if (!isDead) log.OrleansFailed(exception, context);
        services.GetRequiredService<ConsoleLog>().Dispose();   // writes the lines that are still queued
        var hasStarted = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested;
        var (code, line) = (isDead, hasStarted) switch
        {
            (true, false) => (2, services.GetRequiredService<JoinFailure>().Line),
            (true, true) => (ExitCode, "the other silos declared this one dead, because it did not answer them for several seconds, "
                + "or because another one has started with its Bloom:Cluster:AdvertisedAddress: start it again"),
            _ => (ExitCode, "Orleans cannot go on, for the reason in the log: start this silo again"),
        };
        ConsoleLog.WriteLastLine(line);
        Environment.Exit(code);
    }
}
