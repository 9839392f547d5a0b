using System.Data.Common;
using System.Net;
using System.Net.NetworkInformation;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Hosting;

/// <summary>Compares a starting silo with those that run on its PostgreSQL database.</summary>
/// <remarks>
/// The table also lists silos that were killed. A silo counts as running only if it renews its sign of life while this one watches.
/// </remarks>
internal static class RunningSilos
{
    private const string AddressKey = $"{ClusterOptions.Section}:{nameof(ClusterOptions.AdvertisedAddress)}";

    /// <summary>Two signs of life, and the interval at which to look for them.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(4), Period = TimeSpan.FromMilliseconds(200);

    /// <summary>By how much the clock of another machine may differ.</summary>
    private static readonly TimeSpan ClockMargin = TimeSpan.FromSeconds(70);

    /// <summary>How long a running silo may write nothing. After failed writes, Orleans pauses for up to two minutes.</summary>
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(130);

    /// <summary>Returns the number of other silos that are listed as alive.</summary>
    /// <exception cref="StartupException">A running silo and this one cannot belong together.</exception>
    public static async Task<int> Check(DbDataSource database, ClusterOptions cluster, TimeProvider time)
    {
        var (own, start) = (new IPEndPoint(SiloMembership.AddressOf(cluster), cluster.SiloPort), time.GetTimestamp());
        var listed = await Read(database);
        var suspects = listed.Select(silo => (Silo: silo, Conflict: FindConflict(cluster.Id, own, silo)))
            .Where(suspect => suspect.Conflict is not null).ToList();
        while (suspects.Exists(suspect => MayRun(suspect.Silo, time)) && time.GetElapsedTime(start) < Silence)
        {
            await Task.Delay(Period, time);
            listed = await Read(database);
            suspects.RemoveAll(suspect => !listed.Exists(suspect.Silo.IsSame));
            foreach (var (silo, conflict) in suspects)
            {
                if (listed.Find(silo.IsSame)!.Alive > silo.Alive) throw new StartupException(conflict!);
            }
        }

        return listed.Count(silo => !silo.Address.Endpoint.Equals(own) && MayRun(silo, time));
    }

    /// <summary>
    /// Keeps a silo on a copy of the database from joining the silos of the original, which the copy lists too. Those silos answer, but
    /// write their signs of life elsewhere. Declares the listed silos dead if none of them writes or answers.
    /// </summary>
    /// <exception cref="StartupException">A listed silo runs, and no silo writes to this database.</exception>
    public static async Task RequireSameDatabase(DbDataSource database, ClusterOptions cluster, Action<string> report, TimeProvider time)
    {
        var (own, start) = (new IPEndPoint(SiloMembership.AddressOf(cluster), cluster.SiloPort), time.GetTimestamp());
        var listed = (await Read(database)).ToHashSet();
        var others = listed.Where(silo => silo.Cluster == cluster.Id && !silo.Address.Endpoint.Equals(own)).ToList();

        // Watching comes first, because a silo logs a connection that says nothing.
        if (others.Exists(silo => MayRun(silo, time)) && await IsWrittenWithin(Silence)) return;
        var suspect = await FindAnswering();

        // Orleans would wait 70 s for these silos. That does not matter for a silo of this machine, which returns at its address.
        var wouldDelay = others.Exists(silo => silo.Host != Dns.GetHostName() && MayRun(silo, time));
        if ((wouldDelay || suspect is not null) && await IsWrittenWithin(2 * Silence)) return;

        // One missed answer is no proof of death.
        suspect ??= await FindAnswering();
        if (suspect is null)
        {
            if (!wouldDelay || await IsWrittenWithin(TimeSpan.Zero)) return;
            foreach (var silo in await DeclareDead(database, cluster, others))
                report($"declared the silo at {silo.Address.Endpoint} dead: it does not answer, and last wrote at {silo.Alive:u}");
            return;
        }

        report($"waiting up to {LongestSilence.TotalSeconds:0} s for the silo at {suspect} to write to this database");
        if (await IsWrittenWithin(LongestSilence) || (await FindAnswering() ?? await FindAnswering()) is not { } running) return;
        throw new StartupException($"the database lists a silo at {running}, which runs but does not write to this database. If the "
            + "database is a copy, keep this silo away from the original's silos and peers, and run DELETE FROM OrleansMembershipTable "
            + "in the copy. Otherwise stop that silo, or give both the same Bloom:Storage:ConnectionString");

        Task<IPEndPoint?> FindAnswering() => SiloProbe.FindAnswering(others.Select(silo => silo.Address.Endpoint), cluster.Id);

        async Task<bool> IsWrittenWithin(TimeSpan limit)
        {
            while (listed.SetEquals(await Read(database)))
            {
                if (time.GetElapsedTime(start) >= limit) return false;
                await Task.Delay(Period, time);
            }

            return true;
        }
    }

    /// <summary>This machine's own clock needs no margin, so that a restart after a crash is hardly delayed.</summary>
    private static bool MayRun(Listed silo, TimeProvider time) =>
        time.GetUtcNow() - silo.Alive < (silo.Host == Dns.GetHostName() ? Silence : ClockMargin);

    /// <summary>Does what the other silos would have done, if one were left. A silo that has written meanwhile stays alive.</summary>
    /// <remarks>A mistake costs a restart and no data: a silo that reads that it is dead ends, and the store fences it.</remarks>
    /// <returns>The silos that it has declared dead.</returns>
    private static async Task<List<Listed>> DeclareDead(DbDataSource database, ClusterOptions cluster, List<Listed> silos)
    {
        await using var connection = await database.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();

        // Like Orleans, lock the version first. Silos read the table again only when the version has risen.
        await Run("UPDATE OrleansMembershipVersionTable SET Version = Version + 1, Timestamp = now() WHERE DeploymentId = $1", cluster.Id);
        var declared = new List<Listed>();
        foreach (var silo in silos)
        {
            var (_, address, _, alive) = silo;
            var rows = await Run(
                "UPDATE OrleansMembershipTable SET Status = 6 "
                + "WHERE DeploymentId = $1 AND Address = $2 AND Port = $3 AND Generation = $4 AND IAmAliveTime = $5",
                cluster.Id, address.Endpoint.Address.ToString(), address.Endpoint.Port, address.Generation, alive);
            if (rows > 0) declared.Add(silo);
        }

        await transaction.CommitAsync();
        return declared;

        async Task<int> Run(string sql, params object[] values)
        {
            await using var command = connection.CreateCommand();
            command.CommandText = sql;
            foreach (var value in values)
            {
                var parameter = command.CreateParameter();
                parameter.Value = value;
                command.Parameters.Add(parameter);
            }

            return await command.ExecuteNonQueryAsync();
        }
    }

    private static string? FindConflict(string id, IPEndPoint own, Listed silo)
    {
        var other = silo.Address.Endpoint;
        var runs = $"a silo on {silo.Host} runs on this database";
        if (silo.Cluster != id)
        {
            return $"{ClusterOptions.Section}:{nameof(ClusterOptions.Id)} = \"{id}\", but {runs} with \"{silo.Cluster}\", "
                + "and both would write the chain: use the same id, or stop that cluster first";
        }

        // This silo has found its port free, so a silo with the same address and port is on another machine.
        var isTaken = other.Equals(own);
        if ((IPAddress.IsLoopback(own.Address) || IPAddress.IsLoopback(other.Address)) && (isTaken || !IsOnThisMachine(other)))
        {
            return $"{AddressKey} must be set on every silo of a cluster of several machines, to the address of its machine: "
                + $"{runs} as {other}, and this one would be {own}";
        }

        return isTaken ? $"{AddressKey} = \"{own.Address}\", but {runs} as {other} already: give each machine its own address" : null;
    }

    private static bool IsOnThisMachine(IPEndPoint silo)
    {
        try
        {
            var machine = IPGlobalProperties.GetIPGlobalProperties();
            return IPAddress.IsLoopback(silo.Address)
                ? machine.GetActiveTcpListeners().Any(listener => listener.Port == silo.Port)
                : machine.GetUnicastAddresses().Any(own => own.Address.Equals(silo.Address));
        }
        catch (NetworkInformationException)
        {
            return true;   // a sandbox hides the answer; if the silo is elsewhere, joining it fails and names the same setting
        }
    }

    private static async Task<List<Listed>> Read(DbDataSource database)
    {
        await using var query = database.CreateCommand(
            "SELECT DeploymentId, Address, Port, Generation, HostName, IAmAliveTime FROM OrleansMembershipTable WHERE Status = 3");
        await using var rows = await query.ExecuteReaderAsync();
        var silos = new List<Listed>();
        while (await rows.ReadAsync())
        {
            var address = SiloAddress.New(IPAddress.Parse(rows.GetString(1)), rows.GetInt32(2), rows.GetInt32(3));
            silos.Add(new Listed(rows.GetString(0), address, rows.GetString(4), new DateTimeOffset(rows.GetDateTime(5))));
        }

        return silos;
    }

    /// <summary>A silo that the table lists as active, with its last sign of life by its own clock.</summary>
    private sealed record Listed(string Cluster, SiloAddress Address, string Host, DateTimeOffset Alive)
    {
        public bool IsSame(Listed other) => other.Cluster == Cluster && other.Address.Equals(Address);
    }
}
