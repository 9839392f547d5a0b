namespace BloomCoin.Abstractions;

/// <summary>Sends the description of a violation with the calls of <see cref="IPeerGrain.Note"/>, until it is disposed.</summary>
/// <remarks>
/// The text travels in the request context, which silos of version 0.5.0 pass on. They would drop a new one-way call, and its penalty.
/// </remarks>
internal readonly struct ViolationContext : IDisposable
{
    private const string Key = "bloom.violation";

    public ViolationContext(string detail) => RequestContext.Set(Key, detail);

    /// <summary>Returns the description that came with the current call, in printable ASCII; null if there is none.</summary>
    public static string? Read() => RequestContext.Get(Key) is string { Length: > 0 } detail
        ? string.Concat(detail.Take(IReputationGrain.LongestReason).Select(letter => letter is >= ' ' and <= '~' ? letter : '?'))
        : null;

    public void Dispose() => RequestContext.Remove(Key);
}
