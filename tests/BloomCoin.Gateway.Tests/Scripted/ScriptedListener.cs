using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>A listening socket to which a gateway connects.</summary>
internal sealed class ScriptedListener : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    /// <param name="address">An address of 127.0.0.0/8, with or without a port, or null for one from a network without other peers.</param>
    public ScriptedListener(string? address = null)
    {
        _socket.Bind(address is null ? new IPEndPoint(ScriptedPeer.NewAddress(), 0) : IPEndPoint.Parse(address));
        _socket.Listen();
    }

    public string EndPoint => _socket.LocalEndPoint!.ToString()!;

    /// <summary>Accepts the gateway's next connection. The gateway dials again only when its clock runs.</summary>
    public async Task<ScriptedPeer> Accept()
    {
        using var deadline = HangLimit.Start();
        return new ScriptedPeer(await _socket.AcceptAsync(deadline.Token));
    }

    /// <summary>Accepts the next connection, completes the handshake, and reads up to the GET_ADDR.</summary>
    public async Task<ScriptedPeer> AcceptAndEstablish()
    {
        var peer = await Accept();
        await peer.Expect(MessageType.Version);
        await peer.Send(Wire.Version(), Wire.Verack());
        await peer.Expect(MessageType.Verack);
        while ((await peer.Next()).Type != MessageType.GetAddr)
        {
        }

        return peer;
    }

    public void Dispose() => _socket.Dispose();
}
