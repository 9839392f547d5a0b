using BloomCoin.Abstractions;
using BloomCoin.Grains.Health;
using BloomCoin.Node.Hosting;
using BloomCoin.Peering;
using BloomCoin.Web.Api;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Node.Tests.Observability;

public sealed class ConditionsCheckTests
{
    [Theory]
    [InlineData(ConditionKind.TooFewSealers, true, HealthStatus.Degraded)]
    [InlineData(ConditionKind.DatabaseUnavailable, true, HealthStatus.Unhealthy)]
    [InlineData(ConditionKind.DatabaseUnavailable, false, HealthStatus.Degraded)]   // another silo's fault must not take this one from a load balancer
    public void A_silo_is_unready_only_if_a_condition_prevents_its_own_work(ConditionKind kind, bool isHere, HealthStatus expected) =>
        Assert.Equal(expected, ConditionsCheck.Judge([new NodeCondition(kind, "why", isHere)]).Status);

    [Fact]
    public void Each_condition_is_a_reason() =>
        Assert.Equal("one\ntwo", ConditionsCheck.Judge([new NodeCondition(ConditionKind.ClockDiffers, "one", true), new NodeCondition(ConditionKind.TooFewSealers, "two", true)]).Description);

    [Fact]   // the live view and /health/ready are for everybody
    public void Only_operators_see_the_addresses_of_peers()
    {
        var result = ConditionsCheck.Judge([new NodeCondition(ConditionKind.PeerUnreachable, "peer 203.0.113.5:8333 cannot be reached", true)]);
        Assert.DoesNotContain("203", result.Description, StringComparison.Ordinal);
        Assert.Equal("peer 203.0.113.5:8333 cannot be reached", result.Data[NodeHealth.ForOperators]);
    }

    [Theory]
    [InlineData("203.0.113.5"), InlineData("203.0.113.5:8333"), InlineData("3fa9c2d41b7e8a05@203.0.113.5")]
    [InlineData("2001:db8::5"), InlineData("[2001:db8::5]:8333"), InlineData("2001:db8:1:2:3:4:5:6"), InlineData("::ffff:203.0.113.5")]
    [InlineData("3fa9c2d41b7e8a05@2001:db8:1:2::"), InlineData("[fe80::5%2]:8333"), InlineData("3fa9c2d41b7e8a05@bank.example:8333")]
    [InlineData("bank.example:8333"), InlineData("Bank-2:8333"), InlineData("3com.example:8333"), InlineData("node_1:8333")]
    public void No_condition_shows_an_address_to_a_visitor(string address)
    {
        foreach (var kind in Enum.GetValues<ConditionKind>())
        {
            string Fill(string name) => $"No answer from: {name}, {name}. Start it ({name}), or set Connect={name}; run bloom lost {name}";
            var result = ConditionsCheck.Judge([new NodeCondition(kind, Fill(address), true)]);
            string[] shown = [result.Description!, .. (string[])result.Data[NodeHealth.Delays]];
            Assert.All(shown, text => Assert.True(
                text.StartsWith($"{Fill("(hidden)")}; ", StringComparison.Ordinal) || !text.Contains("No answer", StringComparison.Ordinal),
                $"{kind}: {text}"));
            Assert.Equal(Fill(address), result.Data[NodeHealth.ForOperators]);
        }
    }

    [Fact]
    public void Times_settings_and_figures_are_not_taken_for_addresses()
    {
        const string Text = "block 12, of 2027-01-10 07:03:12Z: set Bloom:Gateway:Connect:0 in 0.18.0 for compute-1: 1.5 s, e6babfe1...";
        Assert.Equal(Text, ConditionsCheck.Judge([new NodeCondition(ConditionKind.SealerWaits, Text, true)]).Description);
    }

    [Fact]
    public void Everybody_sees_the_cause_of_a_missing_peer_and_which_conditions_are_only_delays()
    {
        ReportedCondition[] conditions =
        [
            new((int)ConditionKind.SiloLinkSlow, "slow"),
            new((int)ConditionKind.PeerUnreachable, "seed 203.0.113.5") { PublicText = "a seed cannot be reached" },
        ];
        var result = ConditionsCheck.Judge(NodeCondition.Merge(new SiloReport(SiloAddress.Zero, "a", conditions), []));
        Assert.Equal("slow\na seed cannot be reached; bloom status says more with the node's token", result.Description);
        Assert.Equal(["slow"], (string[])result.Data[NodeHealth.Delays]);
    }

    [Fact]
    public void Only_operators_see_what_the_database_says()
    {
        const string Message = "Failed to connect to 10.0.0.5:5432";
        foreach (var kind in Enum.GetValues<ConditionKind>().Where(kind => kind.PreventsWork()))
        {
            var result = ConditionsCheck.Judge([new NodeCondition(kind, Message, true)]);
            Assert.DoesNotContain("5432", result.Description, StringComparison.Ordinal);
            Assert.Equal(Message, result.Data[NodeHealth.ForOperators]);
        }
    }

    [Fact]
    public void Without_conditions_a_silo_is_healthy() => Assert.Equal(HealthStatus.Healthy, ConditionsCheck.Judge([]).Status);
}
