using System.Reflection;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Grains.Access;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Configuration;

namespace BloomCoin.Node.Tests.Client;

/// <summary>What a program without any secret gets from a node with the default settings.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]
public sealed class StrangerTests
{
    private static readonly string[] Greetings =
    [
        "IChainGrain.GetIdentity", "IClusterManifestSystemTarget.GetClusterManifest", "IClusterManifestSystemTarget.GetClusterManifestUpdate",
        "ISilosGrain.GetNetwork",
    ];

    [Fact]
    public async Task Of_all_methods_of_a_silo_a_stranger_may_call_only_queries_and_the_submission_of_payments()
    {
        using var network = new OwnNetwork(sealers: 1, blockTime: 2, allocation: 1_000_000, network => network with { Quorum = 1 });
        using var store = NodeStore.Sqlite();
        await using var node = await StartSealer(network, store);
        await using var client = await ConnectedClient.To(node.Ports.ClientAddress);

        var allowed = await FindAllowed(node);
        var queries = allowed.Where(method => method.GetCustomAttribute<NeedsAttribute>()?.Right == Right.Read).ToList();
        Assert.All(queries, query => Assert.Matches("^(Get|Find|List|Read|Describe|Is|Trusts)", query.Name));
        Assert.Equal(
            [
                .. Greetings[1..3], "IManagementGrain.GetRuntimeStatistics", "IManagementGrain.GetSimpleGrainStatistics",
                "IMempoolGrain.Submit",
            ],
            NamesOf(allowed.Except(queries)));

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.Node.Chain.Propose(new() { FeeRate = 2 }));
        var management = client.Grains.GetGrain<IManagementGrain>(0);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => management.ForceActivationCollection(TimeSpan.Zero));
        Assert.Single(await client.Node.Silos.List());
        using var wallet = client.Node.OpenWallet(network.Keys[0]);
        await wallet.Pay("order", new Payee(network.Keys[0].Address, 5000)).WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_private_network_only_greets_a_stranger_whatever_the_settings_say()
    {
        using var network = new OwnNetwork(sealers: 1, blockTime: 2, allocation: 1000, network => network with { Quorum = 1, Members = [] });
        using var store = NodeStore.Sqlite();
        await using var node = await StartSealer(network, store, "--Bloom:Cluster:ClientRights=operate", "--Bloom:Http:Public=true");
        await using ConnectedClient stranger = await ConnectedClient.To(node.Ports.ClientAddress), member = await Bloom.Connect(node);

        Assert.Equal(Greetings, NamesOf(await FindAllowed(node)));
        var address = network.Keys[0].Address;
        var refusal = await Assert.ThrowsAsync<UnauthorizedAccessException>(() => stranger.Node.Ledger.GetBalance(address));
        Assert.Contains("the network is private", refusal.Message, StringComparison.Ordinal);
        Assert.InRange((await member.Node.Ledger.GetBalance(address)).Total, 1000UL, ulong.MaxValue);
    }

    [Fact]
    public async Task A_single_node_closes_its_files()
    {
        using var store = NodeStore.Sqlite();
        var (folder, chain) = (Directory.CreateDirectory(store.Directory), Path.Combine(store.Directory, "chain.db"));
        await (await HostedNode.Start(new NodeSettings(store))).DisposeAsync();
        const UnixFileMode ForAll = (UnixFileMode)0b111_101_101, Others = (UnixFileMode)0b111;
        folder.UnixFileMode = ForAll;
        File.SetUnixFileMode(chain, ForAll);

        await using var node = await HostedNode.Start(new NodeSettings(store));

        Assert.Equal(ForAll & ~Others, File.GetUnixFileMode(folder.FullName));
        Assert.All(folder.GetFiles("*.db*"), file => Assert.Equal(UnixFileMode.None, file.UnixFileMode & Others));
    }

    private static Task<HostedNode> StartSealer(OwnNetwork network, NodeStore store, params string[] more)
    {
        var settings = network.Sealer(0, store);
        return HostedNode.Start(settings with { More = [.. settings.More, HostedNode.WithDashboard, .. more] });
    }

    private static string[] NamesOf(IEnumerable<MethodInfo> methods) =>
        [.. methods.Select(method => $"{method.DeclaringType!.Name}.{method.Name}").Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Offers every method that Orleans can dispatch to the node's own guard, as the call of a client without a token.</summary>
    private static async Task<List<MethodInfo>> FindAllowed(HostedNode node)
    {
        var guard = node.Services.GetServices<IIncomingGrainCallFilter>().OfType<ClientRights>().Single();
        var interfaces = node.Services.GetRequiredService<IOptions<TypeManifestOptions>>().Value.Interfaces;
        var methods = interfaces.SelectMany(type => type.GetInterfaces().Append(type)).Distinct().SelectMany(type => type.GetMethods()).ToList();
        Assert.Superset(
            new HashSet<string>(["IMembershipService.Ping", "IAmendmentGrain.Approve", "IDashboardGrain.GetGrainState"]),
            NamesOf(methods).ToHashSet());

        var allowed = new List<MethodInfo>();
        foreach (var method in methods)
        {
            var call = DispatchProxy.Create<IIncomingGrainCallContext, CallOfStranger>();
            ((CallOfStranger)call).Method = method;
            if (await Record.ExceptionAsync(() => guard.Invoke(call)) is { } refusal) Assert.IsType<UnauthorizedAccessException>(refusal);
            else allowed.Add(method);
        }

        return allowed;
    }

    public class CallOfStranger : DispatchProxy
    {
        public MethodInfo? Method { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
        {
            "get_SourceId" => GrainId.Create("sys.client", "stranger"),
            "get_InterfaceMethod" => Method,
            nameof(IIncomingGrainCallContext.Invoke) => Task.CompletedTask,
            _ => throw new NotSupportedException(targetMethod.Name),
        };
    }
}
