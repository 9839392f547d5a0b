using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Tls;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Tls;

/// <summary>Which clients and silos a cluster with TLS accepts.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class TlsClusterTests(TlsCluster cluster) : IClassFixture<TlsCluster>
{
    [Fact]   // docs/security.md
    public async Task An_application_connects_with_a_certificate_of_the_cluster()
    {
        await using var client = await cluster.Connect(cluster.Authority.Issue("app", usage: TestAuthority.ClientAuthentication));
        Assert.Equal(0, (await client.Node.Chain.GetTip()).Height);
    }

    [Fact]
    public async Task A_client_without_TLS_is_rejected_with_an_explanation() => await Refused(
        files: null, "the node accepted the connection and closed it: it may use TLS (Bloom:Client:Tls:Certificate is not set) or may have another Bloom:Cluster:Id");

    [Fact]
    public async Task A_client_rejects_a_cluster_of_another_CA() => await Refused(
        cluster.OtherAuthority.Issue("app"), "its certificate (CN=gateway) has expired or was not issued by a CA in Bloom:Client:Tls:Authority");

    [Fact]
    public async Task A_client_with_a_certificate_of_another_CA_is_rejected_with_an_explanation()
    {
        var files = cluster.OtherAuthority.Issue("app");
        files.Authority = cluster.Authority.File;
        await Refused(
            files, "the node accepted the connection and closed it: it may not use TLS, may not trust the CA of Bloom:Client:Tls:Certificate, or may have another Bloom:Cluster:Id");
    }

    [Fact]   // these clients accept every certificate, so only the silo checks
    public async Task The_silo_port_rejects_connections_without_a_valid_certificate()
    {
        var authority = cluster.Authority;
        Assert.True(await IsClosedTo(null));
        Assert.True(await IsClosedTo(authority.Issue("old", from: -5, until: -1)));
        Assert.True(await IsClosedTo(authority.Issue("early", from: 1)));
        Assert.True(await IsClosedTo(authority.Issue("server", usage: TestAuthority.ServerAuthentication)));
        Assert.True(await IsClosedTo(authority.Issue("shop", usage: TestAuthority.ClientAuthentication)));
        Assert.True(await IsClosedTo(cluster.OtherAuthority.Issue("stranger", isThroughIntermediate: true)));
        await cluster.GoesOn();
    }

    [Fact]   // an entry in the database does not make a silo a member; another test covers silos without TLS
    public async Task A_silo_of_another_CA_cannot_join_or_disturb_the_cluster()
    {
        using var store = NodeStore.PostgreSql(cluster.Database);
        var settings = TlsCluster.Silo(store, cluster.OtherAuthority.Issue("stranger"));
        await using var stranger = await NodeProcess.LaunchUntil(settings, "Failed to get ping responses");
        Assert.NotEqual(HttpStatusCode.OK, await stranger.Health("ready"));
        Assert.Equal(2, await stranger.Process.Exit());
        Assert.Contains("Bloom:Cluster:Tls", stranger.Process.Errors.First(), StringComparison.Ordinal);
        await cluster.GoesOn();
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task Plain_text_on_a_port_gets_no_answer(bool isSiloPort)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, isSiloPort ? cluster.Compute.Ports.Silo : cluster.Compute.Ports.Client);
        await socket.SendAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        using var deadline = new CancellationTokenSource(Eventually.Limit, TimeProvider.System);
        try
        {
            Assert.Equal(0, await socket.ReceiveAsync(new byte[256], deadline.Token));
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The silo reset the connection.
        }
    }

    private async Task<bool> IsClosedTo(TlsFiles? files)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, cluster.Compute.Ports.Silo);
        await using var stream = new SslStream(new NetworkStream(socket), leaveInnerStreamOpen: false, (_, shown, _, _) => shown is not null);
        using var certificate = files is null ? null : X509Certificate2.CreateFromPemFile(files.Certificate!, files.Key);
        using var deadline = new CancellationTokenSource(Eventually.Limit, TimeProvider.System);
        try
        {
            var context = certificate is null ? null : SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true);
            await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "silo", ClientCertificateContext = context }, deadline.Token);
            return await stream.ReadAsync(new byte[256], deadline.Token) == 0;
        }
        catch (Exception exception) when (exception is IOException or AuthenticationException)
        {
            return true;
        }
    }

    private async Task Refused(TlsFiles? files, string hint)
    {
        var exception = await Assert.ThrowsAsync<NodeUnreachableException>(() => cluster.Connect(files));
        const string PortFirst = "is that its Bloom:Cluster:ClientPort, and not its port for HTTP or peers? If so, ";
        if (hint.StartsWith("the node accepted", StringComparison.Ordinal)) hint = PortFirst + hint;
        Assert.Equal($"no node answered at {cluster.Gateway.Ports.ClientAddress} within 2 s; {hint}", exception.Message);
        await cluster.GoesOn();
    }
}
