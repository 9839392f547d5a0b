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

    /// <summary>
    /// The network to join, which can be <see href="docs/own-network.md">your own</see>. <c>-</c> reads the definition from standard input.
    /// With <c>none</c> in the file of <c>BLOOM_SETTINGS</c>, the node waits until that file names a network.
    /// </summary>
    [Required, Description("mainnet, devnet, or the path of a network definition")]
    public string Network { get; init; } = "devnet";

    /// <summary>The work of this process: connections to peers (Gateway), grains (Compute), or both. SQLite requires All.</summary>
    [EnumDataType(typeof(SiloRoles)), Description("All, Gateway or Compute")]
    public SiloRoles Roles { get; init; } = SiloRoles.All;

    /// <summary>
    /// The folder of the SQLite files. Only one node can use it at a time. The default folder belongs to the first network; a network of
    /// another name gets a folder in it, such as <c>./data/shop-1a2b3c4d</c>. The node refuses a definition that has the name of a stored
    /// network and another <see href="docs/spec/networks.md#12-identity-and-genesis-block">identity</see>.
    /// </summary>
    [Required, Description("a writable folder")]
    public string DataDirectory { get; init; } = "./data";

    /// <summary>
    /// The key with which the node <see href="docs/security.md#peers-that-prove-their-key">proves who it is</see>. A sealer proves its
    /// sealer's key instead. Every compute silo of a cluster needs the same key. Gateway silos do not read it.
    /// </summary>
    /// <value>By default <c>Bloom:Mining:KeyFile</c>.</value>
    [MinLength(1), Description("the path of a key file, as bloom keygen writes it")]
    public string? NodeKeyFile { get; init; }

    /// <summary>
    /// The milliseconds for an answer of the database or of another silo from which on the node
    /// <see href="docs/operations.md#when-a-part-is-slow">names that part as slow</see>. The limits of other parts are multiples of it.
    /// With 0, the node measures and names none.
    /// </summary>
    [Range(0, 10_000), Description("0 to 10000")]
    public int SlowAfterMs { get; init; } = SlowLimits.DefaultMilliseconds;
}

/// <summary>The database of the chain and of the grain state. Section <c>Bloom:Storage</c>.</summary>
public sealed class StorageOptions
{
    public const string Section = "Bloom:Storage";

    /// <summary>SQLite for a single node, or PostgreSQL, which several silos can share. The node creates its tables itself.</summary>
    [EnumDataType(typeof(StorageProvider)), Description("Sqlite or PostgreSql")]
    public StorageProvider Provider { get; init; } = StorageProvider.Sqlite;

    /// <summary>The <see href="docs/postgresql.md">PostgreSQL database</see>. Required if the provider is PostgreSql.</summary>
    [PasswordPropertyText(true), Description("an Npgsql connection string, such as Host=db;Database=bloomcoin;Username=bloom;Password=...")]
    public string? ConnectionString { get; init; }

    /// <summary>
    /// Declares that only a standby with every commit is ever promoted, so that a sealer
    /// <see href="docs/postgresql.md#run-postgresql-with-a-standby">need not wait</see> after a failover. Give it to all compute silos.
    /// </summary>
    [Description("true or false")]
    public bool SynchronousFailover { get; init; }

    /// <summary>
    /// The size up to which PostgreSQL's data can grow, with the server's other databases and its log. PostgreSQL cannot tell that size,
    /// and the forecast and the alerts of a full disk need it.
    /// </summary>
    [Range(1, int.MaxValue), Description("at least 1")]
    public int? CapacityGiB { get; init; }

    /// <summary>
    /// Whether the node checks a restored chain by all rules, and stops at a difference. That keeps one core busy, for about as long as a
    /// sync. Turn it off only for a backup of your own.
    /// </summary>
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
    [Required, Description("a name")]
    public string Id { get; init; } = "bloomcoin";

    /// <summary>The Orleans service id, to which the grain state belongs. Keep it when you replace the cluster with a new one.</summary>
    [Required, Description("a name")]
    public string ServiceId { get; init; } = "bloomcoin";

    /// <summary>The name of this silo in the dashboard and in <c>bloom</c>, such as the name of its pod. It must be unique.</summary>
    /// <value>By default generated at each start.</value>
    [MinLength(1), Description("a name")]
    public string? SiloName { get; init; }

    /// <summary>The port for connections from other silos.</summary>
    [Range(1, 65535), Description("1 to 65535")]
    public int SiloPort { get; init; } = 11111;

    /// <summary>The port for <see href="docs/client.md">Orleans clients</see>. <c>bloom</c> uses the HTTP port instead.</summary>
    [Range(1, 65535), Description("1 to 65535")]
    public int ClientPort { get; init; } = 30000;

    /// <summary>
    /// <see href="docs/security.md#rights-of-orleans-clients">What an Orleans client may do</see> without a token. On a private network it
    /// may do nothing.
    /// </summary>
    [EnumDataType(typeof(Right)), Description("read, pay or operate")]
    public Right ClientRights { get; init; } = Right.Pay;

    /// <summary>
    /// Whether the sealer approves an amendment only on an HTTP request to the loopback address of a compute silo, so that
    /// <see href="docs/security.md#a-stolen-gateway">a stolen gateway</see> cannot ask for an approval.
    /// </summary>
    /// <value>By default true on PostgreSQL.</value>
    [Description("true or false")]
    public bool? LocalApprovals { get; init; }

    /// <summary>
    /// The address at which other machines reach this silo. With it, the ports for silos and clients listen on all addresses, otherwise
    /// only on loopback. With an IPv6 address, <c>0.0.0.0</c> in <c>Listen</c> and <c>Entrance</c> includes IPv6.
    /// </summary>
    [IpAddress, Description("an IP address, such as 10.0.0.4")]
    public string? AdvertisedAddress { get; init; }

    /// <summary>The certificates for TLS on both ports. If they are set, only certificates of the cluster's CA are accepted.</summary>
    public TlsFiles Tls { get; init; } = new();
}

/// <summary>Mining. Section <c>Bloom:Mining</c>.</summary>
public sealed class MiningOptions
{
    public const string Section = "Bloom:Mining";

    /// <summary>Whether this node runs the miners of the cluster. Miners need little processor time. Mainnet cannot be mined.</summary>
    /// <value>By default true on the devnet, and with a <c>KeyFile</c>.</value>
    [Description("true or false")]
    public bool? Enabled { get; init; }

    /// <summary>
    /// The sealer's key, which seals the blocks and receives the rewards. Every compute silo of a cluster needs the same key. The devnet
    /// needs none, because everybody knows its key.
    /// </summary>
    [MinLength(1), Description("the path of a sealer's key file, as bloom network new writes it")]
    public string? KeyFile { get; init; }

    /// <summary>Opens an encrypted <c>KeyFile</c> or <c>Bloom:NodeKeyFile</c>. Only the node's user may read this file.</summary>
    [MinLength(1), Description("the path of a file whose first line is the password of the key file")]
    public string? PasswordFile { get; init; }

    /// <summary>The number of miners in the cluster. Each has its own oscillators, and they share their phases like peers.</summary>
    [Range(1, 64), Description("1 to 64 miners")]
    public int Miners { get; init; } = 1;

    /// <summary>The number of rounds that a miner executes per second. With fewer rounds, phases of peers have more time to arrive.</summary>
    [Range(0.0, 1_000_000.0), Description("0 for no limit, or up to 1000000 per second")]
    public double RoundsPerSecond { get; init; } = 100;
}

/// <summary>The HTTP server: live view, API, dashboard, health and metrics. Section <c>Bloom:Http</c>.</summary>
public sealed class HttpOptions
{
    public const string Section = "Bloom:Http";

    /// <summary>
    /// Where the node serves the live view, the <see href="docs/http.md">API</see>, the dashboard, its health and its metrics. On another
    /// address than loopback, restricted requests need a token.
    /// </summary>
    [Endpoint, Description("an address and port, such as 127.0.0.1:8080")]
    public string Listen { get; init; } = "127.0.0.1:8080";

    /// <summary>
    /// A second port, to which a proxy sends <see href="docs/security.md#an-entrance-for-customers">customers</see>. It serves only the
    /// pages and the API, without the right to operate. Let only the proxy reach it: its <c>X-Forwarded-For</c> names the caller.
    /// </summary>
    [Endpoint, Description("an address and port, such as 127.0.0.1:8081")]
    public string? Entrance { get; init; }

    /// <summary>
    /// Whether to serve the <see href="docs/dashboard.md">Orleans dashboard</see>, which doubles the duration of an empty grain call. With
    /// false, the dashboards of other silos still show this silo, without the times of its calls.
    /// </summary>
    [Description("true or false")]
    public bool Dashboard { get; init; } = true;

    /// <summary>
    /// The secret in <see href="docs/dashboard.md#open-it">the link to the dashboard</see>, for a program that starts the node and shows
    /// the link.
    /// </summary>
    /// <value>By default random for each run.</value>
    [PasswordPropertyText(true), MinLength(16), Description("at least 16 characters")]
    public string? DashboardLinkToken { get; init; }

    /// <summary>Where the node writes the link to the dashboard. The node replaces the file, and deletes it when it stops.</summary>
    [Description("the path of a file")]
    public string? DashboardLinkFile { get; init; }

    /// <summary>
    /// The <see href="docs/security.md#tokens">token</see> with all rights, and the password of the dashboard. Set it with an environment
    /// variable. Without a token, only some local programs of the node's user have these rights.
    /// </summary>
    [PasswordPropertyText(true), MinLength(16), Description("at least 16 characters")]
    public string? Token { get; init; }

    /// <summary>Further tokens, one for each person or program. The log names the token with which something was changed.</summary>
    [Description("a name of up to 64 letters, digits, - and _, with the keys Token and Rights below it")]
    public IReadOnlyDictionary<string, TokenOptions> Tokens { get; init; } = new Dictionary<string, TokenOptions>(StringComparer.Ordinal);

    /// <summary>
    /// Whether a node of a <see href="docs/own-network.md#a-private-network">private network</see> lets everybody read and pay over HTTP,
    /// because it serves customers. On other networks everybody may do so anyway.
    /// </summary>
    [Description("true or false")]
    public bool Public { get; init; }

    /// <summary>
    /// The reverse proxies whose <c>X-Forwarded-For</c> header identifies the client. All requests from another proxy count as one client.
    /// </summary>
    [NetworkList, Description("an IP address or network each, such as 127.0.0.1 or 10.0.0.0/8")]
    public IReadOnlyList<string> TrustedProxies { get; init; } = [];

    /// <summary>
    /// The API requests per second that one address, or IPv6 /64, may make without a token. Long reads count separately from the other
    /// requests. Up to five seconds of unused requests can be saved.
    /// </summary>
    [Range(1, 1_000_000), Description("1 to 1000000 requests per second")]
    public int RequestsPerSecond { get; init; } = 200;

    /// <summary>
    /// The pages and streams of events that may be open at one silo. Each needs a connection. If the node has a token, the last tenth is
    /// only for callers with one.
    /// </summary>
    [Range(1, 1_000_000), Description("1 to 1000000 streams")]
    public int MaxStreams { get; init; } = Web.WebSettings.DefaultStreams;

    /// <summary>
    /// The pages and streams of events that one address, or IPv6 /64, may have open. All phones in a Wi-Fi have one address. Each token
    /// at an address counts for itself.
    /// </summary>
    [Range(1, 1_000_000), Description("1 to 1000000 streams")]
    public int MaxStreamsPerAddress { get; init; } = Web.WebSettings.DefaultStreamsPerAddress;
}

/// <summary>The token of one person or program. Section <c>Bloom:Http:Tokens:NAME</c>.</summary>
public sealed class TokenOptions
{
    /// <summary>The secret, which is required. Set it with an environment variable.</summary>
    [PasswordPropertyText(true), MinLength(16), Description("at least 16 characters")]
    public string? Token { get; init; }

    /// <summary><see href="docs/security.md#tokens">What the token allows</see>; required. Each right includes the one before.</summary>
    [EnumDataType(typeof(Right)), Description("read, pay or operate")]
    public Right? Rights { get; init; }
}

/// <summary>The export of metrics, traces and the log. /metrics is available without it. Section <c>Bloom:Telemetry</c>.</summary>
public sealed class TelemetryOptions
{
    public const string Section = "Bloom:Telemetry";

    /// <summary>
    /// An <see href="docs/telemetry.md#send-metrics-and-traces-to-a-collector">OpenTelemetry collector</see>, which receives metrics,
    /// traces and the log. Without a collector, no traces are recorded.
    /// </summary>
    [HttpUrl, Description("a URL, such as http://collector:4317")]
    public string? Otlp { get; init; }

    /// <summary>The protocol of the collector. The usual port is 4317 for gRPC and 4318 for HTTP.</summary>
    [EnumDataType(typeof(OtlpProtocol)), Description("Grpc or HttpProtobuf")]
    public OtlpProtocol Protocol { get; init; } = OtlpProtocol.Grpc;

    /// <summary>The fraction of traces to record. Sending a trace to the collector takes about 10 KB.</summary>
    [Range(0.0, 1.0), Description("0 to 1, such as 0.01 for 1 %")]
    public double SampleRatio { get; init; } = 1;

    /// <summary>
    /// Whether <c>OTEL_SERVICE_NAME</c> and <c>OTEL_RESOURCE_ATTRIBUTES</c> name the service and its instance, as Aspire expects. Otherwise
    /// the names are <c>bloomcoin</c> and that of the silo.
    /// </summary>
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

    /// <summary>Whether to <see href="docs/telemetry.md#logs">log one JSON object per line</see> instead of text.</summary>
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
