using System.Net.Sockets;

namespace BloomCoin.Gateway.Connections;

/// <summary>The socket below TLS. Unlike <see cref="NetworkStream"/>, it bounds the bytes that TLS may consume without a result.</summary>
/// <remarks>
/// SslStream does not return while it reads a handshake or records without data. A peer could otherwise make it buffer a long handshake, or
/// keep a thread busy with key updates.
/// </remarks>
/// <param name="socket">A socket that does not block.</param>
internal sealed class SocketStream(Socket socket) : Stream
{
    /// <summary>The bytes of a handshake, or between two records with data, after which no more are read: two full records.</summary>
    // Tests: EncryptedPeerTests.
    public const int MaxOverhead = 32 * 1024;

    private int _received;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Records that TLS has delivered data, and returns the bytes that it has received since it last did.</summary>
    public int OnDelivered() => Interlocked.Exchange(ref _received, 0);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_received > MaxOverhead) throw new IOException($"more than {MaxOverhead} bytes of TLS without any data");
        var count = await socket.ReceiveAsync(buffer, cancellationToken);
        _received += count;
        return count;
    }

    /// <remarks>
    /// It first sends synchronously, because an asynchronous send would keep a reference to the buffer of an idle connection.
    /// </remarks>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var sent = socket.Send(buffer.Span, SocketFlags.None, out var error);
        if (error is not (SocketError.Success or SocketError.WouldBlock)) throw new SocketException((int)error);
        while (sent < buffer.Length) sent += await socket.SendAsync(buffer[sent..], cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
