using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics.CodeAnalysis;
using BloomCoin.Chain;

namespace BloomCoin.Cli.Http;

/// <summary>Parses the address of a node's HTTP port.</summary>
public static class NodeAddress
{
    /// <summary>The environment variable with the address of the node, for all commands without --node.</summary>
    public const string Variable = "BLOOM_NODE";

    /// <summary>Describes the accepted forms in error messages.</summary>
    public const string Form = "HOST:PORT or a URL, as in 127.0.0.1:8080 or https://node.example.org/bloom";

    /// <summary>Describes a wrong address. Does not repeat one that may contain a token.</summary>
    /// <param name="source">The option or variable.</param>
    /// <param name="text">The address.</param>
    public static string Reject(string source, string text) => text.AsSpan().ContainsAny('@', '?')
        ? $"{source} must be an address without a user, password or query; set the node's token in the environment variable {NodeApi.TokenVariable}"
        : $"{source} {text} is not {Form}";

    /// <summary>A node on this machine with the default configuration.</summary>
    public static readonly Uri Default = new("http://127.0.0.1:8080/");

    /// <summary>Parses HOST:PORT, or a URL of HTTP or HTTPS. A path is the prefix under which a proxy serves the node.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Uri? address)
    {
        address = null;
        text = text.Trim();
        if (!text.Contains("://", StringComparison.Ordinal)) return IsHostAndPort(text) && Uri.TryCreate($"http://{text}/", UriKind.Absolute, out address);
        return Uri.TryCreate(text.EndsWith('/') ? text : text + "/", UriKind.Absolute, out address)
            && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps)
            && address.Query.Length + address.Fragment.Length + address.UserInfo.Length == 0
            && (address.HostNameType != UriHostNameType.IPv4 || text.Contains(address.Host, StringComparison.Ordinal));   // 010 would be an octal number
    }

    /// <summary>Returns whether a text is a host name or IP address and a port from 1 to 65535.</summary>
    public static bool IsHostAndPort(string text) =>
        HostAndPort.TryParse(text, defaultPort: null, out var read) && read.Host.Contains(':') == text.StartsWith('[');
}

/// <summary>The option --node, which can be repeated. Without it, <see cref="NodeAddress.Variable"/> or the default applies.</summary>
public sealed class NodeOption : Option<Uri[]>
{
    public NodeOption()
        : base("--node")
    {
        Description = "The HTTP address of the node, as HOST:PORT or a URL. "
            + "Repeat it for more silos of the node: the first one that answers is used. "
            + "Set the environment variable BLOOM_TOKEN if the node has a token, and BLOOM_GENESIS to accept only one network. "
            + $"[default: ${NodeAddress.Variable} or {NodeAddress.Default}]";
        HelpName = "ADDRESS";
        Recursive = true;
        CustomParser = Parse;
    }

    private static Uri[] Parse(ArgumentResult result)
    {
        var addresses = new List<Uri>();
        foreach (var token in result.Tokens)
        {
            if (NodeAddress.TryParse(token.Value, out var address)) addresses.Add(address);
            else result.AddError(NodeAddress.Reject("--node", token.Value));
        }

        return [.. addresses];
    }
}
