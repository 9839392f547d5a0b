using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace BloomCoin.Web;

/// <summary>The client that sent a request. The dashboard, the rate limit, the live view and the API all use <see cref="Of"/> to identify it.</summary>
/// <param name="account">The identity for limits.</param>
/// <param name="hasToken">Whether the request has the node's token, and no page of another site sent it.</param>
/// <param name="isOperator">Decides about <see cref="IsOperator"/> when a route needs to know, because it may have to ask the kernel.</param>
internal sealed class Caller(CallerAccount account, bool hasToken, Func<bool> isOperator)
{
    /// <summary>Headers that proxies add, in addition to those that start with <see cref="ForwardedPrefix"/>.</summary>
    private static readonly string[] ForwardingHeaders = ["Forwarded", "Via", "X-Real-IP", ForwardedHeadersDefaults.XOriginalForHeaderName];

    private const string FetchSite = "Sec-Fetch-Site";

    private const string ForwardedPrefix = "X-Forwarded-";

    private readonly Lazy<bool> _isOperator = new(isOperator);

    public CallerAccount Account => account;

    public bool HasToken => hasToken;

    /// <summary>
    /// Whether the client has access to restricted data: it sent the token or, if the node has none and listens on loopback, it is a program of this machine.
    /// </summary>
    public bool IsOperator => _isOperator.Value;

    /// <summary>
    /// Returns the client of a request. The headers of trusted proxies are already applied (<see cref="WebExtensions.MapBloomCoinWeb"/>).
    /// </summary>
    public static Caller Of(HttpContext context)
    {
        if (context.Features.Get<Caller>() is { } known) return known;
        var isLocal = context.RequestServices.GetRequiredService<WebSettings>().IsLoopback && !IsForwarded(context.Request);
        var token = context.RequestServices.GetRequiredService<AccessToken>();
        var hasToken = token.Opens(context.Request) && !IsFromOtherSite(context.Request);
        var caller = new Caller(
            new CallerAccount(AddressOf(context.Connection.RemoteIpAddress), isLocal),
            hasToken,
            () => hasToken || (!token.IsSet && isLocal && !IsFromOtherSite(context.Request) && LocalProgram.Sent(context)));
        context.Features.Set(caller);
        return caller;
    }

    /// <summary>
    /// Returns whether a request looks like one that a proxy forwarded. Some proxies add no header; older versions of nginx at least send HTTP/1.0, which
    /// browsers and curl do not. Access must therefore not depend on this alone.
    /// </summary>
    private static bool IsForwarded(HttpRequest request) => HttpProtocol.IsHttp10(request.Protocol) || request.Headers.Any(header =>
        header.Key.StartsWith(ForwardedPrefix, StringComparison.OrdinalIgnoreCase) || ForwardingHeaders.Contains(header.Key, StringComparer.OrdinalIgnoreCase));

    /// <summary>
    /// Returns whether a page of another web site sent the request. The page cannot read the answer, but the request would still change the node: the
    /// browser runs on the operator's machine, and may remember the token as a password.
    /// </summary>
    private static bool IsFromOtherSite(HttpRequest request)
    {
        if (request.Headers[FetchSite].FirstOrDefault() is { } site) return site is not ("same-origin" or "none");
        var origin = request.Headers.Origin.FirstOrDefault();   // browsers that send no Sec-Fetch-Site
        return origin is not null && !AccessToken.IsBearer(request) && !(Uri.TryCreate(origin, UriKind.Absolute, out var url) && url.Authority == request.Host.Value);
    }

    /// <summary>Returns an IPv4 address, or the /64 of an IPv6 address, because a client usually controls all addresses of its /64.</summary>
    internal static IPAddress AddressOf(IPAddress? remote)
    {
        if (remote is null) return IPAddress.None;
        if (remote.IsIPv4MappedToIPv6) return remote.MapToIPv4();
        if (remote.AddressFamily != AddressFamily.InterNetworkV6) return remote;
        var bytes = remote.GetAddressBytes();
        bytes.AsSpan(8).Clear();
        return new IPAddress(bytes);
    }
}

/// <summary>The identity by which requests and live views are limited.</summary>
/// <param name="Address">An IPv4 address or an IPv6 /64.</param>
/// <param name="IsLocal">
/// Whether the request seems to come from this machine and not from a proxy on it. Remote clients behind an untrusted proxy have the same address, and
/// must not use up the operator's limit.
/// </param>
internal readonly record struct CallerAccount(IPAddress Address, bool IsLocal);

/// <summary>The secret for restricted data. Clients send it as a bearer token, or as the password of basic authentication with any user name.</summary>
internal sealed class AccessToken(string? secret)
{
    private const string Bearer = "Bearer ", Basic = "Basic ";

    private readonly byte[]? _hash = secret is null ? null : HashOf(secret);

    public bool IsSet => _hash is not null;

    /// <summary>Returns whether a request contains the secret. Compares in constant time.</summary>
    public bool Opens(HttpRequest request)
    {
        if (_hash is null || Shown(request.Headers[HeaderNames.Authorization].ToString()) is not { } shown) return false;
        return CryptographicOperations.FixedTimeEquals(HashOf(shown), _hash);
    }

    /// <summary>Returns whether a program added a token. A page of another site cannot do that, unlike the browser's own password.</summary>
    public static bool IsBearer(HttpRequest request) => request.Headers[HeaderNames.Authorization].ToString().StartsWith(Bearer, StringComparison.OrdinalIgnoreCase);

    private static string? Shown(string header)
    {
        if (header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)) return header[Bearer.Length..].Trim();
        if (!header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[Basic.Length..].Trim(), bytes, out var length)) return null;
        var credentials = Encoding.UTF8.GetString(bytes, 0, length);
        return credentials.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon ? credentials[(colon + 1)..] : null;
    }

    private static byte[] HashOf(string text) => DoubleSha256.Of(Encoding.UTF8.GetBytes(text)).ToArray();
}
