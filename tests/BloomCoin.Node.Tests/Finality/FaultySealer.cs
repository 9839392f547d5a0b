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
    Twins = 2,
    Rivals = 4,
}

/// <summary>
/// The fourth key of a network, beside three real nodes whose tips it sees. It never votes, and sends only valid messages.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class FaultySealer : IAsyncDisposable
{
    private readonly RelayedNetwork _network;
    private readonly ChainParameters _parameters;
    private readonly Stranger[] _peers;
    private readonly CancellationTokenSource _leaving = new();
    private readonly Task _running;
    private Queue<Block> _twins = [];

    private FaultySealer(RelayedNetwork network, Stranger[] peers, Misbehaviour what)
    {
        (_network, _parameters, _peers) = (network, ChainParameters.Sealed(network.Files.Definition), peers);
        _running = Task.WhenAny([Task.Run(() => Run(what)), .. peers.Select(peer => peer.ReadToTheEnd(_leaving.Token))]).Unwrap();
    }

    /// <summary>The number of heights at which it has given different blocks to the nodes.</summary>
    public int Splits { get; private set; }

    public bool IsConnected => !_running.IsCompleted;

    public static async Task<FaultySealer> Join(RelayedNetwork network, Misbehaviour what) =>
        new(network, await Task.WhenAll(network.All[..3].Select(node => Stranger.Establish(network[node].Ports.Gateway))), what);

    public static ChainEnd EndOf(TestNode node) => ((HostedNode)node).Services.GetRequiredService<LocalChain>().End!;

    public async ValueTask DisposeAsync()
    {
        await _leaving.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var peer in _peers) peer.Dispose();
    }

    private async Task Run(Misbehaviour what)
    {
        var (highest, common) = (EndOf(_network[0]), -1);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10), TimeProvider.System);
        for (var tick = 0; await timer.WaitForNextTickAsync(_leaving.Token); tick++)
        {
            var ends = Array.ConvertAll([0, 1, 2], node => EndOf(_network[node]));
            var first = ends.MaxBy(end => end.Tip.Height)!;
            if (what.HasFlag(Misbehaviour.Rivals) && first.Tip.Height > highest.Tip.Height && Forge(highest) is [var rival, ..])
                await Split(node => ends[node].Tip.Height < first.Tip.Height ? rival : null);
            highest = first;

            if (highest.Tip.Height > common && Array.TrueForAll(ends, end => end.Tip.Hash == highest.Tip.Hash))
            {
                common = highest.Tip.Height;
                if (what.HasFlag(Misbehaviour.FalsePhases))
                    await Send(Wire.Phase((uint)common + 1, 1, new byte[PhaseContribution.PhasesLength]));
                if (what.HasFlag(Misbehaviour.Twins) && Forge(highest) is [_, ..] twins)
                {
                    await Split(node => twins[node]);
                    _twins = new(twins[3..]);
                }
            }

            if (tick % 75 == 0 && _twins.TryDequeue(out var twin)) await Send(Wire.Block(twin.Bytes.Span));
        }
    }

    private async Task Split(Func<int, Block?> blockFor)
    {
        Splits++;
        foreach (var (node, peer) in _peers.Index())
        {
            if (blockFor(node) is { } block) await peer.Send(Wire.Block(block.Bytes.Span), _leaving.Token);
        }
    }

    private Task Send(byte[] frame) => Task.WhenAll(_peers.Select(peer => peer.Send(frame, _leaving.Token)));

    /// <summary>Returns enough twins to outlast a test's patience, the highest hash first; none if the spacing bars the key.</summary>
    private Block[] Forge(ChainEnd parent)
    {
        var key = _network.Files.Keys[3];
        if (parent.Sealers.TakeLast(2).Contains(key.Address)) return [];
        var date = Math.Max(parent.Timestamp + 1, TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());
        var end = new SealedBlocks.ChainEnd(parent.Tip.Hash, parent.Tip.Height, parent.Timestamp, parent.Difficulty);
        var block = SealedBlocks.Bare(_parameters, end, key, date, carried: null);
        return [.. Enumerable.Range(0, 300)
            .Select(nonce => Block.Create(block.Header with { Nonce = (uint)nonce }, block.Certificate, [.. block.Transactions]))
            .Select(twin => key.Seal(twin, _parameters.GenesisHash)).OrderByDescending(twin => twin.Hash)];
    }
}
