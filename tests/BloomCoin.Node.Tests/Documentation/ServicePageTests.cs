using System.Net;
using System.Net.Http.Json;
using System.Reflection;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Builds the service of docs/service.md from the packages, and runs it in two replicas.</summary>
[Trait("Needs", "Time"), Collection(SiloCluster.OneAtATime), Trait("Needs", "PostgreSQL")]
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class ServicePageTests(PostgreSqlServer server) : IDisposable
{
    private const int Orders = 200;

    private static readonly string[] Libraries = ["Api", "Chain", "Phases", "Keys", "Wallet", "Abstractions", "Client"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-service-");
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Two_replicas_pay_and_book_200_orders_once_each_while_the_whole_cluster_is_restarted()
    {
        await Build();
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000_000, change: definition => definition with { Quorum = 1 });
        using var account = PrivateKey.Generate();
        var (own, chain) = (await server.CreateDatabase(), await server.CreateDatabase());
        await using var database = NpgsqlDataSource.Create(own);
        var payees = Enumerable.Range(1, Orders).Select(number => new Payee(account.Address, (ulong)number, $"order {number}")).ToList();
        await Sql(Example("sql"));
        await Order(payees[..(Orders / 2)]);

        await using var cluster = await SiloCluster.Start(chain, store => network.Sealer(0, store), compute: 1, gateways: 1);
        string[] urls = [$"http://127.0.0.1:{ReservedPorts.Take()}", $"http://127.0.0.1:{ReservedPorts.Take()}"];
        await using var first = StartReplica(urls[0]);
        await using var second = StartReplica(urls[1]);
        await Eventually.True("the first orders are booked", async () => await Count("books") >= 25);
        await Task.WhenAll(cluster.Silos.Select(silo => silo.Node.Kill()));
        await Order(payees[(Orders / 2)..]);   // so orders are open during the outage, however far the replicas have come

        // One replica is replaced during the outage, which lasts until the retries of the other one's calls have ended.
        second.Kill();
        await second.Exit();
        await using var replacement = StartReplica(urls[1]);
        await replacement.Line("Application started");
        await first.Line("A follower waits for the node");
        foreach (var url in urls)
            await Eventually.Passes(async () => Assert.Equal(HttpStatusCode.ServiceUnavailable, await Status($"{url}/ready")));
        await Task.WhenAll(cluster.Silos.Select(silo => silo.Start()));

        await Eventually.True("all orders are paid and booked", async () =>
        {
            Assert.All([first, replacement], replica => Assert.False(replica.HasExited, replica.Everything));
            return await Count("outbox JOIN books ON output = txid || ':0' AND reference = id") == Orders;
        });
        Assert.Equal(Orders, await Count("books"));
        foreach (var url in urls)
        {
            await Eventually.True("the replica is ready", async () => await Status($"{url}/ready") == HttpStatusCode.OK);
            var history = (await _http.GetFromJsonAsync<AddressPayments>($"{url}/history/{account.Address}"))!.Transactions;
            Assert.Equal(payees.Select(payee => payee.Amount), history.Select(payment => payment.Received).Order());
            Assert.Equal(Orders, await Count($"outbox WHERE txid IN ('{string.Join("','", history.Select(payment => payment.Txid))}')"));
            Assert.Equal(HttpStatusCode.BadRequest, await Status($"{url}/history/12"));
        }

        Task Order(IEnumerable<Payee> some) => Sql("INSERT INTO outbox (id, payee) VALUES "
            + string.Join(',', some.Select(payee => $"('{payee.Reference}', '{JsonSerializer.Serialize(payee)}')")));

        ChildProcess StartReplica(string url) => ChildProcess.StartCommand("service",
        [
            "dotnet", "out/service.dll", $"--urls={url}", $"--Database={own};Maximum Pool Size=8", $"--Key={network.KeyPath(0)}",
            $"--Account={account.Address}", $"--Bloom:Client:ConnectionString={chain}",
        ], _folder.FullName);

        async Task<long> Count(string rows) => (long)(await Sql($"SELECT count(*) FROM {rows}"))!;

        async Task<object?> Sql(string text)
        {
            await using var command = database.CreateCommand(text);
            return await command.ExecuteScalarAsync();
        }
    }

    private static string Example(string language) =>
        File.ReadAllText(RepositoryFile.Path("docs", "service.md")).Split($"```{language}\n")[1].Split("```")[0];

    private async Task<HttpStatusCode> Status(string url)
    {
        using var answer = await _http.GetAsync(new Uri(url));
        return answer.StatusCode;
    }

    /// <summary>Takes the other packages from the cache of this repository's restore, so that nothing is downloaded.</summary>
    private async Task Build()
    {
        var configuration = GetType().Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        var projects = Libraries.Select(name => RepositoryFile.Path("src", $"BloomCoin.{name}", $"BloomCoin.{name}.csproj"));
        await File.WriteAllTextAsync(
            $"{_folder}/libraries.slnx", $"<Solution>{string.Concat(projects.Select(path => $"<Project Path=\"{path}\" />"))}</Solution>");
        await DotNet(
            "pack", "libraries.slnx", "-c", configuration, "--no-build", "-o", "packages", $"-p:NuspecOutputPath={_folder}/specifications/",
            "-m:1", "--disable-build-servers");

        var cache = (await DotNet("nuget", "locals", "global-packages", "--list")).Split(':', 2)[1].Trim();
        var project = ConsoleProject.With("""<PackageReference Include="BloomCoin.Client" Version="*" />""");
        var source = _folder.CreateSubdirectory("service");
        await File.WriteAllTextAsync($"{source}/service.csproj", project.Replace("NET.Sdk", "NET.Sdk.Web", StringComparison.Ordinal));
        await File.WriteAllTextAsync($"{source}/Program.cs", Example("csharp"));
        await DotNet(
            "build", "service", "-o", "out", "--source", $"{_folder}/packages", "--packages", $"{_folder}/restored",
            $"-p:RestoreFallbackFolders={cache}", "-p:UseAppHost=false", "-p:RunAnalyzers=false", "--disable-build-servers");
    }

    private async Task<string> DotNet(params string[] arguments)
    {
        await using var command = ChildProcess.StartCommand("dotnet", ["dotnet", .. arguments], _folder.FullName);
        var (code, lines) = await command.ExitAndLines();
        Assert.True(code == 0, lines);
        return lines;
    }
}
