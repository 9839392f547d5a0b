using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Access;

/// <summary>The identity by which requests and live views are limited.</summary>
/// <param name="Address">An IPv4 address or an IPv6 /64.</param>
/// <param name="IsLocal">
/// Whether the request seems to come from this machine and not from a proxy on it. Remote clients behind an untrusted proxy have the same
/// address, and must not use up the operator's limit.
/// </param>
internal readonly record struct CallerAccount(IPAddress Address, bool IsLocal)
{
    private const string ForwardedPrefix = "X-Forwarded-";

    /// <summary>Headers that proxies add, in addition to those that start with <see cref="ForwardedPrefix"/>.</summary>
    private static readonly string[] ForwardingHeaders = ["Forwarded", "Via", "X-Real-IP", ForwardedHeadersDefaults.XOriginalForHeaderName];

    /// <summary>Returns the account of a request. The headers of trusted proxies are already applied.</summary>
    public static CallerAccount Of(HttpContext context) => new(
        AddressOf(context.Connection.RemoteIpAddress),
        context.RequestServices.GetRequiredService<WebSettings>().IsLoopback && !IsForwarded(context.Request)
            && !Entrance.Admitted(context));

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

    /// <summary>
    /// Returns whether a request looks like one that a proxy forwarded. Some proxies add no header; older versions of nginx at least send
    /// HTTP/1.0, which browsers and curl do not. Access must therefore not depend on this alone.
    /// </summary>
    internal static bool IsForwarded(HttpRequest request) => HttpProtocol.IsHttp10(request.Protocol) || request.Headers.Any(header =>
        header.Key.StartsWith(ForwardedPrefix, StringComparison.OrdinalIgnoreCase)
        || ForwardingHeaders.Contains(header.Key, StringComparer.OrdinalIgnoreCase));
}
