using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>What a sealer learns from its connections, beside blocks and votes (spec/finality 4).</summary>
internal sealed record PeerNews
{
    public static readonly PeerNews None = new();

    /// <summary>How far the node has come with its peers.</summary>
    public PeerContact Contact { get; init; }

    /// <summary>The node's definition and its sealer's wait before the sync was asked.</summary>
    public (NetworkDefinition? Network, SealerWait? Wait) AskedUnder { get; init; }

    /// <inheritdoc cref="Findings.HasTriedLongEnough"/>
    public bool HasTriedLongEnough { get; init; }

    /// <summary>
    /// Whether running nodes have had <see cref="VoteMemory.LongestRedial"/> to connect, and the node has fetched the blocks of its peers.
    /// </summary>
    public bool HasHeardRunningNodes { get; init; }

    /// <inheritdoc cref="SyncStatus.Dialled"/>
    public IReadOnlyList<DialledPeer> Dialled { get; init; } = [];

    /// <summary>Whether no gateway reports, so that <see cref="Dialled"/> says nothing.</summary>
    public bool LacksGateway { get; init; }

    /// <summary>The connections that are chosen or examined.</summary>
    public IReadOnlyList<ConnectedNode> Nodes { get; init; } = [];

    /// <summary>The node IDs that several running nodes have.</summary>
    public IReadOnlyList<SharedId> SharedIds { get; init; } = [];

    /// <summary>Whether this node is downloading blocks that a peer has. A block of its own would be for an old height.</summary>
    public bool IsBehind { get; init; }

    /// <inheritdoc cref="GatewayPeers.IsClockAhead"/>
    public bool IsClockAhead { get; init; }

    /// <summary>Whether this node has refused blocks for want of an amendment. The chains of its peers go on behind them.</summary>
    public bool HasRefusedBlocks { get; init; }

    /// <summary>Whether a node that has started earlier is connected with the key of this sealer.</summary>
    public bool IsKeyShared { get; init; }

    /// <summary>Whether another sealer asks for a new block, which ends its wait.</summary>
    public bool IsBlockRequested { get; init; }

    /// <summary>Returns whether a node with a key is connected, and this node has its chain.</summary>
    public bool IsConnected(Hash256 key) => key.ToString() is var name && Nodes.Any(peer => peer.IsExamined && peer.Name == name);

    /// <summary>Returns the news without a contact that is outdated. A new definition may admit more of the peers' blocks.</summary>
    public PeerNews Under(NetworkDefinition network, SealerWait? wait) =>
        Contact == PeerContact.Trying || WasAskedUnder(network, wait) ? this : this with { Contact = PeerContact.Trying };

    /// <summary>Returns whether the news are no older than a definition and a wait.</summary>
    public bool WasAskedUnder(NetworkDefinition network, SealerWait? wait) =>
        ReferenceEquals(AskedUnder.Network, network) && AskedUnder.Wait == wait;
}
