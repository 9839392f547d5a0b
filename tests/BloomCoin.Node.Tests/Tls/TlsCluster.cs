using System.Net;
using BloomCoin.Client.Tls;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Tls;

/// <summary>A compute silo and a gateway with TLS on one database. The gateway is ready when it has reached the compute silo.</summary>
public sealed class TlsCluster(PostgreSqlServer server) : IAsyncLifetime
{
    private SiloCluster? _silos;

    internal TestAuthority Authority { get; } = new("cluster CA");

    internal TestAuthority OtherAuthority { get; } = new("another CA");

    internal NodeProcess Compute => _silos!["compute-1"].Node;

    internal NodeProcess Gateway => _silos!["gateway-1"].Node;

    internal string Database => _silos!.Database;

    public async ValueTask InitializeAsync()
    {
        var database = await server.CreateDatabase();
        _silos = await SiloCluster.Start(database,
        [
            // One certificate has an intermediate CA, which its owner must send.
            new("compute-1", database, store => Silo(store, Authority.Issue("compute", isThroughIntermediate: true))),
            new("gateway-1", database, store => Silo(store, Authority.Issue("gateway"))),
        ]);
    }

    /// <summary>Returns the settings of a silo with TLS.</summary>
    internal static NodeSettings Silo(NodeStore store, TlsFiles files) =>
        new(store) { More = [.. Keys("Bloom:Cluster:Tls", files).Select(entry => $"--{entry.Key}={entry.Value}")] };

    /// <summary>Connects a client application, with a time limit of two seconds, because the first attempt may be slow on a busy machine.</summary>
    internal Task<ConnectedClient> Connect(TlsFiles? files) => ConnectedClient.With(
        [("Bloom:Client:Gateways:0", Gateway.Ports.ClientAddress), ("Bloom:Client:ConnectTimeout", "00:00:02"), .. Keys("Bloom:Client:Tls", files)]);

    /// <summary>Checks that both silos are ready, for which both must reach the chain grain in the compute silo.</summary>
    internal async Task GoesOn()
    {
        foreach (var silo in new[] { Compute, Gateway })
        {
            await Eventually.True("the silo is ready", async () => silo.Process.HasExited || await silo.Health("ready") == HttpStatusCode.OK);
            Assert.False(silo.Process.HasExited, silo.Process.Everything);
        }
    }

    internal static IEnumerable<(string Key, string Value)> Keys(string section, TlsFiles? files) => files is null ? [] :
    [
        ($"{section}:Certificate", files.Certificate!),
        ($"{section}:Key", files.Key!),
        ($"{section}:Authority", files.Authority!),
    ];

    public async ValueTask DisposeAsync()
    {
        if (_silos is not null) await _silos.DisposeAsync();
        Authority.Dispose();
        OtherAuthority.Dispose();
    }
}
