namespace BloomCoin.Grains.Chain;

/// <summary>Bounds the chain segments that hold headers on one silo, because anybody can ask for every height. Thread-safe.</summary>
internal sealed class ActiveSegments
{
    /// <summary>The most segments. Each holds up to 184 KB.</summary>
    // Memory: 12 MB. Tests: ActiveSegmentsTests.
    public const int Limit = 64;

    private readonly Lock _lock = new();

    /// <summary>The least recently used one first.</summary>
    private readonly List<IGrainContext> _segments = [];

    /// <summary>Notes that a segment is in use, and deactivates the least recently used one if there are too many.</summary>
    public void Use(IGrainContext segment)
    {
        IGrainContext oldest;
        lock (_lock)
        {
            _segments.Remove(segment);
            _segments.Add(segment);
            if (_segments.Count <= Limit) return;
            oldest = _segments[0];
            _segments.RemoveAt(0);
        }

        oldest.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "other segments need its memory"));
    }

    public void Remove(IGrainContext segment)
    {
        lock (_lock) _segments.Remove(segment);
    }
}
