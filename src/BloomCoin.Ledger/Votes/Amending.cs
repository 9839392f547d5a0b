using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// Answers what operators and gateways ask of amendments. Takes the writer's lock only where a step must follow. Thread-safe.
/// </summary>
internal sealed class Amending(
    Voting voting, IVoteStore store, ChainParameters parameters, PrivateKey? key, TimeProvider time, Action<Proposal, Guid?> sendApprovals)
{
    private static readonly ConditionalWeakTable<NetworkDefinition, string> Files = [];

    private ProposalPool Pool => voting.Votes.Amendments.Pool;

    private NetworkDefinition Network => parameters.Definition!;

    /// <inheritdoc cref="IAmendmentGrain.GetAmendments"/>
    public AmendmentView GetView()
    {
        var network = Network;
        var file = Files.GetValue(network, static one => one.ToJson());
        Pool.Sweep(AmendmentRules.FindList(network), time.GetUtcNow());
        return new AmendmentView(file, [.. Pool.Open], [.. network.Amendments], key?.Address, FindObstacle(network))
        {
            Voters = AmendmentRules.FindList(network) is { } list ? voting.Votes.Turnout.FindVoters(list, voting.Votes.State) : [],
            Voided = [.. Pool.Overtaken.Select(proposal => proposal.Amendment).Where(IsVoid).Select(amendment => amendment.Id)],
        };

        bool IsVoid(Amendment other) => network.Amendments is [.., { Amendment: var last }] && other.Replaces == last.Replaces
            && !other.IsLike(last) && other.End >= time.GetUtcNow().ToUnixTimeSeconds();
    }

    /// <inheritdoc cref="IAmendmentGrain.Approve"/>
    public async Task<ApprovalReport> Approve(Amendment asked)
    {
        var (network, now) = (Network, time.GetUtcNow());
        if (network.Amendments.FirstOrDefault(proof => proof.Amendment.IsLike(asked)) is { } adopted) return new(adopted.Proposal, null);
        if (FindObstacle(network) is { } obstacle) return new(null, obstacle);

        Pool.Sweep(AmendmentRules.FindList(network), now);
        var known = Pool.Find(asked.Id) ?? Pool.Open.LastOrDefault(open => open.Amendment.IsLike(asked));
        var amendment = known?.Amendment ?? asked;
        if (key!.TrySign(sealer => sealer.Approve(amendment)) is not { } approval) return ApprovalReport.AgentDown;
        var own = new Proposal(amendment, [.. known?.Approvals.Where(other => other.Key != key.Address) ?? [], approval]);
        var refusal = AmendmentRules.Screen(own, AmendmentRules.FindList(network), parameters.GenesisHash, now)
            ?? await voting.Writer.Cores.Run(amendment.FindKeyFault)
            ?? (Pool.HasRoom(key.Address, amendment) ? null
                : $"this sealer has approved {ProposalPool.MaxPerSealer} proposals that end later");
        if (refusal is not null) return new(null, refusal);

        await store.AddProposal(own, now);
        await AddApprovals(own, source: null);
        return new(Pool.Find(amendment.Id) ?? own, null);
    }

    /// <inheritdoc cref="IAmendmentGrain.AddApprovals"/>
    public async Task AddApprovals(Proposal received, Guid? source)
    {
        var list = AmendmentRules.FindList(Network);
        if (AmendmentRules.Screen(received, list, parameters.GenesisHash, time.GetUtcNow()) is not null) return;
        if (Pool.Add(received) is not { } all) return;

        // The sender lacks the approvals that it has not sent.
        sendApprovals(all, all.Approvals.Count > received.Approvals.Count ? null : source);
        if (!list!.IsQuorum(all.Keys)) return;
        await voting.Writer.Cores.Run(all.Amendment.FindKeyFault);   // it can take a second, so it does not run under the lock
        await voting.Writer.Settle();
    }

    /// <inheritdoc cref="IAmendmentGrain.AddProof"/>
    public async Task<bool> AddProof(AmendmentProof proof)
    {
        if (IsKnown()
            || await voting.Writer.Cores.Run(() => AmendmentRules.FindFault(proof, parameters, SignatureCheck.Verifies)) is not null)
            return false;
        var isNew = false;
        await voting.Writer.Settle(() => (isNew, voting.Votes.Amendments.Offered) = (!IsKnown(), proof));
        return isNew && IsKnown();

        bool IsKnown() => parameters.Proofs.Any(known => known.Block == proof.Block);
    }

    private string? FindObstacle(NetworkDefinition network) =>
        !network.HasVotes ? "the network has no votes"
        : AmendmentRules.FindPlanned(network, voting.Votes.State.Final) is { } height
            ? $"the definition has an entry for height {height}, which is not final yet"
        : key is null ? "this node has no sealer's key"
        : !AmendmentRules.FindList(network)!.Contains(key.Address) ? $"this node's key {key.Address} is not a sealer"
        : null;
}
