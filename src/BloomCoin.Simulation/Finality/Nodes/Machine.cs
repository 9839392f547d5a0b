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
    private readonly Links _links;
    private TimeSpan _downUntil;
    private int _starts;

    public Machine(World world, Links links, int number, PrivateKey key, NetworkDefinition file)
    {
        (_world, _links, Number, Key, Files, Genesis) = (world, links, number, key, [file], ChainParameters.Sealed(file).GenesisHash);
        world.Story?.Name(key.Address, Name);
        world.Time.Schedule(world.Between(0, 0.5), Supervise);
    }

    public int Number { get; }

    public string Name => ((char)('A' + Number)).ToString();

    public PrivateKey Key { get; }

    public Hash256 Genesis { get; }

    /// <summary>Its definition file. A silo starts with it, whatever an earlier one has refused.</summary>
    public NetworkDefinition File => Files[^1];

    /// <summary>All files that it has had, oldest first.</summary>
    public List<NetworkDefinition> Files { get; }

    /// <summary>Whether its next silo does not know amendments, as those of version 0.3.0.</summary>
    public bool IsOld { get; set; }

    public Database Database { get; } = new();

    /// <summary>How far its clock is ahead.</summary>
    public TimeSpan ClockError { get; set; }

    public bool IsLiar { get; set; }

    /// <summary>Whether it is down for good.</summary>
    public bool IsGone => _downUntil == TimeSpan.MaxValue;

    /// <summary>The gateway of its newest silo; null while that does not run.</summary>
    public Gateway? Running => Newest is { Silo.IsUp: true } ? Newest : null;

    /// <summary>The state of finality in its database.</summary>
    public FinalityState Stored => FinalityJson.Read(Database.State.Finality, Genesis);

    private Gateway? Newest { get; set; }

    public void Tell(string what) => _world.Story?.Tell(Name, what);

    /// <summary>Lets a fault strike at one of the next awaits of its silo.</summary>
    public void Trap(Action fault) => Newest?.Silo.Process.Trap(_world.Random.Next(_world.Pick([5, 40])), fault);

    /// <summary>Kills its silos. The next one starts after a time.</summary>
    public void Crash(TimeSpan down)
    {
        if (IsGone) return;
        Tell(down == TimeSpan.MaxValue ? "STOPS for good" : "CRASHES");
        foreach (var gateway in _links.Gateways.Where(gateway => gateway.Node == Number)) gateway.Silo.Process.Kill();
        _downUntil = down == TimeSpan.MaxValue ? down : _world.Time.Elapsed + down;
    }

    /// <summary>Pauses its silo. If the cluster declares it dead, another one starts, and both run for up to five seconds.</summary>
    public void Pause(TimeSpan duration, bool isDeclaredDead)
    {
        if (Newest?.Silo.Process is not { IsAlive: true } process) return;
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
        if (Newest?.Silo.Process.IsAlive == true || _world.Time.Elapsed < _downUntil) return;
        var process = new VirtualProcess(_world, $"{Name}{++_starts}", () => ClockError);
        Newest = new Gateway(this, _links, process);
    }
}
