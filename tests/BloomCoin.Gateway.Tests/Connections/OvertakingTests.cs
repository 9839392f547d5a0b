using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>PONG, BLOCK and HEADERS are sent before bulk data, even to a peer that reads slowly.</summary>
public sealed class OvertakingTests
{
    [Fact]   // most unsent bytes are in the gateway's queue, where frames can overtake, and not in the kernel's buffer
    public async Task A_PONG_and_a_block_overtake_megabytes_that_the_peer_has_not_read()
    {
        await using var pair = await SessionPair.Establish(receiveBuffer: 4096);
        var (peer, session) = (pair.Peer, pair.Session);
        for (var count = 0; count < 30; count++) session.Send(new TxMessage(new byte[100_000]));
        await pair.Blocked();

        var unsent = session.Connection.Unsent;
        session.Send(new BlockMessage(ReferenceChain.Block(1)));
        var withBlock = session.Connection.Unsent;
        await peer.Send(Wire.Ping(1));
        await Eventually.True("the PONG is queued", () => session.Connection.Unsent > withBlock);
        var before = new List<MessageType>();
        while (!before.Contains(MessageType.Pong) || !before.Contains(MessageType.Block)) before.Add((await peer.Next()).Type);
        TestContext.Current.TestOutputHelper?.WriteLine($"{before.Count - 2} transactions came before PONG and BLOCK, {unsent} bytes waited");
        if (OperatingSystem.IsLinux()) Assert.InRange(before.Count, 2, 15);
    }
}
