using System.Net;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.HostileHour;

/// <summary>Attacks with too many messages.</summary>
internal static partial class Attacks
{
    /// <summary>A GET_BLOCKS for 500 blocks, the limit of one message.</summary>
    private static byte[] AskForMuch => Frames.GetBlocks(ReferenceChain.Ids.AsSpan(1, GetBlocksMessage.MaxCount));

    private static byte[] Garbage(Random random)
    {
        var bytes = new byte[random.Next(1, 2000)];
        random.NextBytes(bytes);
        return Wire.Frame(MessageType.Tx, bytes);
    }

    /// <summary>Creates a transaction that is valid except for its signature, a new one each time. It spends an existing output.</summary>
    private static byte[] Unsigned(Random random)
    {
        Assert.True(Block.TryParse(ReferenceChain.Blocks[random.Next(1, ReferenceChain.TipHeight)].ToArray(), out var block, out _));
        var coinbase = block.Transactions[0].Id;
        var transaction = Transaction.Create(
            [new TransactionInput(new OutPoint(coinbase, 0), default)], [new TransactionOutput((ulong)random.Next(1, 1_000_000), coinbase)]);
        return Wire.Frame(new TxMessage(transaction.Bytes.Span));
    }

    /// <summary>Creates an ADDR with ten addresses of possibly existing machines. The node is configured not to connect to them.</summary>
    private static byte[] Addresses(Random random)
    {
        var seen = (uint)TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        var entries = Enumerable.Range(0, 10).Select(_ =>
        {
            var address = new IPEndPoint(new IPAddress([5, (byte)random.Next(256), (byte)random.Next(256), (byte)random.Next(256)]), 8333);
            return new AddressEntry(seen, NodeServices.Blocks, NetworkAddress.From(address));
        }).ToArray();
        return Wire.Frame(new AddrMessage(ItemList.Encode<AddressEntry, AddressEntry>(entries, new byte[entries.Length * AddressEntry.Size])));
    }

    /// <summary>Creates a PHASE that claims a coherence of 1 for phases with almost none.</summary>
    private static byte[] WrongCoherence(Random random)
    {
        var phases = new byte[126];
        random.NextBytes(phases);
        return Wire.Frame(new PhaseMessage((uint)ReferenceChain.TipHeight + 1, 1, phases));
    }

    /// <summary>
    /// Sends as many GET_BLOCKS as the limit allows without reading the answers. Sends a PING to detect that the connection was closed.
    /// </summary>
    private static async Task NeverRead(Stranger node, CancellationToken over)
    {
        await node.Shake(over);
        for (var asked = 0; asked < 20; asked++) await node.Send(AskForMuch, over);
        while (true)
        {
            await Task.Delay(Second * 3, TimeProvider.System, over);
            await node.Send(Wire.Frame(new PingMessage(1)), over);
        }
    }
}
