using System.Text.RegularExpressions;
using BloomCoin.Deploy.Tests.Azure;
using BloomCoin.Testing;
using k8s;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// The overlay for AKS agrees with the resources of deploy/azure, which neither Bicep nor Kubernetes can check, and with its README, which tells the
/// operator what to write into overlays/aks/settings.yaml.
/// </summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed partial class AzureOverlayTests
{
    private const string SettingsFile = "deploy/kubernetes/overlays/aks/settings.yaml";

    private static string Readme => GuidePage.Azure.Text;

    private static readonly IDictionary<string, string> Settings =
        KubernetesYaml.Deserialize<V1ConfigMap>(File.ReadAllText(RepositoryFile.Path(SettingsFile)), strict: true).Data;

    private static Manifests Manifests => Overlay.Aks.Manifests;

    [Fact]
    public void The_identity_belongs_to_the_service_account_of_the_compute_silos()
    {
        var silo = Manifests.WorkloadNamed("compute");
        var subject = Snapshot.Of("Microsoft.ManagedIdentity/userAssignedIdentities/federatedIdentityCredentials")
            .Single(credential => credential.Name().StartsWith("bloomcoin-silo/", StringComparison.Ordinal)).At("properties.subject");
        Assert.Equal($"\"system:serviceaccount:{Assert.Single(Manifests.Of<V1Namespace>()).Metadata.Name}:{silo.Pod.ServiceAccountName}\"", subject);
        Assert.Equal("true", silo.Labels["azure.workload.identity/use"]);
    }

    [Fact]
    public void Gateways_can_neither_read_the_sealers_key_nor_make_it_approve()
    {
        var gateway = Manifests.WorkloadNamed("gateway");
        Assert.Null(Manifests.Single<V1ServiceAccount>(gateway.Pod.ServiceAccountName).Metadata.Annotations);
        Assert.DoesNotContain("azure.workload.identity/use", gateway.Labels.Keys);
        Assert.DoesNotMatch("csi|sealer", KubernetesJson.Serialize(gateway.Pod));
        var compute = Manifests.WorkloadNamed("compute").Silo.Env;
        Assert.Contains(compute, one => one is { Name: "Bloom__Roles", Value: "Compute" });
        Assert.DoesNotContain(compute, one => one.Name == "Bloom__Cluster__LocalApprovals");
    }

    [Fact]   // an overlay on overlays/aks may have any database
    public void Only_the_overlay_for_production_declares_failovers_synchronous()
    {
        Assert.DoesNotContain("SynchronousFailover", Overlay.Aks.Text);
        Assert.Contains("SynchronousFailover", Overlay.Named("aks-production").Text);
    }

    [Fact]
    public void The_service_account_and_the_vault_use_the_same_identity() => Assert.Equal(
        Manifests.Single<V1ServiceAccount>("bloomcoin-silo").Metadata.Annotations["azure.workload.identity/client-id"],
        Manifests.Single<SecretProviderClass>("bloomcoin").Spec.Parameters.ClientID);

    [Fact]
    public void Silos_select_the_nodes_of_their_pool_and_tolerate_its_taints() => Assert.All(Manifests.Silos, silo =>
    {
        var pool = Snapshot.Of("Microsoft.ContainerService/managedClusters/agentPools")
            .Single(pool => pool.Name() == $"bloomcoin/{silo.Name}").GetProperty("properties");
        Assert.Equal(silo.Pod.NodeSelector["bloomcoin/pool"], pool.GetProperty("nodeLabels").GetProperty("bloomcoin/pool").GetString());
        var taints = pool.TryGetProperty("nodeTaints", out var values) ? values.EnumerateArray().Select(taint => taint.GetString()!) : [];
        Assert.Equal(taints, (silo.Pod.Tolerations ?? []).Select(toleration => $"{toleration.Key}={toleration.Value}:{toleration.Effect}"));
    });

    [Fact]
    public void The_peers_service_uses_the_static_address() => Assert.Equal(
        Snapshot.Only("Microsoft.Network/publicIPAddresses").Name(),
        Manifests.Single<V1Service>("peers").Metadata.Annotations["service.beta.kubernetes.io/azure-pip-name"]);

    [Fact]
    public void Silos_may_connect_to_the_virtual_network_of_the_database() => Assert.Equal(
        Snapshot.Only("Microsoft.Network/virtualNetworks").GetProperty("properties").GetProperty("addressSpace")
            .GetProperty("addressPrefixes").EnumerateArray().Single().GetString(),
        Manifests.Single<V1NetworkPolicy>("database").Spec.Egress[0].To.Single().IpBlock.Cidr);

    [Fact]
    public void Every_setting_reaches_the_rendered_objects()
    {
        using var copy = Overlay.CopyWithNetworks();
        foreach (var (key, value) in Settings) copy.Replace(SettingsFile, $"{key}: {value}\n", $"{key}: changed-{key}\n");

        var changed = Overlay.Render(copy.Path("deploy/kubernetes/overlays/aks"));

        Assert.All(Settings.Keys, key => Assert.Contains($" changed-{key}\n", changed));
        Assert.All(Settings.Values.Where(value => value != "bloomcoin"), value => Assert.DoesNotContain($" {value}\n", changed));
        Assert.DoesNotContain("from-settings", changed);
        Assert.DoesNotContain("name: settings", changed);
    }

    [Fact]
    public void The_readme_explains_exactly_the_existing_settings() => Assert.Equal(
        Settings.Keys.Order(StringComparer.Ordinal),
        Section("### 7. The silos").SelectMany(line => Row().Matches(line)).Select(row => row.Groups["name"].Value).Order(StringComparer.Ordinal));

    [Fact]
    public void The_vault_contains_exactly_the_secrets_that_the_silos_use()
    {
        var vault = Manifests.Single<SecretProviderClass>("bloomcoin");
        var uploaded = Upload().Matches(string.Join('\n', Section("### 5. The cluster's certificates")));
        var key = SealerKey().Match(string.Join('\n', Section("### 6. The network"))).Groups["name"].Value;
        var deployed = Snapshot.Of("Microsoft.KeyVault/vaults/secrets").Select(secret => secret.Name().Split('/')[1]);

        Assert.Equal(
            deployed.Concat(uploaded.Select(file => file.Groups["name"].Value)).Append(key).Order(StringComparer.Ordinal),
            vault.ObjectNames().Order(StringComparer.Ordinal));
        Assert.Equal(
            uploaded.Select(file => (file.Groups["name"].Value, file.Groups["file"].Value)),
            vault.Spec.SecretObjects.Single(secret => secret.SecretName == "bloomcoin-tls").Data.Select(entry => (entry.ObjectName, entry.Key)));
        Assert.All(deployed, name => Assert.Contains($"`{name}`", string.Join('\n', Section("### 7. The silos"))));
    }

    /// <summary>The driver creates the Kubernetes Secrets only while a pod mounts the class.</summary>
    [Fact]
    public void Compute_silos_mount_the_vault() => Assert.Contains(
        Manifests.WorkloadNamed("compute").Pod.Volumes,
        volume => volume.Csi?.VolumeAttributes["secretProviderClass"] == Manifests.Of<SecretProviderClass>().Single().Metadata.Name);

    [Fact]   // elsewhere Kubernetes nodes may have no zone, and the constraint would put all silos on one of them
    public void Only_here_silos_spread_over_zones()
    {
        Assert.All(Manifests.Silos, silo => Assert.Contains(silo.Pod.TopologySpreadConstraints, IsOverZones));
        Assert.All(Overlay.Local.Manifests.Silos, silo => Assert.DoesNotContain(silo.Pod.TopologySpreadConstraints, IsOverZones));

        static bool IsOverZones(V1TopologySpreadConstraint constraint) => constraint.TopologyKey == "topology.kubernetes.io/zone";
    }

    [Fact]
    public void Gateways_spread_evenly_over_their_nodes()
    {
        var gateway = Manifests.WorkloadNamed("gateway");
        Assert.Contains(gateway.Pod.TopologySpreadConstraints, constraint =>
            constraint is { TopologyKey: "kubernetes.io/hostname", WhenUnsatisfiable: "DoNotSchedule", MaxSkew: 1, NodeTaintsPolicy: "Honor" }
            && constraint.LabelSelector.Matches(gateway.Labels));
    }

    [Fact]   // AKS adds nodes only for pods whose requests do not fit, and keeps a part of each node for itself
    public void Gateways_request_what_the_autoscaler_lets_them_use_and_outgrow_three_nodes_of_four_cores()
    {
        var scaler = Manifests.Of<ScaledObject>().Single().Spec;
        var request = Manifests.WorkloadNamed("gateway").Silo.Resources.Requests["cpu"].ToDecimal();
        Assert.True(request >= new ResourceQuantity(scaler.Triggers.Single(one => one.Type == "cpu").Metadata["value"]).ToDecimal());
        Assert.True(scaler.MaxReplicaCount * request >= 3 * 4);
    }

    [Fact]   // a new silo compiles its code for a minute or two
    public void A_rollout_lets_each_gateway_warm_up_and_a_warm_up_does_not_add_gateways()
    {
        Assert.InRange(Manifests.Single<V1Deployment>("gateway").Spec.MinReadySeconds ?? 0, 60, 120);
        V2HorizontalPodAutoscalerBehavior[] scalers =
        [
            Manifests.Of<ScaledObject>().Single().Spec.Advanced!.HorizontalPodAutoscalerConfig!.Behavior!,
            Overlay.Local.Manifests.Single<V2HorizontalPodAutoscaler>("gateway").Spec.Behavior,
        ];
        Assert.All(scalers, scaler => Assert.True(scaler.ScaleUp.StabilizationWindowSeconds > 120));
    }

    /// <summary>By default, KEDA takes a missing metric for 0 and removes gateways.</summary>
    [Fact]
    public void The_autoscaler_removes_no_gateway_while_a_metric_is_missing() => Assert.All(
        Manifests.Of<ScaledObject>().SelectMany(scaler => scaler.Spec.Triggers).Where(trigger => trigger.Type == "prometheus"),
        trigger => Assert.Equal("false", trigger.Metadata["ignoreNullValues"]));

    private static IEnumerable<string> Section(string title) =>
        Readme.Split('\n').SkipWhile(line => line != title).Skip(1).TakeWhile(line => !line.StartsWith("##", StringComparison.Ordinal));

    [GeneratedRegex(@"(^\||,) `(?<name>\w+)`(?=,| \|)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Row();

    [GeneratedRegex(@"(?<name>[a-z-]+)=(?<file>[a-z]+\.(crt|key))", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Upload();

    [GeneratedRegex("--name (?<name>[a-z-]+) ", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SealerKey();
}
