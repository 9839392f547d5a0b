using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests;

/// <summary>Each case gives the seconds by which the database's clock and those of the other silos are ahead of this silo's.</summary>
public sealed class SiloClocksTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly SiloClocks _clocks;

    public SiloClocksTests() => _clocks = new SiloClocks(_time);

    [Theory]
    [InlineData(false, null, -15, -15, 15)]
    [InlineData(true, "this machine is 50 s ahead of 2 of the 2 clocks", -50, -50)]
    [InlineData(true, "this machine is 3 minutes ahead of 2 of the 3 clocks", -180, -180, 0)]
    [InlineData(false, "this machine is 50 s behind 2 of the 2 clocks", 50, 50)]
    [InlineData(false, "database server is 2 hours behind the clocks of the silos", -7200, 0)]
    [InlineData(false, "database server is 50 s ahead of the clocks of the silos", 50, 0, 0)]
    [InlineData(false, "this machine is 50 s ahead of the database server's", -50)]
    [InlineData(false, null, 0, -50)]
    [InlineData(false, "this machine is 50 s ahead of 3 of the 4 clocks", 0, -50, -50, -50)]   // three gateways on one machine
    public void A_wrong_clock_is_named_and_only_the_database_with_most_clocks_stops_the_sealer(
        bool stops, string? text, int database, params int[] silos)
    {
        Note(database, silos);
        _time.Advance(SiloClocks.FirstReports);

        Assert.Equal(stops, _clocks.StopsSealer);
        if (text is null) Assert.Null(_clocks.Describe());
        else Assert.Contains(text, _clocks.Describe(), StringComparison.Ordinal);
    }

    [Fact]
    public void No_single_wrong_clock_of_another_stops_the_sealer()
    {
        var random = new Random(1);
        for (var trial = 0; trial < 1000; trial++)
        {
            int[] leads = [.. Enumerable.Range(0, random.Next(2, 7)).Select(_ => random.Next(-15, 16))];
            leads[random.Next(leads.Length)] = random.Next(-100_000, 100_000);
            Note(leads[0], leads[1..]);
            Assert.False(_clocks.StopsSealer, string.Join(' ', leads));
        }
    }

    [Fact]
    public void A_sealer_waits_for_the_databases_clock_and_if_that_is_behind_for_a_second_opinion()
    {
        Assert.True(_clocks.StopsSealer);
        Note(-50);
        Assert.True(_clocks.StopsSealer);
        Note(-50, 0);
        Assert.False(_clocks.StopsSealer);
    }

    [Fact]
    public void A_silo_that_is_left_alone_stays_stopped_until_its_clock_is_set()
    {
        Note(-50, -50);
        _time.Advance(TimeSpan.FromHours(1));
        Note(-50);
        Assert.True(_clocks.StopsSealer);
        Note(0);
        Assert.False(_clocks.StopsSealer);
        Assert.Null(_clocks.Describe());
    }

    [Fact]
    public void A_slow_answer_is_no_wrong_clock()
    {
        var (shown, asked) = (_time.GetUtcNow(), _time.GetTimestamp());
        _time.Advance(TimeSpan.FromMinutes(1));
        _clocks.NoteDatabase(shown, asked);
        _clocks.NoteSilos([shown], asked);

        Assert.False(_clocks.StopsSealer);
        Assert.Null(_clocks.Describe());
    }

    private void Note(int database, params int[] silos)
    {
        _clocks.NoteDatabase(_time.GetUtcNow().AddSeconds(database), _time.GetTimestamp());
        _clocks.NoteSilos(silos.Select(lead => _time.GetUtcNow().AddSeconds(lead)), _time.GetTimestamp());
    }
}
