using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace BloomCoin.Web.Access;

/// <summary>A TCP socket of this machine. The links in /proc/PID/fd name it by its inode.</summary>
internal sealed record TcpSocket(IPEndPoint Local, IPEndPoint Remote, bool IsListening, long Inode, uint User);

/// <summary>The TCP sockets of this machine at one moment, on Linux.</summary>
internal sealed partial class SocketTable(List<TcpSocket> sockets)
{
    private const int TimeWait = 6, Listening = 10;

    private static readonly string[] Files = ["/proc/net/tcp", "/proc/net/tcp6"];

    private readonly HashSet<IPEndPoint> _listeners = [.. sockets.Where(socket => socket.IsListening).Select(socket => socket.Local)];

    /// <summary>Reads the table. A query takes a quarter of the time of the files, but some sandboxes have only the files.</summary>
    public static SocketTable Read() => new(Query() ?? ReadFiles());

    /// <summary>Returns the inode of the client's end of a connection; null unless the node's user has created that socket.</summary>
    public long? FindOwn(IPEndPoint client, IPEndPoint server) =>
        sockets.Find(socket => IsSame(socket.Local, client) && IsSame(socket.Remote, server) && socket.User == GetUser())?.Inode;

    /// <summary>Returns whether a socket listens or was accepted: a relay that forks leaves the listening to its parent.</summary>
    public bool IsAnyServing(IEnumerable<long> inodes)
    {
        var own = inodes.ToHashSet();
        return sockets.Exists(socket =>
            own.Contains(socket.Inode) && (_listeners.Contains(socket.Local) || _listeners.Contains(OnAnyAddress(socket.Local))));

        static IPEndPoint OnAnyAddress(IPEndPoint local) =>
            new(local.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, local.Port);
    }

    /// <summary>Reads the tables of proc_pid_net(5).</summary>
    internal static List<TcpSocket> ReadFiles()
    {
        const int Local = 1, Remote = 2, State = 3, User = 7, Inode = 9;
        return
        [
            .. from line in Files.Where(File.Exists).SelectMany(file => File.ReadLines(file).Skip(1))
               let row = line.Split(' ', Inode + 2, StringSplitOptions.RemoveEmptyEntries)
               where row.Length > Inode
               select new TcpSocket(
                   Parse(row[Local]), Parse(row[Remote]), Hex(row[State]) == Listening,
                   long.Parse(row[Inode], CultureInfo.InvariantCulture), uint.Parse(row[User], CultureInfo.InvariantCulture)),
        ];

        // 0100007F:1F90 has the words of the address in the order of the processor, and the port.
        static IPEndPoint Parse(string text)
        {
            Span<uint> words = stackalloc uint[text.IndexOf(':', StringComparison.Ordinal) / 8];
            for (var word = 0; word < words.Length; word++) words[word] = Hex(text.AsSpan(8 * word, 8));
            return new IPEndPoint(new IPAddress(MemoryMarshal.AsBytes(words)), (int)Hex(text.AsSpan(^4)));
        }

        static uint Hex(ReadOnlySpan<char> digits) => uint.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }

    /// <summary>Asks through sock_diag(7); null if the kernel refuses.</summary>
    internal static List<TcpSocket>? Query()
    {
        const int Netlink = 16, DatagramClosedOnExec = 2 | 0x80000, Diagnostics = 4, IPv4 = 2, IPv6 = 10;
        if (CreateSocket(Netlink, DatagramClosedOnExec, Diagnostics) is not (>= 0 and var descriptor)) return null;
        try
        {
            using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
            using var kernel = new FileStream(handle, FileAccess.ReadWrite, bufferSize: 0);
            var found = new List<TcpSocket>();
            return Dump(kernel, IPv4, addressLength: 4, found) && Dump(kernel, IPv6, addressLength: 16, found) ? found : null;
        }
        catch (Exception refusal) when (refusal is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Adds the sockets of one address family. Returns false if the kernel ends with an error.</summary>
    private static bool Dump(FileStream kernel, byte family, int addressLength, List<TcpSocket> found)
    {
        // nlmsghdr, and then inet_diag_req_v2. A socket in TIME_WAIT belongs to no process.
        const int Header = 16, Request = Header + 56;
        const ushort Done = 3, ByFamily = 20, RequestAll = 0x301;
        var buffer = new byte[32 << 10];
        BitConverter.TryWriteBytes(buffer, Request);
        BitConverter.TryWriteBytes(buffer.AsSpan(4), ByFamily);
        BitConverter.TryWriteBytes(buffer.AsSpan(6), RequestAll);
        (buffer[Header], buffer[Header + 1]) = (family, (byte)ProtocolType.Tcp);
        BitConverter.TryWriteBytes(buffer.AsSpan(Header + 4), 0xFFF & ~(1 << TimeWait));
        kernel.Write(buffer, 0, Request);

        while (kernel.Read(buffer) is > 0 and var length)
        {
            for (var at = 0; at < length; at += (BitConverter.ToInt32(buffer, at) + 3) & ~3)
            {
                var type = BitConverter.ToUInt16(buffer, at + 4);
                if (type != ByFamily) return type == Done && BitConverter.ToInt32(buffer, at + Header) == 0;

                // inet_diag_msg has the state at 1, the ports at 4 and 6, the addresses at 8 and 24, the user at 64, and the inode at 68.
                var row = buffer.AsSpan(at + Header);
                found.Add(new TcpSocket(
                    Parse(row[8..], row[4..]), Parse(row[24..], row[6..]), row[1] == Listening, BitConverter.ToUInt32(row[68..]),
                    BitConverter.ToUInt32(row[64..])));
            }
        }

        return false;

        IPEndPoint Parse(ReadOnlySpan<byte> address, ReadOnlySpan<byte> port) =>
            new(new IPAddress(address[..addressLength]), BinaryPrimitives.ReadUInt16BigEndian(port));
    }

    private static bool IsSame(IPEndPoint one, IPEndPoint other) =>
        one.Port == other.Port && Plain(one.Address).Equals(Plain(other.Address));

    private static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int CreateSocket(int family, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetUser();
}
