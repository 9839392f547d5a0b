using BloomCoin.Abstractions;
using BloomCoin.Ledger.Sync;
using BloomCoin.Ledger.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>The link to a scripted peer, with the gateway's deadline for answers.</summary>
internal sealed class ScenePeer(ScriptedPeer script, FakeTimeProvider time) : IPeerLink
{
    /// <summary>How long the gateway waits for an answer before it ends the connection (spec/wire-protocol 6.2, message_timeout).</summary>
    private static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _lost = new();
    private readonly Dictionary<PeerEvent, int> _events = [];
    private int _inFlight;
    private TimeSpan _isBusyUntil;

    public ScriptedPeer Script => script;

    /// <summary>Why this node ended the connection; null if it did not.</summary>
    public (PeerFault Fault, string Detail)? Verdict { get; private set; }

    /// <summary>The largest number of block requests in flight.</summary>
    public int MostInFlight { get; private set; }

    /// <summary>Runs before each answer with headers.</summary>
    public Func<Task> BeforeHeaders { get; set; } = () => Task.CompletedTask;

    /// <summary>The bytes of blocks that it sends per second; null for no limit.</summary>
    public double? BytesPerSecond { get; set; }

    public int CountOf(PeerEvent what) => _events.GetValueOrDefault(what);

    public void Lose() => _lost.TrySetResult();

    public async Task<HeaderRange> RequestHeaders(PeerSocket socket, int start, int count) => await WithDeadline(socket, async () =>
    {
        await BeforeHeaders();
        return await script.Headers(start, count);
    });

    public async Task<BlockBatch> RequestBlocks(PeerSocket socket, BlockRequest request)
    {
        MostInFlight = Math.Max(MostInFlight, ++_inFlight);
        try
        {
            var blocks = await WithDeadline(socket, () => script.Blocks(request));
            await Carry(blocks.Blob.Length);
            return blocks;
        }
        finally
        {
            _inFlight--;
        }
    }

    public Task NoteViolation(PeerEvent what, string detail) => Note(what, 1);

    public Task Note(PeerEvent what, int count)
    {
        _events[what] = CountOf(what) + count;
        return Task.CompletedTask;
    }

    public Task Disconnect(PeerSocket socket, PeerFault fault, string detail)
    {
        Verdict ??= (fault, detail);
        Lose();
        return Task.CompletedTask;
    }

    public bool IsLostCall(Exception exception) => exception is TimeoutException;

    /// <summary>Sends answers one after the other. The gateway's deadline restarts with each block that arrives.</summary>
    private Task Carry(int bytes)
    {
        if (BytesPerSecond is not { } rate) return Task.CompletedTask;
        var now = time.GetUtcNow() - time.Start;
        _isBusyUntil = TimeSpan.FromSeconds(Math.Max(now.TotalSeconds, _isBusyUntil.TotalSeconds) + (bytes / rate));
        return Task.WhenAny(Task.Delay(_isBusyUntil - now, time), _lost.Task);
    }

    private async Task<T> WithDeadline<T>(PeerSocket socket, Func<Task<T>> answer)
    {
        if (_lost.Task.IsCompleted || socket.Connection != script.Connection) throw new PeerUnavailableException("gone");
        var answering = answer();
        await Task.WhenAny(answering, _lost.Task, Task.Delay(MessageTimeout, time));
        return answering.IsCompleted ? await answering : throw new PeerUnavailableException("the connection ended");
    }
}
