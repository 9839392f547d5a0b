using k8s;
using k8s.Models;
using YamlDotNet.RepresentationModel;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// An object of a kind that KubernetesClient does not know. The derived classes have the fields that the manifests use, with their names in the
/// API, so that strict reading finds misspelled ones.
/// </summary>
internal abstract class CustomResource : IKubernetesObject<V1ObjectMeta>
{
    public static readonly Dictionary<string, Type> Kinds = new(StringComparer.Ordinal)
    {
        ["secrets-store.csi.x-k8s.io/v1/SecretProviderClass"] = typeof(SecretProviderClass),
        ["gateway.networking.k8s.io/v1/Gateway"] = typeof(ApiGateway),
        ["gateway.networking.k8s.io/v1/HTTPRoute"] = typeof(HttpRoute),
        ["keda.sh/v1alpha1/ScaledObject"] = typeof(ScaledObject),
        ["keda.sh/v1alpha1/TriggerAuthentication"] = typeof(TriggerAuthentication),
        ["azmonitoring.coreos.com/v1/ServiceMonitor"] = typeof(ServiceMonitor),
        ["monitoring.coreos.com/v1/ServiceMonitor"] = typeof(ServiceMonitor),
    };

    public string ApiVersion { get; set; } = "";

    public string Kind { get; set; } = "";

    public V1ObjectMeta Metadata { get; set; } = new();
}

/// <summary>Selects the Services whose ports Prometheus scrapes. Azure has the same kind in its own API group.</summary>
internal sealed class ServiceMonitor : CustomResource
{
    public Specification Spec { get; set; } = new();

    internal sealed class Specification
    {
        public string JobLabel { get; set; } = "";
        public V1LabelSelector Selector { get; set; } = new();
        public List<Endpoint> Endpoints { get; set; } = [];
    }

    internal sealed class Endpoint
    {
        public string Port { get; set; } = "";
        public string Path { get; set; } = "";
        public string Interval { get; set; } = "";
    }
}

/// <summary>Secrets that the Secrets Store CSI driver reads from Azure Key Vault, and the Kubernetes Secrets that it creates from them.</summary>
internal sealed class SecretProviderClass : CustomResource
{
    public Specification Spec { get; set; } = new();

    /// <summary>Returns the names of the objects that are read from the vault. The list is YAML within a string, and so is each of its entries.</summary>
    public IReadOnlyList<string> ObjectNames() =>
        [.. ((YamlSequenceNode)Parse(Spec.Parameters.Objects)["array"]).Select(entry => Parse(entry.ToString())["objectName"].ToString())];

    private static YamlNode Parse(string text)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(text));
        return yaml.Documents[0].RootNode;
    }

    internal sealed class Specification
    {
        public string Provider { get; set; } = "";
        public VaultParameters Parameters { get; set; } = new();
        public List<SecretObject> SecretObjects { get; set; } = [];
    }

    internal sealed class VaultParameters
    {
        public string TenantId { get; set; } = "";
        public string KeyvaultName { get; set; } = "";
        public string ClientID { get; set; } = "";
        public string UsePodIdentity { get; set; } = "";
        public string Objects { get; set; } = "";
    }

    internal sealed class SecretObject
    {
        public string SecretName { get; set; } = "";
        public string Type { get; set; } = "";
        public List<SecretKey> Data { get; set; } = [];
    }

    internal sealed class SecretKey
    {
        public string ObjectName { get; set; } = "";
        public string Key { get; set; } = "";
    }
}

/// <summary>The definition from which KEDA creates a HorizontalPodAutoscaler for a Deployment.</summary>
internal sealed class ScaledObject : CustomResource
{
    public Specification Spec { get; set; } = new();

    internal sealed class Specification
    {
        public Reference ScaleTargetRef { get; set; } = new();
        public int MinReplicaCount { get; set; }
        public int MaxReplicaCount { get; set; }
        public List<Trigger> Triggers { get; set; } = [];
        public AdvancedOptions? Advanced { get; set; }
    }

    internal sealed class Reference
    {
        public string Name { get; set; } = "";
    }

    internal sealed class Trigger
    {
        public string Type { get; set; } = "";
        public string MetricType { get; set; } = "";
        public Dictionary<string, string> Metadata { get; set; } = [];
        public Reference? AuthenticationRef { get; set; }
    }

    internal sealed class AdvancedOptions
    {
        public AutoscalerOptions? HorizontalPodAutoscalerConfig { get; set; }
    }

    internal sealed class AutoscalerOptions
    {
        public V2HorizontalPodAutoscalerBehavior? Behavior { get; set; }
    }
}

/// <summary>The identity with which KEDA queries the metric of a trigger.</summary>
internal sealed class TriggerAuthentication : CustomResource
{
    public Specification Spec { get; set; } = new();

    internal sealed class Specification
    {
        public Identity PodIdentity { get; set; } = new();
    }

    internal sealed class Identity
    {
        public string Provider { get; set; } = "";
        public string IdentityId { get; set; } = "";
    }
}
