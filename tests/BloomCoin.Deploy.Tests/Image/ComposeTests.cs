using System.Net;
using BloomCoin.Node.Configuration;
using BloomCoin.Testing;
using Microsoft.Extensions.Configuration;
using Npgsql;
using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace BloomCoin.Deploy.Tests.Image;

/// <summary>Checks deploy/compose.yaml without a container runtime: its fields, and the configuration that each silo gets with the image's files.</summary>
[Trait("Part", "Shipping")]
public sealed class ComposeTests
{
    private static readonly ComposeFile File = Read();

    private static Dictionary<string, ComposeFile.Service> Silos =>
        File.Services.Where(service => service.Value.Image == File.Silo.Image).ToDictionary(StringComparer.Ordinal);

    [Fact]
    public void The_node_accepts_the_configuration_of_each_silo()
    {
        Assert.Equal(["compute-1", "compute-2", "gateway-1", "gateway-2"], Silos.Keys);
        Assert.Single(Silos.Values, silo => silo.Build is not null);   // podman-compose builds the image once for each, all at the same time.
        Assert.All(Silos.Values, silo => Assert.Empty(ConfigurationCheck.Of(Configuration(silo)).Errors));
    }

    [Fact]
    public void Each_silo_has_its_name_its_role_and_its_address_in_the_network()
    {
        var subnet = IPNetwork.Parse(File.Networks["silos"].Ipam.Config.Single().Subnet);
        Assert.All(Silos, silo =>
        {
            var configuration = Configuration(silo.Value);
            Assert.Equal(silo.Key, configuration["Bloom:Cluster:SiloName"]);
            Assert.StartsWith(configuration["Bloom:Roles"]!, silo.Key, StringComparison.OrdinalIgnoreCase);
            var address = silo.Value.Networks["silos"].Ipv4Address;
            Assert.Equal(address, configuration["Bloom:Cluster:AdvertisedAddress"]);
            Assert.True(subnet.Contains(IPAddress.Parse(address)));
        });
        Assert.Distinct(Silos.Values.Select(silo => silo.Networks["silos"].Ipv4Address));
    }

    [Fact]
    public void Only_the_silos_reach_the_database_and_through_its_socket()
    {
        var login = new NpgsqlConnectionStringBuilder(Configuration(Silos["compute-1"])["Bloom:Storage:ConnectionString"]);
        var database = File.Services["postgres"];
        Assert.Equal((login.Username, login.Database), (database.Environment["POSTGRES_USER"], database.Environment["POSTGRES_DB"]));
        Assert.Equal("none", database.NetworkMode);
        Assert.Equal(
            ["postgres", .. Silos.Keys],
            File.Services.Where(service => service.Value.Volumes.Contains($"socket:{login.Host}")).Select(service => service.Key));
    }

    [Fact]
    public void Only_the_http_port_of_one_gateway_is_published_and_only_on_this_machine()
    {
        var port = Configuration(Silos["gateway-1"])["Bloom:Http:Listen"]!.Split(':')[1];
        Assert.Equal([$"127.0.0.1:8080:{port}"], File.Services.Values.SelectMany(service => service.Ports));
    }

    [Fact]
    public void The_link_to_the_dashboard_is_printed_by_a_service_without_a_log()
    {
        var (gateway, link) = (Silos["gateway-1"], File.Services["link"]);
        var (written, read) = (gateway.Volumes[^1].Split(':'), link.Volumes.Single().Split(':'));
        var file = Path.GetRelativePath(written[1], Configuration(gateway)["Bloom:Http:DashboardLinkFile"]!);
        Assert.Equal((written[0], "none"), (read[0], link.Logging["driver"]));
        Assert.Contains($" {read[1]}/{file} ", link.Entrypoint[^1]);
        Assert.Contains($"USER {link.User}", System.IO.File.ReadLines(RepositoryFile.Path("Dockerfile")));
    }

    private static IConfigurationRoot Configuration(ComposeFile.Service silo) => new ConfigurationBuilder()
        .AddJsonFile(RepositoryFile.Path("appsettings", "appsettings.json"))
        .AddJsonFile(RepositoryFile.Path("appsettings", $"appsettings.{silo.Environment["DOTNET_ENVIRONMENT"]}.json"))
        .AddInMemoryCollection(Dockerfile.Variables.Concat(silo.Environment).Select(variable =>
            KeyValuePair.Create(variable.Key.Replace("__", ":", StringComparison.Ordinal), (string?)variable.Value)))
        .Build();

    /// <summary>Reads the file, and fails if it has a field that <see cref="ComposeFile"/> does not know.</summary>
    private static ComposeFile Read()
    {
        using var text = System.IO.File.OpenText(RepositoryFile.Path("deploy", "compose.yaml"));
        return new DeserializerBuilder().Build().Deserialize<ComposeFile>(new MergingParser(new Parser(text)));
    }

    /// <summary>The fields of the Compose specification that the file uses.</summary>
    internal sealed class ComposeFile
    {
        [YamlMember(Alias = "name")] public string Name { get; set; } = "";
        [YamlMember(Alias = "x-silo")] public Service Silo { get; set; } = new();
        [YamlMember(Alias = "x-environment")] public Dictionary<string, string> Environment { get; set; } = [];
        [YamlMember(Alias = "services")] public Dictionary<string, Service> Services { get; set; } = [];
        [YamlMember(Alias = "networks")] public Dictionary<string, Network> Networks { get; set; } = [];
        [YamlMember(Alias = "volumes")] public Dictionary<string, string?> Volumes { get; set; } = [];

        internal sealed class Service
        {
            [YamlMember(Alias = "image")] public string Image { get; set; } = "";
            [YamlMember(Alias = "pull_policy")] public string PullPolicy { get; set; } = "";
            [YamlMember(Alias = "build")] public string? Build { get; set; }
            [YamlMember(Alias = "depends_on")] public Dictionary<string, Dictionary<string, string>> DependsOn { get; set; } = [];
            [YamlMember(Alias = "read_only")] public bool ReadOnly { get; set; }
            [YamlMember(Alias = "tmpfs")] public List<string> Tmpfs { get; set; } = [];
            [YamlMember(Alias = "cap_drop")] public List<string> CapDrop { get; set; } = [];
            [YamlMember(Alias = "security_opt")] public List<string> SecurityOpt { get; set; } = [];
            [YamlMember(Alias = "restart")] public string Restart { get; set; } = "";
            [YamlMember(Alias = "stop_grace_period")] public string StopGracePeriod { get; set; } = "";
            [YamlMember(Alias = "environment")] public Dictionary<string, string> Environment { get; set; } = [];
            [YamlMember(Alias = "healthcheck")] public Dictionary<string, object> Healthcheck { get; set; } = [];
            [YamlMember(Alias = "entrypoint")] public List<string> Entrypoint { get; set; } = [];
            [YamlMember(Alias = "command")] public List<string> Command { get; set; } = [];
            [YamlMember(Alias = "user")] public string User { get; set; } = "";
            [YamlMember(Alias = "logging")] public Dictionary<string, string> Logging { get; set; } = [];
            [YamlMember(Alias = "network_mode")] public string NetworkMode { get; set; } = "";
            [YamlMember(Alias = "stop_signal")] public string StopSignal { get; set; } = "";
            [YamlMember(Alias = "ports")] public List<string> Ports { get; set; } = [];
            [YamlMember(Alias = "volumes")] public List<string> Volumes { get; set; } = [];
            [YamlMember(Alias = "networks")] public Dictionary<string, Address> Networks { get; set; } = [];
        }

        internal sealed class Address
        {
            [YamlMember(Alias = "ipv4_address")] public string Ipv4Address { get; set; } = "";
        }

        internal sealed class Network
        {
            [YamlMember(Alias = "ipam")] public Ipam Ipam { get; set; } = new();
        }

        internal sealed class Ipam
        {
            [YamlMember(Alias = "config")] public List<Range> Config { get; set; } = [];
        }

        internal sealed class Range
        {
            [YamlMember(Alias = "subnet")] public string Subnet { get; set; } = "";
        }
    }
}
