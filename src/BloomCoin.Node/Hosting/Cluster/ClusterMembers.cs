using System.Data;
using System.Data.Common;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Peering;
using Npgsql;

namespace BloomCoin.Node.Hosting;

/// <summary>The addresses and certificates of the silos that have written themselves into a PostgreSQL database. Thread-safe.</summary>
/// <remarks>
/// Each question reads the database, because a silo may just have started or died. While the database does not answer, the last list
/// counts, so that silos can still reconnect.
/// </remarks>
internal sealed partial class ClusterMembers(DbDataSource database, string clusterId, TimeProvider time, ILogger<ClusterMembers> log)
{
    /// <summary>Whether the certificate c counts: its silo is not dead (status 6), or has started recently and has yet to join.</summary>
    private const string Counts = """
        coalesce(
            (SELECT m.Status <> 6 FROM OrleansMembershipTable m
                WHERE (m.DeploymentId, m.Address, m.Port, m.Generation) = (c.DeploymentId, c.Address, c.Port, c.Generation)),
            c.StoredOn > now() - interval '10 minutes')
        """;

    private const string Select = $"""
        SELECT Address, Port FROM OrleansMembershipTable WHERE DeploymentId = @id AND Status <> 6;
        SELECT Certificate FROM OrleansMembershipCertificate c WHERE DeploymentId = @id AND {Counts}
        """;

    private const string Insert = $"""
        DELETE FROM OrleansMembershipCertificate c WHERE NOT {Counts};
        INSERT INTO OrleansMembershipCertificate VALUES (@id, @address, @port, @generation, @certificate)
        ON CONFLICT (DeploymentId, Address, Port, Generation) DO UPDATE SET Certificate = @certificate, StoredOn = now()
        """;

    /// <summary>How long a silo of the last list waits for a new list. Any other one waits as long as its connection may take.</summary>
    private static readonly TimeSpan KnownTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly OncePerMinute _failures = new(time);
    private volatile Listing _last = new([], []);
    private Task _reading = Task.CompletedTask;
    private Task? _next;

    /// <summary>Stores the certificate of a silo that starts, and deletes those that no longer count.</summary>
    public async Task Add(SiloAddress silo, X509Certificate2 certificate, CancellationToken cancellation)
    {
        // Silos that start together delete the same rows, which fails at a stricter default level of the database.
        await using var connection = await database.OpenConnectionAsync(cancellation);
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, cancellation);
        await using var command = connection.CreateCommand();
        command.CommandText = Insert;
        command.Parameters.AddRange(new NpgsqlParameter[]
        {
            new("id", clusterId), new("address", silo.Endpoint.Address.ToString()), new("port", silo.Endpoint.Port),
            new("generation", silo.Generation), new("certificate", certificate.RawData),
        });
        await command.ExecuteNonQueryAsync(cancellation);
        await transaction.CommitAsync(cancellation);
    }

    public Task<bool> HasAddress(EndPoint address) => Has(listing => listing.Addresses.Contains(address));

    public Task<bool> HasCertificate(X509Certificate2 shown) =>
        Has(listing => listing.Certificates.Exists(stored => shown.RawDataMemory.Span.SequenceEqual(stored)));

    private async Task<bool> Has(Func<Listing, bool> isListed)
    {
        Task next;
        lock (_lock) next = _next ??= ReadAfter(_reading);
        await next.WaitAsync(isListed(_last) ? KnownTimeout : SiloMembership.ConnectTimeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return isListed(_last);
    }

    /// <summary>Reads once for all who have asked during the running read, so that strangers cannot occupy the pool.</summary>
    private async Task ReadAfter(Task running)
    {
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock) (_reading, _next) = (_next!, null);
        try
        {
            _last = await Read();
        }
        catch (Exception failure)
        {
            if (_failures.TryTake()) LogNotRead(log, failure.Message);
        }
    }

    private async Task<Listing> Read()
    {
        await using var query = database.CreateCommand(Select);
        query.Parameters.Add(new NpgsqlParameter("id", clusterId));
        await using var rows = await query.ExecuteReaderAsync();
        var listing = new Listing([], []);
        while (await rows.ReadAsync()) listing.Addresses.Add(new IPEndPoint(IPAddress.Parse(rows.GetString(0)), rows.GetInt32(1)));
        await rows.NextResultAsync();
        while (await rows.ReadAsync()) listing.Certificates.Add(await rows.GetFieldValueAsync<byte[]>(0));
        return listing;
    }

    [LoggerMessage(1075, LogLevel.Warning, "The list of silos cannot be read from the database, so this silo refuses those that have "
        + "started since its last reading: {Reason}. Logged once a minute")]
    private static partial void LogNotRead(ILogger log, string reason);

    private sealed record Listing(HashSet<EndPoint> Addresses, List<byte[]> Certificates);
}
