using System.Diagnostics.Metrics;
using BloomCoin.Gateway.Tests.Connections;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Metrics;

/// <summary>Metric labels are closed sets: all values of an enum from the start, and nothing else later.</summary>
[Collection(nameof(Alone))]
public sealed class KindCountsTests
{
    [Fact]
    public void Every_kind_is_reported_as_0_before_the_first_event()
    {
        var shown = new KindCounts<DisconnectReason>("reason").Measure().ToList();
        Assert.Equal(Enum.GetNames<DisconnectReason>(), shown.Select(LabelOf));
        Assert.All(shown, measurement => Assert.Equal(0, measurement.Value));
    }

    [Fact]
    public void Events_are_reported_under_their_kind()
    {
        var counts = new KindCounts<MessageType>("type", MessageType.None);
        counts.Add(MessageType.Pong);
        counts.Add(MessageType.Pong, 2);
        Assert.Equal(3, counts[MessageType.Pong]);
        Assert.Equal(3, counts.Measure().Single(measurement => LabelOf(measurement) == "Pong").Value);
        Assert.DoesNotContain(counts.Measure(), measurement => LabelOf(measurement) == "None");
    }

    [Fact]   // the number may be a byte from a remote peer, or a value that only a newer silo knows
    public void Unknown_values_add_no_label()
    {
        var counts = new KindCounts<MessageType>("type");
        for (var type = 0; type <= byte.MaxValue; type++) counts.Add((MessageType)type);
        Assert.Equal(Enum.GetNames<MessageType>(), counts.Measure().Select(LabelOf));
        Assert.All(counts.Measure(), measurement => Assert.Equal(1, measurement.Value));
    }

    [Fact]
    public void Counting_allocates_nothing()
    {
        var counts = new KindCounts<MessageType>("type");
        counts.Add(MessageType.Pong);
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        for (var count = 0; count < 1000; count++) counts.Add(MessageType.Pong);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - allocated);
    }

    private static string LabelOf(Measurement<long> measurement) => (string)measurement.Tags[0].Value!;
}
