using System.Globalization;
using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>
/// Honest sealers get rival payments while their links fail. Nothing that any node has called final is ever undone (spec/finality 2).
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class PartitionedSealersTests
{
    [Fact]   // the schedule that undoes a confirmed block on a network without votes
    public async Task A_payment_that_is_final_at_one_node_survives_a_rival_block_with_a_lower_hash()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        await network.Start(network.All);
        await network.Pay(network.All);
        var c = await network.LastSealer();
        var (a, b, (x, y)) = ((c + 1) % 3, (c + 2) % 3, network.Rivals());
        network.Divide();
        var blocks = await Task.WhenAll(network.Seal(a, x), network.Seal(b, y));
        if (Hash256.Parse(blocks[0].Hash) < Hash256.Parse(blocks[1].Hash)) (a, b, x, y) = (b, a, y, x);   // b has the better block

        network.Divide([a, c]);
        await network.AwaitFinal([c], x);
        network.Divide([a, b]);
        await network.AwaitFinal([a, b], x, y);
        Assert.False(await network.IsFinal(b, y));
        await network.HealAndVerify();
    }

    [Fact]
    public async Task A_sealer_whose_clock_is_two_minutes_ahead_makes_nothing_final_that_the_others_refuse()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        var clock = new WrongClock(TimeSpan.FromMinutes(2));
        await network.Begin(1, 2);
        network[0] = await HostedNode.Start(
            network.SettingsOf(0) with { Services = services => services.AddSingleton<TimeProvider>(clock) });
        await network.AwaitFirstBlock(0);
        await network.AwaitReason(0, "the clock of this machine");

        var (x, y) = network.Rivals();
        network.Divide([1, 2]);
        await Task.WhenAll(network.Seal(0, x), network.Seal(1, y));
        network.Divide(network.All);
        await network.AwaitFinal(network.All, y);
        await network.HealAndVerify();
    }

    [Fact]
    public async Task Random_partitions_undo_nothing()
    {
        var seconds = int.Parse(Environment.GetEnvironmentVariable("BLOOM_PARTITION_SECONDS") ?? "15", CultureInfo.InvariantCulture);
        await using var network = new RelayedNetwork(nodes: seconds > 60 ? 5 : 3);
        await network.Start(network.All);
        await network.Pay(network.All);
        var (random, start) = (new Random(seconds), TimeProvider.System.GetTimestamp());
        using var steps = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (TimeProvider.System.GetElapsedTime(start).TotalSeconds < seconds && await steps.WaitForNextTickAsync())
        {
            foreach (var link in network.Links.Where(_ => random.Next(2) == 0))
            {
                link.Set(isUp: random.Next(2) == 0);
                if (random.Next(40) == 0) await link.Reset();
            }

            var (x, y) = network.Rivals();
            await Task.WhenAll(network.Submit(random.Next(network.All.Length), x), network.Submit(random.Next(network.All.Length), y));
        }

        await network.HealAndVerify();
        Report.Line($"{network.Judge.FinalBlocks} blocks were called final in {seconds} s of partitions");
    }
}
