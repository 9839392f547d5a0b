using k8s;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The objects of a rendered overlay.</summary>
internal sealed class Manifests
{
    private readonly IReadOnlyList<IKubernetesObject<V1ObjectMeta>> _all;

    /// <exception cref="InvalidDataException">An API server would reject one of the objects.</exception>
    public Manifests(string yaml)
    {
        _all = [.. Documents(yaml).Select(StrictYaml.Read)];
        Workloads = [.. _all.Select(Workload.Of).OfType<Workload>()];
        Jobs = [.. Of<V1CronJob>().Select(job => new Workload(job.Kind, job.Metadata.Name, 1, new(), job.Spec.JobTemplate.Spec.Template))];
    }

    public IReadOnlyList<Workload> Workloads { get; }

    /// <summary>The CronJobs, whose pods run only on request.</summary>
    public IReadOnlyList<Workload> Jobs { get; }

    public IEnumerable<Workload> Silos => Workloads.Where(workload => workload.IsSilo);

    /// <summary>The namespace of each object, or the name if it is a namespace.</summary>
    public IEnumerable<string> Namespaces => _all.Select(resource => resource is V1Namespace ? resource.Metadata.Name : resource.Metadata.NamespaceProperty);

    public static IReadOnlyList<string> Documents(string yaml) => yaml.Split("\n---\n");

    public IEnumerable<T> Of<T>() where T : IKubernetesObject<V1ObjectMeta> => _all.OfType<T>();

    public T Single<T>(string name) where T : IKubernetesObject<V1ObjectMeta> => Of<T>().Single(resource => resource.Metadata.Name == name);

    public Workload WorkloadNamed(string name) => Workloads.Single(workload => workload.Name == name);

    /// <summary>Returns the workloads whose pods a selector matches.</summary>
    public IReadOnlyList<Workload> Selected(V1LabelSelector selector) =>
        [.. Workloads.Concat(Jobs).Where(workload => selector.Matches(workload.Labels))];
}

/// <summary>A Deployment, StatefulSet or CronJob.</summary>
/// <param name="Replicas">Null if an autoscaler sets the number of pods.</param>
internal sealed record Workload(string Kind, string Name, int? Replicas, V1LabelSelector Selector, V1PodTemplateSpec Template)
{
    private const string SiloContainer = "silo";

    public V1PodSpec Pod => Template.Spec;

    public IDictionary<string, string> Labels => Template.Metadata.Labels;

    public bool IsSilo => Pod.Containers.Any(container => container.Name == SiloContainer);

    /// <summary>The container that runs the node.</summary>
    public V1Container Silo => Pod.Containers.Single(container => container.Name == SiloContainer);

    /// <summary>All containers of a pod, init containers first.</summary>
    public IEnumerable<V1Container> Containers => [.. Pod.InitContainers ?? [], .. Pod.Containers];

    /// <summary>The time that a pod has to end, including the preStop hook. The default of Kubernetes is 30 s.</summary>
    public long GraceSeconds => Pod.TerminationGracePeriodSeconds ?? 30;

    /// <summary>The time between the decision to end a silo's pod and SIGTERM.</summary>
    public long PreStopSeconds => Silo.Lifecycle?.PreStop?.Sleep?.Seconds ?? 0;

    /// <summary>Returns the Deployment or StatefulSet, or null for other kinds.</summary>
    public static Workload? Of(IKubernetesObject<V1ObjectMeta> resource) => resource switch
    {
        V1Deployment { Spec: { } spec } => new(resource.Kind, resource.Metadata.Name, spec.Replicas, spec.Selector, spec.Template),
        V1StatefulSet { Spec: { } spec } => new(resource.Kind, resource.Metadata.Name, spec.Replicas, spec.Selector, spec.Template),
        _ => null,
    };

    public override string ToString() => $"{Kind}/{Name}";
}

/// <summary>Resolves labels and ports as Kubernetes does.</summary>
internal static class Resolution
{
    public static bool Matches(this V1LabelSelector selector, IDictionary<string, string> labels) =>
        (selector.MatchLabels ?? new Dictionary<string, string>()).All(wanted => labels.TryGetValue(wanted.Key, out var value) && value == wanted.Value)
        && (selector.MatchExpressions ?? []).All(wanted => wanted.OperatorProperty == "In"
            ? labels.TryGetValue(wanted.Key, out var value) && wanted.Values.Contains(value)
            : throw new NotSupportedException($"selector operator {wanted.OperatorProperty}"));

    /// <summary>Returns the container's port with a name or number, or null.</summary>
    public static V1ContainerPort? Port(this V1Container container, IntOrString port) => (container.Ports ?? []).FirstOrDefault(own =>
        int.TryParse(port.Value, out var number) ? own.ContainerPort == number : own.Name == port.Value);

    public static bool HasPort(this Workload workload, IntOrString port) => workload.Pod.Containers.Any(container => container.Port(port) is not null);
}
