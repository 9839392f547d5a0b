using System.Numerics;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Connections;

/// <summary>Counts the messages and bytes of all connections of a gateway.</summary>
/// <remarks>
/// Built for a million frames a second: counting takes no lock and allocates nothing, and each processor has its own row of counters, so that
/// processors do not contend for a cache line. Reading adds the rows up. Connections have no counters of their own, which keeps idle ones small.
/// </remarks>
internal sealed class TrafficCounts
{
    private const int BytesReceivedAt = 0, BytesSentAt = 1, MessagesAt = 2;

    /// <summary>The types of spec/wire-protocol 2. All other type bytes count as <see cref="MessageType.None"/>.</summary>
    private static readonly MessageType[] Types = Enum.GetValues<MessageType>();

    /// <summary>The index in <see cref="Types"/> for each type byte.</summary>
    private static readonly byte[] PlaceOf = Places();

    /// <summary>The length of a row: the counters, rounded up to cache lines of 64 bytes, and one line as a gap.</summary>
    private static readonly int Row = ((MessagesAt + (2 * Types.Length) + 7) & ~7) + 8;

    /// <summary>A bit mask that maps a processor to its row.</summary>
    private readonly int _processors = (int)BitOperations.RoundUpToPowerOf2((uint)Environment.ProcessorCount) - 1;

    private readonly long[] _counts;

    public TrafficCounts() => _counts = new long[(_processors + 1) * Row];

    /// <summary>Counters that nobody reads.</summary>
    public static TrafficCounts Unseen { get; } = new();

    public long BytesReceived => Sum(BytesReceivedAt);

    public long BytesSent => Sum(BytesSentAt);

    public long MessagesReceived => Types.Sum(ReceivedOf);

    public long MessagesSent => Types.Sum(SentOf);

    private int Here => (Thread.GetCurrentProcessorId() & _processors) * Row;

    public long ReceivedOf(MessageType type) => Sum(MessagesAt + (2 * PlaceOf[(byte)type]));

    public long SentOf(MessageType type) => Sum(MessagesAt + (2 * PlaceOf[(byte)type]) + 1);

    public void BytesCame(int bytes) => Interlocked.Add(ref _counts[Here + BytesReceivedAt], bytes);

    public void BytesWent(int bytes) => Interlocked.Add(ref _counts[Here + BytesSentAt], bytes);

    /// <summary>Counts frames that arrived, whether they are handled or skipped.</summary>
    public void Received(MessageType type, int count) => Interlocked.Add(ref _counts[Here + MessagesAt + (2 * PlaceOf[(byte)type])], count);

    /// <summary>Counts a frame when the socket accepts its first bytes.</summary>
    public void Sent(MessageType type) => Interlocked.Increment(ref _counts[Here + MessagesAt + (2 * PlaceOf[(byte)type]) + 1]);

    private static byte[] Places()
    {
        var places = new byte[byte.MaxValue + 1];
        for (var place = 0; place < Types.Length; place++) places[(byte)Types[place]] = (byte)place;
        return places;
    }

    private long Sum(int place)
    {
        long sum = 0;
        for (var row = 0; row < _counts.Length; row += Row) sum += Interlocked.Read(ref _counts[row + place]);
        return sum;
    }
}
