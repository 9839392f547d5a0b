using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>spec/finality 2.4 on three real sealers of four. The simulation has each misbehaviour alone, and checks the times.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
public sealed class FaultySealerTests
{
    private static readonly int[] Honest = [0, 1, 2];

    [Fact, Trait("Part", "Shipping")]
    public async Task Blocks_go_on_after_false_phases_have_raised_the_difficulty_beyond_any_bloom()
    {
        await using var network = new RelayedNetwork(nodes: 4, all => all with { IdleTime = null });
        await network.Start(Honest);
        await using (await FaultySealer.Join(network, Misbehaviour.FalsePhases))
            await Eventually.True("the difficulty is high", () => DifficultyOf(network[0]) > 50);

        var height = FaultySealer.EndOf(network[0]).Tip.Height;
        await Eventually.True("a block follows without them", () => FaultySealer.EndOf(network[0]).Tip.Height > height + 1);
        var chain = ((HostedNode)network[0]).Services.GetRequiredService<IBloomClient>().Chain;
        var block = await chain.ReadBlocks(start: height + 2).FirstAsync();
        Assert.True(CompactTarget.DifficultyOf(block.Header.Difficulty) > 8);   // the block has not waited for the difficulty to fall
        await Pay(network);
    }

    [Fact]
    public async Task Payments_become_final_while_a_sealer_splits_every_height_and_status_names_the_key_and_the_others_remove_it()
    {
        await using var network = await StartDistant();
        await using var faulty = await FaultySealer.Join(network, Misbehaviour.Rivals | Misbehaviour.FalsePhases);
        var key = network.Files.Keys[3].Address.ToString();
        var named = network.AwaitReason(0, $"a rival was sealed by {key[..12]}.");
        while (!named.IsCompleted) await Pay(network, count: 1);
        await named;
        Assert.True(faulty.IsConnected);
        await Remove(network);
    }

    [Fact]
    public async Task Payments_go_on_while_a_distant_sealer_restarts_and_another_misbehaves_in_every_way_until_it_is_removed()
    {
        const int Distant = 2;
        await using var network = await StartFast();
        network.MoveAway(Distant, TimeSpan.FromMilliseconds(60));
        await using var faulty = await FaultySealer.Join(
            network, Misbehaviour.FalseClocks | Misbehaviour.TwinFlood | Misbehaviour.Rivals | Misbehaviour.FalsePhases);
        await Pay(network);
        await network.PayUntil(() => faulty.SentTwins >= 100);

        var restart = faulty.Restart(Distant);
        await network.PayUntil(() => restart.IsCompleted);   // a payment waits meanwhile, because the other two are no quorum
        await restart;
        await Pay(network);
        await network.AwaitReason(0, "remove the key if it is misused");

        var removal = Remove(network);
        await network.PayUntil(() => removal.IsCompleted);
        await removal;
    }

    private static async Task Remove(RelayedNetwork network)
    {
        var key = network.Files.Keys[3].Address.ToString();
        foreach (var node in Honest)
        {
            var (code, output) = await Bloom.Run(network[node], "network", "propose", "--remove", key, "--quorum", "2");
            Assert.True(code == 0, output);
            await Eventually.True("the next node has the proposal", async () => node == 2 || (await ViewOf(network[node + 1])).Open is [_]);
        }

        var parameters = ((HostedNode)network[0]).Services.GetRequiredService<ChainParameters>();
        await Eventually.True("the key is removed", () => parameters.Definition!.SealersAt(int.MaxValue).Count == 3);
        await network.Pay(Honest);
        foreach (var node in Honest) await network.Judge.Verify(network[node]);
    }

    private static async Task<RelayedNetwork> StartFast()
    {
        var network = new RelayedNetwork(nodes: 4, all => all with { MinBlockTimeMs = 200 }) { Trust = "Trusted=" };
        await network.Start(Honest);
        await network.Pay(Honest);
        return network;
    }

    private static double DifficultyOf(TestNode node) => CompactTarget.DifficultyOf(FaultySealer.EndOf(node).Difficulty);

    private static Task<AmendmentView> ViewOf(TestNode node) =>
        ((HostedNode)node).Services.GetRequiredService<IGrainFactory>().GetGrain<IAmendmentGrain>(0).GetAmendments();

    private static async Task<RelayedNetwork> StartDistant()
    {
        var network = new RelayedNetwork(nodes: 4);
        await network.Start(Honest);
        await network.Pay(Honest);
        foreach (var link in network.Links) link.Delay = TimeSpan.FromMilliseconds(150);
        return network;
    }

    private static async Task Pay(RelayedNetwork network, int count = 3)
    {
        for (var payment = 0; payment < count; payment++)
        {
            var start = TimeProvider.System.GetTimestamp();
            await network.Pay(Honest);
            TestContext.Current.SendDiagnosticMessage($"final after {TimeProvider.System.GetElapsedTime(start)}");
        }
    }
}
