using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Timeouts;

namespace BloomCoin.Web.Limits;

/// <summary>
/// Collects the answer of a long read, and sends it without the read's permit, so that a slow client holds only these bytes. An export
/// flushes <see cref="Stream"/> after each part; that sends the part, and lets other reads run before the next one.
/// </summary>
internal sealed class BufferedAnswer(HttpContext context, IHttpResponseBodyFeature server, LongRead read)
    : IHttpResponseBodyFeature, IAsyncDisposable
{
    /// <summary>Segments stay below the size of large objects, and a write never waits.</summary>
    private static readonly PipeOptions Unbounded = new(pauseWriterThreshold: 0, minimumSegmentSize: 64 * 1024);

    private readonly Pipe _pipe = new(Unbounded);

    public Stream Stream => field ??= new Parts(this);

    public PipeWriter Writer => _pipe.Writer;

    /// <summary>Sends what has been written. From here on, the request has no time limit.</summary>
    /// <exception cref="LimitExceededException">The answer is large, and its caller has not yet taken its earlier large ones.</exception>
    public async Task Send()
    {
        context.Features.Get<IHttpRequestTimeoutFeature>()?.DisableTimeout();
        context.RequestAborted.ThrowIfCancellationRequested();   // ASP.NET then stops writing JSON in silence
        await _pipe.Writer.FlushAsync(CancellationToken.None);
        read.Pause();
        if (!_pipe.Reader.TryRead(out var written)) return;
        var bytes = written.Buffer;
        try
        {
            if (!read.TrySetUnsent(bytes.Length, mayRefuse: !context.Response.HasStarted))
                throw new LimitExceededException(ReadLimiter.Refusal);
            foreach (var segment in bytes)
            {
                await server.Writer.WriteAsync(segment, context.RequestAborted);
                read.Pause();
            }
        }
        finally
        {
            _pipe.Reader.AdvanceTo(bytes.End);
            read.TrySetUnsent(0, mayRefuse: false);
        }
    }

    public void DisableBuffering() => server.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task CompleteAsync() => Task.CompletedTask;

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _pipe.Writer.CompleteAsync();
        await _pipe.Reader.CompleteAsync();
    }

    private async Task SendPart()
    {
        await Send();
        await read.Run(context.RequestAborted);
    }

    private sealed class Parts(BufferedAnswer answer) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            await answer.Writer.WriteAsync(buffer, cancellationToken);

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override Task FlushAsync(CancellationToken cancellationToken) => answer.SendPart();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Flush() => throw new NotSupportedException();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
