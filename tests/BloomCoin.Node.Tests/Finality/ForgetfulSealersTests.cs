using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain.Finality;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>Sealers that are killed or paused do not contradict their own votes (spec/finality 4).</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class ForgetfulSealersTests(PostgreSqlServer server)
{
    [Fact]
    public async Task A_sealer_that_is_killed_after_storing_a_vote_that_nobody_has_received_still_has_it()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        await network.Start(0, 1);
        var process = await NodeProcess.Start(network.SettingsOf(2));
        network[2] = process;
        do await network.Pay(network.All);
        while (await network.LastSealer() == 2);
        var rival = 1 - await network.LastSealer();

        var (x, y) = network.Rivals();
        network.Divide();
        var blocks = await Task.WhenAll(network.Seal(2, x), network.Seal(rival, y));
        await Eventually.True("it has prepared its block", async () => (await Finality(process)).Greeting
            .Any(votes => votes.Ballot.Kind == VoteKind.Prepare && votes.Ballot.Block.ToString() == blocks[0].Hash));
        await process.Kill();
        await network.Stop(2);
        foreach (var link in network.Links) await link.Reset();   // the vote never arrives

        await network.Start(2);
        network.Divide([rival, 2]);
        await network.AwaitFinal([rival, 2], x, y);
        await using var client = await Bloom.Connect(network[rival]);
        var commits = await client.Grains.GetGrain<ILedgerGrain>(0).FindCommits(blocks[0].Height);
        Assert.True(
            commits!.Ballot.Height > blocks[0].Height, "each of the two has prepared its own block, so only a later one has a quorum");
        await network.HealAndVerify();
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_compute_silo_that_wakes_up_after_another_has_taken_over_does_not_vote()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        await network.Start(0, 1);
        var database = await server.CreateDatabase();
        await using var first = new ClusterSilo("compute-1", database, store => network.SettingsOf(2, store));
        await first.Start();   // the oldest compute silo hosts the chain
        using NodeStore second = NodeStore.PostgreSql(database), third = NodeStore.PostgreSql(database);
        await using var standby = await HostedNode.Start(WithRole(network.SettingsOf(2, second), "Compute") with { DetectsFailures = true });
        network[2] = await HostedNode.Start(WithRole(network.SettingsOf(2, third), "Gateway") with { DetectsFailures = true });
        await network.Pay(network.All);

        var (x, y) = network.Rivals();
        network.Divide([0, 2]);
        await Task.WhenAll(network.Submit(1, y), network.Submit(2, x));
        await first.Node.Process.Pause();
        await network.Pay(0, 2);   // needs the cluster's vote, and so another activation

        network.Divide([1, 2]);
        await first.Node.Process.Continue();
        await network.Pay(2, 1);
        Assert.Equal(SiloEnd.ExitCode, await first.Node.Process.Exit());
        await network.HealAndVerify();
        foreach (var node in network.All) Assert.DoesNotContain(ConditionKind.SealerKeyTwice, network.ConditionsOf(node));
        await network.Stop(2);
    }

    private static NodeSettings WithRole(NodeSettings settings, string role) =>
        settings with { More = [$"--Bloom:Roles={role}", .. settings.More] };

    private static async Task<FinalityView> Finality(TestNode node)
    {
        await using var client = await Bloom.Connect(node);
        return await client.Grains.GetGrain<IFinalityGrain>(0).GetView();
    }
}
