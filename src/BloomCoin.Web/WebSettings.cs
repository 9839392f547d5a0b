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
    /// <summary>The default of <see cref="MaxStreams"/> and of <see cref="MaxStreamsPerAddress"/>.</summary>
    public const int DefaultStreams = 10_000, DefaultStreamsPerAddress = 2500;

    /// <summary>The most open pages and streams of events.</summary>
    public int MaxStreams { get; init; } = DefaultStreams;

    /// <summary>The most open pages and streams of events of one address.</summary>
    public int MaxStreamsPerAddress { get; init; } = DefaultStreamsPerAddress;

    /// <summary>Returns a consistent copy of the database and the height of its tip; null if the database has a server, which makes its backups.</summary>
    public Func<(Stream Database, int Height)>? CopyDatabase { get; init; }

    /// <summary>Returns the end of the chain if this process has it; otherwise null, and the API asks the cluster.</summary>
    public Func<ChainEnd?>? ReadLocalEnd { get; init; }

    /// <summary>Returns the height up to which a restored chain is checked; null if nothing is left to check.</summary>
    public Func<int?>? ReadCheckedHeight { get; init; }

    /// <summary>Returns the names of the silos that the cluster has lost, and that no other silo has replaced.</summary>
    public Func<IReadOnlyList<string>>? ListLostSilos { get; init; }

    /// <summary>The tokens beside <see cref="Token"/>, each with its own right.</summary>
    public IReadOnlyList<NamedToken> Tokens { get; init; } = [];

    /// <summary>The secret in the link <c>/dashboard/login#TOKEN</c>, which opens only the dashboard; null for no such link.</summary>
    public string? DashboardLinkToken { get; init; }

    /// <summary>Returns whether a program of the node's own user has sent a request. By default it asks the kernel of Linux.</summary>
    public Func<HttpContext, bool> IsFromOwnUser { get; init; } = LocalProgram.Sent;

    /// <summary>Returns whether the node answers only callers with a right (spec/members 4). That can change while it runs.</summary>
    public Func<bool> IsClosed { get; init; } = () => false;
}

/// <summary>A secret of one person or program.</summary>
/// <param name="Name">The name in the log.</param>
/// <param name="Secret">What the caller sends, as a bearer token or as the password of any user.</param>
/// <param name="Right">What it allows.</param>
public sealed record NamedToken(string Name, string Secret, Right Right)
{
    /// <summary>Returns the name, so that the secret cannot end up in a log.</summary>
    public override string ToString() => Name;
}
