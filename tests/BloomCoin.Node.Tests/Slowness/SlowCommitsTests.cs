using System.Runtime.Versioning;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>The cases of <see cref="SlowTrial"/> with slow commits. They wait beside those of <see cref="SlowPartsTests"/>.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
public sealed class SlowCommitsTests(PostgreSqlServer server)
{
    [Theory, Trait("Part", "Shipping"), InlineData(SlowNode.OnlySealer), InlineData(SlowNode.Reader)]
    public Task Slow_commits_are_named_and_their_delay_does_not_run_away(SlowNode node) => DelayCommits(node, 100);

    [Theory, Trait("Part", "Sweeps"), InlineData(SlowNode.OnlySealer), InlineData(SlowNode.Reader)]
    public Task No_delay_of_commits_runs_away(SlowNode node) => DelayCommits(node, 0, 40, 100);

    [Theory, Trait("Part", "Shipping"), Trait("Needs", "Strace"), Trait("Needs", "Root")]   // only root may trace a running sibling
    [InlineData(SlowNode.OnlySealer), InlineData(SlowNode.OneOfFour), InlineData(SlowNode.Reader)]
    public Task A_slow_disk_is_named_and_its_delay_does_not_run_away(SlowNode node) => SlowTrial.Run(server, node, SlowPart.Disk, 200);

    [Theory, Trait("Part", "Sweeps"), Trait("Needs", "Strace"), Trait("Needs", "Root")]
    [InlineData(SlowNode.OnlySealer), InlineData(SlowNode.OneOfFour), InlineData(SlowNode.Reader)]
    public Task No_delay_of_a_disk_runs_away(SlowNode node) => SlowTrial.Run(server, node, SlowPart.Disk, 0, 40, 200);

    private static async Task DelayCommits(SlowNode node, params int[] delays)
    {
        await using var own = PostgreSqlServer.Own();
        await SlowTrial.Run(own, node, SlowPart.Commits, delays);
    }
}
