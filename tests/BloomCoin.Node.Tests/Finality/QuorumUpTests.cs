using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>While a quorum runs, neither a payment that a peer has dropped nor a wrong clock makes payments wait for long.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.Second)]
public sealed class QuorumUpTests
{
    [Fact]
    public async Task A_payment_that_reaches_the_next_sealer_before_the_block_of_its_coin_becomes_final()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        await network.Start(network.All);
        await network.Pay(network.All);
        var late = await network.LastSealer();
        var (holder, other) = ((late + 1) % 3, (late + 2) % 3);
        await network.Stop(late);
        Transaction parent;
        do
        {
            parent = network.Rivals().X;
            await network.Seal(holder, parent);
            await network.AwaitFinal([holder, other], parent);
        }
        while ((await network.TipOf(holder)).Sealer != network.Files.Keys[holder].Address.ToString());

        await network.Stop(other);
        var owner = network.Files.Keys[0];
        var child = owner.Sign(Transaction.Create([new(new OutPoint(parent.Id, 0), default)], [new(1_000, owner.Address)]));
        Assert.True(await network.Submit(holder, child));
        await network.Start(late);
        await network.AwaitFinal([holder, late], child);
    }

    [Fact]
    public async Task The_only_sealer_dates_no_block_by_a_clock_that_has_jumped()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        var clock = new WrongClock(TimeSpan.Zero);
        await Start(network, 0, clock);
        await network.Pay(0);

        clock.Error = TimeSpan.FromHours(1);
        var (payment, _) = network.Rivals();
        Assert.True(await network.Submit(0, payment));
        await network.AwaitReason(0, "has jumped 3600 s ahead");
        clock.Error = TimeSpan.Zero;
        await network.AwaitFinal([0], payment);
        await network.Pay(0);
    }

    [Fact]
    public async Task A_block_of_a_sealer_that_had_started_with_a_wrong_clock_is_given_up()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        var clock = new WrongClock(TimeSpan.FromHours(1));
        await network.Begin(1);
        network.Files.PermitFirstStart();   // the third sealer never runs
        await Start(network, 0, clock);
        var own = network.Files.Keys[0].Address.ToString();
        await Eventually.True("it has sealed its tip", async () => (await network.TipOf(0)).Sealer == own);

        clock.Error = TimeSpan.Zero;
        await network.Pay(0, 1);
    }

    [Fact]
    public async Task A_sealer_does_not_seal_while_its_clock_is_ahead_of_those_of_its_peers()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        var clock = new WrongClock(TimeSpan.FromMinutes(2));
        await network.Begin(1, 2);
        await Start(network, 0, clock);
        await network.Pay(network.All);
        var chain = ((HostedNode)network[0]).Services.GetRequiredService<LocalChain>();
        await Eventually.True("it does not seal", () => chain.End?.IsSealingHeld == true);

        clock.Error = TimeSpan.Zero;
        await Eventually.True("it seals again", () => chain.End?.IsSealingHeld == false);
    }

    private static async Task Start(RelayedNetwork network, int node, WrongClock clock) => network[node] = await HostedNode.Start(
        network.SettingsOf(node) with { Services = services => services.AddSingleton<TimeProvider>(clock) });
}
