using System.Collections.Concurrent;
using System.Reflection;
using BloomCoin.Abstractions;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>Peer grains that record the events and connections reported to them.</summary>
internal sealed class ScriptedPeers
{
    /// <summary>The reported events, in order.</summary>
    public ConcurrentQueue<(string Peer, PeerEvent What, int Count)> Notes { get; } = new();

    /// <summary>The reported connections, in order.</summary>
    public ConcurrentQueue<PeerConnected> Reports { get; } = new();

    /// <summary>The connections whose end was reported, in order.</summary>
    public ConcurrentQueue<Guid> Ends { get; } = new();

    /// <summary>The number of valid blocks that peers have delivered in the past, by their keys.</summary>
    public ConcurrentDictionary<string, long> Delivered { get; } = new(StringComparer.Ordinal);

    public IPeerGrain Peer(string key) => ScriptedPeerGrain.Make(key, this);

    /// <summary>Returns the counts of all reports of one kind of event for one peer.</summary>
    public int[] Noted(string key, PeerEvent what) => [.. Notes.Where(note => note.Peer == key && note.What == what).Select(note => note.Count)];
}

/// <summary>The grain of one peer.</summary>
public class ScriptedPeerGrain : DispatchProxy
{
    private string _key = "";
    private ScriptedPeers? _peers;

    internal static IPeerGrain Make(string key, ScriptedPeers peers)
    {
        var grain = Create<IPeerGrain, ScriptedPeerGrain>();
        ((ScriptedPeerGrain)grain)._key = key;
        ((ScriptedPeerGrain)grain)._peers = peers;
        return grain;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod?.Name == nameof(IPeerGrain.GetRecord))
        {
            var events = new long[Enum.GetValues<PeerEvent>().Length];
            events[(int)PeerEvent.ValidBlock] = _peers!.Delivered.GetValueOrDefault(_key);
            return Task.FromResult(new PeerState(null, "", -1, 0, 0, null, null, events));
        }

        if (targetMethod?.Name == nameof(IPeerGrain.Note)) _peers!.Notes.Enqueue((_key, (PeerEvent)args![0]!, (int)args[1]!));
        else if (targetMethod?.Name == nameof(IPeerGrain.NoteViolation)) _peers!.Notes.Enqueue((_key, (PeerEvent)args![0]!, 1));
        else if (targetMethod?.Name == nameof(IPeerGrain.Connected)) _peers!.Reports.Enqueue((PeerConnected)args![0]!);
        else if (targetMethod?.Name == nameof(IPeerGrain.Disconnected)) _peers!.Ends.Enqueue((Guid)args![0]!);
        else throw new NotSupportedException(targetMethod?.Name);
        return Task.CompletedTask;
    }
}
