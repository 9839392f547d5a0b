using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;

namespace BloomCoin.Ledger.Votes;

/// <summary>This node's lasting name. It belongs to the store, so a restored or copied one needs another (spec/finality 4.3).</summary>
/// <remarks>Called under the writer's lock, except for <see cref="Current"/>.</remarks>
internal sealed class OwnNodeId(Random random)
{
    private volatile NodeIdKey? _current;

    /// <summary>The seed that the store has brought from its original; null if it is no copy.</summary>
    private Hash256? _inherited;

    /// <summary>The stored ID; null until a step has shown that it is this store's own.</summary>
    public NodeIdKey? Current => _current;

    /// <summary>Lets the next step replace the ID of a store that was restored or has moved.</summary>
    public void Disown(FinalityState state) => (_inherited, _current) = (state.IdSeed, null);

    /// <summary>Returns the seed that the next step stores.</summary>
    public Hash256 ChooseSeed(FinalityState state)
    {
        if (state.IdSeed is { } seed && seed != _inherited) return seed;
        Span<byte> bytes = stackalloc byte[PrivateKey.SeedLength];
        random.NextBytes(bytes);
        return new Hash256(bytes);
    }

    /// <summary>Takes over a step that is stored.</summary>
    public void Apply(FinalityState state)
    {
        if (state.IdSeed is { } seed && seed != _current?.Seed) _current = NodeIdKey.Of(seed);
    }
}

/// <summary>A node ID, which is a public key, and the seed of its private key.</summary>
internal sealed record NodeIdKey(Hash256 Id, Hash256 Seed)
{
    public static NodeIdKey Of(Hash256 seed)
    {
        using var key = PrivateKey.FromSeed(seed.ToArray());
        return new NodeIdKey(key.Address, seed);
    }
}
