using System.Text;
using BloomCoin.Node.Configuration;
using k8s.Models;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>A node stops at once if its configuration is invalid. These tests apply the node's own check to the configuration of each pod.</summary>
[Trait("Needs", "Kubectl")]
public sealed class ConfigurationTests : IDisposable
{
    private const string PodIp = "10.0.0.1";

    private static readonly Dictionary<string, string> Vault = new(StringComparer.Ordinal)
    {
        ["postgres-connection-string"] = "Host=database;Database=bloomcoin;Username=silo;Password=none;SSL Mode=VerifyFull",
        ["dashboard-token"] = new string('0', 48),
        ["silo-crt"] = "",
        ["silo-key"] = "",
        ["cluster-ca"] = "",
        ["sealer-key"] = "",
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-configuration-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory, InlineData("local"), InlineData("aks")]
    public void The_node_accepts_the_configuration_of_each_container(string overlay)
    {
        var manifests = Overlay.Named(overlay).Manifests;
        Assert.Equal(["compute", "gateway"], manifests.Silos.Select(silo => silo.Name));
        var errors = from silo in manifests.Silos
                     from container in silo.Containers
                     from error in ConfigurationCheck.Of(Configuration(manifests, silo, container)).Errors
                     select $"{silo}: container {container.Name}: {error}";
        Assert.Empty(errors);
    }

    [Theory]
    [InlineData("Bloom__Gateway__MaxPeers", "Bloom__Gateway__MaxPeer", "Bloom:Gateway:MaxPeer: unknown key")]
    [InlineData("value: Gateway", "value: Gate", "Bloom:Roles = \"Gate\"")]
    [InlineData("Bloom__Storage__ConnectionString", "Bloom__Database", "Bloom:Storage:ConnectionString is not set")]
    [InlineData("value: Cluster", "value: Clusters", "Bloom:Roles = \"Gateway\": a cluster of several silos requires PostgreSQL")]
    public void The_node_rejects_a_mistake_in_the_manifests(string oldText, string newText, string error)
    {
        var broken = Overlay.Local.Text.Replace(oldText, newText, StringComparison.Ordinal);
        Assert.NotEqual(Overlay.Local.Text, broken);
        var manifests = new Manifests(broken);
        var gateway = manifests.WorkloadNamed("gateway");
        Assert.Contains(
            ConfigurationCheck.Of(Configuration(manifests, gateway, gateway.Silo)).Errors,
            found => found.StartsWith(error, StringComparison.Ordinal));
    }

    [Theory, InlineData("local"), InlineData("aks")]
    public void The_node_listens_on_the_ports_that_the_manifests_name(string overlay)
    {
        var manifests = Overlay.Named(overlay).Manifests;
        Assert.All(manifests.Silos, silo =>
        {
            var configuration = Configuration(manifests, silo, silo.Silo);
            Assert.Equal(silo.Name, configuration["Bloom:Roles"], ignoreCase: true);
            Assert.Equal(PodIp, configuration["Bloom:Cluster:AdvertisedAddress"]);
            Assert.Equal(Port(silo, "silo"), configuration["Bloom:Cluster:SiloPort"]);
            Assert.Equal(Port(silo, "client"), configuration["Bloom:Cluster:ClientPort"]);
            Assert.Equal("0.0.0.0:" + Port(silo, "http"), configuration["Bloom:Http:Listen"]);
            if (silo.Name == "gateway") Assert.Equal("0.0.0.0:" + Port(silo, "peers"), configuration["Bloom:Gateway:Listen"]);
        });
    }

    [Theory, InlineData("local"), InlineData("aks")]
    public void Each_file_that_a_variable_names_is_mounted(string overlay)
    {
        var manifests = Overlay.Named(overlay).Manifests;
        var pod = new PodEnvironment(manifests, "pod", PodIp, Vault);
        foreach (var (silo, container) in manifests.Silos.SelectMany(silo => silo.Containers.Select(container => (silo, container))))
        {
            var files = pod.Files(silo, container).Keys.Concat(pod.SecretFiles(silo, container).Keys).ToHashSet(StringComparer.Ordinal);
            Assert.Subset(files, pod.Variables(container).Values.Where(value => value.StartsWith('/')).ToHashSet(StringComparer.Ordinal));
        }
    }

    [Theory, InlineData("local"), InlineData("aks")]
    public void The_migration_uses_the_image_and_the_configuration_of_its_silo(string overlay)
    {
        var manifests = Overlay.Named(overlay).Manifests;
        var pod = new PodEnvironment(manifests, "pod", PodIp, Vault);
        Assert.All(manifests.Silos, silo =>
        {
            var migration = Assert.Single(silo.Pod.InitContainers);
            Assert.Equal(["--migrate"], migration.Args);
            Assert.Equal(silo.Silo.Image, migration.Image);
            var variables = pod.Variables(silo.Silo);
            Assert.All(pod.Variables(migration), variable => Assert.Equal(variable.Value, variables[variable.Key]));
            Assert.Equal(pod.Files(silo, silo.Silo), pod.Files(silo, migration));
        });
    }

    [Fact]
    public void An_overlay_that_sets_the_network_by_its_name_needs_no_definition() => Assert.All(Overlay.Local.Manifests.Silos, silo =>
        Assert.True(Assert.Single(silo.Pod.Volumes, volume => volume.Name == "network").ConfigMap.Optional));

    private static string Port(Workload silo, string name) => $"{silo.Silo.Port(name)!.ContainerPort}";

    /// <summary>Reads the configuration as the node does: two files, then the environment variables. The network definition is in a temporary folder.</summary>
    private IConfigurationRoot Configuration(Manifests manifests, Workload silo, V1Container container)
    {
        var pod = new PodEnvironment(manifests, $"{silo.Name}-0", PodIp, Vault);
        var variables = pod.Variables(container);
        var definition = Path.Combine(_folder.FullName, "network.json");
        File.WriteAllText(definition, pod.Files(silo, container)[variables["Bloom__Network"]]);
        var builder = new ConfigurationBuilder();
        string[] names = ["appsettings.json", $"appsettings.{variables["DOTNET_ENVIRONMENT"]}.json"];
        foreach (var file in names.Select(name => pod.Files(silo, container).GetValueOrDefault($"/app/appsettings/{name}")).OfType<string>())
            builder.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(file)));
        return builder.AddInMemoryCollection(variables.Select(variable =>
            KeyValuePair.Create(variable.Key.Replace("__", ":", StringComparison.Ordinal), variable.Key == "Bloom__Network" ? definition : (string?)variable.Value))).Build();
    }
}
