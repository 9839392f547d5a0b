using BloomCoin.Peering.Limits;

namespace BloomCoin.Grains.Access;

/// <summary>Limits the rate at which the clients of a silo connect, and call grains that none has called lately. Thread-safe.</summary>
/// <remarks>
/// Orleans activates a grain, and caches the names in a message, before any call filter sees the caller's token. It drops both after some
/// minutes, so this rate bounds their memory. A client beyond the rate is not refused: the silo reads its next call later.
/// </remarks>
public sealed class NamedGrains(TimeProvider time)
{
    public const int PerSecond = 50, Burst = 1000;

    /// <summary>The most names that are remembered. When there are more, all count as new again.</summary>
    internal const int Remembered = 4096;

    /// <summary>The most other silos that clients may ever name. Orleans keeps about 300 bytes for each (ClientPortTests).</summary>
    internal const int MaxSilos = 1000;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _silos = new(StringComparer.Ordinal);
    private readonly HashSet<int> _recent = [];
    private readonly TokenBucket _new = new(Burst, TimeSpan.FromSeconds(Burst / PerSecond), time);

    /// <summary>Records the hash of a name, and returns a task that ends when Orleans may see the name.</summary>
    internal Task Admit(int name) => Reserve(name) is { Ticks: > 0 } wait ? Task.Delay(wait, time) : Task.CompletedTask;

    /// <summary>Records the encoded address of another silo. Returns false if it is new, and there are too many.</summary>
    internal bool TryAddSilo(byte[] address)
    {
        var text = Convert.ToHexString(address);
        using var locked = _lock.EnterScope();
        return _silos.Contains(text) || (_silos.Count < MaxSilos && _silos.Add(text));
    }

    private TimeSpan Reserve(int name)
    {
        using var locked = _lock.EnterScope();
        if (_recent.Contains(name)) return TimeSpan.Zero;
        if (_recent.Count == Remembered) _recent.Clear();
        _recent.Add(name);
        return _new.Reserve();
    }
}
