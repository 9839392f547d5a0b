using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway;

/// <summary>Validates a list of networks for <see cref="TrustedNetworks"/>.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class NetworksAttribute : ValidationAttribute
{
    public override bool IsValid(object? value) => value switch
    {
        string text => TrustedNetworks.TryParse(text, out _),
        IEnumerable list => list.Cast<object?>().All(IsValid),
        _ => value is null,
    };
}

/// <summary>Validates message limits, whose keys are the protocol's names of message types, such as GET_BLOCKS.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class RateLimitsAttribute : ValidationAttribute
{
    public override bool IsValid(object? value) =>
        value is IReadOnlyDictionary<string, int> limits && limits.All(limit => IsType(limit.Key) && limit.Value >= 0);

    /// <summary>Converts validated limits.</summary>
    internal static Dictionary<MessageType, int> Parse(IReadOnlyDictionary<string, int> limits) =>
        limits.ToDictionary(limit => TypeOf(limit.Key) ?? throw new ArgumentException($"{limit.Key} has no limit", nameof(limits)), limit => limit.Value);

    private static bool IsType(string name) => TypeOf(name) is not null;

    /// <summary>Returns the message type of a name; null if there is none or it has no limit, as those of the handshake.</summary>
    private static MessageType? TypeOf(string name) =>
        name.Length > 0
        && !char.IsAsciiDigit(name[0])
        && Enum.TryParse<MessageType>(name.Replace("_", "", StringComparison.Ordinal), ignoreCase: true, out var type)
        && Enum.IsDefined(type)
        && MessageRates.IndexOf(type) >= 0 ? type : null;
}

/// <summary>Validates a rate in bytes per second. Below 1000, even a small answer would be sent too late; 0 means unlimited.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class BandwidthAttribute : ValidationAttribute
{
    public override bool IsValid(object? value) => value is null or (long and (0 or >= 1000));
}

/// <summary>Validates a host name or IP address with an optional port, or a list of them.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class SeedAttribute : ValidationAttribute
{
    /// <summary>What is accepted, in words.</summary>
    public const string Accepted = Chain.HostAndPort.SeedForm;

    public override bool IsValid(object? value) => value switch
    {
        string text => TryParse(text, out _),
        IEnumerable list => list.Cast<object?>().All(IsValid),
        _ => value is null,
    };

    /// <summary>Parses a value that was validated at startup.</summary>
    public static DnsEndPoint Parse(string text) =>
        TryParse(text, out var endpoint) ? endpoint : throw new FormatException($"'{text}' is not a host or host:port");

    private static bool TryParse(string text, [NotNullWhen(true)] out DnsEndPoint? endpoint) => Chain.HostAndPort.TryParse(text, Chain.HostAndPort.DefaultPort, out endpoint);
}

/// <summary>Validates an IP address with a port. Null is valid.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class EndpointAttribute : ValidationAttribute
{
    public override bool IsValid(object? value) => value is null || (value is string text && TryParse(text, out _));

    /// <summary>Parses a value that was validated at startup.</summary>
    public static IPEndPoint Parse(string text) =>
        TryParse(text, out var endpoint) ? endpoint : throw new FormatException($"'{text}' is not an address:port");

    /// <summary>Parses address:port. The port is required, although <see cref="IPEndPoint"/> would accept an address without one.</summary>
    public static bool TryParse(string text, out IPEndPoint endpoint)
    {
        var parsed = Chain.HostAndPort.TryParseEndpoint(text, out var found);
        endpoint = found ?? new IPEndPoint(IPAddress.None, 0);
        return parsed && text.EndsWith($":{endpoint.Port}", StringComparison.Ordinal);
    }
}

/// <summary>Validates a host name or IP address with a port, or a list of them.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class HostAndPortAttribute : ValidationAttribute
{
    public override bool IsValid(object? value) => value switch
    {
        string text => TryParse(text, out _),
        IEnumerable list => list.Cast<object?>().All(IsValid),
        _ => value is null,
    };

    /// <summary>Parses a value that was validated at startup.</summary>
    public static DnsEndPoint Parse(string text) =>
        TryParse(text, out var endpoint) ? endpoint : throw new FormatException($"'{text}' is not a host:port");

    private static bool TryParse(string text, [NotNullWhen(true)] out DnsEndPoint? endpoint) => Chain.HostAndPort.TryParse(text, defaultPort: null, out endpoint);
}
