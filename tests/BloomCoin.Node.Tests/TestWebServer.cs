using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Node.Tests;

/// <summary>A web server on a free port of this machine, without a log and without a limit for the size of requests.</summary>
internal static class TestWebServer
{
    /// <summary>Returns a server that has no routes and has not started.</summary>
    public static WebApplication Create(HttpProtocols protocols = HttpProtocols.Http1)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = protocols);
            kestrel.Limits.MaxRequestBodySize = null;
        });
        return builder.Build();
    }
}
