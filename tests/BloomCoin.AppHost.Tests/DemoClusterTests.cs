using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

[assembly: CaptureConsole]
[assembly: Trait("Part", "Shipping")]

namespace BloomCoin.AppHost.Tests;

[NeedsLinux("its PostgreSQL server, and /proc")]
[Trait("Needs", "PostgreSQL")]
public sealed class DemoClusterTests : IDisposable
{
    private const int Peers = 20;

    /// <summary>With the header of a proxy, the node does not recognise its own user, as on Windows.</summary>
    private static readonly HttpClient Http = new() { DefaultRequestHeaders = { { "Via", "1.1 proxy" } } };

    private static readonly string[] Nodes = ["gateway-1", "compute-1", "compute-2", "node-2", "node-3"];

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom app host ");
    private readonly string? _path = Environment.GetEnvironmentVariable("PATH");
    private readonly int _port = ReservedPorts.Take(48);

    /// <summary>Gives Aspire container engines that fail, so that it leaves those of the machine alone.</summary>
    public DemoClusterTests()
    {
        foreach (var engine in (string[])["docker", "podman"]) File.CreateSymbolicLink($"{_folder}/{engine}", "/bin/false");
        Environment.SetEnvironmentVariable("PATH", $"{_folder}:{_path}");
    }

    private string Gateway => $"http://127.0.0.1:{_port + 1}";

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("PATH", _path);
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task By_default_the_silos_wait_for_a_database_in_a_container()
    {
        await using var builder = await Describe("--Demo:Gateways=3", "--ConnectionStrings:postgres=");
        var database = Assert.Single(builder.Resources.OfType<PostgresDatabaseResource>());
        var waiting = builder.Resources.Where(silo => silo.Annotations.OfType<WaitAnnotation>().Any(wait => wait.Resource == database));
        Assert.Equal(["compute-1", "compute-2", "gateway-1", "gateway-2", "gateway-3"], waiting.Select(silo => silo.Name));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task The_cluster_starts_pays_survives_a_stopped_silo_and_leaves_no_process()
    {
        await using var server = new PostgreSqlServer();
        await using (var builder = await Describe("--Demo:Gateways=1", $"--ConnectionStrings:postgres={await server.CreateDatabase()}"))
        {
            using var deadline = new CancellationTokenSource(4 * Eventually.Limit, TimeProvider.System);
            await using var host = await builder.BuildAsync(deadline.Token);
            await host.StartAsync(deadline.Token);
            foreach (var node in Nodes) await host.ResourceNotifications.WaitForResourceHealthyAsync(node, deadline.Token);
            await Pay();
            await QueryGrains();
            await OpenDashboard(host);

            // On a busy machine the silo needs longer than Aspire waits, so the result of the command says nothing.
            await host.ResourceCommands.ExecuteCommandAsync("compute-1", KnownResourceCommands.StopCommand);
            await Eventually.True("the silo has ended", () => !Runs("SiloName=compute-1"));
            await Eventually.True("the gateway is ready", async () => (await Http.GetAsync($"{Gateway}/health/ready")).IsSuccessStatusCode);
            await Pay();

            await Start(host, "peers");
            await Eventually.True("the peers have connected", async () => await Metric("bloom_gateway_connections") >= Peers);
            await Start(host, "payments");
            await AwaitOutput(host, "payments", @"payments: \d+ made, [1-9]\d* final", deadline.Token);
            Assert.True(Runs("SiloName=compute-2"));
            await host.StopAsync(deadline.Token);
        }

        await Eventually.True("no process is left", () => !Runs("OTEL_SERVICE_NAME") && !Runs("DCP_"));
    }

    private Task<IDistributedApplicationTestingBuilder> Describe(params string[] settings) =>
        DistributedApplicationTestingBuilder.CreateAsync<Projects.BloomCoin_AppHost>(
        [
            $"--Demo:Folder={_folder}", $"--Demo:Port={_port}", $"--Demo:Peers={Peers}", "--DcpPublisher:RandomizePorts=false",
            "--DcpPublisher:DependencyCheckTimeout=180", "--DcpPublisher:KubernetesApiTimeout=00:03:00",
            "--DcpPublisher:KubernetesInitializationAdditionalTimeout=00:03:00", "--ASPIRE_VERSION_CHECK_DISABLED=true",
            "--Logging:LogLevel:Microsoft.Extensions.Diagnostics.HealthChecks=None", .. settings,
        ]);

    private static async Task Start(DistributedApplication host, string resource) =>
        Assert.True((await host.ResourceCommands.ExecuteCommandAsync(resource, KnownResourceCommands.StartCommand)).Success, resource);

    private static async Task AwaitOutput(DistributedApplication host, string resource, string pattern, CancellationToken deadline)
    {
        Assert.True(host.ResourceNotifications.TryGetCurrentState(resource, out var state));
        var lines = host.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(state.ResourceId).SelectMany(batch => batch);
        Assert.True(await lines.AnyAsync(line => Regex.IsMatch(line.Content, pattern, RegexOptions.None, Eventually.Limit), deadline));
    }

    private async Task Pay()
    {
        using var payee = PrivateKey.Generate();
        await using var bloom = ChildProcess.StartCommand(
            "bloom",
            ["dotnet", BuiltProgram.Of("Cli", "bloom"), "pay", "demo/treasury.key", AddressText.Format(payee.Address), "1.5", "--wait"],
            $"{_folder}/apphost{_port}", [("BLOOM_NODE", Gateway)]);
        Assert.Matches(@"final +yes", (await bloom.ExitAndLines()).Lines);
    }

    private async Task QueryGrains()
    {
        string[] settings = [$"Bloom:Client:Gateways:0=127.0.0.1:{_port + 3}", "Bloom:Client:ConnectTimeout=00:03:00"];
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [.. settings, "Bloom:Client:ResponseTimeout=00:03:00"] });
        builder.Services.AddBloomCoinClient(builder.Configuration);
        using var client = builder.Build();
        await client.StartAsync();
        Assert.NotEqual(0, (await client.Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0).GetTip()).Height);
        await client.StopAsync();
    }

    private static async Task OpenDashboard(DistributedApplication host)
    {
        Assert.True(host.ResourceNotifications.TryGetCurrentState("gateway-1", out var gateway));
        var links = gateway.Snapshot.Urls.ToLookup(link => link.DisplayProperties.DisplayName, link => new Uri(link.Url));
        Assert.Contains("BloomCoin", await Http.GetStringAsync(links["Live view"].Single()));
        var login = links["Orleans dashboard"].Single();
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(login, "./"));
        request.Headers.Add("Cookie", $"bloom-dashboard-{login.Port}={login.Fragment[1..]}");
        Assert.Equal(HttpStatusCode.OK, (await Http.SendAsync(request)).StatusCode);
    }

    private async Task<double> Metric(string name) => (await Http.GetStringAsync($"{Gateway}/metrics")).Split('\n')
        .Where(line => line.StartsWith($"{name}{{", StringComparison.Ordinal))
        .Sum(line => double.Parse(line.Split("} ")[1].Split(' ')[0], CultureInfo.InvariantCulture));

    /// <summary>Returns whether a process of this test, which has inherited its PATH, has a text in its environment.</summary>
    private bool Runs(string text) => Directory.GetDirectories("/proc").Any(process =>
    {
        try
        {
            var environment = File.ReadAllText($"{process}/environ");
            return environment.Contains(_folder.FullName, StringComparison.Ordinal) && environment.Contains(text, StringComparison.Ordinal);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;   // it has ended, belongs to another user, or is no process
        }
    });
}
