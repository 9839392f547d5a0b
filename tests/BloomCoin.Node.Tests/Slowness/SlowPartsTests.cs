using System.Runtime.Versioning;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>The cases of <see cref="SlowTrial"/> in which the answers of the database or a link are slow.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
public sealed class SlowPartsTests(PostgreSqlServer server)
{
    [Fact]
    public Task A_node_without_a_key_keeps_up_with_a_slow_database_and_names_it() =>
        SlowTrial.Run(server, SlowNode.Reader, SlowPart.Answers, 100);

    [Theory, Trait("Part", "Shipping")]
    [InlineData(SlowNode.OnlySealer, SlowPart.Answers, 250), InlineData(SlowNode.OneOfFour, SlowPart.Answers, 100)]
    [InlineData(SlowNode.Gateway, SlowPart.Answers, 100), InlineData(SlowNode.Gateway, SlowPart.SiloLink, 200)]
    [InlineData(SlowNode.Reader, SlowPart.PeerLink, 600), InlineData(SlowNode.OneOfFour, SlowPart.PeerLink, 600)]
    public Task A_slow_part_is_named_and_its_delay_does_not_run_away(SlowNode node, SlowPart part, int delay) =>
        SlowTrial.Run(server, node, part, delay);

    [Theory, Trait("Part", "Sweeps")]
    [InlineData(SlowNode.Reader, SlowPart.Answers, 0, 5, 20, 60, 100)]
    [InlineData(SlowNode.OnlySealer, SlowPart.Answers, 0, 5, 20, 60, 100, 250)]
    [InlineData(SlowNode.OneOfFour, SlowPart.Answers, 0, 20, 60, 100)]
    [InlineData(SlowNode.Gateway, SlowPart.Answers, 0, 20, 100)]
    [InlineData(SlowNode.Gateway, SlowPart.SiloLink, 0, 20, 200)]
    [InlineData(SlowNode.Reader, SlowPart.PeerLink, 0, 100, 600)]
    [InlineData(SlowNode.OneOfFour, SlowPart.PeerLink, 0, 100, 600)]
    public Task No_delay_of_a_part_runs_away(SlowNode node, SlowPart part, params int[] delays) =>
        SlowTrial.Run(server, node, part, delays);
}
