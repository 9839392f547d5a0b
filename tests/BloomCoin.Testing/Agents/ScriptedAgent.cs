using System.Net.Sockets;

namespace BloomCoin.Testing.Agents;

/// <summary>A socket that answers the requests to an agent with any bytes. Like OpenSSH's agent, it serves one request at a time.</summary>
public sealed class ScriptedAgent : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-agent-");
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly Task _serving;
    private volatile bool _isDisposed;

    /// <param name="answer">Gets a request without its length, and returns all bytes that are sent before the connection closes.</param>
    public ScriptedAgent(Func<byte[], byte[]> answer)
    {
        _listener.Bind(new UnixDomainSocketEndPoint(Socket));
        _listener.Listen();
        _serving = Task.Factory.StartNew(
            () => Serve(answer), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public string Socket => Path.Combine(_folder.FullName, "agent.sock");

    public void Dispose()
    {
        _isDisposed = true;
        _listener.Dispose();
        _serving.GetAwaiter().GetResult();
        _folder.Delete(recursive: true);
    }

    private void Serve(Func<byte[], byte[]> answer)
    {
        while (!_isDisposed)
        {
            try
            {
                using var connection = _listener.Accept();
                connection.Send(answer(AgentWire.Receive(connection)));
            }
            catch (Exception failure) when (failure is SocketException or IOException or ObjectDisposedException)
            {
                // The client has given up, or the listener is closed.
            }
        }
    }
}
