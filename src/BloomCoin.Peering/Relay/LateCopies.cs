namespace BloomCoin.Peering.Relay;

/// <summary>Sends copies after a delay, to those peers that have not committed their height by then. Thread-safe.</summary>
internal sealed class LateCopies(IRelayHost host, TimeSpan delay)
{
    private readonly Lock _lock = new();

    /// <summary>
    /// The oldest first. Only what the chain has counted or stored is postponed, so sealers' signatures bound the number.
    /// </summary>
    private readonly Queue<Copy> _postponed = new();

    /// <summary>Postpones a copy. It is dropped as soon as <paramref name="isNeeded"/> returns false.</summary>
    public void Add(IReadOnlyList<RelayPeer> peers, int height, Action<RelayPeer> send, Func<bool> isNeeded)
    {
        lock (_lock)
        {
            _postponed.Enqueue(new Copy(peers, height, host.Time.GetTimestamp(), send, isNeeded));
            if (_postponed.Count > 1) return;
        }

        _ = SendLate();
    }

    /// <summary>Runs while copies wait.</summary>
    private async Task SendLate()
    {
        for (TimeSpan? pause = delay; pause is not null;)
        {
            await Task.Delay(pause.Value, host.Time);
            (var late, pause) = TakeLate();
            try
            {
                foreach (var copy in late)
                {
                    foreach (var peer in copy.Lagging) copy.Send(peer);
                }
            }
            catch (Exception exception)
            {
                host.Log.VotesUnavailable(exception);
            }
        }
    }

    /// <summary>Removes the copies that are late or needless. Returns the late ones, and the time until the next one is.</summary>
    private (List<Copy> Late, TimeSpan? Pause) TakeLate()
    {
        var late = new List<Copy>();
        using var locked = _lock.EnterScope();
        for (; _postponed.TryPeek(out var copy); _postponed.Dequeue())
        {
            if (!copy.Lagging.Any()) continue;
            var rest = delay - host.Time.GetElapsedTime(copy.Since);
            if (rest > TimeSpan.Zero) return (late, TimerDelay.RoundUp(rest));
            late.Add(copy);
        }

        return (late, null);
    }

    private sealed record Copy(IReadOnlyList<RelayPeer> Peers, int Height, long Since, Action<RelayPeer> Send, Func<bool> IsNeeded)
    {
        public IEnumerable<RelayPeer> Lagging => Peers.Where(peer => peer.CommittedHeight < Height && peer.IsOpen && IsNeeded());
    }
}
