using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>Records the votes, approvals and proofs that a gateway passes on, and answers what the test has set.</summary>
/// <remarks>Abstract, because the silos of the tests would otherwise find two classes for the interface, and choose neither.</remarks>
internal abstract class ScriptedFinality : IFinalityGrain, IAmendmentGrain
{
    public static ScriptedFinality Create() => new Instance();

    public ConcurrentQueue<VoteSet> Added { get; } = new();

    public ConcurrentQueue<Proposal> Approved { get; } = new();

    public ConcurrentQueue<AmendmentProof> Proved { get; } = new();

    public Proposal[] Open { get; set; } = [];

    public FinalityView View { get; set; } = new(new VoteScope(0, default, null, 0), [], IsTipFinal: true);

    /// <summary>The final blocks below the newest one.</summary>
    public HashSet<Hash256> Final { get; } = [];

    /// <summary>The starts of the stretches without commits.</summary>
    public List<int> Missing { get; } = [];

    public Task<bool> AddVotes(VoteSet votes, Guid? source)
    {
        Added.Enqueue(votes);
        return Task.FromResult(true);
    }

    public Task<FinalityView> GetView() => Task.FromResult(View);

    public Task<bool> IsFinal(int height, Hash256 block) => Task.FromResult(Final.Contains(block));

    public Task<int?> FindMissing(int from) => Task.FromResult(Missing.Where(start => start >= from).Min(start => (int?)start));

    public Task<bool> Resume() => throw new NotSupportedException();

    public Task<FirstStart> FindFirstStart() => throw new NotSupportedException();

    public Task<FirstStart> PermitFirstStart(Hash256 nodeId) => throw new NotSupportedException();

    public Task<AmendmentView> GetAmendments() => Task.FromResult(new AmendmentView(null, Open, [], null, null));

    public Task<ApprovalReport> Approve(Amendment amendment) => throw new NotSupportedException();

    public Task AddApprovals(Proposal proposal, Guid? source)
    {
        Approved.Enqueue(proposal);
        return Task.CompletedTask;
    }

    public Task<bool> AddProof(AmendmentProof proof)
    {
        Proved.Enqueue(proof);
        return Task.FromResult(false);
    }

    private sealed class Instance : ScriptedFinality;

    public Task<LostReport> DeclareLost(string node) => throw new NotSupportedException();

    public Task<LostReport> DeclareAllLost(string host) => throw new NotSupportedException();

    public Task<KnownNodeList> ListKnownNodes() => throw new NotSupportedException();

    public Task<ForgetReport> ForgetNodes(string name) => throw new NotSupportedException();
}
