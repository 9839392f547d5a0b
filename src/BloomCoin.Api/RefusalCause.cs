namespace BloomCoin.Api;

/// <summary>
/// The causes of refusals that a program can act on. An answer has its cause in the header <see cref="Header"/>, and in the field
/// <see cref="Field"/> of its problem details.
/// </summary>
public static class RefusalCause
{
    /// <summary>The name of the header.</summary>
    public const string Header = "Bloom-Cause";

    /// <summary>The name of the field, also in the result for one transaction of a batch.</summary>
    public const string Field = "cause";

    /// <summary>The node has not carried out the request, because too many others wait. The status is 503.</summary>
    public const string Busy = "busy";

    /// <summary>The transaction spends an output that this node does not know. Submit its parent, or repeat the request.</summary>
    public const string MissingInput = "missing_input";

    /// <summary>The signatures are not those of the signers that the payer has on this node. Look the signers up, and sign again.</summary>
    public const string WrongSigners = "wrong_signers";

    /// <summary>
    /// The node has another final block at the height of a position. The status is 409. Without this cause, the node may only be behind.
    /// </summary>
    public const string PositionGone = "position_gone";
}
