using System.Net;
using System.Reflection;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain.Amendments;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Client;

/// <summary>What Orleans clients may do at a lone sealer. Their calls cross from a gateway to a compute silo.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Needs", "PostgreSQL")]
public sealed class ClientRightsTests(ClientRightsTests.Sealer sealer) : IClassFixture<ClientRightsTests.Sealer>
{
    private const string Operator = "the secret of the operator", Shop = "the secret of the shop";

    [Fact]
    public async Task The_queries_of_the_README_and_of_the_library_need_no_token()
    {
        await using var client = await sealer.Connect();

        var tip = await client.Grains.GetGrain<IChainGrain>(0).GetTip();
        await client.Grains.GetPhaseHeight(tip.Height).GetMerged();
        Assert.Null((await client.Grains.GetReputation(IPAddress.Parse("127.1.0.1")).GetReputation()).Ban);
        Assert.NotEmpty(await client.Node.Silos.List());
        Assert.Equal(0, (await client.Node.Peers.List(PeerOrder.Age, descending: true, count: 1)).Total);   // its grain calls as a silo
        await client.Node.Events.GetPosition();
    }

    [Theory]
    [InlineData("", "a client without Bloom:Client:Token may only read (Bloom:Cluster:ClientRights)")]
    [InlineData(Shop, "the token in Bloom:Client:Token may only pay")]
    [InlineData("a mistyped secret", "the silo of this grain does not know the token in Bloom:Client:Token")]
    public async Task The_sealer_signs_nothing_for_a_client_without_the_right(string token, string reason)
    {
        await using var client = await sealer.Connect(token);

        var refusal = await Assert.ThrowsAsync<UnauthorizedAccessException>(
            () => client.Node.Chain.Propose(new NetworkChange { FeeRate = 2 }));

        Assert.Equal($"IAmendmentGrain.Approve needs the right to operate, and {reason}", refusal.Message);
        Assert.True(await client.Node.Chain.GetAmendments() is { Open: [], Adopted: [] });
    }

    [Fact]
    public async Task A_token_counts_for_direct_calls_but_opens_no_method_of_silos()
    {
        await using var client = await sealer.Connect(Operator);
        var finality = client.Grains.GetGrain<IFinalityGrain>(0);

        await Eventually.True("the new sealer's wait has ended", async () => (await client.Node.Chain.GetTip()).Height > 0);
        Assert.False(await finality.Resume());
        var refusal = await Assert.ThrowsAsync<UnauthorizedAccessException>(() => finality.AddVotes(null!, null));

        Assert.StartsWith("IFinalityGrain.AddVotes is for the silos", refusal.Message, StringComparison.Ordinal);
        Assert.True(sealer.Log.Says("[2190] A client with the token Bloom:Http:Token calls IFinalityGrain.Resume"));
        Assert.False(sealer.Log.Says(Operator));
    }

    [Fact]
    public async Task A_wallet_is_refused_without_a_token_and_pays_the_same_order_with_one()
    {
        await using ConnectedClient reader = await sealer.Connect(), shop = await sealer.Connect(Shop);
        using var payee = PrivateKey.Generate();
        using BloomWallet refused = reader.Node.OpenWallet(sealer.Key), allowed = shop.Node.OpenWallet(sealer.Key);

        var refusal = await Assert.ThrowsAsync<PaymentException>(() => Pay(refused));
        Assert.Equal((PaymentFailure.Refused, true), (refusal.Failure, refusal.IsForbidden));
        await Pay(allowed);

        Assert.Contains("needs the right to pay", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(5000UL, (await reader.Node.Ledger.GetBalance(payee.Address)).Total);

        Task Pay(BloomWallet wallet) => wallet.Pay("order", new Payee(payee.Address, 5000)).WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_query_with_another_key_starts_no_second_writer()
    {
        await using var client = await sealer.Connect();
        var grains = client.Grains;
        Task[] queries =
        [
            grains.GetGrain<IChainGrain>(1).GetTip(), grains.GetGrain<IMempoolGrain>(1).List(1), grains.GetGrain<ISyncGrain>(1).GetStatus(),
            grains.GetGrain<IBanListGrain>("x").List(0, 1), grains.GetGrain<IAddressBookGrain>("x").GetStatistics(),
            grains.GetGrain<IEventLogGrain>("x").Read(null, 1), grains.GetGrain<IGatewayDirectoryGrain>("x").Trusts("x"),
        ];

        foreach (var query in queries)
            Assert.Matches("^a node has one", (await Assert.ThrowsAsync<ArgumentException>(() => query)).Message);
    }

    [Fact]
    public async Task A_client_that_names_a_silo_as_its_sender_is_disconnected()
    {
        await using var client = await sealer.Connect();
        var runtime = client.Services.GetRequiredService(typeof(IClusterClient).Assembly.GetType("Orleans.OutsideRuntimeClient")!);
        runtime.GetType().GetProperty("CurrentActivationAddress", BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)!
            .SetValue(runtime, new GrainAddress { GrainId = GrainId.Create("sync", "0") });

        client.Grains.GetReputation(IPAddress.Parse("203.0.113.7")).Ban(TimeSpan.FromDays(1), "test").Ignore();

        await Eventually.True("the gateway closes the connection", () => sealer.Log.Says("the client has called in the name of a silo"));
        await using var honest = await sealer.Connect();
        Assert.Empty(await honest.Grains.GetGrain<IBanListGrain>(IBanListGrain.Key).List(0, 1));
    }

    [Fact]
    public async Task An_operator_can_let_every_client_operate_and_a_sealer_with_a_token_says_so()
    {
        using var network = new OwnNetwork(sealers: 1);
        using var store = NodeStore.Sqlite();
        using var log = new NodeLines();
        var settings = network.Sealer(0, store) with { Services = log.AddTo };
        await using var node = await HostedNode.Start(settings with { More = [.. settings.More, "--Bloom:Cluster:ClientRights=operate"] });
        await using var client = await ConnectedClient.To(node.Ports.ClientAddress);

        Assert.False(await client.Node.Reputation.Unban("203.0.113.7"));
        Assert.True(log.Says("[1030]"));
        Assert.False(sealer.Log.Says("[1030]"));
    }

    [Fact]
    public void A_new_installation_of_the_package_lets_clients_only_read()
    {
        var settings = new ConfigurationBuilder().AddJsonFile(RepositoryFile.Path("deploy", "package", "settings.json")).Build();
        Assert.Equal("read", settings["Bloom:Cluster:ClientRights"]);
    }

    public sealed class Sealer(PostgreSqlServer server) : IAsyncLifetime
    {
        private readonly OwnNetwork _network = new(sealers: 1, blockTime: 2, allocation: 1_000_000, network => network with { Quorum = 1 });
        private SiloCluster? _cluster;

        internal NodeLines Log { get; } = new();

        internal PrivateKey Key => _network.Keys[0];

        public async ValueTask InitializeAsync() =>
            _cluster = await SiloCluster.StartHosted(await server.CreateDatabase(), store => _network.Sealer(0, store) with
            {
                Services = Log.AddTo,
                More =
                [
                    $"--Bloom:Mining:KeyFile={_network.KeyPath(0)}", "--Bloom:Cluster:ClientRights=read", $"--Bloom:Http:Token={Operator}",
                    $"--Bloom:Http:Tokens:shop:Token={Shop}", "--Bloom:Http:Tokens:shop:Rights=pay",
                ],
            });

        public async ValueTask DisposeAsync()
        {
            if (_cluster is not null) await _cluster.DisposeAsync();
            _network.Dispose();
        }

        internal Task<ConnectedClient> Connect(string token = "") =>
            ConnectedClient.With(("Bloom:Client:Gateways:0", _cluster!.Gateway.Ports.ClientAddress), ("Bloom:Client:Token", token));
    }
}
