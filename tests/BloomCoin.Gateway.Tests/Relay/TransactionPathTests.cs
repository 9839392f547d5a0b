using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Relay;

/// <summary>The path of a transaction through one node, with real sockets, loops, signatures and mempool.</summary>
public sealed class TransactionPathTests
{
    private const int Height = 30;

    private static readonly PrivateKey[] Keys = [.. Enumerable.Range(0, 8).Select(
        number => PrivateKey.FromSeed(SHA256.HashData(Encoding.ASCII.GetBytes($"bloom vector key {number}"))))];

    [Fact]   // spec/wire-protocol 5.5: announced, requested with GET_TX, announced to other peers, and served
    public async Task A_transaction_is_relayed_from_one_peer_to_another()
    {
        await using var gateway = await GatewayCluster.Start(Height);
        using var sender = await ScriptedPeer.Establish(gateway.EndPoint);
        using var receiver = await ScriptedPeer.Establish(gateway.EndPoint);
        await receiver.ExpectAnswerToPing();
        var payment = Spend(ReferenceChain.Block(10));

        await sender.Send(Wire.Inventory(payment.Id()));
        Assert.Equal(Payload(Wire.GetTx(payment.Id())), await sender.Expect(MessageType.GetTx));
        await sender.Send(Wire.Tx(payment));
        Assert.Equal(Payload(Wire.Inventory(payment.Id())), await gateway.Time.RunUntil(receiver.Expect(MessageType.Mempool)));
        await receiver.Send(Wire.GetTx(payment.Id()));
        Assert.Equal(payment.Bytes.ToArray(), await receiver.Expect(MessageType.Tx));
        await sender.ExpectAnswerToPing();   // no message before the PONG: the transaction is not announced to its sender

        using var late = await ScriptedPeer.Establish(gateway.EndPoint);
        await late.Send(Wire.AskInventory());
        Assert.Equal(Payload(Wire.Inventory(payment.Id())), await late.Expect(MessageType.Mempool));
    }

    [Fact]   // spec/wire-protocol 6 and internals/scenarios 23: an honest peer gets its answers during the flood
    [Trait("Needs", "Time")]
    public async Task A_flood_of_invalid_transactions_delays_no_other_peer()
    {
        await using var gateway = await GatewayCluster.Start(Height);
        using var honest = await ScriptedPeer.Establish(gateway.EndPoint);
        using var other = await ScriptedPeer.Establish(gateway.EndPoint);
        using var flooder = await ScriptedPeer.Establish(gateway.EndPoint);
        await other.ExpectAnswerToPing();
        var worthless = TestTransactions.Make(0..100).Select(Wire.Tx).ToArray();
        var flood = flooder.Send([.. worthless, .. worthless, .. worthless]);

        var payment = Spend(ReferenceChain.Block(11));
        await honest.Send(Wire.Tx(payment));
        for (var nonce = 0u; nonce < 20; nonce++) await honest.ExpectAnswerToPing(nonce);
        Assert.Equal(Payload(Wire.Inventory(payment.Id())), await gateway.Time.RunUntil(other.Expect(MessageType.Mempool)));
        await flood;
        await gateway.Time.RunUntil(flooder.Expect(MessageType.Mempool));
        await flooder.ExpectAnswerToPing();   // the excess is dropped without a disconnect
    }

    /// <summary>
    /// Returns a signed transaction that spends the coinbase of a block. Up to height 30, the reference chain itself spends only the coinbases of
    /// blocks 1 to 6.
    /// </summary>
    private static Transaction Spend(byte[] block)
    {
        Assert.True(Block.TryParse(block, out var parsed, out _));
        var coinbase = parsed.Transactions[0];
        var made = coinbase.Outputs[0];
        return Keys.Single(key => key.Address == made.Address).Sign(Transaction.Create(
            [new TransactionInput(new OutPoint(coinbase.Id, 0), default)], [made with { Amount = made.Amount - 1000 }]));
    }

    private static byte[] Payload(byte[] frame) => frame[FrameHeader.Size..];
}
