using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>
/// The cases in which consensus.md admits that a sealer can revert final payments. They are decided by what has truly happened, and never
/// by what a node believes: for each block that a sealer lacks when it begins to vote. A case excuses the loss of that block alone.
/// </summary>
internal sealed class FaultModel(Sites sites) : IExcuses
{
    public const string Lost = "the operator has given up all nodes that have the payments";
    public const string Unknown = "one of several sealers neither knows nor reaches a node that has its vote";
    public const string Empty = "a sealer whose list tolerates a liar has no final block, and reaches no node that has the payments";
    public const string Unmarked = "the key returns to an unmarked database, which reaches no node that has the payments";

    private const string Unexcused = "no case of the fault model";

    /// <summary>No harm: the block never was final, and no machine has a vote of the key for it any more.</summary>
    private const string Traceless = "";

    private readonly List<(Hash256 Key, LinkedBlock Block)> _voted = [];

    /// <summary>The case of each block that a key has voted for and forgotten; null where none applies.</summary>
    private readonly Dictionary<(Hash256 Key, Hash256 Block), string?> _forgotten = [];

    private readonly HashSet<Hash256> _reverted = [];
    private readonly List<Danger> _dangers = [];
    private LinkedBlock? _final;

    /// <summary>Each time that the only sealer's key came to a database that lacked final payments.</summary>
    public IReadOnlyList<Danger> Dangers => _dangers;

    /// <summary>The first case that has excused any harm; null while none has.</summary>
    public string? Case { get; private set; }

    /// <summary>The number of final blocks whose loss was excused.</summary>
    public int Reverted => _reverted.Count;

    private SealerList List => SealerList.At(sites.File, 1)!;

    public void NoteVote(Site site, VoteSet vote)
    {
        if (site.Node.Database.State.Blocks.GetValueOrDefault(vote.Ballot.Block) is { } block) _voted.Add((site.Node.Key.Address, block));
    }

    public void NoteFinal(LinkedBlock block) => _final = block;

    /// <summary>Notes whether a machine that starts with a sealer's key would lose final payments if it voted at once.</summary>
    public void NoteStart(Site site, Step step)
    {
        if (!site.HasOnlySealer || _final is not { } final || _reverted.Contains(final.Hash)) return;
        if (!site.Node.Database.State.Blocks.ContainsKey(final.Hash)) site.Store.Lacks ??= (final, step);
    }

    /// <summary>Decides the cases. Call it when a sealer is free to vote, before its first vote is stored.</summary>
    public void Examine(Site site)
    {
        if (site.Startup.IsOver) return;
        foreach (var (key, block) in _voted.Where(one => one.Key == site.Node.Key.Address))
        {
            if (site.Node.Database.State.Tip!.Contains(block)) _forgotten.Remove((key, block.Hash));
            else _forgotten[(key, block.Hash)] = _forgotten.GetValueOrDefault((key, block.Hash)) ?? FindCase(site, block);
        }

        if (site.Store.Lacks is var (lacked, step))
        {
            var isKept = site.Node.Database.State.Tip!.Contains(lacked);
            _dangers.Add(new Danger(step, isKept ? null : _forgotten.GetValueOrDefault((site.Node.Key.Address, lacked.Hash)) ?? Unexcused));
        }

        site.Store.Met.ExceptWith(site.Store.Lost);
        site.Store.Lost.Clear();
        site.Store.Lacks = null;
        (site.Startup.IsOver, site.Store.IsUnmarked) = (true, true);
    }

    /// <summary>Returns whether a machine has the highest block that was final anywhere.</summary>
    public bool HasAllPayments(Site site) => _final is null || HasPrepared(site, _final);

    public bool ExcusesVote(Hash256 key, Hash256 earlier)
    {
        var found = _reverted.Contains(earlier) ? Traceless : _forgotten.GetValueOrDefault((key, earlier));
        if (found != Traceless) Case ??= found;
        return found is not null;
    }

    public bool ExcusesRevert(IReadOnlyList<LinkedBlock> blocks)
    {
        var sealer = sites.Sealers.Find(site => CasesOf(site) is [_, ..] all && !all.Exists(string.IsNullOrEmpty));
        if (sealer is null || List.MayLie > 0) return false;   // where one sealer may lie, the others remember for it
        Case ??= CasesOf(sealer)[0];
        _reverted.UnionWith(blocks.Select(block => block.Hash));
        WriteOff(blocks[0], sealer.Copy().Marked());
        return true;

        List<string?> CasesOf(Site site) =>
            [.. blocks.Select(block => (site.Node.Key.Address, block.Hash)).Where(_forgotten.ContainsKey).Select(one => _forgotten[one])];
    }

    private static bool HasPrepared(Site site, LinkedBlock block) =>
        site.Node.Database.State.Blocks.GetValueOrDefault(site.Node.Stored.Anchor.Hash)?.Contains(block) == true;

    private static bool HasVote(Site site, Hash256 key, LinkedBlock block) =>
        (site.Node.Running?.Votes.Voter.GetGreeting() ?? []).Append(site.Node.Stored.OwnPrepare)
            .Any(votes => votes?.Ballot.Block == block.Hash && votes.Keys.Contains(key));

    private string? FindCase(Site site, LinkedBlock block)
    {
        var witnesses = sites.All.FindAll(other => HasPrepared(other, block) || HasVote(other, site.Node.Key.Address, block));
        if (witnesses.Count == 0 && _final?.Contains(block) != true) return Traceless;
        if (witnesses.Contains(site)) return null;
        var known = witnesses.FindAll(other => site.Dials(other) || site.Store.Met.Contains(other.Store));
        if (site.HasOnlySealer) return FindCaseOfOnlySealer(site, witnesses, known);
        if (witnesses.Count == 0) return null;
        if (site.Store.IsUnmarked) return known.Exists(site.Startup.InReach.Contains) ? null : Unmarked;
        if (witnesses.Exists(site.Startup.InReach.Contains)) return null;
        if (site.Startup.IsBlank) return Empty;
        if (List.MayFail > 0) return null;
        return known.Count == 0 ? Unknown : known.TrueForAll(other => site.Store.Lost.Contains(other.Store)) ? Lost : null;
    }

    /// <summary>Each case needs the operator: a <c>bloom resume</c>, or a start with the key on data that is not marked.</summary>
    private static string? FindCaseOfOnlySealer(Site site, List<Site> witnesses, List<Site> known)
    {
        if (site.Startup.IsResumed) return witnesses.TrueForAll(other => site.Store.Lost.Contains(other.Store)) ? Lost : null;
        if (!site.Store.IsUnmarked || known.Exists(site.Startup.InReach.Contains)) return null;
        var isAwaited = site.Startup.IsAfterLongStop
            && witnesses.Exists(other => site.Node.Dials.Contains(other.Node) && !other.Stores.Exists(site.Store.Lost.Contains));
        return isAwaited ? null : Unmarked;
    }

    /// <summary>Replaces each database and backup that has a reverted block, so that the rest of the sequence can be judged.</summary>
    private void WriteOff(LinkedBlock block, Backup backup)
    {
        foreach (var site in sites.All)
        {
            if (site.Backup.State.Tip?.Contains(block) == true) site.Backup = backup;
            if (!HasPrepared(site, block)) continue;
            site.Node.Tell($"IS RESTORED, because it has the reverted block {block.Height}");
            site.Node.Crash(TimeSpan.FromSeconds(1));
            site.Replace(backup);
            (site.Startup, site.MayHaveForgotten) = (new Startup([], IsBlank: false), true);
        }
    }
}

/// <summary>A start of the only sealer on a database that lacked final payments.</summary>
/// <param name="Step">The operator's step.</param>
/// <param name="Loss">The case in which the sealer has voted without the payments; null if its wait has brought them back.</param>
internal sealed record Danger(Step Step, string? Loss);
