using BloomCoin.Chain;

namespace BloomCoin.Peering.Gossip;

/// <summary>
/// Decides which peers are sent a new block and which only its header (spec/wire-protocol 5.4). It does not depend on sockets or messages, so
/// the gateway and the simulation use the same code.
/// </summary>
/// <param name="fanout">The number of peers that receive the block.</param>
/// <param name="random">Chooses them. A peer must not be able to predict whether it is among them.</param>
public sealed class BlockSpread(int fanout, Random random)
{
    /// <summary>The number of blocks of which a node remembers that a peer has them, because it sent, announced or received them. They are not announced to it.</summary>
    // Memory: 300 bytes for each peer. Tests: KnownHashesTests, PropagationTests.
    public const int MaxKnown = 32;

    /// <summary>Sends the block to some peers and announces it to the others.</summary>
    /// <param name="peers">The peers that do not have the block. The method reorders them.</param>
    /// <param name="tryPush">
    /// Sends the block to a peer. Returns false if the peer cannot take it now. It then gets the header, and another peer the block.
    /// </param>
    /// <param name="announce">Sends the header to a peer.</param>
    /// <returns>The number of peers that were sent the block.</returns>
    public int Send<TPeer>(TPeer[] peers, Func<TPeer, bool> tryPush, Action<TPeer> announce)
    {
        random.Shuffle(peers);
        var pushes = fanout;
        foreach (var peer in peers)
        {
            if (pushes > 0 && tryPush(peer)) pushes--;
            else announce(peer);
        }

        return fanout - pushes;
    }
}

/// <summary>
/// Decides from which peer to request a new block that peers announce by its header (spec/wire-protocol 5.4): at once from the first one, and from another
/// one if that does not deliver. It does not depend on sockets or messages, so the gateway and the simulation use the same code.
/// </summary>
/// <remarks>
/// Headers cost their sender nothing. So a peer can delay a block by announcing it first, but only for <see cref="StartTimeout"/>, and the
/// next peer is chosen at random: many connections of one attacker are not asked one after the other. Thread-safe.
/// </remarks>
/// <param name="isTrusted">Returns whether the operator trusts a peer. Such peers are asked before the others.</param>
/// <param name="random">Chooses among the others.</param>
/// <typeparam name="TPeer">The type of a peer.</typeparam>
public sealed class BlockSources<TPeer>(Predicate<TPeer> isTrusted, Random random)
    where TPeer : class
{
    /// <summary>The number of peers that are asked for a block. Then the sync takes over, which asks for headers first.</summary>
    public const int MaxRequests = 4;

    /// <summary>
    /// The time that a peer has to begin with the block before the next one is asked: most round trips are shorter.
    /// </summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromMilliseconds(400);

    /// <summary>The time after which a peer that has not delivered the block gets a penalty. It has as long to complete a block that is arriving.</summary>
    public static readonly TimeSpan Allowed = TimeSpan.FromSeconds(2);

    /// <summary>The announced blocks that a peer may leave unanswered before it gets no further request. A peer that invents headers thus gets few of them.</summary>
    // Tests: DirectFetchTests.
    public const int MaxUnanswered = 2;

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, Announcers> _blocks = [];

    /// <summary>Peers with equal identities have one turn together. A key could otherwise take all turns with its connections.</summary>
    public Func<TPeer, object> IdentityOf { get; init; } = peer => peer;

    /// <summary>Returns whether a block is being requested.</summary>
    public bool Contains(Hash256 block)
    {
        lock (_lock) return _blocks.ContainsKey(block);
    }

    /// <summary>Records that a peer has a block. Returns true if the block must be requested from this peer now, and false if it was requested before.</summary>
    public bool Add(Hash256 block, TPeer peer)
    {
        lock (_lock)
        {
            if (_blocks.TryGetValue(block, out var announcers))
            {
                if (announcers.All.Add(IdentityOf(peer))) announcers.Others.Add(peer);
                return false;
            }

            _blocks[block] = new Announcers([peer], [], [IdentityOf(peer)]);
            return true;
        }
    }

    /// <summary>
    /// Returns the peer to ask after the last one has not delivered. Returns null if the sync must take over; the block is then forgotten, and the next
    /// announcement counts as the first.
    /// </summary>
    public TPeer? Next(Hash256 block)
    {
        lock (_lock)
        {
            if (!_blocks.TryGetValue(block, out var announcers)) return null;
            if (announcers.Others.Count == 0 || announcers.Asked.Count == MaxRequests)
            {
                _blocks.Remove(block);
                return null;
            }

            var trusted = announcers.Others.FindAll(isTrusted);
            var choice = trusted.Count > 0 ? trusted : announcers.Others;
            var next = choice[random.Next(choice.Count)];
            announcers.Others.Remove(next);
            announcers.Asked.Add(next);
            return next;
        }
    }

    /// <summary>Forgets a block that has arrived or is no longer needed.</summary>
    public void Remove(Hash256 block)
    {
        lock (_lock) _blocks.Remove(block);
    }

    private sealed record Announcers(List<TPeer> Asked, List<TPeer> Others, HashSet<object> All);
}
