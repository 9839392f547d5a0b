using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The kind Gateway of the Gateway API, which is no gateway silo.</summary>
internal sealed class ApiGateway : CustomResource
{
    public Specification Spec { get; set; } = new();

    internal sealed class Specification
    {
        public string GatewayClassName { get; set; } = "";
        public Dictionary<string, object> Infrastructure { get; set; } = [];
        public List<Listener> Listeners { get; set; } = [];
    }

    internal sealed class Listener
    {
        public string Name { get; set; } = "";
        public string Hostname { get; set; } = "";
        public int Port { get; set; }
        public string Protocol { get; set; } = "";
        public Dictionary<string, object> Tls { get; set; } = [];
        public Dictionary<string, AllowedNamespaces> AllowedRoutes { get; set; } = [];
    }

    internal sealed class AllowedNamespaces
    {
        public string From { get; set; } = "";
        public V1LabelSelector Selector { get; set; } = new();
    }
}

/// <summary>Leads the requests of a Gateway's listener to a Service.</summary>
internal sealed class HttpRoute : CustomResource
{
    public Specification Spec { get; set; } = new();

    internal sealed class Specification
    {
        public List<Reference> ParentRefs { get; set; } = [];
        public List<Rule> Rules { get; set; } = [];
    }

    internal sealed class Rule
    {
        public List<Reference> BackendRefs { get; set; } = [];
        public List<object> Filters { get; set; } = [];
        public Dictionary<string, string> Timeouts { get; set; } = [];
    }

    internal sealed class Reference
    {
        public string Name { get; set; } = "";
        public string Namespace { get; set; } = "";
        public string SectionName { get; set; } = "";
        public int Port { get; set; }
    }
}
