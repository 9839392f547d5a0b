using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Health;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Cluster;

[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
public sealed class SiloClockTests(PostgreSqlServer server)
{
    [Fact]
    public async Task A_compute_silo_whose_clock_is_ahead_is_named_when_it_joins_and_seals_only_once_the_clock_is_set()
    {
        using var files = new OwnNetwork(sealers: 1, change: plain => plain with { Quorum = 1, IdleTime = null });
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        var clock = new WrongClock(TimeSpan.FromSeconds(50));
        var first = await Start("Compute", "right", TimeProvider.System);
        await using var gateway = await Start("Gateway", "gateway", TimeProvider.System);
        await using var second = await Start("Compute", "ahead", clock);
        var chain = gateway.Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0);
        await using (first)
        {
            await AwaitClock("^ahead: the clock of this machine is 50 s ahead of 3 of the 3 clocks");
            await AwaitFinalAbove(0);
        }

        await AwaitClock("^ahead: .* 2 of the 2 clocks .* seals nothing meanwhile$");
        await Eventually.Passes(async () => Assert.Equal(SealWait.Clock, (await chain.GetEnd()).Hold));
        var held = await chain.GetEnd();
        Assert.True(held.Timestamp <= TimeProvider.System.GetUtcNow().AddSeconds(15).ToUnixTimeSeconds());

        clock.Error = TimeSpan.Zero;
        await AwaitFinalAbove(held.Tip.Height);
        await Eventually.True("no clock is named", () => !ListClocks().Any());

        Task<HostedNode> Start(string role, string name, TimeProvider time) => HostedNode.Start(files.Sealer(0, store) with
        {
            More = [.. files.Sealer(0, store).More, $"--Bloom:Roles={role}", $"--Bloom:Cluster:SiloName={name}"],
            Services = services => services.AddSingleton(time),
        });

        IEnumerable<string> ListClocks() => gateway.Services.GetRequiredService<NodeConditions>().Active
            .Where(condition => condition.Kind == ConditionKind.ClockDiffers).Select(condition => condition.Text);

        Task AwaitClock(string pattern) => Eventually.Passes(() => Assert.Matches(pattern, Assert.Single(ListClocks())));

        Task AwaitFinalAbove(int height) => Eventually.Passes(async () => Assert.True((await chain.GetEnd()).FinalHeight > height));
    }
}
