using System.ComponentModel;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Client;
using Microsoft.AspNetCore.Mvc;

namespace BloomCoin.Web.Api;

/// <summary>GET and POST /proposals, POST /proposals/{id}/approval, GET /network/definition and /network/amendments</summary>
internal static class ProposalRoutes
{
    /// <summary>The maximum size of the body: the keys of all sealers and members, each on an indented line.</summary>
    private const int MaxBody = 100 * (NetworkDefinition.MaxSealers + NetworkDefinition.MaxMembers);

    private const string Tag = "Network", IdText = "The id of the proposal, 64 hexadecimal digits.";

    private const string Effect = "An approval cannot be withdrawn. With those of a quorum the network adopts the change, and payments "
        + "wait until a quorum of the new sealers runs.";

    /// <summary>How long status waits for the proposals. It must answer most of all when a part of the node does not.</summary>
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(2);

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/network/definition", GetDefinition).WithName("getDefinition").WithTags(Tag)
            .WithSummary("Returns the present definition as a file for other nodes")
            .Produces<JsonElement>().ProducesProblem(StatusCodes.Status404NotFound).AsShort();
        api.MapGet("/network/amendments", ListAdopted).WithName("listAmendments").WithTags(Tag)
            .WithSummary("Returns the proofs of the amendments that the network has adopted").AsShort();
        api.MapGet("/proposals", List).WithName("listProposals").WithSummary("Lists the open proposals").WithTags(Tag);
        api.MapGet("/proposals/{id}", Get).WithName("getProposal")
            .WithSummary("Returns a proposal, with its height once adopted").WithTags(Tag)
            .ProducesProblem(StatusCodes.Status404NotFound);
        api.MapPost("/proposals", Propose).Requires(Right.Operate).WithName("propose").WithTags(Tag)
            .WithSummary("Proposes a change of the network for seven days, and approves it with this node's key")
            .WithDescription(Effect + " Example: `{\"fee_rate\": 100}`.")
            .ProducesProblem(StatusCodes.Status422UnprocessableEntity).ProducesProblem(StatusCodes.Status413PayloadTooLarge)
            .WithMetadata(new RequestSizeLimitAttribute(MaxBody)).DisableValidation();
        api.MapPost("/proposals/{id}/approval", Approve).Requires(Right.Operate).WithName("approve").WithTags(Tag)
            .WithSummary("Approves a proposal with this node's key").WithDescription($"{Effect} You can safely repeat the request.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status422UnprocessableEntity);
    }

    /// <summary>Returns the ids of the proposals that wait for this node's sealer; none if the node cannot tell at once.</summary>
    public static async Task<string[]> ListUnapproved(IBloomClient node, ChainParameters network, CancellationToken cancellation)
    {
        if (network.Definition is not { HasVotes: true }) return [];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(StatusTimeout);
        try
        {
            return await node.Chain.ListUnapproved(limit.Token);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested && failure is not OutOfMemoryException)
        {
            return [];   // health says why
        }
    }

    private static async Task<Results<ContentHttpResult, ProblemHttpResult>> GetDefinition(
        IBloomClient node, CancellationToken cancellation) =>
        (await node.Chain.GetAmendments(cancellation)).Definition is { } file
            ? TypedResults.Text(file, "application/json")
            : Problem.Missing("mainnet has no definition");

    private static async Task<AmendmentsFacts> ListAdopted(IBloomClient node, CancellationToken cancellation) =>
        new([.. (await node.Chain.GetAmendments(cancellation)).Adopted.Select(proof => Convert.ToHexStringLower(proof.Bytes.Span))]);

    private static async Task<ProposalsFacts> List(
        IBloomClient node, [FromServices] ChainParameters network, CancellationToken cancellation)
    {
        var view = await node.Chain.GetAmendments(cancellation);
        var needed = FindList(view, network)?.Quorum ?? 0;
        return new ProposalsFacts([.. view.Open.Select(proposal => Describe(proposal, needed))], view.Key?.ToString(), view.Obstacle)
        {
            Voided = view.Voided is [_, ..] ids ? Array.ConvertAll(ids, id => id.ToString()) : null,
            Voters = view.Voters.Select(key => key.ToString()).ToList(),
        };
    }

    private static async Task<Results<Ok<ProposalFacts>, ProblemHttpResult>> Get(
        IBloomClient node, [FromServices] ChainParameters network, [Description(IdText)] string id, CancellationToken cancellation)
    {
        if (!Hash256.TryParse(id, out var known)) return Malformed(id);
        return Find(await node.Chain.GetAmendments(cancellation), network, known) is { } facts ? TypedResults.Ok(facts) : Missing(known);
    }

    private static async Task<Results<Ok<ProposalFacts>, ProblemHttpResult>> Propose(
        IBloomClient node, [FromServices] ChainParameters network, TimeProvider time, NetworkChangeFacts change, HttpContext context,
        CancellationToken cancellation)
    {
        var list = FindList(await node.Chain.GetAmendments(cancellation), network);
        if (list is null) return Refused("the network has no votes: give it some with bloom network change FILE --quorum");
        Amendment amendment;
        try
        {
            var replaces = change.Replaces is null ? list.Hash
                : Hash256.TryParse(change.Replaces, out var named) ? named : throw new FormatException("replaces is not a list hash");
            amendment = Proposing.Draft(network.GenesisHash, replaces, Read(change), time.GetUtcNow());
            if (amendment.FindKeyFault() is { } fault) throw new FormatException(fault);
        }
        catch (FormatException wrong)
        {
            return Problem.Malformed($"the change is not valid: {wrong.Message}");
        }

        LocalOperator.Vouch(context, amendment);
        return Answer(await node.Chain.Approve(amendment, cancellation), list);
    }

    private static async Task<Results<Ok<ProposalFacts>, ProblemHttpResult>> Approve(
        IBloomClient node, [FromServices] ChainParameters network, [Description(IdText)] string id, HttpContext context,
        CancellationToken cancellation)
    {
        if (!Hash256.TryParse(id, out var known)) return Malformed(id);
        var view = await node.Chain.GetAmendments(cancellation);
        if (Array.Find(view.Open, proposal => proposal.Amendment.Id == known) is { } open)
        {
            LocalOperator.Vouch(context, open.Amendment);
            var report = await node.Chain.Approve(open.Amendment, cancellation);
            view = report.Proposal is null ? await node.Chain.GetAmendments(cancellation) : view;   // others may have been enough meanwhile
            if (view.Adopted.All(proof => proof.Amendment.Id != known)) return Answer(report, FindList(view, network)!);
        }

        return Find(view, network, known) is { } adopted ? TypedResults.Ok(adopted) : Missing(known);
    }

    /// <summary>Returns the present list. This silo's own definition may lack the newest amendment for a moment.</summary>
    private static SealerList? FindList(AmendmentView view, ChainParameters network) =>
        network.FileDefinition is { } file ? AmendmentRules.FindList(AmendmentRules.Complete(file, view.Adopted)) : null;

    private static ProposalFacts? Find(AmendmentView view, ChainParameters network, Hash256 id)
    {
        if (Array.Find(view.Adopted, proof => proof.Amendment.Id == id) is { } adopted)
        {
            var former = SealerList.At(AmendmentRules.Complete(network.FileDefinition!, view.Adopted), adopted.Height);
            return Describe(adopted.Proposal, former?.Quorum ?? 0) with { Height = adopted.Height + 1 };
        }

        var open = Array.Find(view.Open, proposal => proposal.Amendment.Id == id);
        return open is null ? null : Describe(open, FindList(view, network)?.Quorum ?? 0);
    }

    private static Results<Ok<ProposalFacts>, ProblemHttpResult> Answer(ApprovalReport report, SealerList list) =>
        report.Proposal is { } proposal ? TypedResults.Ok(Describe(proposal, list.Quorum))
        : report == ApprovalReport.AgentDown ? TypedResults.Problem(report.Refusal, statusCode: StatusCodes.Status503ServiceUnavailable)
        : Refused($"the node does not approve it: {report.Refusal}");

    private static ProposalFacts Describe(Proposal proposal, int needed)
    {
        var (amendment, change) = (proposal.Amendment, proposal.Amendment.Change);
        var facts = new NetworkChangeFacts
        {
            Replaces = amendment.Replaces.ToString(),
            Sealers = ToText(change.Sealers),
            Quorum = change.Quorum,
            Members = ToText(change.Members),
            Public = change.MakesPublic ? true : null,
            Reward = change.Reward,
            FeeRate = change.FeeRate,
            Claims = change.AddsClaims ? true : null,
            Signers = change.AddsSigners ? true : null,
        };
        return new ProposalFacts(amendment.Id.ToString(), facts, UtcTime.Format(amendment.End), ToText(proposal.Keys)!, needed);

        static List<string>? ToText(IEnumerable<Hash256>? keys) => keys?.Select(key => key.ToString()).ToList();
    }

    /// <exception cref="FormatException">A key is not written as it should be.</exception>
    private static NetworkChange Read(NetworkChangeFacts change)
    {
        return new NetworkChange
        {
            Sealers = ReadKeys(change.Sealers, "sealers"),
            Quorum = change.Quorum,
            Members = ReadKeys(change.Members, "members"),
            MakesPublic = change.Public == true,
            AddsClaims = change.Claims == true,
            AddsSigners = change.Signers == true,
            Reward = change.Reward,
            FeeRate = change.FeeRate,
        };

        static List<Hash256>? ReadKeys(IReadOnlyList<string>? keys, string field) => keys?.Select((text, i) =>
            AddressText.TryParse(text, out var key, out var fault) ? key : throw new FormatException($"{field}[{i}] {fault}")).ToList();
    }

    private static ProblemHttpResult Malformed(string id) => Problem.Malformed($"{id} is not a proposal id of 64 hexadecimal digits");

    private static ProblemHttpResult Missing(Hash256 id) =>
        Problem.Missing($"the node has no proposal {id}: it has not arrived, it has ended, or the network has adopted another one");

    private static ProblemHttpResult Refused(string detail) =>
        TypedResults.Problem(detail, statusCode: StatusCodes.Status422UnprocessableEntity);
}
