using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Proves this node's ID to its peers, and lets them prove theirs (spec/finality 4.3). Thread-safe.</summary>
public sealed class NodeIdExchange(IRelayHost host)
{
    /// <summary>The time after which a question is repeated. A peer drops messages over its limits.</summary>
    private static readonly TimeSpan AskAgain = TimeSpan.FromSeconds(2);

    /// <summary>Null until the chain's writer has found that its store is no copy.</summary>
    private volatile OwnId? _own;

    /// <summary>Takes over the ID that the chain reports. Must not run concurrently.</summary>
    public async Task Follow(Hash256? id)
    {
        if (id == _own?.Id) return;
        _own = null;
        if (id is null || await host.ReadIdSeed() is not { } seed) return;
        _own = new OwnId(id.Value, seed);
        foreach (var peer in host.Peers) SendDue(peer);
    }

    /// <summary>Asks and answers as far as that is due. Called after the handshake, and then once a second.</summary>
    public void SendDue(RelayPeer peer)
    {
        if (!peer.KnowsNodeIds) return;
        var ids = peer.Ids;
        lock (ids.Lock)
        {
            if (ids.Proved is null && (ids.AskedAt is not { } asked || host.Time.GetElapsedTime(asked) >= AskAgain))
            {
                ids.AskedAt = host.Time.GetTimestamp();
                peer.Send(new GetNodeIdMessage(ids.Challenge ??= DrawChallenge()));
            }

            // A repair can lower the final block, and the peer would wait for the former height for ever.
            if (ids.Question is not { } question || _own is not { } own || host.Finality is not { } scope) return;
            if (ids.Shown?.Id == own.Id && ids.Shown.FinalHeight <= scope.FinalHeight) return;
            ids.Shown = new ProvedId(own.Id, (uint)scope.FinalHeight);
            var proof = host.ProveNodeId(own.Seed, question, ids.Shown.FinalHeight);
            peer.Send(new NodeIdMessage(ids.Shown.FinalHeight, proof.Key, proof.Signature.Span));
        }
    }

    public void OnQuestion(RelayPeer peer, GetNodeIdMessage asked)
    {
        lock (peer.Ids.Lock) (peer.Ids.Question, peer.Ids.Shown) = (asked.Challenge, null);
        if (_own is null) host.RefreshSoon();
        SendDue(peer);
    }

    /// <summary>Returns whether the peer has proved an ID. An answer without a question is ignored.</summary>
    public bool OnAnswer(RelayPeer peer, NodeIdMessage answer)
    {
        if (peer.Ids.Challenge is not { } challenge) return false;
        var signed = NodeIdProof.GetSignedBytes(host.Network.GenesisHash, challenge, answer.FinalHeight);
        if (!host.Verifies(answer.Id, signed, answer.Signature))
        {
            peer.Violate(MessageType.NodeId, "the signature is not for this connection's challenge and network");
            return false;
        }

        peer.Ids.Proved = new ProvedId(answer.Id, answer.FinalHeight);
        return true;
    }

    private Hash256 DrawChallenge()
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        host.Random.NextBytes(bytes);
        return new Hash256(bytes);
    }

    private sealed record OwnId(Hash256 Id, Hash256 Seed);
}
