using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Limits;

/// <summary>Counts the messages that a peer sends without a request (spec/wire-protocol 6). This base class admits all of them.</summary>
public class ReceiveLimits
{
    public static ReceiveLimits None { get; } = new();

    /// <summary>Returns whether to handle a message. One over a limit is dropped; a flood closes the connection.</summary>
    public virtual bool Admits(MessageType type) => true;

    /// <summary>Returns whether to handle the answer to an expired request. One over a limit is dropped without a penalty.</summary>
    public virtual bool AdmitsLate(MessageType type) => true;

    /// <summary>Returns whether to handle a TX that a sealer pushes. One over the limit of its key is dropped without a penalty.</summary>
    public virtual bool AdmitsPush() => true;
}
