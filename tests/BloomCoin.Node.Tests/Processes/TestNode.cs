using System.Net;
using System.Net.Sockets;

namespace BloomCoin.Node.Tests.Processes;

/// <summary>A node with its own store and ports: <see cref="HostedNode"/> or <see cref="NodeProcess"/>.</summary>
internal abstract class TestNode(NodePorts ports) : IAsyncDisposable
{
    /// <summary>How often to choose other ports when another process takes one of them before the node does.</summary>
    protected const int PortAttempts = 4;

    protected static readonly HttpClient Http = new() { Timeout = Eventually.Limit };

    public NodePorts Ports { get; } = ports;

    /// <summary>Returns the answer of /health/live or /health/ready; null if there is none.</summary>
    /// <remarks>HttpClient throws a SocketException if the connection is reset right after it was opened.</remarks>
    public async Task<HttpStatusCode?> Health(string check)
    {
        try
        {
            using var answer = await Http.GetAsync(new Uri($"http://{Ports.Address}:{Ports.Http}/health/{check}"));
            return answer.StatusCode;
        }
        catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException or SocketException)
        {
            return null;
        }
    }

    public abstract ValueTask DisposeAsync();

    /// <summary>Returns whether a line says that another process has one of the node's ports.</summary>
    protected static bool IsPortTaken(string line) => line.Contains("the port is in use", StringComparison.Ordinal);
}
