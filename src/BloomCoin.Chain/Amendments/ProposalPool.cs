using BloomCoin.Chain.Finality;

namespace BloomCoin.Chain.Amendments;

/// <summary>The verified approvals that a node has in memory: of each sealer, those that end last. Thread-safe.</summary>
/// <remarks>All nodes keep the same ones, in whatever order they arrive, so none that was dropped can go round for ever.</remarks>
internal sealed class ProposalPool
{
    /// <summary>The most approvals of one sealer.</summary>
    public const int MaxPerSealer = 4;

    private readonly Lock _lock = new();

    /// <summary>The proposals, the one that ends first at the front. Replaced, never modified.</summary>
    public IReadOnlyList<Proposal> Open { get; private set; } = [];

    /// <summary>The proposals that were open when the list last changed, the adopted one included. Replaced, never modified.</summary>
    public IReadOnlyList<Proposal> Overtaken { get; private set; } = [];

    /// <summary>A number that changes with <see cref="Open"/>; 0 if that is empty.</summary>
    public int Version => Open.Aggregate(0, (hash, one) => HashCode.Combine(hash, one.Amendment.Id, one.Approvals.Count) | 1);

    public Proposal? Find(Hash256 id) => Open.FirstOrDefault(proposal => proposal.Amendment.Id == id);

    /// <summary>Returns whether a sealer's approval of an amendment would be kept.</summary>
    public bool HasRoom(Hash256 key, Amendment amendment) =>
        Open.Count(other => other.Keys.Contains(key) && RankOf(other.Amendment).CompareTo(RankOf(amendment)) > 0) < MaxPerSealer;

    /// <summary>Adds approvals. Returns their amendment with all that are known of it; null if none was new.</summary>
    public Proposal? Add(Proposal received)
    {
        using var locked = _lock.EnterScope();
        var known = Find(received.Amendment.Id);
        var added = received.Approvals.Where(one => known?.Keys.Contains(one.Key) != true && HasRoom(one.Key, received.Amendment)).ToList();
        if (added.Count == 0) return null;

        var merged = new Proposal((known ?? received).Amendment, [.. known?.Approvals ?? [], .. added]);
        Open = [.. Open.Where(other => other != known).Append(merged).OrderBy(proposal => RankOf(proposal.Amendment))];
        Open = [.. Open.Select(Trim).OfType<Proposal>()];
        return merged;
    }

    /// <summary>Forgets the proposals that have ended, or that are for another list.</summary>
    public void Sweep(SealerList? list, DateTimeOffset now)
    {
        using var locked = _lock.EnterScope();
        if (Open.Count == 0) return;
        if (Open.Where(one => one.Amendment.Replaces != list?.Hash).ToList() is [_, ..] overtaken) Overtaken = overtaken;
        Open = [.. Open.Where(one => one.Amendment.Replaces == list?.Hash && one.Amendment.End >= now.ToUnixTimeSeconds())];
    }

    private static (uint End, Hash256 Id) RankOf(Amendment amendment) => (amendment.End, amendment.Id);

    private Proposal? Trim(Proposal proposal) =>
        proposal.Approvals.Where(one => HasRoom(one.Key, proposal.Amendment)).ToList() is var kept && kept.Count == proposal.Approvals.Count
            ? proposal
            : kept.Count == 0 ? null : new Proposal(proposal.Amendment, kept);
}
