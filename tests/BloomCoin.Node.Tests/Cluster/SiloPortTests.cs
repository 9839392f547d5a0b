using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Abstractions;
using BloomCoin.Abstractions.Gateways;
using BloomCoin.Grains.Access;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using Orleans.Configuration;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>Whom a silo without TLS files accepts as a silo. A silo speaks first, so its greeting shows that it has accepted.</summary>
[Trait("Needs", "Time")]
public sealed class SiloPortTests(PostgreSqlServer server) : IDisposable
{
    private const string Id = "bloomcoin";
    private const int Joining = 2, Dead = 6;

    private readonly NodeLines _lines = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2 _certificate = SiloTls.CreateCertificate();

    private ServiceProvider? _logging;

    /// <summary>The address of the listener.</summary>
    private SiloAddress Other => field ??= Listen();

    [Fact]
    public async Task A_single_node_neither_accepts_nor_dials_a_silo()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await Start(store);

        Assert.False(await Greets(node, handshake: null));
        await AssertDialsNoStranger(node);
    }

    [Fact]
    public async Task A_client_gets_sockets_with_limited_buffers_and_its_answers_make_room_for_further_calls()
    {
        using var store = NodeStore.Sqlite();
        IConnectionSocketFeature? ofKestrel = null;
        await using var node = await HostedNode.Start(new NodeSettings(store)
        {
            Services = services => services.Configure<SiloConnectionOptions>(ports => ports.ConfigureGatewayInboundConnection(
                port => port.Use(next => connection =>
                {
                    ofKestrel = connection.Features.Get<IConnectionSocketFeature>();
                    return next(connection);
                }))),
        });
        await using var client = await ConnectedClient.To(node.Ports.ClientAddress);
        var chain = client.Grains.GetGrain<IChainGrain>(0);

        // If answers freed no room, the last calls would time out before the first ones expire.
        await Parallel.ForAsync(
            0, (OpenCalls.MaxBytesOfConnection / OpenCalls.LeastBytes) + 1000, new ParallelOptions { MaxDegreeOfParallelism = 500 },
            async (_, _) => await chain.GetTip());

        Assert.NotNull(ofKestrel);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_silo_dials_only_members_and_greets_only_those_that_prove_a_listed_certificate()
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        await using var node = await Start(store);
        await AssertDialsNoStranger(node);

        await ListOther(store.Database!, Joining);
        Assert.False(await IsGreetedWhenDialled());
        await using var source = NpgsqlDataSource.Create(store.Database!);
        await Members(source).Add(Other, _certificate, default);
        await Eventually.True("the member is greeted", IsGreetedWhenDialled);

        async Task<bool> IsGreetedWhenDialled()
        {
            // Orleans pauses after a failed dial.
            await Eventually.True("the silo dials", () =>
            {
                CallOther(GrainsOf(node)).Ignore();
                return _listener.Pending();
            });
            using var socket = await _listener.AcceptSocketAsync();
            return await IsGreeted(socket, (tls, end) => tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificate = _certificate }, end));
        }
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_silo_accepts_only_the_key_of_a_living_member_and_the_database_has_no_key()
    {
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        await using var node = await Start(store);
        var bytes = (byte[])(await Sql.Run(database, "SELECT Certificate FROM OrleansMembershipCertificate"))!;
        using var stored = X509CertificateLoader.LoadCertificate(bytes);
        Assert.Equal(bytes, stored.RawData);   // nothing but the certificate
        Assert.Throws<CryptographicException>(() => X509CertificateLoader.LoadPkcs12(bytes, password: null));

        Assert.False(await Greets(node, Showing(_certificate)));   // it has the same name and dates
        Assert.False(await Greets(node, Showing(null)));
        Assert.False(await Greets(node, handshake: null));
        await _lines.Await("Authentication failed (");
        Assert.DoesNotContain(_lines.Traces, trace => trace.Contains("SslStream", StringComparison.Ordinal));

        await using var source = NpgsqlDataSource.Create(database);
        await Members(source, "another cluster").Add(Other, _certificate, default);
        Assert.False(await Greets(node, Showing(_certificate)));
        await Members(source).Add(Other, _certificate, default);
        Assert.True(await Greets(node, Showing(_certificate)));
        await ListOther(database, Dead);
        await Eventually.True("the dead silo is refused", async () => !await Greets(node, Showing(_certificate)));

        Func<SslStream, CancellationToken, Task> Showing(X509Certificate2? certificate) => (tls, end) => tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "silo",
                ClientCertificateContext =
                    certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
                RemoteCertificateValidationCallback = (_, shown, _, _) => stored.Equals(shown),
            },
            end);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Certificates_of_silos_that_never_joined_expire_and_the_last_list_outlasts_a_failing_database()
    {
        var database = await server.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        await using var source = NpgsqlDataSource.Create(database);
        var members = Members(source);
        using var abandoned = SiloTls.CreateCertificate();
        await members.Add(SiloAddress.New(IPAddress.Loopback, 1, 1), abandoned, default);
        await members.Add(Other, _certificate, default);
        await Sql.Run(database, $"INSERT INTO OrleansMembershipVersionTable (DeploymentId) VALUES ('{Id}')");
        await ListOther(database, Joining);
        await Sql.Run(database, "UPDATE OrleansMembershipCertificate SET StoredOn = now() - interval '1 hour'");

        Assert.False(await members.HasCertificate(abandoned));
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => members.HasCertificate(_certificate))), Assert.True);
        await members.Add(Other, _certificate, default);
        Assert.Equal(1L, await Sql.Run(database, "SELECT count(*) FROM OrleansMembershipCertificate"));

        await Sql.Run(database, "DROP TABLE OrleansMembershipCertificate");
        Assert.True(await members.HasCertificate(_certificate) && await members.HasAddress(Other.Endpoint));
        Assert.False(await members.HasCertificate(abandoned));
        await _lines.Await("[1075] The list of silos cannot be read from the database");
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Silos_that_start_together_may_delete_the_same_certificate_whatever_the_default_isolation_is()
    {
        var database = await server.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        var strict = new NpgsqlConnectionStringBuilder(database) { Options = @"-c default_transaction_isolation=repeatable\ read" };
        await using var source = NpgsqlDataSource.Create(strict);
        await Members(source).Add(Other, _certificate, default);
        await Sql.Run(database, "UPDATE OrleansMembershipCertificate SET StoredOn = now() - interval '1 hour'");

        await using var rival = await source.OpenConnectionAsync();
        await using var transaction = await rival.BeginTransactionAsync();
        await using var delete = new NpgsqlCommand("DELETE FROM OrleansMembershipCertificate", rival);
        await delete.ExecuteNonQueryAsync();
        var adding = Members(source).Add(Other, _certificate, default);
        await Eventually.True("the silo waits for the row", async () =>
            await Sql.Run(database, "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'") is 1);
        await transaction.CommitAsync();
        await adding;

        Assert.True(await Members(source).HasCertificate(_certificate));
    }

    public void Dispose()
    {
        _logging?.Dispose();
        _listener.Dispose();
        _certificate.Dispose();
        _lines.Dispose();
    }

    private static async Task<bool> Greets(TestNode node, Func<SslStream, CancellationToken, Task>? handshake)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, node.Ports.Silo);
            if (handshake is null) await socket.SendAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray());
        }
        catch (SocketException reset) when (reset.SocketErrorCode is SocketError.ConnectionReset or SocketError.Shutdown)
        {
            return false;   // the node has closed the connection before the client noticed that it was open
        }

        return await IsGreeted(socket, handshake);
    }

    private static async Task<bool> IsGreeted(Socket socket, Func<SslStream, CancellationToken, Task>? handshake)
    {
        using var deadline = new CancellationTokenSource(Eventually.Limit, TimeProvider.System);
        try
        {
            await using var plain = new NetworkStream(socket);
            await using var tls = new SslStream(plain);
            if (handshake is not null) await handshake(tls, deadline.Token);
            return await (handshake is null ? plain : (Stream)tls).ReadAsync(new byte[256], deadline.Token) > 0;
        }
        catch (Exception exception) when (exception is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private static IGrainFactory GrainsOf(HostedNode node) => node.Services.GetRequiredService<IGrainFactory>();

    private ClusterMembers Members(NpgsqlDataSource source, string cluster = Id)
    {
        var services = new ServiceCollection().AddLogging();
        _lines.AddTo(services);
        _logging ??= services.BuildServiceProvider();
        return new ClusterMembers(source, cluster, TimeProvider.System, _logging.GetRequiredService<ILogger<ClusterMembers>>());
    }

    private Task<HostedNode> Start(NodeStore store) => HostedNode.Start(new NodeSettings(store) { Services = _lines.AddTo });

    private SiloAddress Listen()
    {
        _listener.Start();
        return SiloAddress.New((IPEndPoint)_listener.LocalEndpoint, int.MaxValue);   // Orleans takes an older generation for dead
    }

    private Task<object?> ListOther(string database, int status) => Sql.Run(database, $"""
        INSERT INTO OrleansMembershipTable
        VALUES ('{Id}', '127.0.0.1', {Other.Endpoint.Port}, {Other.Generation}, 'other', 'here', {status}, 0, NULL, now(), now())
        """);

    /// <summary>Calls a service of the silo at the listener.</summary>
    private async Task CallOther(IGrainFactory grains)
    {
        var service = SystemTargetGrainId.Create(SystemTargetGrainId.CreateGrainType("any"), Other);
        await grains.GetGrain<IGatewayService>(service.GrainId).RequestHeaders(Guid.Empty, 0, 1);
    }

    private async Task AssertDialsNoStranger(HostedNode node)
    {
        // A client's call ends its connection before Orleans sees the address, which Orleans would remember for good.
        await using (var client = await ConnectedClient.To(node.Ports.ClientAddress))
        {
            CallOther(client.Grains).Ignore();
            await Eventually.True("the client is refused", () =>
                _lines.Traces.Any(trace => trace.Contains("the client has called a service of a silo", StringComparison.Ordinal)));
        }

        var refusal = await Assert.ThrowsAnyAsync<OrleansException>(() => CallOther(GrainsOf(node)));

        Assert.False(_listener.Pending());
        Assert.True($"{refusal}".Contains($"{Other.Endpoint} is no silo of this cluster", StringComparison.Ordinal), $"{refusal}");
        Assert.DoesNotContain(_lines.Traces, trace => trace.Contains("is no silo", StringComparison.Ordinal));
    }
}
