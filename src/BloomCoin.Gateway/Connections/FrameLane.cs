using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Connections;

/// <summary>
/// The frames of one lane, encoded back to back in pooled blocks of memory, in first-in-first-out order. An empty lane holds no block. Not
/// thread-safe; <see cref="SendQueue"/> locks.
/// </summary>
/// <remarks>A frame is contiguous and never crosses blocks. A shared frame is the exception: its header ends one block, and its payload is the next.</remarks>
/// <param name="memory">Counts the pooled blocks and the weights of shared frames; null to count nothing.</param>
internal sealed class FrameLane(MemoryAccount? memory)
{
    /// <summary>
    /// The first block is small, because usually only a header or a handshake waits, for more peers at once than the pool has arrays.
    /// </summary>
    private const int FirstBlockBytes = 128, SmallBlockBytes = 1024, BlockBytes = 16 * 1024;

    private Block? _first, _last, _spare;

    /// <summary>The unsent bytes of the first frame if it is partly sent; otherwise 0.</summary>
    private int _frameLeft;

    /// <summary>True while the socket may read from the first block, which must not be moved then.</summary>
    private bool _isLent;

    public bool IsEmpty => _first is null;

    /// <summary>The pooled memory that the lane holds, in bytes.</summary>
    public int Rented { get; private set; }

    /// <summary>True while a frame is partly sent. No other lane may send before its end.</summary>
    public bool IsInsideFrame => _frameLeft > 0;

    /// <summary>Returns the memory for the next frame. Call <see cref="Added"/> after writing it.</summary>
    public Span<byte> Room(int length)
    {
        if (_last is null || _last.Shared is not null || (_last.Bytes.Length - _last.End < length && !TryGrow(_last, length))) Extend(length);
        return _last!.Bytes.AsSpan(_last.End, length);
    }

    public void Added(int length) => _last!.End += length;

    /// <summary>Adds a frame whose payload is not copied.</summary>
    public void Add(SharedFrame frame)
    {
        frame.Header.Write(Room(FrameHeader.Size));
        Added(FrameHeader.Size);
        memory?.Add(frame.Weight);
        var payload = frame.Payload;
        Append(new Block { Bytes = payload.Array!, Start = payload.Offset, End = payload.Offset + payload.Count, Shared = frame });
    }

    /// <summary>Returns the next bytes to send, at most <paramref name="most"/>: whole frames, or a part of a longer one.</summary>
    public ReadOnlyMemory<byte> Front(int most)
    {
        _isLent = true;
        var block = _first!;
        var waiting = block.Bytes.AsMemory(block.Start, block.End - block.Start);
        if (waiting.Length <= most) return waiting;

        var whole = 0;
        for (var next = _frameLeft > 0 ? _frameLeft : LengthAt(block.Start); whole + next <= most; next = LengthAt(block.Start + whole)) whole += next;
        return waiting[..(whole > 0 ? whole : most)];
    }

    /// <summary>Removes bytes that were sent. Returns the number of frames that are now completely sent.</summary>
    public int Sent(int bytes, TrafficCounts traffic)
    {
        _isLent = false;
        var block = _first!;
        var frames = 0;
        while (bytes > 0)
        {
            if (_frameLeft == 0)
            {
                var header = HeaderAt(block.Start);
                traffic.Sent(header.Type);
                _frameLeft = LengthOf(header);
            }

            var part = Math.Min(_frameLeft, bytes);
            block.Start += part;
            bytes -= part;
            _frameLeft -= part;
            if (_frameLeft == 0) frames++;
        }

        if (block.Start == block.End) Release(block);
        return frames;
    }

    /// <summary>Releases all blocks.</summary>
    public void Clear()
    {
        while (_first is { } block) Release(block);
        _frameLeft = 0;
    }

    private int LengthAt(int offset) => LengthOf(HeaderAt(offset));

    private FrameHeader HeaderAt(int offset)
    {
        FrameHeader.TryRead(_first!.Bytes.AsSpan(offset), out var header);
        return header;
    }

    /// <summary>Replaces the small first block by a larger one, so that its frames can still be sent together with the next ones.</summary>
    private bool TryGrow(Block block, int length)
    {
        var waiting = block.End - block.Start;
        if (_isLent || block != _first || block.Bytes.Length >= BlockBytes || waiting + length > BlockBytes) return false;
        var whole = Rent(waiting + length <= SmallBlockBytes ? SmallBlockBytes : BlockBytes);
        block.Bytes.AsSpan(block.Start, waiting).CopyTo(whole);
        Return(block.Bytes);
        (block.Bytes, block.Start, block.End) = (whole, 0, waiting);
        return true;
    }

    private static int LengthOf(in FrameHeader header) => FrameHeader.Size + (int)header.PayloadLength;

    /// <summary>Appends a block, which is larger than usual if the frame needs it.</summary>
    private void Extend(int length)
    {
        var block = _spare ?? new Block();
        _spare = null;
        block.Bytes = Rent(Math.Max(length, _last is null ? FirstBlockBytes : BlockBytes));
        Append(block);
    }

    private void Append(Block block)
    {
        if (_last is null) _first = block;
        else _last.Next = block;
        _last = block;
    }

    private void Release(Block block)
    {
        memory?.Add(-block.Shared?.Weight ?? 0);
        if (block.Shared is { } shared) shared.Return();
        else Return(block.Bytes);
        _first = block.Next;
        if (_first is null) _last = null;
        (block.Bytes, block.Start, block.End, block.Next, block.Shared) = ([], 0, 0, null, null);
        _spare = block;
    }

    private byte[] Rent(int length)
    {
        var bytes = FrameMemory.Rent(length);
        Rented += bytes.Length;
        memory?.Add(bytes.Length);
        return bytes;
    }

    private void Return(byte[] bytes)
    {
        Rented -= bytes.Length;
        memory?.Add(-bytes.Length);
        FrameMemory.Return(bytes);
    }

    private sealed class Block
    {
        public byte[] Bytes = [];
        public int Start, End;
        public Block? Next;

        /// <summary>The owner of the bytes; null for pooled memory.</summary>
        public SharedFrame? Shared;
    }
}
