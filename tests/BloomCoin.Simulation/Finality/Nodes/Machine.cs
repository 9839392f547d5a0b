using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Votes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>A node: its key, file, clock and database, and a supervisor that starts its silo whenever none runs.</summary>
internal sealed class Machine
{
    private readonly World _world;
    private TimeSpan _downUntil;
    private int _starts;

    public Machine(World world, Links links, int number, PrivateKey key, NetworkDefinition file)
    {
        (_world, Links, Number, Key, Files, Genesis) = (world, links, number, key, [file], ChainParameters.Sealed(file).GenesisHash);
        (NodeKey, Host, MayBeginChain) = (key.Address, Name, number == 0);
        world.Story?.Name(key.Address, Name);
        world.Time.Schedule(world.Between(0, 0.5), Supervise);
    }

    public int Number { get; }

    public string Name => ((char)('A' + Number)).ToString();

    /// <summary>Its IP address, which other machines may share.</summary>
    public string Host { get; set; }

    public string Address => $"{Host}:{8330 + Number}";

    public PrivateKey Key { get; set; }

    /// <summary>The share of the requests that its key agent fails; null if its silos have the key's seed.</summary>
    public double? AgentFailureRate { get; set; }

    /// <summary>The key that it shows to its peers; null if it has none.</summary>
    public Hash256? NodeKey { get; set; }

    /// <summary>Whether it has its key for sealing too.</summary>
    public bool Seals { get; set; } = true;

    /// <summary>Whether its miner has the key and its chain does not, as while the key reaches a cluster's silos one by one.</summary>
    public bool OnlyMines { get; set; }

    /// <summary>Whether it still has the file that lets a founder begin the chain. The first machine gets that file.</summary>
    public bool MayBeginChain { get; set; }

    public Links Links { get; }

    /// <summary>Its configured peers.</summary>
    public List<Machine> Dials { get; } = [];

    public List<Machine> Seeds { get; } = [];

    public int Gateways { get; set; } = 1;

    /// <summary>When a handshake last failed because of a key; null if none has.</summary>
    public TimeSpan? LastRefusal { get; set; }

    public Hash256 Genesis { get; }

    /// <summary>Its definition file. A silo starts with it, whatever an earlier one has refused.</summary>
    public NetworkDefinition File => Files[^1];

    /// <summary>All files that it has had, oldest first.</summary>
    public List<NetworkDefinition> Files { get; }

    /// <summary>Whether it votes, but never seals.</summary>
    public bool SkipsTurns { get; set; }

    public Database Database { get; } = new();

    /// <summary>How far its clock is ahead.</summary>
    public TimeSpan ClockError { get; set; }

    /// <summary>Whether its silos measure their processor and their database.</summary>
    public bool WatchesDelays { get; init; }

    /// <summary>Whether its peers announce their blocks to it, and push none.</summary>
    public bool GetsOnlyHeaders { get; set; }

    public bool IsLiar { get; set; }

    /// <summary>Whether its silo keeps its connections, but sends nothing.</summary>
    public bool IsMute { get; set; }

    /// <summary>Whether another node has its key.</summary>
    public bool HasTwin { get; set; }

    /// <summary>Whether its key may sign contradicting votes.</summary>
    public bool IsFaulty => IsLiar || HasTwin;

    /// <summary>The height of the stop block that has removed its key from a private network; null while it is admitted.</summary>
    public int? ShutOutAt { get; set; }

    /// <summary>Whether it still takes part in the network.</summary>
    public bool IsLeft => !IsGone && ShutOutAt is null;

    /// <summary>Whether it is down for good.</summary>
    public bool IsGone => _downUntil == TimeSpan.MaxValue;

    /// <summary>Whether it is down until <see cref="Start"/>.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>Its newest silo; null while that does not run.</summary>
    public Silo? Running => Newest is { IsUp: true } ? Newest : null;

    /// <summary>The state of finality in its database.</summary>
    public FinalityState Stored => FinalityJson.Read(Database.State.Finality, Genesis);

    private Silo? Newest { get; set; }

    public void Tell(string what) => _world.Story?.Tell(Name, what);

    public bool ConsumeFirstStart()
    {
        (var mayBegin, MayBeginChain) = (MayBeginChain, false);
        return mayBegin;
    }

    /// <summary>Returns the key as a new silo gets it.</summary>
    public PrivateKey OpenKey()
    {
        var key = Key;
        return AgentFailureRate is null ? key : new(key.Address, new KeyAgent(key.Address, Sign) { FailsFast = true });

        byte[] Sign(byte[] message)
        {
            if (!_world.Chance(AgentFailureRate!.Value)) return key.SignBytes(message);
            Tell("ITS AGENT fails");
            return _world.Chance(0.5) ? key.SignBytes([.. message, 0]) : throw new SignerException("the agent refuses");
        }
    }

    /// <summary>Lets a fault strike at one of the next awaits of its silo.</summary>
    public void Trap(Action fault) => Newest?.Process.Trap(_world.Random.Next(_world.Pick([5, 40])), fault);

    /// <summary>Kills its silos. The next one starts after a time.</summary>
    public void Crash(TimeSpan down)
    {
        if (IsGone) return;
        Tell(down == TimeSpan.MaxValue ? "STOPS for good" : "CRASHES");
        foreach (var silo in Links.Silos.Where(silo => silo.Machine == this)) silo.Process.Kill();
        _downUntil = down == TimeSpan.MaxValue ? down : _world.Time.Elapsed + down;
    }

    public void Stop()
    {
        if (!IsStopped) Crash(TimeSpan.Zero);
        IsStopped = true;
    }

    public void Start() => IsStopped = false;

    /// <summary>Pauses its silo. If the cluster declares it dead, another one starts, and both run for up to five seconds.</summary>
    public void Pause(TimeSpan duration, bool isDeclaredDead)
    {
        if (Newest?.Process is not { IsAlive: true } process) return;
        Tell(FormattableString.Invariant($"PAUSES for {duration.TotalSeconds:0.0} s{(isDeclaredDead ? ", and is declared dead" : "")}"));
        process.Pause(duration);
        if (!isDeclaredDead) return;
        Newest = null;
        _world.Time.Schedule(duration + _world.Between(0, 5), process.Kill);
    }

    public void Redefine(NetworkDefinition file)
    {
        if (file.ToJson() == File.ToJson()) return;
        Tell($"GETS A FILE with entries at: {string.Join(" ", file.Changes.Select(entry => entry.Height))}");
        Files.Add(file);
    }

    private void Supervise()
    {
        if (IsGone) return;
        _world.Time.Schedule(_world.Between(0.2, 1), Supervise);
        if (IsStopped || Newest?.Process.IsAlive == true || _world.Time.Elapsed < _downUntil) return;
        var process = new VirtualProcess(_world, $"{Name}{++_starts}", () => ClockError);
        Links.Silos.RemoveAll(silo => !silo.Process.IsAlive);
        Links.Silos.Add(Newest = new Silo(process, this));
        Newest.Start();
    }
}
