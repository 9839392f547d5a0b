using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>
/// The GET_HEADERS that waits for its HEADERS. There is at most one for each peer, because an answer names only its first height.
/// </summary>
internal sealed class HeaderRequests(PeerSession session)
{
    private readonly Lock _lock = new();
    private Pending? _pending;

    /// <summary>
    /// The start of a request that an announcement may have answered. The real answer may still arrive, and must not count as a violation
    /// then.
    /// </summary>
    private uint? _late;

    /// <summary>How long the request has been pending; null if there is none.</summary>
    public TimeSpan? Age => Volatile.Read(ref _pending) is { } pending ? session.Context.Time.GetElapsedTime(pending.Sent) : null;

    /// <summary>Sends a request and returns its answer. Fails if the connection ends first.</summary>
    public Task<HeaderRange> Ask(int start, int count)
    {
        var pending = new Pending((uint)start, count, session.Context.Time.GetTimestamp());
        lock (_lock)
        {
            if (_pending is not null)
                throw new PeerUnavailableException($"{PeerAddress.Display(session.Key)} already has a pending request for headers");
            _pending = pending;
        }

        session.Send(new GetHeadersMessage((uint)start, (uint)count));
        if (session.Connection.Cause is { } cause) Abandon(cause);
        return pending.Answer.Task;
    }

    /// <summary>Handles HEADERS. Returns false if the message answers no request and can at best be an announcement.</summary>
    public bool Deliver(HeadersMessage answer)
    {
        Pending? pending;
        lock (_lock)
        {
            var count = answer.Headers.Count;
            var isLate = _late == answer.StartHeight;
            if (_pending?.Start != answer.StartHeight || (isLate && count > _pending.Count))
            {
                if (!isLate) return false;
                _late = null;

                // A late answer as short as an announcement is treated as one, because it shows the peer's height.
                return count is 0 or > HeadersMessage.MaxAnnounced;
            }

            pending = _pending;
            _pending = null;

            // An announcement that starts at the requested height looks like a short answer and is as useful, so it is taken as the answer.
            if (count is > 0 and <= HeadersMessage.MaxAnnounced && count < pending.Count) _late = pending.Start;
        }

        if (answer.Headers.Count > pending.Count)
        {
            var cause = $"{answer.Headers.Count} headers instead of at most {pending.Count}";
            session.Violate(MessageType.Headers, ViolationKind.TooManyHeaders, cause);
            pending.Answer.TrySetException(new PeerUnavailableException(cause));
            return true;
        }

        pending.Answer.TrySetResult(new HeaderRange((int)pending.Start, answer.Headers.Bytes.ToArray()));
        return true;
    }

    /// <summary>Fails the request because the connection has ended.</summary>
    public void Abandon(CloseCause cause)
    {
        Pending? pending;
        lock (_lock)
        {
            pending = _pending;
            _pending = null;
        }

        pending?.Answer.TrySetException(
            new PeerUnavailableException($"{PeerAddress.Display(session.Key)}: {cause.Reason}, {cause.Detail}"));
    }

    private sealed record Pending(uint Start, int Count, long Sent)
    {
        public TaskCompletionSource<HeaderRange> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
