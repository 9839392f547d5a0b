using BloomCoin.Peering.Outbound;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>Opens a link to one configured peer whenever the node's own <see cref="RedialPolicy"/> says so.</summary>
internal sealed class Dialler(Gateway gateway, Machine peer)
{
    private TimeSpan _due;
    private Connection? _held;

    public RedialPolicy Policy { get; } = new(gateway.Silo.Process.World.Random, gateway.Time);

    public bool IsConnected => _held?.IsOpen == true;

    private World World => gateway.Silo.Process.World;

    public void DialIfDue()
    {
        if (IsConnected) return;
        if (_held is not null) Pause(gateway.Time.GetElapsedTime(_held.EstablishedAt));
        var isDue = World.Time.Elapsed >= _due;
        if (isDue && FindConnection() is null) Dial();
        _held = FindConnection();
        if (_held is not null) Policy.NoteReached();
        else if (isDue) Pause(connected: TimeSpan.Zero);
    }

    public void OnRedefined()
    {
        Policy.OnRedefined();
        _due = TimeSpan.Zero;
    }

    /// <remarks>Two nodes that dial each other share one link, which halves the cost of a mesh.</remarks>
    private Connection? FindConnection() => gateway.Connections.Find(connection => connection.Remote == peer);

    private void Pause(TimeSpan connected) => _due = World.Time.Elapsed + Policy.EndAttempt(connected);

    private void Dial()
    {
        var running = peer.Links.Silos.FindAll(silo => silo.Machine == peer && silo is { IsUp: true, Process.IsPaused: false });
        if (running.Count > 0 && peer.Links.Delay(gateway.Silo.Machine.Number, peer.Number, null) is not null)
            Connection.Open(gateway, World.Pick(World.Pick(running).Gateways));
    }
}
