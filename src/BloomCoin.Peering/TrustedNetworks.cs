using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Admission;

namespace BloomCoin.Peering;

/// <summary>The networks whose peers an operator trusts (spec/networks 4). Immutable.</summary>
/// <remarks>
/// The phases of a trusted peer are merged, and there is always room for the blocks that it sends. It is neither evicted nor banned for its score,
/// shares no message budget with others of its address, and counts under no network (<see cref="NetworkGroup.None"/>) in the 25 % rule.
/// </remarks>
public sealed class TrustedNetworks
{
    /// <summary>Trusts nobody.</summary>
    public static readonly TrustedNetworks None = new([]);

    /// <summary>Trusts only this machine. This is the default.</summary>
    public static readonly TrustedNetworks Loopback = Parse(LoopbackText);

    /// <summary><see cref="Loopback"/> as an operator writes it.</summary>
    public const string LoopbackText = "127.0.0.0/8,::1/128";

    private readonly IPNetwork[] _networks;

    /// <summary>
    /// Stores each IPv4 network in its IPv6-mapped form too, because a dual-mode listener reports IPv4 peers in that form. Converting their
    /// addresses back would allocate.
    /// </summary>
    private TrustedNetworks(IReadOnlyCollection<IPNetwork> networks) => _networks =
    [
        .. networks,
        .. networks.Where(IsIPv4).Select(network => new IPNetwork(network.BaseAddress.MapToIPv6(), network.PrefixLength + 96)),
    ];

    /// <summary>Reads a comma-separated list of networks in CIDR form and addresses. An empty list trusts nobody.</summary>
    public static bool TryParse(string text, out TrustedNetworks networks)
    {
        var parsed = new List<IPNetwork>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (TryParseNetwork(part, out var network)) parsed.Add(network);
            else
            {
                networks = None;
                return false;
            }
        }

        networks = new TrustedNetworks(parsed);
        return true;
    }

    /// <summary>Parses a network in CIDR form. An address is a network of one.</summary>
    public static bool TryParseNetwork(string text, out IPNetwork network)
    {
        network = default;
        var slash = text.IndexOf('/');
        var address = slash < 0 ? text : text[..slash];

        // .NET reads 010.0.0.0/8 as 8.0.0.0/8 because 010 is an octal number, and 10/8 as 0.0.0.10/8.
        if (!IPAddress.TryParse(address, out var read) || (read.AddressFamily == AddressFamily.InterNetwork && read.ToString() != address)) return false;
        return IPNetwork.TryParse(slash < 0 ? $"{address}/{8 * read.GetAddressBytes().Length}" : text, out network);
    }

    /// <summary>Reads a list that was validated at the start.</summary>
    public static TrustedNetworks Parse(string text) =>
        TryParse(text, out var networks) ? networks : throw new FormatException($"'{text}' is not a list of networks in CIDR form");

    /// <summary>Returns whether a peer at this address is trusted. Does not allocate.</summary>
    public bool Contains(IPAddress address)
    {
        foreach (var network in _networks)
        {
            if (network.Contains(address)) return true;
        }

        return false;
    }

    /// <summary>Returns whether any address of a network is trusted.</summary>
    public bool Overlaps(IPNetwork other) =>
        Array.Exists(_networks, network => network.Contains(other.BaseAddress) || other.Contains(network.BaseAddress));

    /// <summary>Returns whether an account is trusted. An IPv6 /64 has one score and one ban, so it is trusted if any of its addresses is.</summary>
    /// <param name="account">An IPv4 address, or an IPv6 /64.</param>
    public bool ContainsAccount(string account) =>
        IPNetwork.TryParse(account, out var subnet) ? Overlaps(subnet) : IPAddress.TryParse(account, out var address) && Contains(address);

    private static bool IsIPv4(IPNetwork network) => network.BaseAddress.AddressFamily == AddressFamily.InterNetwork;
}
