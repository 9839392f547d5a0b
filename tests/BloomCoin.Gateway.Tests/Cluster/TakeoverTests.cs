using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/wire-protocol 9: the outbound peers of a gateway that has ended are dialled by another one.</summary>
[Trait("Needs", "Time")]
public sealed class TakeoverTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    [Theory, InlineData(true), InlineData(false)]
    public async Task Another_gateway_dials_the_peer_of_a_stopped_or_killed_one(bool isKilled)
    {
        using var peer = new ScriptedListener();
        await using var cluster = await GatewayCluster.Start(Options(), Options(), Options());
        var time = cluster.Time;
        await cluster.Book.GetStatistics();
        var keeper = cluster.Gateways[await cluster.HolderOf(cluster.Book)];
        using (var teller = await cluster.Gateways[0].Establish("127.7.0.1"))
        {
            await teller.Send(Wire.Addr(time.GetUtcNow(), peer.EndPoint));
            await teller.ExpectAnswerAmongOthers();
        }

        // The address book forgets its reservations with its silo, so the test ends only other silos.
        var connection = await time.RunUntil(peer.AcceptAndEstablish());
        ClusterGateway? holder;
        while ((holder = await FindHolder(cluster)) == keeper)
        {
            connection.Dispose();
            await Eventually.True("the connection has ended", () => !holder.Sessions.Known.Any());
            connection = await time.RunUntil(peer.AcceptAndEstablish());
        }

        var settled = time.GetUtcNow() + Limit;
        await time.RunUntil("all reservations have ended", () => time.GetUtcNow() >= settled, TimeSpan.FromSeconds(1));
        Assert.Single(cluster.Gateways, gateway => gateway.Sessions.Known.Any());

        using (connection)
        {
            if (isKilled) await cluster.Kill(holder);
            else await time.StepWhile(() => holder.Sessions.All.Any(), TimeSpan.FromSeconds(1), until: cluster.Stop(holder));
        }

        var ended = time.GetTimestamp();
        var accepted = peer.AcceptAndEstablish();
        await time.RunUntil("the peer is dialled again", async () =>
        {
            await cluster.Book.GetStatistics();   // the clock waits for this call, and so runs more slowly on a busy machine
            return accepted.IsCompleted;
        });
        using var again = await accepted;
        Assert.InRange(time.GetElapsedTime(ended), TimeSpan.Zero, Limit);
    }

    [Fact]
    public async Task Only_a_peer_that_is_no_stranger_is_contact_with_the_network()
    {
        await using var cluster = await GatewayCluster.Start(Options("127.1.0.0/16"), Options("127.1.0.0/16"));
        var (first, second) = (cluster.Gateways[0], cluster.Gateways[1]);
        using var stranger = await first.Establish("127.2.0.1");
        await cluster.Time.RunUntil("the other gateway knows of the stranger", () => second.Admission.Others == 1);
        Assert.False(second.Members.HasContact);

        using var trusted = await first.Establish("127.1.0.1");
        await cluster.Time.RunUntil("the other gateway knows of the trusted peer", () => second.Members.HasContact);
    }

    private static GatewayOptions Options(string trusted = "") =>
        new() { Listen = "127.0.0.1:0", Trusted = trusted, AllowPrivateAddresses = true };

    private static async Task<ClusterGateway> FindHolder(GatewayCluster cluster)
    {
        await Eventually.True("the peer is connected", () => cluster.Gateways.Any(gateway => gateway.Sessions.KnownEstablished.Any()));
        return cluster.Gateways.First(gateway => gateway.Sessions.KnownEstablished.Any());
    }
}
