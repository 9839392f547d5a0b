using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Votes;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>The machines of a rehearsal, and their links. The standby and both shops begin behind one IP address.</summary>
internal sealed class Sites : IDisposable
{
    /// <summary>The time in which a connection has been recorded.</summary>
    public static readonly TimeSpan MeetingTime = TimeSpan.FromSeconds(4);

    private const int Coins = 100;

    private readonly World _world;
    private readonly List<PrivateKey> _keys = [];
    private readonly Dictionary<(Site, Site), TimeSpan> _connectedSince = [];

    public Sites(Procedure procedure, World world)
    {
        _world = world;
        var (payer, count) = (NewKey(), (int)Role.Second + procedure.Sealers - 1);
        List<PrivateKey> keys = [.. Enumerable.Range(0, count).Select(_ => NewKey())];
        keys[(int)Role.Spare] = keys[(int)Role.Holder];
        Hash256[] sealers = [.. keys.Where((_, number) => IsSealer(number)).Select(key => key.Address)];
        File = new NetworkDefinition("simulated", (uint)World.Start.ToUnixTimeSeconds() - 60, 2, sealers, [], [])
        {
            Quorum = NetworkDefinition.SmallestQuorum(procedure.Sealers),
            IdleTime = NetworkDefinition.MaxIdleTime,
            Reward = 0,
            MinBlockTimeMs = procedure.Seed % 2 == 0 ? 200 : null,
            Members = procedure.IsPrivate ? [.. Enumerable.Range(0, (int)Role.Second).Select(_ => NewKey().Address)] : null,
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Payers.Coin, payer.Address), Coins)],
        };
        Payers = new Payers(world, payer, File.CreateGenesisTransaction()!);
        Links = new Links { Delay = (from, to, _) => AreLinked(All![from], All[to]) ? world.Between(0.005, 0.05) : null };
        All = [.. keys.Select((key, number) => new Site(
            new Machine(world, Links, number, key, File), number < File.Members?.Count ? File.Members[number] : null)
        {
            HasOnlySealer = procedure.Sealers == 1,
        })];
        (Holder, Spare) = (All[(int)Role.Holder], All[(int)Role.Spare]);
        foreach (var (number, site) in All.Index())
        {
            site.Node.Tell($"IS {(Role)number}");
            site.Node.Dials.AddRange(Sealers.Except([site]).Select(sealer => sealer.Node));
            if (!IsSealer(number)) (site.Node.Seals, site.Node.NodeKey) = (false, site.MemberKey);
            site.Node.MayBeginChain = site == Holder;
            if ((Role)number is Role.Spare or Role.Shop or Role.Kiosk) site.Node.Host = "router";
        }

        this[Role.Seed].Node.Stop();
        this[Role.Seed].IsLost = true;   // until a step adds it

        static bool IsSealer(int number) => (Role)number is Role.Holder or >= Role.Second;
    }

    public List<Site> All { get; }

    public Links Links { get; }

    public Payers Payers { get; }

    /// <summary>The definition file of all machines.</summary>
    public NetworkDefinition File { get; private set; }

    public Site Holder { get; private set; }

    public Site Spare { get; private set; }

    /// <summary>The machines that are meant to have a sealer's key, the holder first.</summary>
    public List<Site> Sealers => [Holder, .. All[(int)Role.Second..]];

    public List<Site> Running => All.FindAll(site => !site.Node.IsStopped);

    /// <summary>The machines that reach only each other.</summary>
    public HashSet<Site> CutOff { get; set; } = [];

    public Site this[Role role] => role == Role.Holder ? Holder : role == Role.Spare ? Spare : All[(int)role];

    public PrivateKey NewKey()
    {
        _keys.Add(_world.NewKey());
        return _keys[^1];
    }

    public void SwapHolder() => (Holder, Spare) = (Spare, Holder);

    public void Redefine(NetworkDefinition file)
    {
        File = file;
        foreach (var site in All) site.Node.Redefine(file);
    }

    public bool AreLinked(Site one, Site other) => CutOff.Contains(one) == CutOff.Contains(other);

    /// <summary>Returns the running machines that would connect to one without an operator's help.</summary>
    public HashSet<Site> FindInReach(Site site) =>
        [.. Running.Where(other => other != site && AreLinked(site, other) && (site.Dials(other) || other.Dials(site)))];

    /// <summary>Returns for how long two machines have been connected; null if they are not.</summary>
    public TimeSpan? FindConnectedTime(Site site, Site other) =>
        _connectedSince.TryGetValue((site, other), out var since) ? _world.Time.Elapsed - since : null;

    /// <summary>Notes who reaches and who meets whom. Call it often.</summary>
    public void Observe()
    {
        foreach (var site in All)
        {
            site.Startup.InReach.IntersectWith(FindInReach(site));
            site.Store.Names.Add(site.Node.Address);
            if (site.Votes) site.Store.VotedAt = _world.Time.Elapsed;
            if (site.Node.Running?.Votes.Id.Current is { } own) site.Store.Names.Add(ListedNode.Shorten(own.Id));
            var connections = site.Node.Running?.Connections ?? [];

            // A sealer that waits records nobody.
            if (site.Node.Seals && !site.Votes) _connectedSince.Remove((site, site));
            else _connectedSince.TryAdd((site, site), _world.Time.Elapsed);
            foreach (var other in All.Except([site]))
            {
                if (other.Node.IsStopped || !connections.Exists(one => one.Remote == other.Node)) _connectedSince.Remove((site, other));
                else _connectedSince.TryAdd((site, other), _world.Time.Elapsed);
                if (FindConnectedTime(site, other) >= MeetingTime && FindConnectedTime(site, site) >= MeetingTime)
                    site.Store.Met.Add(other.Store);
            }
        }
    }

    public void Dispose() => _keys.ForEach(key => key.Dispose());
}
