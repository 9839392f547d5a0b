using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>Finality on mainnet and the devnet, which can never have votes: every branch competes, and the tip is the only fence.</summary>
internal sealed class NoVotes(IChainStore store) : IFinality, IChainFence, IBranchJudge
{
    public IChainFence Fence => this;

    public IBranchJudge Branches => this;

    public SealGate? Gate => null;

    public BlockId? Final => null;

    public bool IsUnsettled => false;

    public Task<bool> Load() => Task.FromResult(false);

    public Task CompareWithStore() => Task.CompletedTask;

    public void NoteStored(IReadOnlyList<StoredBlock> blocks, bool isSealedHere)
    {
        // No vote depends on them.
    }

    public Task NoteLostBlocks(StoredTip tip) => Task.CompletedTask;

    public Task<IPendingStep?> Decide(StoredTip tip) => Task.FromResult<IPendingStep?>(null);

    public async Task<bool> IsAt(ChainTip tip) => (await store.ReadTip())?.Hash == tip.Hash;

    public Task<bool> HasMoved() => Task.FromResult(false);

    public Task<bool> Append(ChainTip expected, IReadOnlyList<StoredBlock> blocks) => store.Append(expected, blocks);

    public Task<int?> Reorganise(ChainTip expected, IReadOnlyList<StoredBlock> blocks) =>
        store.Reorganise(expected, blocks[^1].Hash, blocks);

    public Task<(int Count, string? Refusal)> Screen(
        StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates, OrphanBlocks orphans, bool isRequested) =>
        Task.FromResult((candidates.Length, (string?)null));

    public Task NoteRefused(StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates) => Task.CompletedTask;

    public Task<bool> Competes(StoredTip tip, Branch branch) => Task.FromResult(true);
}
