using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>A client of an SSH agent on a Unix socket. Each request has a connection of its own, so a late answer reaches nobody.</summary>
/// <remarks>The calls block, and need no other thread. A full thread pool therefore cannot make the agent look silent.</remarks>
/// <param name="socket">A path that <see cref="IsSocketPath"/> accepts.</param>
/// <param name="timeout">The time limit of a request, from when the request before it has ended.</param>
internal sealed class SshAgent(string socket, TimeSpan timeout)
{
    /// <summary>The time limit outside a node. An agent may ask a person before it signs.</summary>
    public static readonly TimeSpan InteractiveTimeout = TimeSpan.FromMinutes(1);

    /// <summary>What <see cref="IsSocketPath"/> accepts, for error messages.</summary>
    public static readonly string PathRule =
        $"an absolute path of at most {MaxPathBytes} bytes, with only letters, digits, inner blanks and {PathSigns}";

    /// <summary>
    /// The longest message to sign. OpenSSH's process for a device ends at a request of about 10 KiB, and the agent then refuses every
    /// request for that device, also those of a sealer. Tests: SoftHsmTests.
    /// </summary>
    public const int MaxSignedBytes = 10_000;

    /// <summary>The end of the error for an empty list of keys. The protocol does not tell the two causes apart.</summary>
    public const string LockedOrEmpty = "is locked, or has no Ed25519 key";

    /// <summary>The longest path of a socket that both Linux and macOS accept.</summary>
    private const int MaxPathBytes = 103;

    private const string PathSigns = "/._-+@:=,~";

    /// <summary>An agent is idle after so many times the duration of its last request. Probes thus take a tenth of its time.</summary>
    private const int IdleFactor = 9;

    /// <summary>OpenSSH serves one request at a time, so a second request would spend its time limit in the agent's queue.</summary>
    private readonly Lock _turn = new();

    private long _ended, _durationTicks;
    private volatile bool _isUnanswered;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The path of the socket.</summary>
    public string Path => socket;

    /// <summary>How long the last request for a signature took.</summary>
    public TimeSpan Duration => TimeSpan.FromTicks(Volatile.Read(ref _durationTicks));

    /// <summary>Whether the agent has had nothing to sign for a while.</summary>
    public bool IsIdle => !_isUnanswered && Time.GetElapsedTime(Volatile.Read(ref _ended)) is var pause
        && pause >= KeyAgent.ProbePeriod && pause >= IdleFactor * Duration;

    /// <summary>Returns whether a path can name a socket in a key file and in a message.</summary>
    public static bool IsSocketPath(string path) => path is ['/', .., not ' '] && Encoding.UTF8.GetByteCount(path) <= MaxPathBytes
        && path.All(letter => char.IsLetterOrDigit(letter) || letter == ' ' || PathSigns.Contains(letter, StringComparison.Ordinal));

    /// <summary>Returns a key that signs through the agent. Does not contact the agent.</summary>
    /// <param name="address">The public key.</param>
    /// <param name="failsFast">See <see cref="KeyAgent.FailsFast"/>.</param>
    public PrivateKey OpenKey(Hash256 address, bool failsFast = false) =>
        new(address, new KeyAgent(address, message => Sign(address, message)) { Ssh = this, FailsFast = failsFast });

    /// <summary>Returns the addresses of the agent's Ed25519 keys: at least one.</summary>
    /// <exception cref="SignerException">The agent has no such key, or gives no valid answer in time.</exception>
    public List<Hash256> ListKeys() => ListKeys(Time.GetTimestamp());

    private List<Hash256> ListKeys(long start) => AgentMessages.ReadKeys(Exchange(AgentMessages.ListRequest(), start)) switch
    {
        null => throw Malformed(),
        [] => throw Failed(LockedOrEmpty),
        var keys => keys,
    };

    private byte[] Sign(Hash256 address, byte[] message)
    {
        if (message.Length > MaxSignedBytes) throw new SignerException($"an agent signs at most {MaxSignedBytes} bytes");
        lock (_turn)
        {
            // The agent also signs abandoned requests, which would pile up. A list needs no device, and comes when the agent is free.
            if (_isUnanswered) ListKeys();
            var start = Time.GetTimestamp();
            var answer = RequestSignature(address, message, start);
            if (answer is not [AgentMessages.Failure]) return AgentMessages.ReadSignature(answer) ?? throw Malformed();

            // A refusal has no reason, but the list of keys tells the causes apart.
            var hasKey = ListKeys(start).Contains(address);
            throw Failed(hasKey ? "has the key, but the agent or its device refuses" : $"lacks the key {address}");
        }
    }

    private byte[] RequestSignature(Hash256 address, byte[] message, long start)
    {
        byte[]? answer = null;
        _isUnanswered = true;
        try
        {
            return answer = Exchange(AgentMessages.SignRequest(address, message), start);
        }
        finally
        {
            Volatile.Write(ref _ended, Time.GetTimestamp());
            Volatile.Write(ref _durationTicks, Time.GetElapsedTime(start).Ticks);
            _isUnanswered = answer is null;
        }
    }

    private byte[] Exchange(ReadOnlySpan<byte> request, long start)
    {
        try
        {
            using var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
            connection.Connect(new UnixDomainSocketEndPoint(socket));
            while (!request.IsEmpty)
            {
                Wait(connection, SelectMode.SelectWrite, start);
                request = request[connection.Send(request)..];
            }

            var length = BinaryPrimitives.ReadUInt32BigEndian(Receive(connection, sizeof(uint), start));
            return length <= AgentMessages.MaxLength ? Receive(connection, (int)length, start) : throw Malformed();
        }
        catch (SocketException failure)
        {
            throw failure.SocketErrorCode switch
            {
                SocketError.AddressNotAvailable or SocketError.ConnectionRefused => Failed("does not run"),
                SocketError.WouldBlock or SocketError.TryAgain => Failed("does not answer, and accepts no further connection"),
                SocketError.ConnectionReset or SocketError.Shutdown => Closed(),
                _ => Failed($"cannot be reached: {failure.Message}"),
            };
        }
    }

    private byte[] Receive(Socket connection, int length, long start)
    {
        var bytes = new byte[length];
        for (var rest = bytes.AsSpan(); !rest.IsEmpty;)
        {
            Wait(connection, SelectMode.SelectRead, start);
            rest = connection.Receive(rest) is > 0 and var count ? rest[count..] : throw Closed();
        }

        return bytes;
    }

    /// <remarks>Bytes that have arrived count after the limit too, because this process may be the one that was late.</remarks>
    private void Wait(Socket connection, SelectMode mode, long start)
    {
        var left = timeout - Time.GetElapsedTime(start);
        if (connection.Poll(left > TimeSpan.Zero ? left : TimeSpan.Zero, mode)) return;
        throw Failed(FormattableString.Invariant($"does not answer within {timeout.TotalSeconds} s"));
    }

    private SignerException Closed() => Failed("has closed the connection; an agent serves only its own user and root");

    private SignerException Malformed() => Failed("has sent a malformed answer");

    private SignerException Failed(string what) => new($"the agent at {socket} {what}");
}
