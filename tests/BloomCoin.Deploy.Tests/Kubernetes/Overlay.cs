using System.ComponentModel;
using BloomCoin.Testing;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>An overlay in deploy/kubernetes/overlays, rendered once for all tests.</summary>
internal sealed class Overlay
{
    /// <summary>The network of each overlay: the files that the commands of the pages create, by their paths.</summary>
    private static readonly Lazy<IReadOnlyDictionary<string, string>> Networks = new(CreateNetworks);

    private readonly Lazy<string> _text;
    private readonly Lazy<Manifests> _manifests;

    private Overlay(string name)
    {
        _text = new(() =>
        {
            using var copy = CopyWithNetworks();
            return Render(copy.Path($"deploy/kubernetes/overlays/{name}"));
        });
        _manifests = new(() => new Manifests(Text));
    }

    /// <summary>A cluster on the developer's machine, with its own PostgreSQL.</summary>
    public static Overlay Local { get; } = new("local");

    /// <summary>A cluster on Azure.</summary>
    public static Overlay Aks { get; } = new("aks");

    /// <summary>The YAML that <c>kubectl apply -k</c> would send.</summary>
    public string Text => _text.Value;

    public Manifests Manifests => _manifests.Value;

    public static Overlay Named(string name) => name switch
    {
        "local" => Local,
        "aks" => Aks,
        "aks-production" => new(name),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "unknown overlay"),
    };

    /// <summary>Copies the manifests, with a network for each overlay.</summary>
    public static RepositoryCopy CopyWithNetworks()
    {
        var copy = Copy();
        foreach (var (path, content) in Networks.Value) copy.Write(path, content);
        return copy;
    }

    /// <summary>Copies the manifests without a developer's own networks, which git ignores.</summary>
    public static RepositoryCopy Copy()
    {
        var copy = new RepositoryCopy("deploy/kubernetes", "appsettings");
        foreach (var network in Directory.GetDirectories(copy.Path("deploy/kubernetes/overlays"), "network", SearchOption.AllDirectories))
            Directory.Delete(network, recursive: true);
        return copy;
    }

    /// <summary>Renders a folder with kubectl, which needs neither a cluster nor a network for this.</summary>
    public static string Render(string folder)
    {
        try
        {
            return GuidePage.Run("kubectl", ["kustomize", folder]);
        }
        catch (Win32Exception exception)
        {
            Assert.Skip(MissingTool.SkipReason($"kubectl is not installed, and is needed to render the manifests: {exception.Message}"));
            throw;
        }
    }

    private static Dictionary<string, string> CreateNetworks()
    {
        using var folder = new RepositoryCopy();
        GuidePage.Kubernetes.Bloom("network new", folder.Root);
        GuidePage.Run(RepositoryFile.Path("deploy/kubernetes/make-passwords"), [folder.Path("deploy/kubernetes/overlays/local/network")]);
        GuidePage.Azure.Bloom("network new", folder.Root, ("\"$(out peerAddress):8333\"", "203.0.113.1:8333"));
        return Directory.GetFiles(folder.Root, "*", SearchOption.AllDirectories)
            .ToDictionary(file => Path.GetRelativePath(folder.Root, file), File.ReadAllText, StringComparer.Ordinal);
    }
}
