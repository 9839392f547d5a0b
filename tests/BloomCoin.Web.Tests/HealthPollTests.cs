using BloomCoin.Web.Api;
using BloomCoin.Web.Live;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class HealthPollTests : HealthCheckService
{
    private const string Why = "the chain grain does not answer";

    private readonly FakeTimeProvider _time = new();
    private readonly HealthPoll _poll;
    private HealthReportEntry _check;

    public HealthPollTests() => _poll = new(this, _time);

    [Fact]
    public async Task A_late_answer_a_failover_and_a_condition_are_three_things()
    {
        Assert.Equal((0, 0), await Count(HealthStatus.Unhealthy, new OperationCanceledException(), NodeHealth.Transient));
        Assert.Equal((1, 0), await Count(HealthStatus.Unhealthy, new IOException(), NodeHealth.Transient));
        Assert.Equal((0, 1), await Count(HealthStatus.Degraded, null));
    }

    [Fact]
    public async Task A_silo_that_stays_unready_needs_an_operator_also_for_its_first_viewer()
    {
        _check = new(HealthStatus.Unhealthy, Why, default, null, null, [NodeHealth.Transient]);
        await _poll.PublishAsync(await CheckHealthAsync(null, CancellationToken.None), CancellationToken.None);
        _time.Advance(HealthPoll.LongestRecovery);
        Assert.Equal(
            [$"for more than 90 s, {Why}: check that a compute silo and the database run"],
            (await _poll.Read(CancellationToken.None)).NeedsOperator);

        Assert.Equal((0, 0), await Count(HealthStatus.Healthy, null, NodeHealth.Transient));
        Assert.Equal((1, 0), await Count(HealthStatus.Unhealthy, null, NodeHealth.Transient));
    }

    [Fact]
    public async Task A_slow_part_needs_an_operator_only_when_it_lasts()
    {
        string[] delays = ["the processor is slow"];
        var data = new Dictionary<string, object>(StringComparer.Ordinal) { [NodeHealth.Delays] = delays };
        var slow = new HealthReportEntry(HealthStatus.Degraded, $"{delays[0]}\n{Why}", default, null, data);
        for (var flash = 0; flash < 2; flash++)
        {
            _check = slow;
            var health = await _poll.Read(CancellationToken.None);
            Assert.Equal([Why], health.NeedsOperator);
            Assert.Equal(delays, health.Delays);
            _time.Advance(HealthPoll.LongestRecovery);
            if (flash == 0) await Count(HealthStatus.Healthy, null);
        }

        Assert.Equal([delays[0], Why], (await _poll.Read(CancellationToken.None)).NeedsOperator);
    }

    [Fact]
    public async Task A_long_sync_needs_no_operator()
    {
        await Count(HealthStatus.Degraded, null, NodeHealth.Transient);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal((1, 0), await Count(HealthStatus.Degraded, null, NodeHealth.Transient));
    }

    public override Task<HealthReport> CheckHealthAsync(
        Func<HealthCheckRegistration, bool>? predicate, CancellationToken cancellationToken = default) =>
        Task.FromResult(new HealthReport(new Dictionary<string, HealthReportEntry>(StringComparer.Ordinal) { ["test"] = _check }, default));

    private async Task<(int Recovering, int NeedsOperator)> Count(HealthStatus status, Exception? failure, params string[] tags)
    {
        _check = new(status, Why, default, failure, null, tags);
        var health = await _poll.Read(CancellationToken.None);
        Assert.Equal(status == HealthStatus.Healthy ? [] : [Why], health.Reasons);
        return (health.Recovering.Count, health.NeedsOperator.Count);
    }
}
