namespace BloomCoin.Ledger.Tests;

/// <summary>The state of a grain is reported only while the silo hosts it.</summary>
public sealed class HeldHereTests
{
    private readonly HeldHere<int> _shown = new();

    [Fact]
    public void Nothing_is_reported_before_the_activation_and_after_the_deactivation()
    {
        Assert.Empty(_shown.Measure(value => value));
        using (_shown.Show(() => 7)) Assert.Equal(7, Assert.Single(_shown.Measure(value => value)).Value);
        Assert.Empty(_shown.Measure(value => value));
    }

    [Fact]
    public void An_activation_that_ends_late_does_not_stop_the_report_of_its_successor()
    {
        var old = _shown.Show(() => 7);
        using var next = _shown.Show(() => 8);
        old.Dispose();
        Assert.Equal(8, Assert.Single(_shown.Measure(value => value)).Value);
    }
}
