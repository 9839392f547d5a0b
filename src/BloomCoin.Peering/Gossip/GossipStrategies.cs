namespace BloomCoin.Peering.Gossip;

/// <summary>Creates gossip strategies by their names in the configuration.</summary>
public static class GossipStrategies
{
    public const string Eager = "eager";
    public const string Lazy = "lazy";
    public const string Adaptive = "adaptive";

    /// <summary>The number of peers that receive a new block, or a PHASE in an eager round, unless configured otherwise.</summary>
    public const int DefaultFanout = 3;

    /// <summary>Creates a strategy.</summary>
    /// <param name="name">"eager", "lazy" or "adaptive".</param>
    /// <param name="fanout">The number of peers that receive a PHASE in an eager round.</param>
    /// <param name="nonce">The nonce in this node's VERSION.</param>
    /// <param name="random">Chooses untrusted peers.</param>
    public static IGossipStrategy Named(string name, int fanout, ulong nonce, Random random) => name switch
    {
        Eager => new EagerStrategy(fanout, nonce, random),
        Lazy => new LazyStrategy(),
        Adaptive => new AdaptiveStrategy(new EagerStrategy(fanout, nonce, random), new LazyStrategy()),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "eager, lazy or adaptive"),
    };
}

/// <summary>A peer that takes part in the gossip of phases.</summary>
public interface IGossipPeer
{
    PhaseExchange Exchange { get; }

    /// <summary>Whether the operator trusts the peer, so that its phases are merged (spec/networks 4).</summary>
    bool IsTrusted { get; }

    /// <summary>The nonce in the peer's VERSION.</summary>
    ulong Nonce { get; }

    /// <summary>Sends a PHASE.</summary>
    void Send(HeldMerge merge);

    /// <summary>Sends a COHERENCE with the heights and coherences of merges.</summary>
    void Announce(HeldMerge[] merges);
}

/// <summary>
/// One round of gossip (spec/wire-protocol 4.5): sends or announces the merge of the working height to peers that may not have it. It does not depend on
/// sockets, so the gateway and the simulation use the same code.
/// </summary>
/// <param name="strategy">Decides who gets the phases and who an announcement.</param>
public sealed class GossipRound(IGossipStrategy strategy)
{
    /// <summary>Runs the round.</summary>
    /// <param name="peers">All peers that take part.</param>
    /// <param name="merge">The merge of the working height; null if there is none.</param>
    /// <param name="held">The merges of all heights, which are announced.</param>
    public void Run<TPeer>(IEnumerable<TPeer> peers, HeldMerge? merge, Func<HeldMerge[]> held)
        where TPeer : IGossipPeer
    {
        TPeer[] lacking = [.. peers.Where(peer => merge is null || peer.Exchange.MayLack(merge))];
        var plan = strategy.Plan(lacking, merge?.Coherence ?? 0);
        if (merge is not null)
        {
            foreach (var peer in plan.Push)
            {
                if (peer.Exchange.TryPush()) peer.Send(merge);
            }
        }

        if (plan.Announce.Count == 0 || held() is not { Length: > 0 } merges) return;
        foreach (var peer in plan.Announce)
        {
            if (peer.Exchange.TakeNews(merges) is { Length: > 0 } news) peer.Announce(news);
        }
    }
}

/// <summary>Decides which peers receive phases in a gossip round.</summary>
public interface IGossipStrategy
{
    /// <summary>Plans one round.</summary>
    /// <param name="peers">The peers that may not have the current merge.</param>
    /// <param name="recentCoherence">The merged coherence of the working height; 0 if there is no merge.</param>
    GossipPlan<TPeer> Plan<TPeer>(IReadOnlyCollection<TPeer> peers, double recentCoherence)
        where TPeer : IGossipPeer;
}

/// <summary>The plan of one gossip round.</summary>
/// <param name="Push">Peers that receive the PHASE of the working height.</param>
/// <param name="Announce">Peers that receive a COHERENCE with the available heights. They request the phases that they need.</param>
public readonly record struct GossipPlan<TPeer>(IReadOnlyCollection<TPeer> Push, IReadOnlyCollection<TPeer> Announce);

/// <summary>Sends PHASE to a few partners: trusted peers, and random others if there are too few of them.</summary>
/// <remarks>
/// The partners are the trusted peers whose nonces follow this node's own, as on a ring. So they stay the same, and in a group whose members are all
/// connected everybody gets the phases of equally many others in every round. Random partners would leave old phases in everybody's merge, which hold the
/// miners back.
/// </remarks>
/// <param name="fanout">The number of peers.</param>
/// <param name="nonce">The nonce in this node's VERSION.</param>
/// <param name="random">Chooses untrusted peers, which must not be able to predict its output.</param>
public sealed class EagerStrategy(int fanout, ulong nonce, Random random) : IGossipStrategy
{
    public GossipPlan<TPeer> Plan<TPeer>(IReadOnlyCollection<TPeer> peers, double recentCoherence)
        where TPeer : IGossipPeer
    {
        TPeer[] others = [.. peers.Where(peer => !peer.IsTrusted)];
        random.Shuffle(others);
        return new GossipPlan<TPeer>([.. peers.Where(peer => peer.IsTrusted).OrderBy(peer => unchecked(peer.Nonce - nonce)).Concat(others).Take(fanout)], []);
    }
}

/// <summary>Announces the available heights to every peer. Peers that need phases request them.</summary>
public sealed class LazyStrategy : IGossipStrategy
{
    public GossipPlan<TPeer> Plan<TPeer>(IReadOnlyCollection<TPeer> peers, double recentCoherence)
        where TPeer : IGossipPeer => new([], peers);
}

/// <summary>Uses the eager strategy while the coherence is high, otherwise the lazy one.</summary>
public sealed class AdaptiveStrategy(EagerStrategy eager, LazyStrategy lazy) : IGossipStrategy
{
    /// <summary>A round is eager if the recent coherence is higher than this (spec/wire-protocol 4.5).</summary>
    public const double EagerAbove = 0.8;

    public GossipPlan<TPeer> Plan<TPeer>(IReadOnlyCollection<TPeer> peers, double recentCoherence)
        where TPeer : IGossipPeer =>
        recentCoherence > EagerAbove ? eager.Plan(peers, recentCoherence) : lazy.Plan(peers, recentCoherence);
}
