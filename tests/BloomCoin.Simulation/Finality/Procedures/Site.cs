using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>A machine, with what truly has happened to it and to its databases.</summary>
internal sealed class Site
{
    public Site(Machine node, Hash256? memberKey)
    {
        (Node, MemberKey, Stores) = (node, memberKey, [new Store(this, [])]);
        BackUp();
    }

    public Machine Node { get; }

    /// <summary>Whether its network has one sealer.</summary>
    public bool HasOnlySealer { get; init; }

    /// <summary>The key that it proves without a sealer's; null if it has none.</summary>
    public Hash256? MemberKey { get; set; }

    /// <summary>All databases that it has had, oldest first.</summary>
    public List<Store> Stores { get; }

    public Store Store => Stores[^1];

    public Backup Backup { get; set; } = null!;

    /// <summary>Whether the operator has given it up. It may come back all the same.</summary>
    public bool IsLost { get; set; }

    /// <summary>Whether it has got its key or its database since the network last was whole.</summary>
    public bool MayHaveForgotten { get; set; }

    /// <summary>Its last start.</summary>
    public Startup Startup { get; set; } = new([], IsBlank: false);

    public bool RunsWithKey => Node is { IsStopped: false, Seals: true };

    public bool Votes => RunsWithKey && Node.Running?.Votes.Recovery.Status.Standing == Standing.Votes;

    private bool IsAwaitedByCopies =>
        HasOnlySealer && Node.Stored is { IdSeed: not null } and ({ Key: null } or { Wait.Cause: not WaitCause.NewKey });

    /// <remarks>The only sealer also knows the node whose backup it has, unless that node has voted with its key.</remarks>
    public Backup Copy() => new(Node.Database.State, IsAwaitedByCopies ? [.. Store.Met, Store] : [.. Store.Met]);

    public void BackUp() => Backup = Copy().Marked();

    /// <summary>Gives the stopped machine another database.</summary>
    public void Replace(Backup backup)
    {
        Node.Database.Replace(backup.State);
        Stores.Add(new Store(this, backup.Met));
    }

    /// <summary>Returns whether another machine is among its configured peers and seeds.</summary>
    public bool Dials(Site other) => Node.Dials.Contains(other.Node) || Node.Seeds.Contains(other.Node);
}

/// <summary>One database of a machine. A restored or copied one is another.</summary>
internal sealed class Store(Site site, IEnumerable<Store> met)
{
    public Site Site => site;

    /// <summary>The databases whose nodes have been connected for long enough to be recorded.</summary>
    public HashSet<Store> Met { get; } = [.. met];

    /// <summary>The databases that the operator has declared lost during its sealer's present wait.</summary>
    public HashSet<Store> Lost { get; } = [];

    /// <summary>The final block that it lacked when it started with the only sealer's key, and the step; null if there is none.</summary>
    public (LinkedBlock Block, Step Step)? Lacks { get; set; }

    /// <summary>The addresses and the node ID by which an operator recognises its node.</summary>
    public HashSet<string> Names { get; } = [];

    /// <summary>Whether its sealer has voted, and nothing has happened here since that could make the sealer wait.</summary>
    public bool IsUnmarked { get; set; }

    /// <summary>When its sealer was last seen free to vote.</summary>
    public TimeSpan VotedAt { get; set; }

    public bool IsGone => site.Store != this || site.IsLost;
}

/// <summary>The contents of a database, and the databases that it has met.</summary>
internal sealed record Backup(StoreState State, Store[] Met)
{
    public static readonly Backup Empty = new(new StoreState(), []);

    public Backup Marked() => this with { State = State with { IsRestored = true } };
}

/// <summary>The circumstances of one start of a machine.</summary>
/// <param name="InReach">The machines that could connect to it ever since.</param>
/// <param name="IsBlank">Whether its key may pass for unused without the answers of all other sealers.</param>
internal sealed record Startup(HashSet<Site> InReach, bool IsBlank)
{
    /// <summary>Whether its sealer had not been free to vote for over a minute.</summary>
    public bool IsAfterLongStop { get; init; }

    /// <summary>Whether the operator has run <c>bloom resume</c>.</summary>
    public bool IsResumed { get; set; }

    /// <summary>Whether its sealer has begun to vote.</summary>
    public bool IsOver { get; set; }
}
