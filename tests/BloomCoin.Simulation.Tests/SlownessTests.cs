using BloomCoin.Simulation.Finality.Slowness;

namespace BloomCoin.Simulation.Tests;

/// <summary>One slow part at a time, in virtual time. <c>./dev simulate slowness</c> prints the figures.</summary>
[Trait("Needs", "Time")]
public sealed class SlownessTests
{
    public static TheoryData<string, string> Parts =>
        [.. SlowSetting.Sweep.Select(setting => ($"{setting.Node}", $"{setting.Part}")).Distinct()];

    [Theory, InlineData("Reader", "Answers", 100), InlineData("FarReader", "Answers", 60), InlineData("OneOfFour", "Commits", 200)]
    [InlineData("OneOfFour", "Answers", 150)]
    public void A_slow_node_keeps_up_and_names_its_part(string node, string part, int milliseconds) =>
        Assert.Empty(FindBroken(SlowSetting.Sweep.Single(setting => Is(setting, node, part) && setting.Milliseconds == milliseconds)));

    /// <summary>The first delay is the least that the node must name. On a link, its blocks come just in time.</summary>
    [Theory, MemberData(nameof(Parts)), Trait("Part", "Shipping")]
    public void Three_telling_delays_do_not_run_away(string node, string part)
    {
        var all = SlowSetting.Sweep.Where(setting => Is(setting, node, part)).ToList();
        SlowSetting[] telling = [all.Find(setting => setting.MustBeNamed) ?? At(200), At(100), all[^1]];
        Assert.Empty(telling.SelectMany(FindBroken).ToList());

        SlowSetting At(int milliseconds) => all.Single(setting => setting.Milliseconds == milliseconds);
    }

    [Theory, MemberData(nameof(Parts)), Trait("Part", "Sweeps")]
    public void No_delay_of_the_sweep_runs_away(string node, string part) =>
        Assert.Empty(SlowSetting.Sweep.Where(setting => Is(setting, node, part)).SelectMany(FindBroken).ToList());

    private static bool Is(SlowSetting setting, string node, string part) => ($"{setting.Node}", $"{setting.Part}") == (node, part);

    private static List<string> FindBroken(SlowSetting setting) =>
        [.. SlownessScenario.Run(setting, seed: 1).FindBroken().Select(broken => $"{setting.Milliseconds} ms: {broken}")];
}
