namespace BloomCoin.Client;

/// <summary>A long query of a follower, which runs in parts and needs a permit for each. Its owner calls one method at a time.</summary>
internal interface IReplay : IDisposable
{
    /// <summary>Waits for a permit. It is the replay's until <see cref="Pause"/>.</summary>
    ValueTask Run(CancellationToken cancellation);

    /// <summary>Returns the permit before the replay waits for its reader.</summary>
    void Pause();
}
