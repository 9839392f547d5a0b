using System.Runtime.InteropServices;
using BloomCoin.Chain;

namespace BloomCoin.Gateway.Connections;

/// <summary>Decides whether this gateway offers TLS to peers, and owns its certificate.</summary>
/// <remarks>
/// Linux always does. On Windows, TLS 1.3 depends on the version, on policies and on the user's key store, so a handshake decides.
/// </remarks>
/// <param name="system">The operating system. A test can name another one than its own.</param>
public sealed class TlsSupport(OSPlatform system) : IDisposable
{
    /// <summary>Created with the first use, so that a node without a key and without encrypted peers does not load TLS.</summary>
    private readonly Lazy<PeerTls> _tls = new(() => new PeerTls(usesKeyStore: system == OSPlatform.Windows));

    public TlsSupport()
        : this(OperatingSystem.IsLinux() ? OSPlatform.Linux : OperatingSystem.IsWindows() ? OSPlatform.Windows : OSPlatform.OSX)
    {
    }

    /// <summary>Why the gateway offers no TLS; null if it does.</summary>
    public string? Obstacle { get; private set; } = system == OSPlatform.Linux ? null : ".NET has no server for TLS 1.3 on this system";

    internal bool IsOffered => Obstacle is null;

    internal PeerTls Tls => _tls.Value;

    /// <summary>Runs the handshake without which Windows offers no TLS. Call it before the gateway starts.</summary>
    public async Task Probe()
    {
        if (system != OSPlatform.Windows) return;
        try
        {
            await Tls.ConnectToItself();
            Obstacle = null;
        }
        catch (Exception exception)   // the key store, Schannel and the sockets each have exceptions of their own
        {
            Obstacle = $"a TLS 1.3 handshake of this node with itself has failed ({exception.GetBaseException().Message.TrimEnd('.')})";
        }
    }

    /// <summary>Returns why this node cannot reach the others of a network, and what to do; null if it can, or if there are none.</summary>
    public string? FindFault(NetworkDefinition? network) =>
        IsOffered || network?.Members is not { } members || !members.Union(network.SealersAt(int.MaxValue)).Skip(1).Any()
            ? null
            : $"the network is private, so its nodes connect only with TLS, but {Obstacle}. Run this node on Linux, "
                + "such as in a container or in WSL (docs/platforms.md)";

    public void Dispose()
    {
        if (_tls.IsValueCreated) _tls.Value.Dispose();
    }
}
