using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.HostileHour;

/// <summary>Attacks before or instead of a regular conversation.</summary>
internal static partial class Attacks
{
    /// <summary>A GET_BLOCKS that announces 501 hashes and contains none.</summary>
    private static byte[] CountOverMaximum => Wire.Frame(MessageType.GetBlocks, 0x01, 0xF5);

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static async Task Drip(Stranger node, CancellationToken over)
    {
        foreach (var one in Wire.Version())
        {
            await node.Send(new[] { one }, over);
            await Task.Delay(Second, TimeProvider.System, over);
        }
    }

    /// <summary>Learns the node's nonce in one handshake and uses it in another.</summary>
    private static async Task OwnNonce(Stranger node, CancellationToken over)
    {
        await node.Send(Wire.Version(nonce: await NonceOf(node, over)), over);
        await node.ReadToTheEnd(over);
    }

    private static async Task<ulong> NonceOf(Stranger node, CancellationToken over)
    {
        using var before = await Stranger.Connect(node.From, node.Port, over);
        return await before.Shake(over);
    }

    private static async Task Idle(Stranger node, CancellationToken over)
    {
        await node.Shake(over);
        await node.ReadToTheEnd(over);
    }

    private static async Task UnknownTypes(Stranger node, CancellationToken over)
    {
        await node.Shake(over);
        var reading = node.ReadToTheEnd(over);
        for (byte type = 0x80; !reading.IsCompleted; type = (byte)(0x80 | (type + 1)))
        {
            await node.Send(Wire.Frame((MessageType)type, new byte[1024]), over);
            await Task.Delay(Second / 10, TimeProvider.System, over);
        }

        await reading;
    }
}
