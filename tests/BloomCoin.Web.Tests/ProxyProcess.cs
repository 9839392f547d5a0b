using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Web.Tests;

/// <summary>nginx or Caddy with HTTPS in front of a node, and a client whose requests go through it.</summary>
internal sealed class ProxyProcess : IAsyncDisposable
{
    private const string HostName = "node.example.org";

    private readonly string _folder;
    private readonly int _port;
    private ChildProcess? _process;

    private ProxyProcess()
    {
        _folder = Directory.CreateTempSubdirectory("bloom-proxy-").FullName;
        _port = NodePorts.Free().Http;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest($"CN={HostName}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(TimeProvider.System.GetUtcNow().AddDays(-1), TimeProvider.System.GetUtcNow().AddDays(1));
        File.WriteAllText(In("certificate.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(In("key.pem"), key.ExportPkcs8PrivateKeyPem());
        var hash = certificate.GetCertHashString(HashAlgorithmName.SHA256);
        Client = new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                socket.Bind(new IPEndPoint(IPAddress.Parse(From), 0));
                await socket.ConnectAsync(IPAddress.Loopback, _port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
            SslOptions = new SslClientAuthenticationOptions
            {
                TargetHost = HostName,
                RemoteCertificateValidationCallback = (_, shown, _, _) => shown?.GetCertHashString(HashAlgorithmName.SHA256) == hash,
            },
        })
        { BaseAddress = new Uri($"https://127.0.0.1:{_port}"), DefaultRequestHeaders = { Host = HostName } };
    }

    public HttpClient Client { get; }

    /// <summary>The local address of the client's next connections.</summary>
    public string From { get; set; } = "127.0.0.1";

    public Uri Address => Client.BaseAddress!;

    /// <summary>Starts nginx as a cache without HTTPS. It keeps every answer that does not forbid it, and says so in X-Cache.</summary>
    public static async Task<ProxyProcess> Cache(Uri node)
    {
        var proxy = await Nginx(node, """
            proxy_cache_path cache keys_zone=answers:1m;
            server {
                listen 80;
                location / {
                    proxy_pass http://127.0.0.1:8080;
                    proxy_http_version 1.1;
                    proxy_cache answers;
                    proxy_cache_valid any 1h;
                    add_header X-Cache $upstream_cache_status always;
                }
            }
            """, isOwnUser: true);
        proxy.Client.BaseAddress = new Uri($"http://127.0.0.1:{proxy._port}");
        return proxy;
    }

    /// <summary>Starts "nginx" or "Caddy" with the example for several nodes in deploy/, without HTTPS.</summary>
    /// <param name="program">The proxy.</param>
    /// <param name="nodes">Up to three nodes, as in 127.0.0.1:8080.</param>
    public static async Task<ProxyProcess> Several(string program, IReadOnlyList<string> nodes)
    {
        var isNginx = program == "nginx";
        var site = await File.ReadAllTextAsync(
            RepositoryFile.Path("deploy", "proxy", isNginx ? "nginx-several.conf" : "Caddyfile-several"));
        for (var number = 1; number <= 3; number++)
        {
            var (example, line) = ($"10.0.0.{number}:8080", $"server 10.0.0.{number}:8080 max_fails=0;");
            site = number <= nodes.Count ? site.Replace(example, nodes[number - 1], StringComparison.Ordinal)
                : site.Replace(isNginx ? line : example, "", StringComparison.Ordinal);
        }

        if (site.Contains("10.0.0.", StringComparison.Ordinal)) throw new InvalidOperationException("the example names further nodes");
        var proxy = isNginx
            ? await Nginx(new Uri($"http://{nodes[0]}"), site.Replace("listen 443 ssl;", "listen 80;", StringComparison.Ordinal))
            : await new ProxyProcess().RunPlainCaddy(site);
        proxy.Client.BaseAddress = new Uri($"http://127.0.0.1:{proxy._port}");
        return proxy;
    }

    /// <summary>Starts nginx.</summary>
    /// <param name="node">The address of the node.</param>
    /// <param name="site">The configuration of the site, which is for a node on port 8080; by default the example in deploy/.</param>
    /// <param name="isOwnUser">Whether nginx runs under the user of the tests, who may be root, and not as nobody.</param>
    public static async Task<ProxyProcess> Nginx(Uri node, string? site = null, bool isOwnUser = false)
    {
        var proxy = new ProxyProcess();
        var letsEncrypt = $"/etc/letsencrypt/live/{HostName}";
        site = (site ?? await File.ReadAllTextAsync(RepositoryFile.Path("deploy", "proxy", "nginx.conf")))
            .Replace("listen 80;", $"listen 127.0.0.1:{proxy._port};", StringComparison.Ordinal)
            .Replace("listen 443 ssl", $"listen 127.0.0.1:{proxy._port} ssl", StringComparison.Ordinal)
            .Replace($"{letsEncrypt}/fullchain.pem", proxy.In("certificate.pem"), StringComparison.Ordinal)
            .Replace($"{letsEncrypt}/privkey.pem", proxy.In("key.pem"), StringComparison.Ordinal)
            .Replace("127.0.0.1:8080", node.Authority, StringComparison.Ordinal);
        var user = Environment.UserName == "root" ? $"user {(isOwnUser ? "root" : "nobody")} {(isOwnUser ? "root" : "nogroup")};" : "";
        var temporary = string.Concat(((string[])["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]).Select(kind => $"{kind}_temp_path {proxy._folder}; "));
        await File.WriteAllTextAsync(proxy.In("nginx.conf"), $"daemon off; {user} pid {proxy.In("pid")}; error_log stderr; events {{ }} http {{ access_log off; {temporary}\n{site} }}");
        return await proxy.Run("nginx", "/usr/sbin/nginx", "-e", "stderr", "-p", proxy._folder, "-c", proxy.In("nginx.conf"));
    }

    /// <summary>Starts Caddy with the example in deploy/, and with the network of a CDN as its comment says.</summary>
    public static async Task<ProxyProcess> Caddy(Uri node, string? cdn = null)
    {
        var proxy = new ProxyProcess();
        var site = (await File.ReadAllTextAsync(RepositoryFile.Path("deploy", "proxy", "Caddyfile")))
            .Replace($"{HostName} {{", $"https://{HostName}:{proxy._port} {{\n\tbind 127.0.0.1\n\ttls {proxy.In("certificate.pem")} {proxy.In("key.pem")}", StringComparison.Ordinal)
            .Replace("127.0.0.1:8080", node.Authority, StringComparison.Ordinal);
        if (cdn is not null) site = site.Replace("# trusted_proxies 192.0.2.0/24", $"trusted_proxies {cdn}", StringComparison.Ordinal);
        return await proxy.RunCaddy(site);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (_process is not null) await _process.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private Task<ProxyProcess> RunPlainCaddy(string site) =>
        RunCaddy(site.Replace($"{HostName} {{", $"http://:{_port} {{\n\tbind 127.0.0.1", StringComparison.Ordinal));

    private async Task<ProxyProcess> RunCaddy(string site)
    {
        await File.WriteAllTextAsync(In("Caddyfile"), $"{{\n\tadmin off\n\tauto_https disable_redirects\n}}\n{site}");
        return await Run("caddy", "/usr/bin/caddy", "run", "--adapter", "caddyfile", "--config", In("Caddyfile"));
    }

    private async Task<ProxyProcess> Run(string name, string usual, params string[] arguments)
    {
        var variable = $"BLOOM_TEST_{name.ToUpperInvariant()}";
        var program = Environment.GetEnvironmentVariable(variable) is { Length: > 0 } named ? named : usual;
        if (!File.Exists(program)) throw new InvalidOperationException($"these tests need {name}: install it (apt-get install {name}) or set {variable} to the path of the program");
        _process = ChildProcess.StartCommand(name, [program, .. arguments], _folder, [("HOME", _folder)]);
        await Eventually.True($"{name} listens", async () =>
        {
            if (_process.HasExited) throw new InvalidOperationException(_process.Everything);
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                await socket.ConnectAsync(IPAddress.Loopback, _port);
                return true;
            }
            catch (SocketException)
            {
                return false;
            }
        });
        return this;
    }

    private string In(string name) => Path.Combine(_folder, name);
}
