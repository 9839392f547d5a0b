using BloomCoin.Chain;
using BloomCoin.Client.Connection;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Client;

/// <summary>Real nodes name their network to a client. OneNetworkTests has the other cases.</summary>
[Trait("Needs", "Time")]
public sealed class ExpectedNetworkTests(PostgreSqlServer server)
{
    private static readonly string Devnet = PaymentRequest.NetworkOf(ChainParameters.Devnet.GenesisHash);
    private static readonly string Mainnet = PaymentRequest.NetworkOf(ChainParameters.Mainnet.GenesisHash);

    public static TheoryData<string> FirstAndLastRelease => [ReleasedBuild.Versions[0], ReleasedBuild.Last];

    [Theory, MemberData(nameof(FirstAndLastRelease)), Trait("Needs", "Releases")]
    public async Task A_released_node_serves_only_a_client_that_expects_its_network(string version)
    {
        using var store = NodeStore.Sqlite();
        await using var node = await NodeProcess.Start(new NodeSettings(store) { Program = await ReleasedBuild.ProgramOf(version) });
        await AssertServesOnlyMainnet(node, ("Bloom:Client:Gateways", node.Ports.ClientAddress));
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task The_silos_of_a_membership_table_serve_only_a_client_that_expects_their_network()
    {
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        await using var node = await HostedNode.Start(new NodeSettings(store));
        await AssertServesOnlyMainnet(node, ("Bloom:Client:ConnectionString", database));
    }

    [Fact, Trait("Part", "Shipping")]
    public async Task The_sample_prints_one_line_at_a_node_of_another_network()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store));
        await using var sample = Sample.Launch([node], $"--Bloom:Client:Network={Devnet}", "--Bloom:Client:ConnectTimeout=00:02:00");
        Assert.Equal(2, await sample.Exit());
        Assert.Equal(RefusalOf(node), Assert.Single(sample.Errors));
    }

    private static string RefusalOf(TestNode node) => $"Bloom:Client:Network is {Devnet}, but the client has reached "
        + $"mainnet ({ChainParameters.Mainnet.GenesisHash}) at {node.Ports.ClientAddress}";

    private static async Task AssertServesOnlyMainnet(TestNode node, (string Key, string Value) where)
    {
        Assert.Equal(RefusalOf(node), (await Assert.ThrowsAsync<NodeUnreachableException>(() => Connect(Devnet))).Message);
        await using var connection = await Connect(Mainnet);
        Assert.Equal(ChainParameters.Mainnet.GenesisHash, (await connection.Node.Chain.GetTip()).Hash);

        Task<ConnectedClient> Connect(string network) =>
            ConnectedClient.With(where, ("Bloom:Client:Network", network), ("Bloom:Client:ConnectTimeout", "00:02:00"));
    }
}
