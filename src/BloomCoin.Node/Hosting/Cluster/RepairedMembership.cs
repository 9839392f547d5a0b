using System.Data.Common;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;
using Orleans.Runtime.MembershipService;

namespace BloomCoin.Node.Hosting;

/// <summary>The table of silos on PostgreSQL. A read first writes back the changes that a failover has lost and this silo knows.</summary>
/// <remarks>
/// Orleans ignores a table whose version is not above the one that it knows, so no dead silo would be replaced. Raising only the version
/// is not enough: a silo exits if a newer table lacks its row, and the chain's silo may have the last blocks only in its memory.
/// </remarks>
internal sealed partial class RepairedMembership(
    IServiceProvider services, IOptions<ClusterOptions> cluster, IOptions<AdoNetClusteringSiloOptions> database,
    IOptions<ClusterMembershipOptions> options, ILogger<AdoNetClusteringTable> tableLog, ILogger<RepairedMembership> log)
    : AdoNetClusteringTable(services, cluster, database, tableLog), IMembershipTable
{
    /// <summary>Like Orleans, it locks the version first. The status of a silo only ever rises, from joining to dead.</summary>
    private const string WriteBack = """
        WITH raised AS (
            UPDATE OrleansMembershipVersionTable SET Version = greatest(Version, $2) + 1, Timestamp = now() WHERE DeploymentId = $1
            RETURNING DeploymentId)
        INSERT INTO OrleansMembershipTable AS m
            (DeploymentId, Address, Port, Generation, SiloName, HostName, Status, ProxyPort, StartTime, IAmAliveTime)
        SELECT DeploymentId, known.*, now() FROM raised, unnest($3, $4, $5, $6, $7, $8, $9, $10) AS known
        ON CONFLICT (DeploymentId, Address, Port, Generation) DO UPDATE
        SET Status = greatest(m.Status, excluded.Status), ProxyPort = greatest(m.ProxyPort, excluded.ProxyPort)
        """;

    /// <summary>That service needs this table, so it cannot be a parameter.</summary>
    private readonly Lazy<IClusterMembershipService> _membership = new(services.GetRequiredService<IClusterMembershipService>);

    private readonly string _clusterId = cluster.Value.ClusterId;
    private readonly DbDataSource _database = database.Value.DataSource!;
    private volatile LastRead? _last;

    public new async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        // Before the read, so that a change during the read does not look lost.
        var (known, last) = (_membership.Value.CurrentSnapshot, _last);
        var table = await base.ReadAllAsync(cancellationToken);

        // The wall clock, because it also counts the time for which the machine has slept.
        var now = TimeProvider.System.GetUtcNow();
        if (last is not null && FindLost(table, known, last.Table, now - last.At < options.Value.DefunctSiloMinimumRetention) is { } lost)
        {
            await Write(known.Version, lost, cancellationToken);
            LogRepaired(log, table.Version.Version, known.Version.Value, lost.Count);
            table = await base.ReadAllAsync(cancellationToken);
        }

        _last = new(table, now);
        return table;
    }

    /// <summary>Returns the rows to write back, with a higher version; null if the table is a successor of what the silo knows.</summary>
    /// <param name="table">The table.</param>
    /// <param name="known">What the silo knows, also from the gossip of other silos.</param>
    /// <param name="last">The table that the silo has last read, which has the further columns.</param>
    /// <param name="isRecent">Whether that read is so recent that Orleans cannot have cleaned away a silo that has died since.</param>
    internal static List<MembershipEntry>? FindLost(
        MembershipTableData table, ClusterMembershipSnapshot known, MembershipTableData last, bool isRecent)
    {
        // Silos that join after the failover raise the version, so a higher one does not prove that nothing is lost.
        var isHigher = table.Version.Version > known.Version.Value;
        List<MembershipEntry> lost = [.. known.Members.Values.Select(silo => RowOf(silo, last)).Where(IsLost)];
        var isOther = table.Members.Any(row => row.Item1.Status != known.Members.GetValueOrDefault(row.Item1.SiloAddress)?.Status
            && (row.Item1.Status != SiloStatus.Dead || known.Members.ContainsKey(row.Item1.SiloAddress)));
        return lost.Count > 0 || table.Version.Version < known.Version.Value || (!isHigher && isOther) ? lost : null;

        bool IsLost(MembershipEntry own) => table.TryGet(own.SiloAddress)?.Item1 is { } stored
            ? stored.Status < own.Status || stored.ProxyPort < own.ProxyPort
            : own.Status != SiloStatus.Dead && (isRecent || !isHigher);
    }

    /// <summary>Gossip does not tell the port for clients. The silo of that row then adds it.</summary>
    private static MembershipEntry RowOf(ClusterMember silo, MembershipTableData last)
    {
        var read = last.TryGet(silo.SiloAddress)?.Item1;
        return new()
        {
            SiloAddress = silo.SiloAddress,
            SiloName = silo.Name,
            Status = silo.Status,
            HostName = read?.HostName ?? "",
            ProxyPort = read?.ProxyPort ?? 0,
            StartTime = read?.StartTime ?? TimeProvider.System.GetUtcNow().UtcDateTime,
        };
    }

    private async Task Write(MembershipVersion known, List<MembershipEntry> rows, CancellationToken cancellation)
    {
        await using var command = _database.CreateCommand(WriteBack);
        object[] values =
        [
            _clusterId, known.Value, Column(row => row.SiloAddress.Endpoint.Address.ToString()),
            Column(row => row.SiloAddress.Endpoint.Port), Column(row => row.SiloAddress.Generation), Column(row => row.SiloName),
            Column(row => row.HostName), Column(row => (int)row.Status), Column(row => row.ProxyPort),
            Column(row => DateTime.SpecifyKind(row.StartTime, DateTimeKind.Utc)),
        ];
        foreach (var value in values) command.Parameters.Add(new NpgsqlParameter { Value = value });
        await command.ExecuteNonQueryAsync(cancellation);

        T[] Column<T>(Func<MembershipEntry, T> select) => [.. rows.Select(select)];
    }

    [LoggerMessage(1077, LogLevel.Warning,
        "The database has lost changes of the silos, as after a failover: it had version {Stored}, and this silo knew version {Known}. "
        + "This silo has raised the version, and has written {Rows} rows again")]
    private static partial void LogRepaired(ILogger log, int stored, long known, int rows);

    private sealed record LastRead(MembershipTableData Table, DateTimeOffset At);
}
