namespace BloomCoin.Wallet.Reading;

/// <summary>The body of an answer. A read fails when the connection is lost or silent; the time between two reads does not count.</summary>
/// <param name="reader">Has sent the request.</param>
/// <param name="answer">The answer, which is disposed with this stream.</param>
/// <param name="content">Its content.</param>
/// <param name="path">The path that was asked.</param>
/// <param name="type">What the path should answer.</param>
/// <param name="detour">The end of a message that names a redirect; empty if there was none.</param>
internal sealed class AnswerBody(NodeReader reader, HttpResponseMessage answer, Stream content, string path, AnswerType type, string detour)
    : Stream
{
    private readonly CancellationTokenSource _end = new(Timeout.InfiniteTimeSpan, reader.LimitTime);

    public HttpResponseMessage Answer => answer;

    /// <summary>How long the body may be silent. A stream without events has a comment every 20 s.</summary>
    public TimeSpan SilenceTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How many more bytes may come. A caller that keeps them in memory sets it.</summary>
    public long Remaining { get; set; } = long.MaxValue;

    /// <summary>The first byte; null before it has come.</summary>
    public byte? First { get; private set; }

    /// <summary>Whether a read fails with an <see cref="IOException"/>, as programs expect of a stream, and no NodeException.</summary>
    public bool FailsAsStream { get; set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Describes a body that is not the node's.</summary>
    public NodeException Foreign(Exception? cause = null)
    {
        var found = answer.Content.Headers.ContentType?.MediaType == "text/html" ? ", but with a web page, as for signing in" : "";
        var fault = $"{path} is not answered with the expected {type.Name}{found}{detour}";
        return new($"there is no BloomCoin node at {reader.Node}: {fault}", cause!);
    }

    /// <summary>Describes a body that has ended without an error, but too early.</summary>
    public NodeException Incomplete() => new($"the answer of {reader.Node} to {path} did not arrive whole{detour}");

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        int count;
        try
        {
            count = await Await(content.ReadAsync(buffer, _end.Token), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var isSilent = _end.IsCancellationRequested;
            if (FailsAsStream && !isSilent) throw;
            var cause = isSilent ? new IOException($"nothing has arrived for {SilenceTimeout.TotalSeconds:0} s", failure) : failure;
            throw FailsAsStream ? cause : NodeException.Lost(reader.Node, cause);
        }

        if (count > 0) First ??= buffer.Span[0];
        Remaining -= count;
        return Remaining >= 0 ? count : throw new NodeException($"the answer of {reader.Node} to {path} is too long");
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            content.Dispose();
            answer.Dispose();
            _end.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>Only a read that has to wait needs a timer. An export makes two reads for each block.</summary>
    private async ValueTask<int> Await(ValueTask<int> read, CancellationToken cancellation)
    {
        if (read.IsCompleted) return await read.ConfigureAwait(false);
        using var caller = cancellation.Register(_end.Cancel);
        _end.CancelAfter(SilenceTimeout);
        var count = await read.ConfigureAwait(false);
        _end.CancelAfter(Timeout.InfiniteTimeSpan);
        return count;
    }
}
