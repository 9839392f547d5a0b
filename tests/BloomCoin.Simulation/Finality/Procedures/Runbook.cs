using System.Text;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>
/// Takes the steps of recovery.md. A key is never on two running nodes, only one sealer at a time may have forgotten its votes, and only an
/// only sealer gets <c>bloom resume</c>.
/// </summary>
internal sealed class Runbook(Sites sites, FaultModel model, Attendant attendant, World world, bool isCareful)
{
    /// <summary>The last height at which the holder's present key was no sealer.</summary>
    private int _keyAbove;

    private Step _step;

    public void Execute(Order order)
    {
        world.Story?.Tell("", $"STEP {order}");
        var (site, quorum) = (sites[order.Node], sites.File.Quorum!.Value);
        switch (_step = order.Step)
        {
            case Step.Crash: Stop(site); break;
            case Step.Restart: Start(site); break;
            case Step.DropKey: Start(site, hasKey: false); break;
            case Step.StartSpare: Start(sites.Spare); break;
            case Step.RestoreOwn: Replace(site, () => site.Backup); break;
            case Step.RestoreOther: Replace(site, () => sites.Spare.Backup); break;
            case Step.FillSpare: Replace(sites.Spare, () => site.Backup); break;
            case Step.LoseDisk: Replace(site, () => Backup.Empty); break;
            case Step.CopyShop: Replace(sites[Role.Kiosk], sites[Role.Shop].Copy); break;
            case Step.CutQuorum: sites.CutOff = [.. sites.Sealers[..quorum]]; break;
            case Step.CutSpare: sites.CutOff = [sites.Spare, .. sites.Sealers[quorum..]]; break;
            case Step.Heal: sites.CutOff = []; break;
            case Step.BackUp: sites.All.ForEach(one => one.BackUp()); break;
            case Step.Switch or Step.HandOver or Step.RollOut: MoveKey(order.Step); break;
            case Step.RemoveAddress: RemoveLostAddress(); break;
            case Step.AddSeed: AddSeed(sites[Role.Seed]); break;
            case Step.NewAddress: ChangeAddress(site); break;
            case Step.NewMemberKey: ChangeMemberKey(site); break;
            case Step.ReplaceKey: ReplaceKey(); break;
            case Step.Repair: Repair(); break;
            case Step.Blackout: BlackOut(site); break;
        }
    }

    /// <summary>Heals all links, starts all machines that are not lost, and expects that payments resume.</summary>
    public void MakeWhole()
    {
        world.Story?.Tell("", "THE NETWORK IS MADE WHOLE");
        sites.CutOff = [];
        foreach (var site in sites.All.FindAll(site => site is { Node.IsStopped: true, IsLost: false })) Start(site);
        if (!sites.Holder.RunsWithKey) Start(sites.Holder);
        attendant.PayEverywhere();
        foreach (var site in sites.All) site.MayHaveForgotten = false;
    }

    private void Stop(Site site)
    {
        site.Node.Stop();
        attendant.Pass(TimeSpan.FromSeconds(0.1));   // for its last write
    }

    private void Start(Site site) => Start(site, hasKey: sites.Sealers.Contains(site));

    /// <param name="site">The machine. It is restarted if it runs.</param>
    /// <param name="hasKey">Whether the silo of its chain has the sealer's key.</param>
    /// <param name="mines">Whether the silo of its miner has the key all the same.</param>
    private void Start(Site site, bool hasKey, bool mines = false)
    {
        if (site == sites.Holder && !hasKey) AwaitOtherSealers(site);
        Stop(site);
        var node = site.Node;
        node.Tell(hasKey ? "STARTS with its key" : mines ? "STARTS, and only its miner has the key" : "STARTS without a sealer's key");
        (node.Seals, node.OnlyMines, node.NodeKey, site.IsLost) = (hasKey, mines, hasKey ? node.Key.Address : site.MemberKey, false);
        if (!hasKey && site == sites.Spare) Connect(site, sites.Holder);
        if (!hasKey && site == sites.Holder) Connect(site, sites.Spare);
        site.Startup = new Startup(sites.FindInReach(site), IsBlank(site, site.Copy()))
        {
            IsAfterLongStop = world.Time.Elapsed - site.Store.VotedAt > SealerWait.LongestQuickStop,
        };
        if (hasKey) model.NoteStart(site, _step);
        node.Start();
        if (hasKey) return;
        site.Store.Lost.Clear();
        site.Store.Lacks = null;
        attendant.Pass(Attendant.StartTime);
        (site.Store.IsUnmarked, site.MayHaveForgotten) = (false, true);
    }

    private static void Connect(Site site, Site to)
    {
        if (!site.Node.Dials.Contains(to.Node)) site.Node.Dials.Add(to.Node);
    }

    private bool IsBlank(Site site, Backup data) => !(data.State.IsRestored && sites.Sealers.Count == 1)
        && !SealerList.At(sites.File, 1)!.ToleratesOnlyCrashes
        && data.State.FinalHeight <= (site.Node.Key == sites.Holder.Node.Key ? _keyAbove : 0);

    private void AwaitOtherSealers(Site site)
    {
        if (sites.Sealers.Exists(other => other != site && other.MayHaveForgotten)) MakeWhole();
    }

    /// <summary>Returns whether a sealer that starts on some data would neither wait for a node with all payments nor hear one.</summary>
    private bool IsRisky(Site site, Backup data, Site? lost = null) => !sites.All.Exists(other =>
        other != site && other != lost && !other.IsLost && model.HasAllPayments(other)
        && (sites.FindInReach(site).Contains(other) || (!IsBlank(site, data) && (site.Dials(other) || data.Met.Contains(other.Store)))));

    private void Replace(Site site, Func<Backup> data)
    {
        var isSealer = sites.Sealers.Contains(site);
        if (isSealer) AwaitOtherSealers(site);
        if (isCareful && (isSealer ? IsRisky(site, data()) : !sites.Sealers.Exists(model.HasAllPayments))) MakeWhole();
        Stop(site);
        site.Replace(data());
        site.MayHaveForgotten = true;
        Start(site);
    }

    private void MoveKey(Step step)
    {
        var (from, to) = (sites.Holder, sites.Spare);
        AwaitOtherSealers(from);
        if (isCareful && to.Store.IsUnmarked) Start(to);
        if (isCareful && !model.HasAllPayments(to) && IsRisky(to, to.Copy(), lost: step == Step.HandOver ? null : from)) MakeWhole();
        if (step != Step.HandOver) Stop(from);
        else if (from.Node is { Seals: true } or { IsStopped: true }) Start(from, hasKey: false);
        (from.IsLost, to.MayHaveForgotten) = (step != Step.HandOver, true);
        sites.SwapHolder();
        foreach (var site in sites.All.Except([from, to])) Connect(site, to);
        if (step == Step.RollOut)
        {
            Start(to, hasKey: false, mines: true);
            attendant.PayRivals();
        }

        Start(to);
    }

    private void RemoveLostAddress()
    {
        if (sites.Spare.IsLost) sites.All.ForEach(site => site.Node.Dials.Remove(sites.Spare.Node));
    }

    private void AddSeed(Site seed)
    {
        foreach (var site in sites.Sealers.Append(sites.Spare).Where(site => site.Node.Seeds.Count == 0)) site.Node.Seeds.Add(seed.Node);
        Start(seed);
    }

    /// <remarks>The settings of the other nodes follow.</remarks>
    private void ChangeAddress(Site site)
    {
        Stop(site);
        site.Node.Host = world.Chance(0.3) ? sites[Role.Shop].Node.Host : $"{site.Node.Name}-{site.Store.Names.Count}";
        Start(site);
    }

    private void ChangeMemberKey(Site site)
    {
        var (before, after) = (site.MemberKey, sites.NewKey().Address);
        if (sites.File.Members is { } members)
        {
            MakeWhole();
            sites.Redefine(sites.File with { Members = [.. members.Select(key => key == before ? after : key)] });
        }

        site.MemberKey = after;   // only now, because the network refuses a node that starts with a key that is not listed yet
        Start(site);
        attendant.Pass(Sites.MeetingTime);
    }

    private void ReplaceKey()
    {
        MakeWhole();
        if (attendant.HasFailed) return;
        var (holder, key, list) = (sites.Holder.Node, sites.NewKey(), AmendmentRules.FindList(sites.File)!);
        Hash256[] sealers = [.. list.Sealers.Select(one => one == holder.Key.Address ? key.Address : one)];
        var end = (uint)world.Time.GetUtcNow().AddDays(1).ToUnixTimeSeconds();
        var amendment = new Amendment(holder.Genesis, list.Hash, end, new NetworkChange { Sealers = sealers, Quorum = list.Quorum });
        foreach (var silo in sites.Sealers.Select(site => site.Node.Running!)) silo.Begin(() => silo.Amending!.Approve(amendment));
        attendant.Expect("the amendment is adopted", () => holder.Running!.Parameters.Definition!.MaySeal(key.Address));
        attendant.Pass(Attendant.StartTime);
        sites.Redefine(NetworkDefinition.Parse(Encoding.UTF8.GetBytes(holder.Running!.Parameters.Definition!.ToJson())));
        Stop(sites.Holder);
        (holder.Key, sites.Spare.Node.Key, _keyAbove) = (key, key, holder.Database.State.FinalHeight);
        (sites.Holder.Store.IsUnmarked, sites.Spare.Store.IsUnmarked) = (false, false);
        sites.Holder.MayHaveForgotten |= sites.Holder.HasOnlySealer;   // its database cannot know that the key is unused
        MakeWhole();
    }

    private void Repair()
    {
        MakeWhole();
        attendant.Pass(Sites.MeetingTime);   // until the last payments are decided
        var (parent, list) = (sites.Holder.Node.Stored.Final, AmendmentRules.FindList(sites.File)!);
        var entry = new SealerChange(parent.Height + 1, list.Sealers) { Quorum = list.Quorum, Parent = parent.Hash };
        if (attendant.HasFailed) return;
        sites.Redefine(sites.File with { Changes = [.. sites.File.Changes, entry] });
        attendant.Pass(Sites.MeetingTime);
        attendant.PayEverywhere();
    }

    private void BlackOut(Site sealer)
    {
        MakeWhole();
        var others = Shuffle(sites.Running.Except([sealer]));
        if (isCareful && !others.Exists(IsKnown))
        {
            attendant.Pass(Sites.MeetingTime + Attendant.StartTime);
            sealer.BackUp();
        }

        var last = (isCareful ? others.Find(IsKnown) : null) ?? others[0];
        foreach (var site in others.Except([last]))
        {
            Stop(site);
            attendant.PayRivals();
        }

        Stop(sealer);
        Stop(last);
        sealer.Replace(sealer.Backup);
        sealer.MayHaveForgotten = true;
        Start(sealer);
        foreach (var site in Shuffle(others))
        {
            Start(site);
            attendant.PayRivals();
        }

        bool IsKnown(Site site) => sealer.Dials(site) || sealer.Backup.Met.Contains(site.Store);
    }

    private List<Site> Shuffle(IEnumerable<Site> some) => [.. some.OrderBy(_ => world.Random.Next())];
}
