using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.HostileHour;

/// <summary>All kinds of attacks, with 200 simultaneous attackers.</summary>
internal static partial class Attacks
{
    /// <summary>
    /// The delay of the crowd from one network. By then the first violators are banned, and so few connections are left that the crowd exceeds its
    /// quarter of them.
    /// </summary>
    private static readonly TimeSpan WhenOthersAreGone = TimeSpan.FromSeconds(10);

    public static readonly IReadOnlyList<Attack> All =
    [
        Violation("wrong magic", 8, AfterHandshake(Frames.WithWrongMagic())),
        Violation("wrong checksum", 8, AfterHandshake(Frames.WithWrongChecksum())),
        Violation("length over its cap", 8, Sends(Frames.WithWrongLength())),
        Violation("message before the handshake", 8, Sends(Wire.Frame(new PingMessage(1)))),
        Violation("second VERSION", 8, AfterHandshake(Wire.Version(nonce: 1))),
        Violation("count over its maximum", 8, AfterHandshake(CountOverMaximum)),
        new("silence before the handshake", 16, (node, over) => node.ReadToTheEnd(over)) { Ends = DisconnectReason.HandshakeTimeout, Network = 250 },
        new("one byte per second", 8, Drip) { Ends = DisconnectReason.HandshakeTimeout },
        new("the node's own nonce", 4, OwnNonce) { OrEnds = [DisconnectReason.RemoteClosed] },   // only the metrics show SelfConnection
        Violation("PING flood", 8, Flood(_ => Wire.Frame(new PingMessage(1)))),
        Violation("TX flood, garbage", 8, Flood(Garbage)),
        new("TX flood, unsigned", 8, Flood(Unsigned)) { Ends = DisconnectReason.Banned, OrEnds = [DisconnectReason.ProtocolViolation], IsBanned = true },
        Violation("GET_BLOCKS flood", 8, Flood(_ => AskForMuch)),
        Violation("ADDR flood", 8, Flood(Addresses)),
        new("PHASE flood, wrong coherence", 8, Flood(WrongCoherence)) { Ends = DisconnectReason.Banned, OrEnds = [DisconnectReason.ProtocolViolation], IsBanned = true },
        new("requests blocks and never reads", 8, NeverRead) { Ends = DisconnectReason.SlowReader, ReceiveBuffer = 4096, Takes = TimeSpan.FromSeconds(110) },
        new("headers with an unknown parent", 6, Unlinked) { Ends = DisconnectReason.InvalidHeader, IsBanned = true },
        new("invalid blocks that were not requested", 8, BadBlocks) { Ends = DisconnectReason.InvalidBlock, IsBanned = true },
        new("claims of height 2^32 - 1 without headers", 8, Liar),
        new("messages of unknown types", 4, UnknownTypes),
        new("many peers from one network", 42, Idle) { OrEnds = [DisconnectReason.OverNetworkShare], Network = 251, After = WhenOthersAreGone },
    ];

    private static Attack Violation(string name, int count, Func<Stranger, CancellationToken, Task> conduct) =>
        new(name, count, conduct) { Ends = DisconnectReason.ProtocolViolation, IsBanned = true };

    private static Func<Stranger, CancellationToken, Task> Sends(byte[] frame) => async (node, over) =>
    {
        await node.Send(frame, over);
        await node.ReadToTheEnd(over);
    };

    private static Func<Stranger, CancellationToken, Task> AfterHandshake(byte[] frame) => async (node, over) =>
    {
        await node.Shake(over);
        await Sends(frame)(node, over);
    };

    /// <summary>Sends frames as fast as the node accepts them, in small groups, so that the attackers leave processor time for the node.</summary>
    private static Func<Stranger, CancellationToken, Task> Flood(Func<Random, byte[]> frame) => async (node, over) =>
    {
        const int AtOnce = 20;
        var random = new Random((int)Wire.NewNonce());
        await node.Shake(over);
        var reading = node.ReadToTheEnd(over);
        while (!reading.IsCompleted)
        {
            byte[] frames = [.. Enumerable.Range(0, AtOnce).SelectMany(_ => frame(random))];
            await node.Send(frames, over);
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, over);
        }

        await reading;
    };
}
