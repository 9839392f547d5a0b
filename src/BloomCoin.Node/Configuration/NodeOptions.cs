using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Tls;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Peering;

namespace BloomCoin.Node.Configuration;

/// <summary>The network, and the role of this process. Section <c>Bloom</c>.</summary>
public sealed class NodeOptions
{
    public const string Section = "Bloom";

    /// <summary>The network to join. <c>bloom network new</c> creates one of your own.</summary>
    /// <value>mainnet, devnet, or the path of a network definition; devnet by default.</value>
    [Required, Description("mainnet, devnet, or the path of a network definition")]
    public string Network { get; init; } = "devnet";

    /// <summary>The work that this process does: accept and open connections to peers (Gateway), host the grains (Compute), or both.</summary>
    /// <value>All, Gateway or Compute; All by default. With SQLite only All is possible.</value>
    [EnumDataType(typeof(SiloRoles)), Description("All, Gateway or Compute")]
    public SiloRoles Roles { get; init; } = SiloRoles.All;

    /// <summary>The folder of the SQLite files. Only one node can use it at a time.</summary>
    /// <value>A path, relative to the working directory; ./data by default.</value>
    [Required, Description("a writable folder")]
    public string DataDirectory { get; init; } = "./data";

    /// <summary>The key with which this node proves to its peers who it is. Every compute silo of a cluster needs the same one.</summary>
    /// <value>The path of a key file, as <c>bloom keygen</c> writes it; by default the sealer's key in <c>Bloom:Mining:KeyFile</c>.</value>
    [MinLength(1), Description("the path of a key file, as bloom keygen writes it")]
    public string? NodeKeyFile { get; init; }
}

/// <summary>The database of the chain and of the grain state. Section <c>Bloom:Storage</c>.</summary>
public sealed class StorageOptions
{
    public const string Section = "Bloom:Storage";

    /// <summary>SQLite files in the data folder for a single node, or PostgreSQL, which several silos can share.</summary>
    /// <value>Sqlite or PostgreSql; Sqlite by default.</value>
    [EnumDataType(typeof(StorageProvider)), Description("Sqlite or PostgreSql")]
    public StorageProvider Provider { get; init; } = StorageProvider.Sqlite;

    /// <summary>The connection to PostgreSQL. Required if the provider is PostgreSql.</summary>
    /// <value>An Npgsql connection string; none by default.</value>
    [PasswordPropertyText(true), Description("an Npgsql connection string, such as Host=db;Database=bloomcoin;Username=bloom;Password=...")]
    public string? ConnectionString { get; init; }

    /// <summary>Declares that only a standby with every commit is ever promoted, so that a sealer need not wait after a failover.</summary>
    /// <value>true or false; false by default.</value>
    [Description("true or false")]
    public bool SynchronousFailover { get; init; }

    /// <summary>The size up to which the database may grow, for the metric of free space. PostgreSQL cannot tell that size.</summary>
    /// <value>GiB, at least 1; none by default.</value>
    [Range(1, int.MaxValue), Description("at least 1")]
    public int? CapacityGiB { get; init; }

    /// <summary>
    /// Whether the node checks a restored chain by all rules, and stops at a difference. That keeps one core busy, for about as long as a
    /// sync. Turn it off only for a backup of your own.
    /// </summary>
    /// <value>true or false; true by default.</value>
    [Description("true or false")]
    public bool CheckRestored { get; init; } = true;
}

/// <summary>The supported databases.</summary>
public enum StorageProvider
{
    /// <summary>SQLite files in the data folder.</summary>
    Sqlite,

    /// <summary>A PostgreSQL server.</summary>
    PostgreSql,
}

/// <summary>The Orleans cluster that this silo belongs to. Section <c>Bloom:Cluster</c>.</summary>
public sealed class ClusterOptions
{
    public const string Section = "Bloom:Cluster";

    /// <summary>The configuration section of <see cref="Tls"/>.</summary>
    public const string TlsSection = $"{Section}:{nameof(Tls)}";

    /// <summary>The Orleans cluster id. Silos with the same id and database form a cluster.</summary>
    /// <value>bloomcoin by default.</value>
    [Required, Description("a name")]
    public string Id { get; init; } = "bloomcoin";

    /// <summary>The Orleans service id, to which the grain state belongs. Keep it when you replace the cluster with a new one.</summary>
    /// <value>bloomcoin by default.</value>
    [Required, Description("a name")]
    public string ServiceId { get; init; } = "bloomcoin";

    /// <summary>The name of this silo in the dashboard and in <c>bloom</c>, such as the name of its pod. It must be unique in the cluster.</summary>
    /// <value>A name; generated at each start by default.</value>
    [MinLength(1), Description("a name")]
    public string? SiloName { get; init; }

    /// <summary>The port for connections from other silos.</summary>
    /// <value>1 to 65535; 11111 by default.</value>
    [Range(1, 65535), Description("1 to 65535")]
    public int SiloPort { get; init; } = 11111;

    /// <summary>The Orleans client port, for .NET applications with the client library. <c>bloom</c> uses the HTTP port.</summary>
    /// <value>1 to 65535; 30000 by default.</value>
    [Range(1, 65535), Description("1 to 65535")]
    public int ClientPort { get; init; } = 30000;

    /// <summary>What an Orleans client may do without a token. Every silo of a cluster needs the same value, and the same tokens.</summary>
    /// <value>read, pay or operate; operate by default.</value>
    [EnumDataType(typeof(Right)), Description("read, pay or operate")]
    public Right ClientRights { get; init; } = Right.Operate;

    /// <summary>Whether the sealer approves an amendment only on a request to the loopback address of a compute silo.</summary>
    /// <value>true or false; false by default. The manifests for Azure set it.</value>
    [Description("true or false")]
    public bool LocalApprovals { get; init; }

    /// <summary>
    /// The address at which other machines reach this silo. If it is set, both ports listen on all addresses, otherwise only on loopback.
    /// </summary>
    /// <value>An IP address; none by default.</value>
    [IpAddress, Description("an IP address, such as 10.0.0.4")]
    public string? AdvertisedAddress { get; init; }

    /// <summary>The certificates for TLS on both ports. If they are set, only certificates of the cluster's CA are accepted.</summary>
    public TlsFiles Tls { get; init; } = new();
}

/// <summary>Mining. Section <c>Bloom:Mining</c>.</summary>
public sealed class MiningOptions
{
    public const string Section = "Bloom:Mining";

    /// <summary>Whether this node runs the miners of the cluster. They need little processor time. Mainnet cannot be mined.</summary>
    /// <value>true or false; by default true on devnet and if there is a <see cref="KeyFile"/>.</value>
    [Description("true or false")]
    public bool? Enabled { get; init; }

    /// <summary>The sealer's key, which seals the blocks and receives the rewards. Every compute silo of a cluster needs the same one.</summary>
    /// <value>The path of a key file, as <c>bloom network new</c> writes it; none by default. Devnet has a key that everybody knows.</value>
    [MinLength(1), Description("the path of a sealer's key file, as bloom network new writes it")]
    public string? KeyFile { get; init; }

    /// <summary>
    /// The file with the password of an encrypted <see cref="KeyFile"/> or node key. Only the user of the node may read it.
    /// </summary>
    /// <value>The path of a file whose first line is the password; none by default.</value>
    [MinLength(1), Description("the path of a file whose first line is the password of the key file")]
    public string? PasswordFile { get; init; }

    /// <summary>Whether the only founder of a network that is over a day old waits on an empty store instead of sealing block 1.</summary>
    /// <value>true or false; false by default. The package and the manifests set it.</value>
    [Description("true or false")]
    public bool GuardEmptyStore { get; init; }

    /// <summary>The number of miners in the cluster. Each has its own oscillators, and they share their phases like peers.</summary>
    /// <value>1 to 64 miners; 1 by default.</value>
    [Range(1, 64), Description("1 to 64 miners")]
    public int Miners { get; init; } = 1;

    /// <summary>The number of rounds that a miner executes per second. With fewer rounds, phases of peers have more time to arrive.</summary>
    /// <value>0 for no limit, or up to 1000000; 100 by default.</value>
    [Range(0.0, 1_000_000.0), Description("0 for no limit, or up to 1000000 per second")]
    public double RoundsPerSecond { get; init; } = 100;
}

/// <summary>The HTTP server: live view, API, dashboard, health and metrics. Section <c>Bloom:Http</c>.</summary>
public sealed class HttpOptions
{
    public const string Section = "Bloom:Http";

    /// <summary>
    /// The address and port to listen on. If it is not loopback, restricted requests require <see cref="Token"/>.
    /// </summary>
    /// <value>address:port; 127.0.0.1:8080 by default.</value>
    [Endpoint, Description("an address and port, such as 127.0.0.1:8080")]
    public string Listen { get; init; } = "127.0.0.1:8080";

    /// <summary>Whether to serve the Orleans dashboard. It measures every grain call, which doubles the duration of an empty call.</summary>
    /// <value>true or false; true by default.</value>
    [Description("true or false")]
    public bool Dashboard { get; init; } = true;

    /// <summary>The secret in the link that opens the dashboard, for a program that starts the node and shows the link.</summary>
    /// <value>At least 16 characters; by default a random one for each run.</value>
    [PasswordPropertyText(true), MinLength(16), Description("at least 16 characters")]
    public string? DashboardLinkToken { get; init; }

    /// <summary>The file that has the link to the dashboard while the node runs.</summary>
    /// <value>A path; none by default.</value>
    [Description("the path of a file")]
    public string? DashboardLinkFile { get; init; }

    /// <summary>
    /// The secret that gives access to everything in the API that changes the node, to the addresses of peers, and to the dashboard. Set it with an
    /// environment variable.
    /// </summary>
    /// <value>
    /// At least 16 characters; none by default. Without a token, they are available only on a loopback address, to programs of the same machine and user that
    /// accept no connections. Requests that a proxy forwards are denied.
    /// </value>
    [PasswordPropertyText(true), MinLength(16), Description("at least 16 characters")]
    public string? Token { get; init; }

    /// <summary>Further tokens by name, each with its own rights. The log names the token with which something was changed.</summary>
    /// <value>Names of letters, digits, - and _; none by default.</value>
    [Description("a name of up to 64 letters, digits, - and _, with the keys Token and Rights below it")]
    public IReadOnlyDictionary<string, TokenOptions> Tokens { get; init; } = new Dictionary<string, TokenOptions>(StringComparer.Ordinal);

    /// <summary>Whether a node of a private network lets everybody read and pay over HTTP, because it serves customers.</summary>
    /// <value>true or false; false by default. On other networks everybody may do so anyway.</value>
    [Description("true or false")]
    public bool Public { get; init; }

    /// <summary>
    /// The reverse proxies whose X-Forwarded-For header is trusted to identify the client for rate limits. All requests from another proxy count as one
    /// client.
    /// </summary>
    /// <value>IP addresses or networks; none by default.</value>
    [NetworkList, Description("an IP address or network each, such as 127.0.0.1 or 10.0.0.0/8")]
    public IReadOnlyList<string> TrustedProxies { get; init; } = [];

    /// <summary>The API requests per second that one address, or IPv6 /64, may make. Up to five seconds of unused requests can be saved.</summary>
    /// <value>1 to 1000000; 200 by default.</value>
    [Range(1, 1_000_000), Description("1 to 1000000 requests per second")]
    public int RequestsPerSecond { get; init; } = 200;

    /// <summary>The pages and streams of events that may be open at one silo. Each needs a connection.</summary>
    /// <value>1 to 1000000; 10000 by default.</value>
    [Range(1, 1_000_000), Description("1 to 1000000 streams")]
    public int MaxStreams { get; init; } = Web.WebSettings.DefaultStreams;

    /// <summary>
    /// The pages and streams of events that one address, or IPv6 /64, may have open. All phones in a Wi-Fi have one address.
    /// </summary>
    /// <value>1 to 1000000; 2500 by default.</value>
    [Range(1, 1_000_000), Description("1 to 1000000 streams")]
    public int MaxStreamsPerAddress { get; init; } = Web.WebSettings.DefaultStreamsPerAddress;
}

/// <summary>The token of one person or program. Section <c>Bloom:Http:Tokens:NAME</c>.</summary>
public sealed class TokenOptions
{
    /// <summary>The secret. Set it with an environment variable.</summary>
    /// <value>At least 16 characters; required.</value>
    [PasswordPropertyText(true), MinLength(16), Description("at least 16 characters")]
    public string? Token { get; init; }

    /// <summary>What the token allows. Each right includes the one before.</summary>
    /// <value>read, pay or operate; required.</value>
    [EnumDataType(typeof(Right)), Description("read, pay or operate")]
    public Right? Rights { get; init; }
}

/// <summary>The export of metrics, traces and the log. /metrics is available without it. Section <c>Bloom:Telemetry</c>.</summary>
public sealed class TelemetryOptions
{
    public const string Section = "Bloom:Telemetry";

    /// <summary>The address of an OpenTelemetry collector, which receives metrics, traces and the log. Without it, no traces are recorded.</summary>
    /// <value>An http or https URL; none by default.</value>
    [HttpUrl, Description("a URL, such as http://collector:4317")]
    public string? Otlp { get; init; }

    /// <summary>The protocol of the collector. The usual port is 4317 for gRPC and 4318 for HTTP.</summary>
    /// <value>Grpc or HttpProtobuf; Grpc by default.</value>
    [EnumDataType(typeof(OtlpProtocol)), Description("Grpc or HttpProtobuf")]
    public OtlpProtocol Protocol { get; init; } = OtlpProtocol.Grpc;

    /// <summary>The fraction of traces to record. Sending a trace to the collector takes about 10 KB.</summary>
    /// <value>0 to 1; 1 by default, which records all.</value>
    [Range(0.0, 1.0), Description("0 to 1, such as 0.01 for 1 %")]
    public double SampleRatio { get; init; } = 1;

    /// <summary>Whether OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES replace the names of the service and of its instance.</summary>
    /// <value>true or false; false by default.</value>
    [Description("true or false")]
    public bool NamesFromEnvironment { get; init; }
}

/// <summary>The variants of the OpenTelemetry protocol.</summary>
public enum OtlpProtocol
{
    /// <summary>gRPC over HTTP/2.</summary>
    Grpc,

    /// <summary>POST requests to /v1/traces, /v1/metrics and /v1/logs.</summary>
    HttpProtobuf,
}

/// <summary>The format of the log. Its levels are in .NET's own section, Logging. Section <c>Bloom:Logging</c>.</summary>
public sealed class LoggingOptions
{
    public const string Section = "Bloom:Logging";

    /// <summary>Whether to log one JSON object per line, with the values of the message as properties, instead of text.</summary>
    /// <value>true or false; false by default.</value>
    [Description("true or false")]
    public bool Json { get; init; }
}

/// <summary>Validates an http or https URL. Null is valid.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class HttpUrlAttribute : ValidationAttribute
{
    public override bool IsValid(object? value) =>
        value is null || (value is string text && Uri.TryCreate(text, UriKind.Absolute, out var url) && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps));
}

/// <summary>Validates an IP address. Null is valid.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class IpAddressAttribute : ValidationAttribute
{
    public override bool IsValid(object? value) => value is null || (value is string text && HostAndPort.TryParseIP(text, out _));
}

/// <summary>Validates a list of IP addresses and networks.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class NetworkListAttribute : ValidationAttribute
{
    /// <summary>Accepts a list, and each of its values, because the configuration check validates them one by one.</summary>
    public override bool IsValid(object? value) => value is string text ? TrustedNetworks.TryParseNetwork(text, out _) : value is IReadOnlyList<string>;

    /// <summary>Parses a value that was validated at startup.</summary>
    public static IPNetwork Parse(string text) =>
        TrustedNetworks.TryParseNetwork(text, out var network) ? network : throw new FormatException($"'{text}' is not an IP address or network");
}
