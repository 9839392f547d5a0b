using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.HostileHour;

/// <summary>A peer that respects all limits: it sends requests, answers the node's requests, sends phases, and expects answers.</summary>
/// <param name="Address">Its address, in a /16 without other peers.</param>
internal sealed record HonestPeer(IPAddress Address)
{
    private const NodeServices Services = NodeServices.Blocks | NodeServices.Phases;

    private static readonly TimeSpan Between = TimeSpan.FromSeconds(2);

    private readonly Random _random = new(BitConverter.ToInt32(Address.GetAddressBytes()));

    /// <summary>The slowest answer to each type of request.</summary>
    public ConcurrentDictionary<MessageType, TimeSpan> Slowest { get; } = new();

    /// <summary>The number of answered requests.</summary>
    public int Answers { get; private set; }

    /// <summary>The first failure; null if there is none.</summary>
    public string? Trouble { get; private set; }

    /// <summary>Keeps one connection open until the test is over.</summary>
    public async Task Run(int port, CancellationToken over)
    {
        try
        {
            var script = new PeerScript(Address, ReferenceChain.Served) { Services = Services, Block = _ => null };
            await using var peer = await ChainPeer.Connect(script, port);
            await Task.WhenAny(peer.Ended, Ask(peer, over)).Unwrap().WaitAsync(over);
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            return;
        }
        catch (Exception exception) when (exception is SocketException or TimeoutException)
        {
            Trouble = exception.Message;
        }

        Trouble ??= "the node closed the connection";
    }

    private async Task Ask(ChainPeer peer, CancellationToken over)
    {
        await Task.Delay(Between * _random.NextDouble(), TimeProvider.System, over);
        for (var turn = 0; ; turn++)
        {
            await Record(MessageType.Pong, peer.Ping());
            switch (turn % 5)
            {
                case 1:
                    await Record(MessageType.Headers, peer.AskHeaders(_random.Next(ReferenceChain.TipHeight - 100), 100));
                    break;
                case 2:
                    var height = _random.Next(ReferenceChain.TipHeight);
                    await Record(MessageType.Block, peer.Ask(Frames.GetBlocks(ReferenceChain.Ids[height]), one =>
                        one.Type == MessageType.Block && one.Payload.SequenceEqual(ReferenceChain.Served.BlockAt(height))));
                    break;
                case 4:
                    var working = (uint)ReferenceChain.TipHeight + 1;
                    await Record(MessageType.Coherence, peer.Ask(Phase(working), one => one.Type == MessageType.Coherence
                        && CoherenceMessage.TryRead(one.Payload, out var coherence, out _) && coherence.Pairs[0].Height == working));
                    break;
            }

            await Task.Delay(Between, TimeProvider.System, over);
        }
    }

    private async Task Record(MessageType type, Task<TimeSpan> answer)
    {
        try
        {
            var took = await answer;
            Slowest.AddOrUpdate(type, took, (_, slowest) => took > slowest ? took : slowest);
            Answers++;
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException($"no {type} in time", exception);
        }
    }

    /// <summary>Creates similar phases with their correct coherence.</summary>
    private byte[] Phase(uint height)
    {
        var phases = new ushort[63];
        foreach (ref var phase in phases.AsSpan()) phase = (ushort)_random.Next(20_000);
        return Frames.Phase(height, phases);
    }
}
