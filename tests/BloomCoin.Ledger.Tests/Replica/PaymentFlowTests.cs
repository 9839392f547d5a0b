using BloomCoin.Chain;
using BloomCoin.Ledger.Replica;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Replica;

/// <summary>The flow of payments on a network of three sealers.</summary>
public sealed class PaymentFlowTests
{
    private static readonly Hash256[] Keys = [.. Enumerable.Range(1, 3).Select(Named).Order()];

    private readonly FakeTimeProvider _time = new();
    private PaymentFlow _flow;

    public PaymentFlowTests() => _flow = Start(quorum: 2);

    [Theory, InlineData(true), InlineData(false)]
    public void A_payment_is_timed_from_its_acceptance_until_it_is_final_whoever_reports_first(bool isMempoolFirst)
    {
        DateTimeOffset[] accepted = [Ago(104), Ago(200), Ago(6_930)];
        Add(height: 1, payments: 4);
        if (isMempoolFirst) _flow.NoteAccepted(Named(1), accepted);
        Assert.Equal(0, _flow.DescribeRecent().Payments);

        _time.Advance(TimeSpan.FromMilliseconds(70));
        _flow.NoteFinal(1);
        _time.Advance(TimeSpan.FromSeconds(1));
        if (!isMempoolFirst) _flow.NoteAccepted(Named(1), accepted);
        var recent = _flow.DescribeRecent();
        Assert.Equal((1, 4, 0.27, 7.0), (recent.Blocks, recent.Payments, recent.Median?.TotalSeconds, recent.Slowest?.TotalSeconds));
        Assert.Equal(1.07, recent.Length.TotalSeconds);
    }

    [Fact]
    public void Without_votes_a_majority_of_the_sealers_makes_payments_final()
    {
        _flow = Start(quorum: null);
        Add(height: 1, payments: 4);
        Assert.Equal(0, _flow.DescribeRecent().Payments);
        Add(height: 2, payments: 1);
        Assert.Equal(4, _flow.DescribeRecent().Payments);
    }

    [Fact]
    public void Neither_an_undone_block_nor_one_of_a_sync_counts()
    {
        _flow.NoteBlock(1, Named(1), Keys[0], (uint)Ago(3_600_000).ToUnixTimeSeconds(), payments: 100);
        _flow.NoteBlock(2, Named(99), Keys[0], (uint)Ago(0).ToUnixTimeSeconds(), payments: 10);
        Add(height: 2, payments: 1);
        _flow.NoteFinal(2);
        Assert.Equal(1, _flow.DescribeRecent().Payments);
    }

    [Fact]
    public void Two_minutes_are_kept_and_the_last_timed_payment()
    {
        Add(height: 1, payments: 1);
        _flow.NoteAccepted(Named(1), [Ago(300)]);
        for (var height = 2; height <= 1000; height++)
        {
            _flow.NoteFinal(height - 1);
            _time.Advance(TimeSpan.FromSeconds(1));
            Add(height, payments: 0);
        }

        var periods = _flow.ListPeriods();
        Assert.Equal(0.3, periods[0].Median?.TotalSeconds);
        Assert.Equal(Enumerable.Repeat(5, PaymentFlow.Periods), periods[1..].Select(period => period.Blocks));
        Assert.Null(_flow.DescribeRecent().Median);
    }

    private static Hash256 Named(int number) => Hash256.Parse($"{number:x64}");

    private PaymentFlow Start(int? quorum) =>
        new(ChainParameters.Sealed(new NetworkDefinition("shop", 900_000_000, 2, Keys, [], []) { Quorum = quorum }), _time);

    private DateTimeOffset Ago(int milliseconds) => _time.GetUtcNow().AddMilliseconds(-milliseconds);

    private void Add(int height, int payments) =>
        _flow.NoteBlock(height, Named(height), Keys[height % 3], (uint)Ago(0).ToUnixTimeSeconds(), payments);
}
