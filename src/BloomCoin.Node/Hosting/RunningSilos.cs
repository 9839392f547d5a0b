using System.Data.Common;
using System.Net;
using System.Net.NetworkInformation;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Hosting;

/// <summary>Compares a starting silo with those that run on its PostgreSQL database, before it writes to the membership table.</summary>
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

    /// <summary>Returns the number of other silos that are listed as alive.</summary>
    /// <exception cref="StartupException">A running silo and this one cannot belong together.</exception>
    public static async Task<int> Check(DbDataSource database, ClusterOptions cluster, TimeProvider time)
    {
        var (own, start) = (new IPEndPoint(SiloMembership.AddressOf(cluster), cluster.SiloPort), time.GetTimestamp());
        var listed = await Read(database);
        var suspects = listed.Select(silo => (Silo: silo, Conflict: FindConflict(cluster.Id, own, silo)))
            .Where(suspect => suspect.Conflict is not null).ToList();
        while (suspects.Exists(suspect => MayRun(suspect.Silo)) && time.GetElapsedTime(start) < Silence)
        {
            await Task.Delay(Period, time);
            listed = await Read(database);
            suspects.RemoveAll(suspect => !listed.Exists(suspect.Silo.IsSame));
            foreach (var (silo, conflict) in suspects)
            {
                if (listed.Find(silo.IsSame)!.Alive > silo.Alive) throw new StartupException(conflict!);
            }
        }

        return listed.Count(silo => !silo.Address.Endpoint.Equals(own) && MayRun(silo));

        // This machine's own clock needs no margin, so that a restart after a crash is hardly delayed.
        bool MayRun(Listed silo) => time.GetUtcNow() - silo.Alive < (silo.Host == Dns.GetHostName() ? Silence : ClockMargin);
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
