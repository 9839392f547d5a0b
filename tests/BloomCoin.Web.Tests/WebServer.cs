using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>The HTTP server of a node that fails all calls except those for its peers and is too busy for transactions, and requests to it.</summary>
internal sealed class WebServer : IDisposable
{
    private readonly NodeServer _server;

    private WebServer(NodeServer server) => (_server, Address) = (server, new Uri(server.Address));

    public Uri Address { get; }

    public FakeTimeProvider Time => (FakeTimeProvider)_server.Services.GetRequiredService<TimeProvider>();

    /// <summary>The log messages of level Warning and above.</summary>
    public IEnumerable<string> Log => _server.Log;

    public static async Task<WebServer> Start(string? token = null, string[]? trustedProxies = null, int requestsPerSecond = 1000, ChainParameters? network = null)
    {
        var node = SilentNode.Make();
        node.Peers = new OnePeer();
        node.Transactions = new FullMempool();
        return new WebServer(await NodeServer.Start(node.Client, token, trustedProxies, requestsPerSecond, network: network));
    }

    /// <summary>Sends a request over a new connection.</summary>
    /// <param name="path">The path.</param>
    /// <param name="from">The local address of the connection.</param>
    /// <param name="headers">The headers.</param>
    public async Task<HttpResponseMessage> Get(string path, string from = "127.0.0.1", params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(Address, path));
        foreach (var (name, value) in headers) request.Headers.Add(name, value);
        return await Send(request, from);
    }

    public async Task<HttpResponseMessage> Get(string path, Version version, HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, new Uri(Address, path)) { Version = version };
        return await Send(request, "127.0.0.1");
    }

    public async Task<HttpResponseMessage> Post(string path, string? contentType, string body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(Address, path)) { Content = new ByteArrayContent(System.Text.Encoding.UTF8.GetBytes(body)) };
        request.Headers.ExpectContinue = true;   // otherwise a server that refuses a long body would close the connection while it arrives
        if (contentType is not null) request.Content.Headers.TryAddWithoutValidation("Content-Type", contentType);
        return await Send(request, "127.0.0.1");
    }

    public void Dispose() => _server.Dispose();

    private static async Task<HttpResponseMessage> Send(HttpRequestMessage request, string from)
    {
        using var http = new HttpClient(new SocketsHttpHandler
        {
            Expect100ContinueTimeout = Eventually.Limit,   // a body that is sent without the server's consent can meet a closed connection
            ConnectCallback = async (context, cancellation) =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
                await socket.ConnectAsync(context.DnsEndPoint, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        });
        return await http.SendAsync(request, TestContext.Current.CancellationToken);
    }

    private sealed class FullMempool : ITransactionsClient
    {
        public Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation = default) => throw new LimitExceededException("5000 transactions wait");
    }

    internal sealed class OnePeer : IPeersClient
    {
        public Task<PeerList> List(PeerOrder order, bool descending, int count, CancellationToken cancellation = default) => Task.FromResult(new PeerList(
            [new PeerView("203.0.113.5:8333", false, "/test/", 1, 1, 0, null, null, 0, 0, TimeSpan.Zero, "gateway-1", 1)], 1, 0));

        public Task<PeerList> ListPage(PeerOrder order, bool descending, int offset, int count, CancellationToken cancellation = default) =>
            List(order, descending, count, cancellation);

        public Task<PeerState?> GetState(IPEndPoint peer, CancellationToken cancellation = default) => Task.FromResult(
            peer.ToString() == "203.0.113.5:8333" ? new PeerState(null, "/test/", -1, 0, 0, null, null, new long[10], DateTimeOffset.UnixEpoch) : null);

        public Task<string> Connect(string host, int port, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<int> Disconnect(string address, CancellationToken cancellation = default) => throw new NotSupportedException();
    }
}
