using System.ComponentModel;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;

namespace BloomCoin.Abstractions;

/// <summary>Collects the approvals of amendments, gives this node's own, and adopts amendments (spec/amendments.md). Key: 0.</summary>
/// <remarks>It is the same activation as <see cref="IChainGrain"/>. It pushes new approvals to the gateways with the votes.</remarks>
[Alias("amendments.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IAmendmentGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the present definition and the open proposals.</summary>
    [Alias("get"), Needs(Right.Read)]
    Task<AmendmentView> GetAmendments();

    /// <summary>
    /// Signs an amendment with the key of this node's sealer, or an open one that differs only by its end. The approval is stored when the
    /// call completes, and cannot be withdrawn. Only for operators. Repeating the call changes nothing.
    /// </summary>
    [Alias("approve"), Needs(Right.Operate)]
    Task<ApprovalReport> Approve(Amendment amendment);

    /// <summary>Counts approvals if all their signatures are valid.</summary>
    /// <param name="proposal">What <see cref="AmendmentRules.Screen"/> has let through.</param>
    /// <param name="source">The connection that delivered them, to which they are not relayed.</param>
    [Alias("add-approvals"), SilosOnly]
    Task AddApprovals(Proposal proposal, Guid? source);

    /// <summary>Checks a proof, and adopts its amendment.</summary>
    /// <returns>Whether it was new, and is stored now.</returns>
    [Alias("add-proof"), Needs(Right.Operate)]
    Task<bool> AddProof(AmendmentProof proof);
}

/// <summary>What a network is now, and what its sealers propose.</summary>
/// <param name="Definition">The node's definition with its amendments, as a file; null on mainnet.</param>
/// <param name="Open">The proposals that have not ended, with all approvals that the node knows. The one that ends first is first.</param>
/// <param name="Adopted">The amendments of the definition, oldest first.</param>
/// <param name="Key">The key of this node's sealer; null if it has none.</param>
/// <param name="Obstacle">Why this node approves nothing now; null if it can.</param>
[GenerateSerializer, Immutable, Alias("amendments.view.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AmendmentView(
    [property: Id(0)] string? Definition, [property: Id(1)] Proposal[] Open, [property: Id(2)] AmendmentProof[] Adopted,
    [property: Id(3)] Hash256? Key, [property: Id(4)] string? Obstacle)
{
    /// <summary>The sealers whose votes for the last blocks the node has seen.</summary>
    [Id(5)]
    public Hash256[] Voters { get; init; } = [];

    /// <summary>The ids of the proposals that the last adoption has made void.</summary>
    [Id(9)]
    public Hash256[] Voided { get; init; } = [];
}

/// <summary>The result of an approval.</summary>
/// <param name="Proposal">The amendment with all approvals that the node knows; null if it is refused.</param>
/// <param name="Refusal">Why the node has not approved; null if it has.</param>
[GenerateSerializer, Immutable, Alias("amendments.approval.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ApprovalReport([property: Id(0)] Proposal? Proposal, [property: Id(1)] string? Refusal)
{
    /// <summary>The refusal that the HTTP API answers with 503. Silos recognise the refusal by its text, so the text must stay.</summary>
    internal static ApprovalReport AgentDown { get; } =
        new(null, "the agent of the sealer's key is unavailable; bloom status names the cause, and the approval can be repeated");
}
