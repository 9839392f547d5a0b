using BloomCoin.Node.Hosting;
using k8s;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// Finds mistakes that nothing else reports: an API server accepts them, and all pods become ready. Only later does the cluster lack connections,
/// alerts, gateways or protection.
/// </summary>
internal static class SilentMistakes
{
    /// <summary>The label of client applications. Users deploy them, so no pod in the manifests has it.</summary>
    private const string ClientLabel = "bloomcoin/client";

    private const string Live = "/health/live";

    private static readonly int ShutdownSeconds = (int)StopDeadline.Limit.TotalSeconds;

    private static readonly string[] OrleansPorts = ["silo", "client", "11111", "30000"];

    /// <summary>Returns one line for each mistake: the object and what is wrong.</summary>
    public static IEnumerable<string> In(Manifests manifests) =>
    [
        .. manifests.Workloads.Concat(manifests.Jobs).SelectMany(Pods),
        .. manifests.Workloads.SelectMany(workload => Scaling(workload, manifests)),
        .. manifests.Of<V1Service>().SelectMany(service => Service(service, manifests)),
        .. manifests.Of<ServiceMonitor>().SelectMany(monitor => Monitor(monitor, manifests)),
        .. manifests.Of<V1PodDisruptionBudget>().Where(budget => budget.Spec.MaxUnavailable?.Value is null or "0" or "0%")
            .Select(budget => $"PodDisruptionBudget/{budget.Metadata.Name}: without maxUnavailable of at least 1, a node may be impossible to drain"),
        .. manifests.Of<V1NetworkPolicy>().SelectMany(policy => NetworkPolicy(policy, manifests)),
        .. DefaultPolicy(manifests),
    ];

    /// <summary>Returns whether a namespace with the Pod Security level restricted admits a container.</summary>
    public static bool IsRestricted(V1Container container, V1PodSpec pod)
    {
        var (own, shared) = (container.SecurityContext ?? new(), pod.SecurityContext ?? new());
        return (own.RunAsNonRoot ?? shared.RunAsNonRoot) == true && (own.SeccompProfile ?? shared.SeccompProfile)?.Type == "RuntimeDefault"
            && own.AllowPrivilegeEscalation == false && own.Capabilities?.Drop?.Contains("ALL") == true;
    }

    private static IEnumerable<string> Pods(Workload workload)
    {
        foreach (var container in workload.Containers.Where(container => !IsRestricted(container, workload.Pod)))
            yield return $"{workload}: the namespace enforces Pod Security \"restricted\", which container {container.Name} does not meet";
        if (!workload.IsSilo) yield break;

        // While the database is down, /health/ready fails, and restarting the silo would not help.
        if (workload.Silo.LivenessProbe?.HttpGet?.Path != Live) yield return $"{workload}: livenessProbe does not use {Live}";
        if (workload.GraceSeconds <= workload.PreStopSeconds + ShutdownSeconds)
            yield return $"{workload}: terminationGracePeriodSeconds is {workload.GraceSeconds}, but preStop and shutdown take up to {workload.PreStopSeconds + ShutdownSeconds} s";
    }

    private static IEnumerable<string> Scaling(Workload workload, Manifests manifests)
    {
        var scalers = manifests.Of<V2HorizontalPodAutoscaler>().Select(scaler => $"{scaler.Spec.ScaleTargetRef.Kind}/{scaler.Spec.ScaleTargetRef.Name}")
            .Concat(manifests.Of<ScaledObject>().Select(scaler => $"Deployment/{scaler.Spec.ScaleTargetRef.Name}"))
            .Count(target => target == workload.ToString());
        if (workload.Replicas is not null && scalers > 0) yield return $"{workload}: every kubectl apply resets the autoscaler's number of pods to replicas";
        if (workload.Replicas is null && scalers != 1) yield return $"{workload}: {scalers} autoscalers set the number of pods, not one";
    }

    private static IEnumerable<string> Service(V1Service service, Manifests manifests)
    {
        var workloads = manifests.Selected(new V1LabelSelector { MatchLabels = service.Spec.Selector });
        if (workloads.Count == 0) yield return $"Service/{service.Metadata.Name}: the selector matches no pod";
        foreach (var target in service.Spec.Ports.Select(port => port.TargetPort ?? port.Port))
            foreach (var workload in workloads.Where(workload => !workload.HasPort(target)))
                yield return $"Service/{service.Metadata.Name}: {workload} has no port {target}";
        if (service.Spec is { Type: "LoadBalancer", ExternalTrafficPolicy: not "Local" })
            yield return $"Service/{service.Metadata.Name}: peers appear with the address of a Kubernetes node and are banned together";
    }

    private static IEnumerable<string> Monitor(ServiceMonitor monitor, Manifests manifests)
    {
        var services = manifests.Of<V1Service>().Where(service => monitor.Spec.Selector.Matches(service.Metadata.Labels ?? new Dictionary<string, string>())).ToList();
        foreach (var port in monitor.Spec.Endpoints.Select(endpoint => endpoint.Port))
        {
            var scraped = services.Where(service => service.Spec.Ports.Any(own => own.Name == port)).ToList();
            if (scraped.Count != 1) yield return $"ServiceMonitor/{monitor.Metadata.Name}: {scraped.Count} of the selected Services have a port {port}, not one";
            foreach (var service in scraped.Where(service => !service.Metadata.Labels.TryGetValue(monitor.Spec.JobLabel, out var job) || job != "bloomcoin"))
                yield return $"ServiceMonitor/{monitor.Metadata.Name}: the alerts expect the job bloomcoin, which {monitor.Spec.JobLabel} of Service/{service.Metadata.Name} does not name";
        }
    }

    private static IEnumerable<string> NetworkPolicy(V1NetworkPolicy policy, Manifests manifests)
    {
        var (name, spec) = ($"NetworkPolicy/{policy.Metadata.Name}", policy.Spec);
        var (ingress, egress) = (spec.Ingress ?? [], spec.Egress ?? []);
        var selectors = ingress.SelectMany(rule => rule.FromProperty ?? []).Concat(egress.SelectMany(rule => rule.To ?? []))
            .Where(peer => peer.NamespaceSelector is null).Select(peer => peer.PodSelector).OfType<V1LabelSelector>().Append(spec.PodSelector);
        foreach (var selector in selectors.Where(selector => selector.MatchLabels?.ContainsKey(ClientLabel) != true && manifests.Selected(selector).Count == 0))
            yield return $"{name}: no pod matches {KubernetesJson.Serialize(selector)}";

        var opened = ingress.SelectMany(rule => rule.Ports ?? []).Select(port => (Selector: spec.PodSelector, port.Port)).Concat(
            from rule in egress
            from peer in rule.To ?? []
            where peer is { PodSelector: not null, NamespaceSelector: null }
            from port in rule.Ports ?? []
            select (Selector: peer.PodSelector, port.Port));
        foreach (var (selector, port) in opened)
            foreach (var workload in manifests.Selected(selector).Where(workload => !workload.HasPort(port)))
                yield return $"{name}: {workload} has no port {port}";

        if (manifests.Selected(spec.PodSelector).Any(workload => workload.IsSilo) && ingress.Any(OpensOrleansPorts))
            yield return $"{name}: whoever reaches the Orleans ports can call every grain, so only selected pods of this namespace may";
    }

    /// <summary>Returns true if a rule admits more than selected pods to the Orleans ports. A rule without ports or peers is about all of them.</summary>
    private static bool OpensOrleansPorts(V1NetworkPolicyIngressRule rule) =>
        (rule.Ports is not { Count: > 0 } || rule.Ports.Any(port => port.Port is null || OrleansPorts.Contains(port.Port.Value)))
        && (rule.FromProperty is not { Count: > 0 } || rule.FromProperty.Any(peer => peer.PodSelector is null || peer.NamespaceSelector is not null));

    /// <summary>Policies only add permissions: without one that selects all pods and permits nothing, the others restrict nothing elsewhere.</summary>
    private static IEnumerable<string> DefaultPolicy(Manifests manifests)
    {
        var denies = manifests.Of<V1NetworkPolicy>().Select(policy => policy.Spec).Any(spec =>
            spec is { PodSelector: { MatchLabels: null, MatchExpressions: null }, PolicyTypes.Count: 2, Ingress: null, Egress: null });
        if (!denies) yield return "no NetworkPolicy denies all connections that the others do not permit";
    }
}
