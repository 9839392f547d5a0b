using System.Net;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Testing.Peers;

/// <summary>The behaviour of a scripted peer.</summary>
/// <param name="Address">The peer's own address, which distinguishes it from other peers in the node's log.</param>
/// <param name="Chain">The chain that the peer serves.</param>
public sealed record PeerScript(IPAddress Address, ServedChain Chain)
{
    /// <summary>The node's address; this machine by default.</summary>
    public IPAddress Node { get; init; } = IPAddress.Loopback;

    /// <summary>The services that its VERSION announces.</summary>
    public NodeServices Services { get; init; } = NodeServices.Blocks;

    /// <summary>The height that its VERSION announces.</summary>
    public uint Claims { get; init; } = (uint)Chain.Height;

    /// <summary>Returns the headers of an answer, from the first height and the count in the request.</summary>
    public Func<int, int, byte[]> Headers { get; init; } = Chain.Headers;

    /// <summary>Runs before the peer answers a request for headers.</summary>
    public Func<Task> BeforeHeaders { get; init; } = () => Task.CompletedTask;

    /// <summary>Returns the block that the peer sends for a height; null to answer NOT_FOUND.</summary>
    public Func<int, byte[]?> Block { get; init; } = Chain.BlockAt;

    /// <summary>Runs before the peer sends the block of a height.</summary>
    public Func<int, Task> BeforeBlock { get; init; } = _ => Task.CompletedTask;
}
