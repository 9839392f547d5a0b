using System.Buffers.Binary;
using System.Net.Sockets;

namespace BloomCoin.Testing.Agents;

/// <summary>The framing of the SSH agent's protocol, written apart from the product's.</summary>
public static class AgentWire
{
    /// <summary>Returns bytes behind their length, as each message and each of its fields is sent.</summary>
    public static byte[] Frame(params ReadOnlySpan<byte> value) => [.. Number(value.Length), .. value];

    public static byte[] Number(int value) =>
        [(byte)(value >> 24), (byte)(value >> 16 & 255), (byte)(value >> 8 & 255), (byte)(value & 255)];

    /// <summary>Returns the fields of an Ed25519 key or signature.</summary>
    public static byte[] Ed25519(byte[] value) => [.. Frame("ssh-ed25519"u8), .. Frame(value)];

    /// <summary>Sends a request to an agent, and returns the answer. Both are without their length.</summary>
    public static byte[] Ask(string socket, byte[] request)
    {
        using var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        connection.Connect(new UnixDomainSocketEndPoint(socket));
        connection.Send(Frame(request));
        return Receive(connection);
    }

    internal static byte[] Receive(Socket connection)
    {
        using var stream = new NetworkStream(connection) { ReadTimeout = (int)Eventually.Limit.TotalMilliseconds };
        var length = new byte[sizeof(int)];
        stream.ReadExactly(length);
        var message = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        stream.ReadExactly(message);
        return message;
    }
}
