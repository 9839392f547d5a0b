using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>The proofs that a sealer's key is in two places (spec/finality 4): one for each key. Thread-safe.</summary>
/// <remarks>Proofs are stored beside the writer's work, so that a sealer that keeps lying delays no vote.</remarks>
internal sealed class EvidenceBook(IVoteStore store, TimeProvider time)
{
    /// <summary>How long a key is reported after the last proof. The store keeps the first one for good.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, Evidence> _keys = [];
    private readonly Dictionary<Hash256, (ReadOnlyMemory<byte> One, ReadOnlyMemory<byte> Other)> _unsaved = [];

    /// <summary>The keys with a proof within <see cref="Lifetime"/>.</summary>
    public IReadOnlyList<Evidence> Recent
    {
        get
        {
            lock (_lock) return [.. _keys.Values.Where(evidence => time.GetUtcNow() - evidence.Seen < Lifetime)];
        }
    }

    public async Task Load()
    {
        var stored = await store.ReadEvidence();
        using var locked = _lock.EnterScope();
        foreach (var evidence in stored) _keys.TryAdd(evidence.Key, evidence);
    }

    public void Add(DoubleVote proof) =>
        Add(proof.Key, proof.First.Ballot.Kind, proof.First.Ballot.Height, proof.First.ToArray(), proof.Second.ToArray());

    /// <summary>Keeps the proof if a sealed block that is not stored has the parent and the sealer of one on the best chain.</summary>
    public async Task FindTwin(IChainStore chain, Block block, int height)
    {
        if (await chain.ReadOutlines(height, 1) is not [var best] || best.Sealer != block.Sealer) return;
        var header = BlockHeader.Read(best.Header);
        if (header.PrevHash != block.Header.PrevHash || !BestChain.AreTwins(header.Timestamp, block.Header.Timestamp)) return;
        if (Renew(block.Sealer)) return;   // a flood of twins must not cost a read of the stored one each
        var bodies = await chain.ReadBlocks([BlockHeader.HashOf(best.Header)], Constants.MaxBlockLength);
        Add(block.Sealer, null, height, AcceptedBlock.Parse(bodies[0]).Bytes, block.Bytes);
    }

    /// <summary>Stores the proofs that are new.</summary>
    public async Task Save()
    {
        while (FindUnsaved() is var (evidence, one, other))
        {
            await store.AddEvidence(evidence, one, other);
            lock (_lock) _unsaved.Remove(evidence.Key);
        }
    }

    private (Evidence Evidence, ReadOnlyMemory<byte> One, ReadOnlyMemory<byte> Other)? FindUnsaved()
    {
        using var locked = _lock.EnterScope();
        if (_unsaved.Count == 0) return null;
        var (key, (one, other)) = _unsaved.First();
        return (_keys[key], one, other);
    }

    private void Add(Hash256 key, VoteKind? kind, int height, ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other)
    {
        using var locked = _lock.EnterScope();
        if (Renew(key)) return;
        (_keys[key], _unsaved[key]) = (new Evidence(key, kind, height, time.GetUtcNow()), (one.ToArray(), other.ToArray()));
    }

    /// <summary>Notes the time of a further proof against a key, of which nothing else is kept. Returns false if it is the first.</summary>
    private bool Renew(Hash256 key)
    {
        using var locked = _lock.EnterScope();
        if (!_keys.TryGetValue(key, out var known)) return false;
        _keys[key] = known with { Seen = time.GetUtcNow() };
        _unsaved.TryAdd(key, default);
        return true;
    }
}
