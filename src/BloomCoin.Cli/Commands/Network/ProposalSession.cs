using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Cli.Terminal;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>Shows, proposes and approves changes at one node, and waits until the network has adopted them.</summary>
internal sealed class ProposalSession(
    CommandContext context, NodeApi node, NetworkDefinition network, ProposalsFacts open, CancellationToken cancellation)
{
    public const string ReplaceFile =
        "replace the definition by the output of bloom network export. With the old file, a node that loses its data can undo payments";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100), LongestWait = TimeSpan.FromMinutes(1);

    /// <summary>How long a proposal may take from the node at which it was made.</summary>
    private static readonly TimeSpan Arrival = TimeSpan.FromSeconds(3);

    /// <summary>The node's definition with its amendments.</summary>
    public NetworkDefinition Network => network;

    /// <summary>Why the node approves nothing now; null if it can.</summary>
    public string? Obstacle =>
        network.Name == NetworkDefinition.Devnet.Name ? "the devnet cannot be changed: create a network with bloom network new"
        : !network.HasVotes ? $"{network.Name} has no votes, so only its file changes it: see bloom network change --help"
        : open.Obstacle is { } obstacle ? $"the node cannot approve: {obstacle}"
        : null;

    private SealerList Present => AmendmentRules.FindList(network)!;

    public static async Task<ProposalSession> Open(CommandContext context, NodeApi node, CancellationToken cancellation)
    {
        var network = NetworkDefinition.Parse(Encoding.UTF8.GetBytes(await ReadDefinition(node, cancellation)));
        return new(context, node, network, await node.Get("proposals", ApiJson.Default.ProposalsFacts, cancellation), cancellation);
    }

    /// <summary>Returns the node's definition as the text of a file. It is read whole, so that no part of one is ever printed.</summary>
    public static async Task<string> ReadDefinition(NodeApi node, CancellationToken cancellation) =>
        await node.Get("network/definition", DefinitionJson.Default.JsonElement, cancellation) is { ValueKind: JsonValueKind.Object } file
            && file.TryGetProperty("sealers", out _)
            ? file.GetRawText()
            : throw new NodeException($"there is no BloomCoin node at {node.Address}: its answer is no definition of a network");

    /// <summary>Returns the proofs of the amendments that the node has adopted.</summary>
    public static async Task<List<AmendmentProof>> ReadProofs(NodeApi node, CancellationToken cancellation) =>
    [
        .. (await node.Get("network/amendments", ApiJson.Default.AmendmentsFacts, cancellation)).Proofs
            .Select(proof => AmendmentProof.Read(Convert.FromHexString(proof))),
    ];

    /// <summary>Returns the node's definition as a file that tells its amendments from repairs.</summary>
    public static async Task<string> Export(NodeApi node, CancellationToken cancellation)
    {
        var file = await ReadDefinition(node, cancellation);
        var definition = NetworkDefinition.Parse(Encoding.UTF8.GetBytes(file));
        if (definition.Changes.All(entry => entry.Parent is null)) return file;
        var proven = (await ReadProofs(node, cancellation)).Select(proof => (Hash256?)proof.Block).ToHashSet();
        var entries = definition.Changes.Select(entry => entry with { IsAmendment = proven.Contains(entry.Parent) });
        return (definition with { Changes = [.. entries] }).ToExportedJson().TrimEnd();
    }

    public int List(bool asJson) => context.Show(open, ApiJson.Indented.ProposalsFacts, asJson, (facts, sheet) =>
    {
        if (facts.Proposals.Count == 0) sheet.AddLine($"there are no open proposals");
        foreach (var (index, proposal) in facts.Proposals.Index())
        {
            if (index > 0) sheet.AddLine($"");
            sheet.Add("id", proposal.Id);
            WriteChange(proposal.Change, sheet);
            WriteApprovals(proposal, sheet);
        }

        if (facts.Proposals.Count > 1) sheet.Add("note", "when one of these is adopted, the others become void");
        foreach (var id in facts.Voided ?? []) sheet.Add("void", DescribeVoid(id));
    });

    public async Task<int> Propose(NetworkChange change, bool insists)
    {
        try
        {
            if (new Amendment(default, Present.Hash, end: 0, change).FindKeyFault() is { } fault) throw new FormatException(fault);
        }
        catch (FormatException wrong)
        {
            return context.End(ExitCode.Unusable, $"cannot propose the change: {wrong.Message}");
        }

        var facts = new NetworkChangeFacts
        {
            Replaces = Present.Hash.ToString(),
            Sealers = change.Sealers?.Select(key => key.ToString()).ToList(),
            Quorum = change.Quorum,
            Members = change.Members?.Select(key => key.ToString()).ToList(),
            Reward = change.Reward,
            FeeRate = change.FeeRate,
            Claims = change.AddsClaims ? true : null,
            Signers = change.AddsSigners ? true : null,
        };
        return await Sign(facts, insists, () => node.Post(
            "proposals", facts, ApiJson.Default.NetworkChangeFacts, ApiJson.Default.ProposalFacts, cancellation));
    }

    public async Task<int> Approve(Hash256 id, bool insists)
    {
        if (!network.HasVotes) return context.End(ExitCode.Refused, Obstacle!);
        if (open.Voided?.Contains($"{id}") == true) return context.End(ExitCode.Refused, DescribeVoid($"{id}"));
        var proposal = await Find($"{id}");
        for (var start = context.Time.GetTimestamp(); proposal is null && context.Time.GetElapsedTime(start) < Arrival;)
        {
            await Task.Delay(Pause, context.Time, cancellation);
            proposal = await Find($"{id}");
        }

        proposal ??= await node.Get($"proposals/{id}", ApiJson.Default.ProposalFacts, cancellation);   // the node says why it has none
        if (proposal.Height is { } height) return context.End(ExitCode.Done, Invariant($"adopted already, from height {height} on"));
        if (Obstacle is { } obstacle) return context.End(ExitCode.Refused, obstacle);
        return await Sign(proposal.Change, insists || proposal.Approvals.Contains(open.Key), () => node.Post(
            $"proposals/{id}/approval", ReadOnlyMemory<byte>.Empty, ApiJson.Default.ProposalFacts, cancellation));
    }

    private static string DescribeVoid(string id) =>
        $"{id} is void, because another proposal was adopted: propose its change again if you still want it";

    private static void WriteKeys(string name, IReadOnlyList<Hash256> before, IReadOnlyList<string> after, FactSheet sheet)
    {
        var keys = after.Select(key => Hash256.Parse(key)).ToList();
        foreach (var key in keys) sheet.Add($"  {name}", sheet.Address(key) + (before.Contains(key) ? "" : " (new)"));
        foreach (var key in before.Except(keys)) sheet.Add("  removed", sheet.Address(key));
    }

    private Task<ProposalFacts?> Find(string id) => node.Find($"proposals/{id}", ApiJson.Default.ProposalFacts, cancellation);

    private SealerList ListAfter(NetworkChangeFacts change) =>
        change.Sealers is { } keys ? new SealerList(change.Quorum!.Value, keys.Select(key => Hash256.Parse(key))) : Present;

    /// <summary>Shows a change, lets the node approve it, and waits if no other approval is needed.</summary>
    private async Task<int> Sign(NetworkChangeFacts change, bool insists, Func<Task<ProposalFacts>> approve)
    {
        context.Report(change: null, sheet => WriteChange(change, sheet));
        if (await DescribeAbsence(ListAfter(change)) is { } absence)
        {
            if (!insists) return context.End(ExitCode.Refused, $"{absence}. Start and connect them, or add --yes");
            await context.Error.WriteLineAsync($"bloom: {absence}");
        }

        var proposal = await approve();
        var done = $"approved {proposal.Id}";
        var rivals = open.Proposals.Select(other => other.Id).Where(id => id != proposal.Id).ToList();
        context.Report(done, sheet =>
        {
            sheet.Add("id", proposal.Id);
            WriteApprovals(proposal, sheet);
            if (proposal.Approvals.Count < proposal.Needed)
                rivals.ForEach(id => sheet.Add("rival", $"{id} is open too: when one of the two is adopted, the other becomes void"));
        });
        if (proposal.Approvals.Count < proposal.Needed)
            return context.Report(done, sheet => sheet.Add("state", $"waits for other sealers: bloom network approve {proposal.Id}"));

        for (var start = context.Time.GetTimestamp(); proposal.Height is null;)
        {
            if (context.Time.GetElapsedTime(start) is var waited && waited >= LongestWait && waited >= network.GetPace().Overdue)
                return context.End(ExitCode.NotFinal, "a quorum has approved, but the change is not adopted yet: see bloom status");
            await Task.Delay(Pause, context.Time, cancellation);
            proposal = await node.Get($"proposals/{proposal.Id}", ApiJson.Default.ProposalFacts, cancellation);
        }

        return context.Report(done, sheet =>
        {
            sheet.Add("state", $"adopted, from height {proposal.Height} on");
            rivals.ForEach(id => sheet.Add("void", DescribeVoid(id)));
            if (change.Sealers is not null) sheet.Add("file", $"at every sealer's node, {ReplaceFile}");
            if (open.Key is { } own && !ListAfter(change).Contains(Hash256.Parse(own)))
                sheet.Add("note", "this node's key no longer seals. If a new key replaces it, give that to the node now, and restart it");
            if (change.Sealers is [_]) sheet.Add("next", "a key that was no sealer before waits until you run bloom resume at its node");
        });
    }

    /// <summary>Says that too few of some sealers are known to run; null if they are a quorum.</summary>
    private async Task<string?> DescribeAbsence(SealerList list)
    {
        var peers = await node.Get("peers?sort=Age&descending=true&limit=1000", ApiJson.Default.PeersFacts, cancellation);
        var keys = peers.Peers.Select(peer => peer.Key).Append(open.Key).OfType<string>().Select(key => Hash256.Parse(key)).ToHashSet();
        var present = keys.Count(list.Contains);
        if (peers.Peers.Count > 0 && !Present.IsQuorum(keys))
        {
            // The node reaches the sealers through others. Their votes show that they run, and so will the approvals of a quorum.
            keys.UnionWith(open.Voters?.Select(key => Hash256.Parse(key)) ?? []);
            var approvers = Present.Quorum - Present.Sealers.Except(list.Sealers).Count();
            present = Math.Max(keys.Count(list.Contains), approvers + keys.Except(Present.Sealers).Count(list.Contains));
        }

        return present >= list.Quorum ? null
            : Invariant($"{present} of the new sealers are connected to this node, and {list.Quorum} must run: after the change, ")
                + "payments will wait until they do";
    }

    private void WriteChange(NetworkChangeFacts change, FactSheet sheet)
    {
        var (before, after) = (Present, ListAfter(change));
        sheet.Add("sealers", Invariant($"{after.Sealers.Count}, of which {after.Quorum} must run; {after.MayFail} may fail")
            + (after.MayFail == before.MayFail ? "" : Invariant($" instead of {before.MayFail}")));
        sheet.Add("quorum", Invariant($"the votes of {after.Quorum} make a block final; {after.MayLie} may lie or have their key stolen")
            + (after.MayLie == before.MayLie ? "" : Invariant($" instead of {before.MayLie}")));
        if (change.Sealers is { } sealers) WriteKeys("sealer", before.Sealers, sealers, sheet);
        if (change.Public == true) sheet.Add("private", "no longer: every node may connect and read");
        if (change.Members is { } members)
        {
            sheet.Add("private", $"only the sealers{(members.Count == 0 ? "" : " and these members")} may connect");
            WriteKeys("member", network.Members ?? [], members, sheet);
        }

        var remaining = change.Members?.Select(key => Hash256.Parse(key)).ToList() ?? network.Members ?? [];
        foreach (var key in before.Sealers.Except(after.Sealers).Intersect(remaining))
            sheet.Add("warning", $"{sheet.Address(key)} is a member afterwards, and reads on");
        foreach (var key in (network.Members ?? []).Except(remaining).Intersect(after.Sealers))
            sheet.Add("warning", $"{sheet.Address(key)} is a sealer afterwards, and reads on");
        if (change.Reward is { } reward) NetworkText.WriteReward(reward, network.Symbol, network.MinBlockTimeMs, sheet);
        if (change.FeeRate is not null) NetworkText.WriteFeeRate(change.FeeRate, network.Symbol, sheet);
        if (change.Claims == true) sheet.Add("claims", $"{NetworkText.Claims}. Nodes of earlier versions cannot follow afterwards");
        if (change.Signers == true) sheet.Add("signers", $"{NetworkText.Signers}. Nodes of earlier versions cannot follow afterwards");
    }

    private void WriteApprovals(ProposalFacts proposal, FactSheet sheet)
    {
        sheet.Add("approvals", $"{proposal.Approvals.Count} of {proposal.Needed} that are needed");
        foreach (var key in proposal.Approvals) sheet.Add("  approved", sheet.Address(key) + (key == open.Key ? " (this node)" : ""));
        sheet.Add("until", proposal.Until);
    }
}

[JsonSerializable(typeof(JsonElement))]
internal sealed partial class DefinitionJson : JsonSerializerContext;
