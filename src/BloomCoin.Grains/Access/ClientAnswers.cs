using System.Buffers.Binary;
using System.IO.Pipelines;

namespace BloomCoin.Grains.Access;

/// <summary>Frees the room of each call when Orleans writes its answer. The frames are those that <see cref="ClientPort"/> reads.</summary>
internal sealed class ClientAnswers(PipeWriter output, OpenCalls.Account calls) : PipeWriter
{
    /// <summary>The bytes of the two lengths, and the start of a frame with its flags and its id.</summary>
    private const int Lengths = 8, StartLength = Lengths + 12;

    /// <summary>The bits of the flags with the kind of an answer, and their value for a note that the call still runs.</summary>
    private const uint Kind = 0xF0_0000, StillRuns = 0x40_0000;

    private readonly byte[] _start = new byte[StartLength];
    private Memory<byte> _lent;
    private int _filled;
    private long _skipped;
    private bool _hasPreamble;
    private volatile Task? _flush;

    /// <summary>Ends when the client has read the answers so far; null if no answer waits for the client.</summary>
    public Task? Unread => _flush is { IsCompleted: false } flush ? flush : null;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _lent = output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        Scan(_lent.Span[..bytes]);
        _lent = _lent[bytes..];
        output.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flush = output.FlushAsync(cancellationToken);
        if (flush.IsCompleted) return flush;
        var waiting = flush.AsTask();
        _flush = waiting;
        return new(waiting);
    }

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => output.CompleteAsync(exception);

    private void Scan(ReadOnlySpan<byte> bytes)
    {
        while (_skipped < bytes.Length)
        {
            bytes = bytes[(int)_skipped..];
            var wanted = _hasPreamble ? StartLength : sizeof(int);
            var taken = Math.Min(wanted - _filled, bytes.Length);
            bytes[..taken].CopyTo(_start.AsSpan(_filled));
            bytes = bytes[taken..];
            (_filled, _skipped) = (_filled + taken, 0);
            if (_filled == wanted) (_filled, _skipped, _hasPreamble) = (0, ReadStart(), true);
        }

        _skipped -= bytes.Length;
    }

    /// <summary>Handles the start of a frame, and returns the number of its further bytes.</summary>
    private long ReadStart()
    {
        long first = BinaryPrimitives.ReadInt32LittleEndian(_start);
        if (!_hasPreamble) return first;
        if ((BinaryPrimitives.ReadUInt32LittleEndian(_start.AsSpan(Lengths)) & Kind) != StillRuns)
            calls.Answer(BinaryPrimitives.ReadInt64LittleEndian(_start.AsSpan(Lengths + sizeof(uint))));
        return Lengths + first + BinaryPrimitives.ReadInt32LittleEndian(_start.AsSpan(sizeof(int))) - StartLength;
    }
}
