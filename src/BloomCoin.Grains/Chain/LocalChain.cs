using BloomCoin.Abstractions;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Replica;

namespace BloomCoin.Grains.Chain;

/// <summary>
/// The short way between the grains of the chain, and from the HTTP API to them, on the silo that hosts them. Grain calls give the same
/// answers, and are used on all other silos.
/// </summary>
public sealed class LocalChain
{
    /// <summary>The end of the best chain, without its pace; null if the Chain grain is not on this silo.</summary>
    public ChainEnd? End => Writer.Value?.End;

    /// <summary>The timestamp of the tip, in Unix seconds; null if the Chain grain is not on this silo.</summary>
    public uint? TipTimestamp => Writer.Value?.Stored.Best.Timestamp;

    internal HeldHere<ChainWriter> Writer { get; } = new();

    internal HeldHere<Mempool> Mempool { get; } = new();

    internal HeldHere<PaymentFlow> Flow { get; } = new();
}
