using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>One writer's hold on the store of votes: its epoch, the revision that it expects, and where the store lives.</summary>
internal sealed class VoteFence(IChainStore chain, IVoteStore store, Voter voter) : IChainFence
{
    /// <summary>This writer's epoch; null until it has taken over.</summary>
    private long? _epoch;

    private long _revision;

    /// <summary>The epoch that the writes of blocks must carry.</summary>
    private long Epoch => _epoch ?? throw new InvalidOperationException($"{nameof(Compare)} must be called before the first write");

    /// <summary>True while the store lacks the state in memory, because it has lost writes.</summary>
    public bool IsUnsaved { get; set; }

    /// <summary>Where the store lives, as of the last comparison with it. The next step records it.</summary>
    public string? Place { get; private set; }

    /// <summary>Takes over if this writer has not yet, and returns what the store has.</summary>
    /// <exception cref="SupersededException">Another writer has taken over.</exception>
    public async Task<StoredFinality> Compare()
    {
        var epoch = (await store.ReadFence()).Epoch;
        if (epoch > _epoch) throw new SupersededException(new WriterEpoch("chain", _epoch.Value));
        if (epoch != _epoch) _epoch = (await store.TakeOver()).Epoch;   // it is lower if the database has lost the take-over

        var stored = await store.ReadState();
        IsUnsaved = stored.Revision < _revision || (IsUnsaved && stored.Revision == _revision);
        (_revision, Place) = (stored.Revision, stored.Place ?? Place);
        return stored;
    }

    public async Task<bool> IsAt(ChainTip tip) => await store.ReadFence() == new ChainFence(tip.Hash, Epoch, _revision);

    /// <remarks>A failover that loses nothing shows only in this, and the next writer would wait if it were not recorded.</remarks>
    public async Task<bool> HasMoved() => (await store.ReadState()).Place is { } place && place != Place;

    public Task<bool> Append(ChainTip expected, IReadOnlyList<StoredBlock> blocks) => chain.Append(Epoch, expected, blocks);

    public async Task<int?> Reorganise(ChainTip expected, IReadOnlyList<StoredBlock> blocks)
    {
        var fork = await chain.Reorganise(Epoch, expected, blocks[^1].Hash, blocks);
        Invariant.Assert(fork is null || fork >= voter.State.Anchor.Height);
        return fork;
    }

    /// <inheritdoc cref="IVoteStore.Save"/>
    public async Task<int?> Save(Hash256 tip, FinalityWrite write)
    {
        var fork = await store.Save(new ChainFence(tip, Epoch, _revision), write);
        if (fork is not null) (_revision, IsUnsaved) = (_revision + 1, false);
        return fork;
    }
}
