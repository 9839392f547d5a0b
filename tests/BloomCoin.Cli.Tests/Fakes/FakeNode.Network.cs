using BloomCoin.Abstractions;
using BloomCoin.Chain.Amendments;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>One open proposal, which the test sets, scores, and a sealer that gives up every node.</summary>
internal sealed partial class FakeNode : ISealerClient
{
    public AmendmentView? Amendments { get; set; }

    public Task<AmendmentView> GetAmendments(CancellationToken cancellation = default) =>
        Task.FromResult(Amendments ?? throw new NotSupportedException("the test has set no amendments"));

    public Task<ApprovalReport> Approve(Amendment amendment, CancellationToken cancellation = default) =>
        Reply(new ApprovalReport(Amendments!.Open[0], null));

    public Task<LostReport> DeclareLost(string node, CancellationToken cancellation = default) => Reply(new LostReport(true, []));

    public Task<KnownNodeList> ListKnownNodes(CancellationToken cancellation = default) => Reply(new KnownNodeList([], IsFull: false));

    Task<LostReport> ISealerClient.DeclareAllLost(string host, CancellationToken cancellation) => throw new NotSupportedException();

    public Task<ForgetReport> ForgetNodes(string name, CancellationToken cancellation = default) => Reply(new ForgetReport([name], null));

    /// <summary>Forgets all blocks of the best chain but the first ones.</summary>
    public void Rewind(int count)
    {
        foreach (var hash in _best.Skip(count)) _blocks.Remove(hash);
        _best = _best[..count];
    }
}
