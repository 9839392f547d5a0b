using System.Net.Sockets;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

[Flags]
public enum Misbehaviour
{
    None = 0,
    FalsePhases = 1,
    Rivals = 2,

    /// <summary>Four further, idle connections to each node, with other nonces and a clock that is a minute behind.</summary>
    FalseClocks = 4,

    /// <summary>Twins with ever lower hashes, 50 a second over four connections, which only the rates of fast blocks allow.</summary>
    TwinFlood = 8,
}

/// <summary>
/// The fourth key of a network, beside three real nodes whose tips it sees. It proves its key, never votes, and sends only valid messages.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class FaultySealer : IAsyncDisposable
{
    private static readonly int[] Honest = [0, 1, 2];

    private readonly RelayedNetwork _network;
    private readonly ChainParameters _parameters;
    private readonly Misbehaviour _what;
    private readonly CancellationTokenSource _leaving = new();
    private readonly List<(Stranger Peer, Task Reading)> _connections = [];

    /// <summary>For each node, the connections that carry messages. None while it restarts.</summary>
    private readonly Stranger[][] _peers = [[], [], []];

    private readonly ChainEnd?[] _ends = new ChainEnd?[Honest.Length];
    private Task _running = Task.CompletedTask;
    private Queue<Block> _twins = [];

    private FaultySealer(RelayedNetwork network, Misbehaviour what) =>
        (_network, _parameters, _what) = (network, ChainParameters.Sealed(network.Files.Definition), what);

    public bool IsConnected => !_running.IsCompleted && _connections.TrueForAll(connection => !connection.Reading.IsCompleted);

    /// <summary>The twins that the flood has sent so far.</summary>
    public int SentTwins { get; private set; }

    public static async Task<FaultySealer> Join(RelayedNetwork network, Misbehaviour what)
    {
        var faulty = new FaultySealer(network, what);
        foreach (var node in Honest) await faulty.Connect(node);
        faulty._running = Task.Run(faulty.Run);
        return faulty;
    }

    public static ChainEnd EndOf(TestNode node) => ((HostedNode)node).Services.GetRequiredService<LocalChain>().End!;

    /// <summary>Restarts a node, and connects to it again.</summary>
    public async Task Restart(int node)
    {
        lock (_peers) _peers[node] = [];
        await _network.Stop(node);
        await _network.Start(node);
        await Connect(node);
    }

    public async ValueTask DisposeAsync()
    {
        await _leaving.CancelAsync();
        await Task.WhenAll([_running, .. _connections.Select(one => one.Reading)]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (peer, _) in _connections) peer.Dispose();
        _leaving.Dispose();
        if (_running.IsFaulted) await _running;
    }

    private async Task Connect(int node)
    {
        var peers = new Stranger[_what.HasFlag(Misbehaviour.TwinFlood) ? 4 : 1];
        for (var i = 0; i < peers.Length; i++) peers[i] = await Open(TimeSpan.Zero);
        for (var i = 0; i < 4 && _what.HasFlag(Misbehaviour.FalseClocks); i++) await Open(TimeSpan.FromMinutes(-1));
        await Eventually.True("the node has its chain", () => EndOf(_network[node]) is not null);
        lock (_peers) (_peers[node], _ends[node]) = (peers, EndOf(_network[node]));

        async Task<Stranger> Open(TimeSpan clockLead)
        {
            var peer = await Stranger.Prove(_network[node].Ports.Gateway, _network.Files.Keys[3], _parameters.GenesisHash, clockLead);
            _connections.Add((peer, peer.ReadToTheEnd(_leaving.Token)));
            return peer;
        }
    }

    private async Task Run()
    {
        var (highest, common) = (ReadEnds()[0], -1);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10), TimeProvider.System);
        for (var tick = 0; await timer.WaitForNextTickAsync(_leaving.Token); tick++)
        {
            var ends = ReadEnds();
            var first = ends.MaxBy(end => end.Tip.Height)!;
            if (_what.HasFlag(Misbehaviour.Rivals) && first.Tip.Height > highest.Tip.Height && Forge(highest, 30) is [var rival, ..])
                await Split(node => ends[node].Tip.Height < first.Tip.Height ? rival : null);
            highest = first;

            if (highest.Tip.Height > common && Array.TrueForAll(ends, end => end.Tip.Hash == highest.Tip.Hash))
            {
                common = highest.Tip.Height;
                if (_what.HasFlag(Misbehaviour.FalsePhases))
                    await SendToAll(Wire.Phase((uint)common + 1, 1, new byte[PhaseContribution.PhasesLength]));
                if (_what.HasFlag(Misbehaviour.TwinFlood) && Forge(highest, 300) is [_, ..] twins)
                {
                    await Split(node => twins[node]);
                    _twins = new(twins[3..]);
                }
            }

            if (tick % 2 != 0 || !_twins.TryDequeue(out var twin)) continue;
            await SendToAll(Wire.Block(twin.Bytes.Span));
            SentTwins++;
        }
    }

    /// <summary>Returns the end of each node's chain; of a node that restarts, the last one.</summary>
    private ChainEnd[] ReadEnds()
    {
        lock (_peers) return Array.ConvertAll(Honest, node => (_peers[node] is [] ? _ends[node] : _ends[node] = EndOf(_network[node]))!);
    }

    private async Task Split(Func<int, Block?> blockFor)
    {
        foreach (var node in Honest)
        {
            if (blockFor(node) is { } block) await Send(node, Wire.Block(block.Bytes.Span));
        }
    }

    private Task SendToAll(byte[] frame) => Task.WhenAll(Honest.Select(node => Send(node, frame)));

    private async Task Send(int node, byte[] frame)
    {
        try
        {
            if (_peers[node] is [_, ..] peers) await peers[_twins.Count % peers.Length].Send(frame, _leaving.Token);
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            // The node has stopped, or has removed the key. IsConnected shows that.
        }
    }

    /// <summary>Returns twins, the highest hash first; none if the spacing bars the key.</summary>
    private Block[] Forge(ChainEnd parent, int count)
    {
        var key = _network.Files.Keys[3];
        if (parent.Sealers.TakeLast(2).Contains(key.Address)) return [];
        var date = Math.Max(parent.Timestamp + _parameters.Rules.MinSecondsLater, TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());
        var end = new SealedBlocks.ChainEnd(parent.Tip.Hash, parent.Tip.Height, parent.Timestamp, parent.Difficulty);
        var block = SealedBlocks.Bare(_parameters, end, key, date, carried: null);
        return [.. Enumerable.Range(0, count)
            .Select(nonce => Block.Create(block.Header with { Nonce = (uint)nonce }, block.Certificate, [.. block.Transactions]))
            .Select(twin => key.Seal(twin, _parameters.GenesisHash)).OrderByDescending(twin => twin.Hash)];
    }
}
