using BloomCoin.Peering.Protocol;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>A liar that speaks on a connection itself, instead of a node.</summary>
internal interface IPuppeteer
{
    /// <summary>Sees a message that the honest node has sent.</summary>
    /// <param name="answer">Lets a message arrive at that node, on the same connection.</param>
    /// <param name="type">The type of the message.</param>
    /// <param name="payload">The message.</param>
    void Hear(Action<MessageType, byte[]> answer, MessageType type, ReadOnlyMemory<byte> payload);

    /// <summary>Returns when to answer a request, and whether with what was requested; null for never.</summary>
    (TimeSpan Delay, bool IsRefused)? PlanAnswer(MessageType request);
}
