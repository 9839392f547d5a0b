namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The rendered overlays have no mistake that would show only in a running cluster, and each check finds the mistakes that it is for.</summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class MistakeTests
{
    /// <summary>The overlay, the object, the text that is replaced at its first place in the object, the new text, and a part of the finding.</summary>
    public static TheoryData<string, string, string, string, string> Mistakes => new()
    {
        // StrictYaml
        { "local", "Deployment/gateway", "containerPort: 8333", "containerport: 8333", "Property 'containerport' not found" },
        { "local", "Deployment/gateway", "terminationGracePeriodSeconds: 60", "terminationGracePeriodSeconds: soon", "Deployment/gateway: " },
        { "local", "Deployment/gateway", "enableServiceLinks: false", "enableServiceLinks: false\n      enableServiceLinks: true", "duplicate key enableServiceLinks" },
        { "local", "Deployment/gateway", "apiVersion: apps/v1", "apiVersion: apps/v1beta3", "apps/v1beta3" },
        { "local", "Deployment/gateway", "value: /network/network.json", "value: 8080", "env[2].value = 8080 needs quotes" },
        { "local", "Deployment/gateway", "value: /network/network.json", "value: on", "env[2].value = on needs quotes" },
        { "local", "NetworkPolicy/clients", "bloomcoin/client: \"true\"", "bloomcoin/client: true", "bloomcoin/client = true needs quotes" },
        { "aks", "SecretProviderClass/bloomcoin", "keyvaultName", "keyVaultName", "Property 'keyVaultName' not found" },

        // SilentMistakes
        { "local", "Deployment/gateway", "          allowPrivilegeEscalation: false\n", "", "which container silo does not meet" },
        { "local", "Deployment/gateway", "path: /health/live", "path: /health/ready", "livenessProbe does not use /health/live" },
        { "local", "Deployment/gateway", "terminationGracePeriodSeconds: 60", "terminationGracePeriodSeconds: 45", "terminationGracePeriodSeconds is 45, but preStop and shutdown take up to 50 s" },
        { "local", "Deployment/gateway", "      terminationGracePeriodSeconds: 60\n", "", "terminationGracePeriodSeconds is 30" },
        { "local", "HorizontalPodAutoscaler/gateway", "    name: gateway", "    name: gate", "Deployment/gateway: 0 autoscalers" },
        { "aks", "Deployment/gateway", "spec:\n", "spec:\n  replicas: 3\n", "Deployment/gateway: every kubectl apply resets" },
        { "aks", "ScaledObject/gateway", "apiVersion: keda.sh/v1alpha1\n",
            "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata:\n  name: gateway\nspec:\n  scaleTargetRef:\n    kind: Deployment\n    name: gateway\n---\napiVersion: keda.sh/v1alpha1\n",
            "Deployment/gateway: 2 autoscalers" },
        { "local", "Service/peers", "app.kubernetes.io/component: gateway", "app.kubernetes.io/component: gateways", "Service/peers: the selector matches no pod" },
        { "local", "Service/peers", "targetPort: peers", "targetPort: peer", "Service/peers: Deployment/gateway has no port peer" },
        { "local", "Service/peers", "  externalTrafficPolicy: Local\n", "", "Service/peers: peers appear with the address of a Kubernetes node" },
        { "aks", "ServiceMonitor/bloomcoin", "port: http", "port: metrics", "0 of the selected Services have a port metrics" },
        { "aks", "ServiceMonitor/bloomcoin", "jobLabel: app.kubernetes.io/name", "jobLabel: app.kubernetes.io/component", "the alerts expect the job bloomcoin" },
        { "local", "PodDisruptionBudget/gateway", "maxUnavailable: 1", "minAvailable: 1", "PodDisruptionBudget/gateway: without maxUnavailable of at least 1" },
        { "local", "NetworkPolicy/database", "component: postgres", "component: database", "NetworkPolicy/database: no pod matches {" },
        { "local", "NetworkPolicy/database", "port: 5432", "port: 5433", "NetworkPolicy/database: StatefulSet/postgres has no port 5433" },
        { "local", "NetworkPolicy/peers", "port: peers", "port: peer", "NetworkPolicy/peers: Deployment/gateway has no port peer" },
        { "local", "NetworkPolicy/silos", "port: http", "port: client", "NetworkPolicy/silos: whoever reaches the Orleans ports" },
        { "local", "NetworkPolicy/nothing", "  - Ingress\n", "", "no NetworkPolicy denies all connections" },
    };

    [Theory, InlineData("local"), InlineData("aks")]
    public void An_overlay_has_no_mistake(string overlay) => Assert.Empty(Findings(Overlay.Named(overlay).Text));

    [Fact]
    public void An_overlay_can_add_the_service_monitor_component()
    {
        using var copy = Overlay.CopyWithNetworks();
        copy.Replace("deploy/kubernetes/overlays/local/kustomization.yaml", "components:\n", "components:\n  - ../../components/service-monitor\n");

        var rendered = Overlay.Render(copy.Path("deploy/kubernetes/overlays/local"));

        Assert.Contains("kind: ServiceMonitor", rendered);
        Assert.Empty(Findings(rendered));
    }

    [Theory, MemberData(nameof(Mistakes))]
    public void A_mistake_is_found(string overlay, string title, string oldText, string newText, string finding)
    {
        var documents = Manifests.Documents(Overlay.Named(overlay).Text).ToArray();
        var index = Array.FindIndex(documents, document => StrictYaml.Title(document) == title);
        var start = documents[index].IndexOf(oldText, StringComparison.Ordinal);
        documents[index] = documents[index].Remove(start, oldText.Length).Insert(start, newText);

        var findings = Findings(string.Join("\n---\n", documents));

        Assert.True(findings.Exists(found => found.Contains(finding, StringComparison.Ordinal)), string.Join('\n', findings));
    }

    /// <summary>Returns one line for each mistake in a rendered overlay.</summary>
    internal static List<string> Findings(string yaml)
    {
        try
        {
            return [.. SilentMistakes.In(new Manifests(yaml))];
        }
        catch (InvalidDataException rejected)
        {
            return [rejected.Message];
        }
    }
}
