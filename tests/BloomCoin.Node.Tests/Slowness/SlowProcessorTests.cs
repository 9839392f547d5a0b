using System.Runtime.Versioning;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>
/// The cases of <see cref="SlowTrial"/> that leave a node as little as a sixteenth of the time. They run alone: other tests would take
/// most of that share, and a cluster rightly declares a silo dead that no longer answers.
/// </summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
[Collection(nameof(SlowProcessorTests)), CollectionDefinition(nameof(SlowProcessorTests), DisableParallelization = true)]
public sealed class SlowProcessorTests(PostgreSqlServer server)
{
    [Theory, Trait("Part", "Shipping")]
    [InlineData(SlowNode.Reader), InlineData(SlowNode.OneOfFour), InlineData(SlowNode.Gateway)]
    public Task A_slow_processor_is_named_and_its_delay_does_not_run_away(SlowNode node) =>
        SlowTrial.Run(server, node, SlowPart.Processor, 300);

    [Theory, Trait("Part", "Sweeps")]
    [InlineData(SlowNode.Reader), InlineData(SlowNode.OneOfFour), InlineData(SlowNode.Gateway)]
    public Task No_delay_of_a_processor_runs_away(SlowNode node) => SlowTrial.Run(server, node, SlowPart.Processor, 0, 60, 300);
}
