using System.Net;
using BloomCoin.Abstractions;

namespace BloomCoin.Web;

/// <summary>The settings of the HTTP server.</summary>
/// <param name="IsLoopback">Whether it listens on loopback. Requests from this machine then need no token if none is set.</param>
/// <param name="Token">The secret for restricted data and for everything that changes the node; null for none.</param>
/// <param name="TrustedProxies">Reverse proxies whose X-Forwarded-For header identifies the client.</param>
/// <param name="HasDashboard">Whether to serve the Orleans dashboard.</param>
/// <param name="RequestsPerSecond">The API requests per second of one address. Up to five seconds of unused requests are saved.</param>
public sealed record WebSettings(bool IsLoopback, string? Token, IReadOnlyList<IPNetwork> TrustedProxies, bool HasDashboard, int RequestsPerSecond)
{
    /// <summary>Returns a consistent copy of the database and the height of its tip; null if the database has a server, which makes its backups.</summary>
    public Func<(Stream Database, int Height)>? CopyDatabase { get; init; }

    /// <summary>Returns the end of the chain if this process has it; otherwise null, and the API asks the cluster.</summary>
    public Func<ChainEnd?>? ReadLocalEnd { get; init; }
}
