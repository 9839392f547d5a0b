using System.Net;
using System.Net.Sockets;
using System.Text;

namespace BloomCoin.Deploy.Tests.Build;

/// <summary>An audit source for NuGet on loopback, which has a critical advisory for all versions of one package.</summary>
internal sealed class AuditSource : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly string _package;

    public AuditSource(string package)
    {
        _package = package.ToLowerInvariant();
        _listener.Start();
        _ = Serve();   // ends with the listener
    }

    public string Address => $"{_listener.LocalEndpoint}";

    public void Dispose() => _listener.Dispose();

    private async Task Serve()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            using var request = new StreamReader(client.GetStream());
            var body = DocumentAt((await request.ReadLineAsync())!.Split(' ')[1]);
            while (await request.ReadLineAsync() is { Length: > 0 }) continue;
            await client.GetStream().WriteAsync(
                Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}"));
        }
    }

    private string DocumentAt(string path) => path switch
    {
        "/index.json" => $$"""{ "version": "3.0.0", "resources": [{ "@id": "http://{{Address}}/pages", "@type": "VulnerabilityInfo/6.7.0" }] }""",
        "/pages" => $$"""[{ "@name": "base", "@id": "http://{{Address}}/base", "@updated": "2026-01-01T00:00:00Z" }]""",
        _ => $$"""{ "{{_package}}": [{ "url": "http://{{Address}}/advisory", "severity": 3, "versions": "[0.0.0, )" }] }""",
    };
}
