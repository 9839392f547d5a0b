using BloomCoin.Architecture.Tests.Reference;
using BloomCoin.Client;

namespace BloomCoin.Architecture.Tests;

/// <summary>Checks how the waits of the stages of overload in docs/internals/architecture.md relate.</summary>
public sealed class OverloadWaitsTests
{
    [Fact]
    public void A_surplus_is_refused_within_a_second_and_every_wait_ends_before_its_caller_gives_up()
    {
        const double Second = 1;
        AssertBelow(Second, "PaymentGate.LongestWait", "PaymentGate.RefusalDelay");
        AssertBelow(Second, "PaymentGate.LongestWait", "SubmitQueue.ShortWait");
        AssertBelow(Second, "ReadLimiter.LongestWait");

        // Otherwise a batch at the front would time out while it is held for the chain, or be refused like one that is far back.
        AssertBelow(CitedNumber.ValueOf("SubmitQueue.TurnTimeout"), "SubmitQueue.LongestHold", "Arrivals.LongestWaitForSlow");
        AssertBelow(CitedNumber.ValueOf("SubmitQueue.LongestHold"), "SubmitQueue.ShortWait");

        // A caller that gives up first cannot tell whether its request was carried out.
        var caller = Math.Min(CitedNumber.ValueOf("WebExtensions.RequestTimeout"), new BloomClientOptions().ResponseTimeout.TotalSeconds);
        AssertBelow(caller, "PaymentGate.LongestWait", "SubmitQueue.TurnTimeout");
        AssertBelow(caller, "ClientQueries.LongestWait");
        AssertBelow(CitedNumber.ValueOf("ClientQueries.LongestWait"), "FundsLine.LongestWait", "ReadLimiter.LongestWait");
        AssertBelow(caller, "ReadLimiter.LongestWait", "ReaderQueue.LongestWait");
        AssertBelow(caller, "IFinalTransactions.MaxSeconds", "ReadLimiter.LongestWait");
    }

    private static void AssertBelow(double seconds, params string[] waits) =>
        Assert.True(waits.Sum(CitedNumber.ValueOf) < seconds, $"{string.Join(" + ", waits)} must be below {seconds} s");
}
