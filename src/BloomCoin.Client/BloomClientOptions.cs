using BloomCoin.Client.Connection;
using BloomCoin.Client.Tls;
using Microsoft.Extensions.Options;

namespace BloomCoin.Client;

/// <summary>Where a client application finds its node, and how long it waits for it. Section <see cref="Section"/>.</summary>
public sealed class BloomClientOptions
{
    public const string Section = "Bloom:Client";

    /// <summary>The configuration section of <see cref="Tls"/>.</summary>
    public const string TlsSection = $"{Section}:{nameof(Tls)}";

    internal const string NetworkKey = $"{Section}:{nameof(Network)}";

    /// <summary>The Orleans client ports of the node's silos. One is enough; with several, the client stays connected when one silo fails.</summary>
    /// <value>HOST:PORT each; by default <c>127.0.0.1:30000</c>.</value>
    public IList<string> Gateways { get; } = [];

    /// <summary>
    /// The cluster's database, instead of <see cref="Gateways"/>. The client connects to the silos that the membership table lists as alive, and
    /// follows when they are replaced. The login needs to read Orleans' tables.
    /// </summary>
    /// <value>An Npgsql connection string; none by default.</value>
    public string? ConnectionString { get; set; }

    /// <summary>The network that the application expects.</summary>
    /// <remarks>Silos of any other network refuse its calls.</remarks>
    /// <value>The genesis hash, or at least its first 8 digits; none by default.</value>
    public string? Network { get; set; }

    /// <summary>
    /// One of the node's tokens. It gives its right to all calls, also to those through <c>IGrainFactory</c>. Without a token, the client
    /// has the node's <c>Bloom:Cluster:ClientRights</c>, and on a private network no right at all.
    /// </summary>
    /// <value>A token; none by default.</value>
    public string? Token { get; set; }

    /// <summary>How long a starting client retries to connect before the start fails.</summary>
    /// <value>1 s to 5 min; 10 s by default.</value>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long to wait for the answer to a call before the call is retried. Submitting blocks and reading the supply may take six times as long,
    /// because a batch can have 500 full blocks.
    /// </summary>
    /// <value>1 s to 10 min; 10 s by default.</value>
    public TimeSpan ResponseTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The client's certificate and the accepted CAs, for a node whose ports use TLS.</summary>
    public TlsFiles Tls { get; } = new();

    /// <summary>What the configuration of each registration has named. A later registration overwrites these two settings.</summary>
    internal List<(string? Network, string? ConnectionString)> Registrations { get; } = [];

    /// <summary>Describes for error messages where the client looks for the node.</summary>
    internal string Target => ConnectionString is null ? string.Join(", ", Addresses()) : $"the silos listed in {ClusterMembership.NameOf(ConnectionString)}";

    /// <summary>Returns the parsed gateways, or the default if there are none. Skips invalid ones, which validation has already rejected.</summary>
    internal IReadOnlyList<GatewayAddress> Addresses()
    {
        var addresses = new List<GatewayAddress>();
        foreach (var text in Gateways)
        {
            if (GatewayAddress.TryParse(text, out var address))
            {
                addresses.Add(address);
            }
        }

        return addresses.Count > 0 ? addresses : [GatewayAddress.Default];
    }
}

/// <summary>Reports all invalid options at once, each with its key, its value and what is accepted.</summary>
internal sealed class BloomClientOptionsValidator : IValidateOptions<BloomClientOptions>
{
    public ValidateOptionsResult Validate(string? name, BloomClientOptions options)
    {
        var faults = new List<string>();
        for (var i = 0; i < options.Gateways.Count; i++)
        {
            if (!GatewayAddress.TryParse(options.Gateways[i], out _))
            {
                faults.Add($"{BloomClientOptions.Section}:Gateways:{i} is \"{options.Gateways[i]}\"; it must be {GatewayAddress.Form}");
            }
        }

        if (options.ConnectionString is { } connectionString)
        {
            if (options.Gateways.Count > 0)
                faults.Add($"{BloomClientOptions.Section}:Gateways and {BloomClientOptions.Section}:ConnectionString are both set; set only one of them");
            if (ClusterMembership.Fault(connectionString) is { } fault)
                faults.Add($"{BloomClientOptions.Section}:ConnectionString is not a valid Npgsql connection string, such as Host=db;Database=bloomcoin;Username=bloom;Password=...: {fault}");
        }

        // A name proves nothing, because two networks can have the same.
        if (options.Network is { } network && !(network.Length is >= 8 and <= 64 && network.All(char.IsAsciiHexDigit)))
        {
            faults.Add($"{BloomClientOptions.NetworkKey} is \"{network}\"; it must be the genesis hash, or at least its first 8 digits, "
                + "as bloom network show prints it");
        }

        if (FindSecondNetwork(options.Registrations) is { } both)
            faults.Add($"the client is registered for {both}, but a host has only one client; use a host for each");

        // A number without a unit is parsed as days; the ranges reject it.
        Check(nameof(options.ConnectTimeout), options.ConnectTimeout, TimeSpan.FromMinutes(5));
        Check(nameof(options.ResponseTimeout), options.ResponseTimeout, TimeSpan.FromMinutes(10));
        TlsIdentity.Read(options.Tls, BloomClientOptions.TlsSection, TlsSide.Client, TimeProvider.System, out var tlsFaults);
        faults.AddRange(tlsFaults);
        return faults.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(faults);

        void Check(string key, TimeSpan value, TimeSpan most)
        {
            if (value < TimeSpan.FromSeconds(1) || value > most)
            {
                faults.Add($"{BloomClientOptions.Section}:{key} is {value:c}; it must be from 00:00:01 to {most:c}");
            }
        }
    }

    private static string? FindSecondNetwork(List<(string? Network, string? ConnectionString)> registrations)
    {
        var networks = registrations.Select(one => one.Network).OfType<string>().ToList();
        var longest = networks.MaxBy(network => network.Length);
        if (networks.Find(network => !longest!.StartsWith(network, StringComparison.OrdinalIgnoreCase)) is { } other)
            return $"the networks {longest} and {other}";
        var databases = registrations.Select(one => one.ConnectionString).OfType<string>()
            .Where(text => ClusterMembership.Fault(text) is null).Select(ClusterMembership.NameOf)
            .Distinct(StringComparer.Ordinal).ToList();
        return databases.Count > 1 ? string.Join(" and ", databases) : null;
    }
}
