using System.Diagnostics;
using System.Net;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Traces;

/// <summary>One trace follows a block from the socket through the grains to the store and to the other peers.</summary>
[Collection(nameof(Alone))]   // the spans are those of the whole process, and other tests send the same blocks
[Trait("Needs", "Time")]
public sealed class BlockTraceTests
{
    [Fact]
    public async Task A_received_block_has_one_trace_from_the_socket_to_the_store_and_the_next_peer()
    {
        using var spans = new SpanLog();
        await using var gateway = await GatewayCluster.Start(height: 20);
        using var peer = await ScriptedPeer.Establish(gateway.EndPoint);
        using var other = await ScriptedPeer.Establish(gateway.EndPoint);
        await other.ExpectAnswerToPing();
        await peer.Send(Wire.Block(ReferenceChain.Block(21)));
        await other.Expect(MessageType.Block);

        var hash = new Hash256(ReferenceChain.Hash(21)).ToString();
        var received = await spans.Find(span => (string?)span.GetTagItem("bloom.block") == hash, "the block received");
        Assert.Equal(default, received.ParentSpanId);
        var stored = await spans.Find(span => span.TraceId == received.TraceId && span.OperationName == "bloom.store Chain.Append", "the store's append");
        var announced = await spans.Find(span => span.TraceId == received.TraceId && span.OperationName == "bloom.tip.announce", "the announcement");

        var aboveStored = await spans.Above(stored);
        Assert.Equal(["bloom.chain.take", "bloom.block.received"], SpanLog.Own(aboveStored));
        Assert.Contains(aboveStored, span => span.Kind == ActivityKind.Server && span.DisplayName.Contains("offer", StringComparison.OrdinalIgnoreCase));
        Assert.Equal(["bloom.chain.publish", "bloom.chain.take", "bloom.block.received"], SpanLog.Own(await spans.Above(announced)));
        Assert.Equal(1, announced.GetTagItem("bloom.peers"));
    }

    [Fact]
    public async Task A_synced_block_has_one_trace_from_the_request_to_the_store()
    {
        using var spans = new SpanLog();
        await using var gateway = await GatewayCluster.Start(height: 0);
        await using var peer = await ChainPeer.Connect(new PeerScript(IPAddress.Parse("127.7.0.1"), ReferenceChain.ServedTo(60)), gateway.EndPoint.Port);
        await gateway.Time.RunUntil(
            "the chain is synced", async () => (await gateway.Chain.GetTip()).Hash == new Hash256(ReferenceChain.Hash(60)));

        var request = await spans.Find(
            span => span.OperationName == "bloom.block.requested" && (string?)span.GetTagItem("network.peer.address") == "127.7.0.1", "the request at the gateway");
        var above = await spans.Above(request);
        Assert.Equal(["bloom.sync.request"], SpanLog.Own(above));
        var stored = await spans.Find(span => span.TraceId == request.TraceId && span.OperationName == "bloom.store Chain.Append", "the store's append");
        Assert.Equal(["bloom.chain.take", "bloom.sync.append", "bloom.sync.request"], SpanLog.Own(await spans.Above(stored)));
        Assert.Equal(above[^1].SpanId, (await spans.Above(stored))[^1].SpanId);
    }

    [Fact]   // tracing is off by default and allocates nothing without a listener
    public void Without_a_listener_there_is_no_span()
    {
        using var nobodys = new ActivitySource("BloomCoin.Nobody");
        Assert.Null(nobodys.StartActivity("bloom.block.received"));
    }
}
