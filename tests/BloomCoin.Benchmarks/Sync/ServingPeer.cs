using System.Buffers;
using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>A peer that serves a chain from memory as fast as its socket accepts data.</summary>
internal sealed class ServingPeer : IDisposable
{
    private readonly LoopbackServer _server;
    private readonly BenchChain _chain;
    private readonly Dictionary<Hash256, Block> _byHash;

    /// <summary>Null for a peer that does not offer TLS.</summary>
    private readonly PeerCertificate? _certificate;

    public ServingPeer(BenchChain chain, bool offersTls = false)
    {
        (_chain, _certificate) = (chain, offersTls ? new PeerCertificate() : null);
        _byHash = chain.Blocks.ToDictionary(block => block.Hash);
        _server = new LoopbackServer(Serve);
    }

    public string Address => _server.Address;

    /// <summary>Whether a connection has used TLS.</summary>
    public bool WasEncrypted { get; private set; }

    public void Dispose() => _server.Dispose();

    private async Task Serve(Socket socket)
    {
        socket.NoDelay = true;   // as a node does; TLS sends an answer in several records
        var first = new byte[1];
        var isTls = _certificate is not null && await socket.ReceiveAsync(first, SocketFlags.Peek) == 1
            && first[0] == PeerTls.FirstByte;
        using var connection = new Stranger(socket) { Tls = isTls ? await _certificate!.Open(socket, isClient: false) : null };
        WasEncrypted |= isTls;
        while (await connection.Next(CancellationToken.None) is { } request)
        {
            var output = new ArrayBufferWriter<byte>();
            Answer(request, output);
            if (output.WrittenCount > 0) await connection.Send(output.WrittenMemory, CancellationToken.None);
        }
    }

    private void Answer(NodeMessage frame, ArrayBufferWriter<byte> output)
    {
        switch (frame.Type)
        {
            case MessageType.Version:
                var services = NodeServices.Blocks | (_certificate is null ? NodeServices.None : NodeServices.Tls);
                output.Write(Wire.Version(nonce: 1, services: services, startHeight: (uint)_chain.Height));
                FrameWriter.Write(output, default(VerackMessage));
                break;
            case MessageType.Ping when PingMessage.TryRead(frame.Payload, out var ping, out _):
                FrameWriter.Write(output, new PongMessage(ping.Nonce));
                break;
            case MessageType.GetHeaders when GetHeadersMessage.TryRead(frame.Payload, out var asked, out _):
                byte[] headers = [.. _chain.Blocks.Skip((int)asked.StartHeight).Take((int)asked.Count).SelectMany(block => block.Bytes[..BlockHeader.Length].ToArray())];
                FrameWriter.Write(output, new HeadersMessage(asked.StartHeight, new ItemList<ReadOnlySpan<byte>, HeaderLayout>(headers)));
                break;
            case MessageType.GetBlocks when GetBlocksMessage.TryRead(frame.Payload, out var asked, out _):
                for (var i = 0; i < asked.Hashes.Count; i++)
                    FrameWriter.Write(output, new BlockMessage(_byHash[new Hash256(asked.Hashes[i])].Bytes.Span));
                break;
        }
    }
}
