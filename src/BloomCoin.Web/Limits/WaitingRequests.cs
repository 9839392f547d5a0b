namespace BloomCoin.Web.Limits;

/// <summary>The requests that wait for finality or for a look-up of funds. Like a stream, each holds a connection.</summary>
public static class WaitingRequests
{
    /// <summary>The most that wait at one silo.</summary>
    public const int Limit = FinalityWaits.Limit + FundsLine.MaxWaiting;

    /// <summary>The part of <see cref="Limit"/> that one caller may have.</summary>
    public const int LimitPerCaller = FinalityWaits.LimitPerAddress + FundsLine.MaxWaitingPerCaller;
}
