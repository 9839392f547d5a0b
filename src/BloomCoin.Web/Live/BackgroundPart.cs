namespace BloomCoin.Web.Live;

/// <summary>
/// A part of the live view that is read at most once a second. No frame waits for it, because a fault that viewers should see can make it
/// slow. Not thread-safe.
/// </summary>
internal sealed class BackgroundPart(TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private Task<string>? _reading;
    private long _began;
    private string? _latest;

    /// <summary>Returns the newest result, or null before the first, and begins the next reading if it is due.</summary>
    /// <param name="read">Reads the part, and returns it as JSON. After a failure the last result stays, and the health says why.</param>
    public string? Poll(Func<Task<string>> read)
    {
        if (_reading is { IsCompleted: false }) return _latest;
        if (_reading is { IsCompletedSuccessfully: true }) _latest = _reading.Result;
        if (_reading is not null && time.GetElapsedTime(_began) < Interval) return _latest;
        (_reading, _began) = (read(), time.GetTimestamp());
        _reading.Ignore();
        return _latest;
    }
}
