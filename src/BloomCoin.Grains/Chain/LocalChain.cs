using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Blocks;

namespace BloomCoin.Grains.Chain;

/// <summary>The memory that the Chain and Mempool grains share with the other grains and the HTTP API of their silo.</summary>
/// <remarks>
/// On another silo, callers use grain calls, which can be late or lost, and the pool reads new blocks from the store. Tests: ApartTests.
/// </remarks>
public sealed class LocalChain
{
    /// <summary>The end of the best chain, without its pace; null if the Chain grain is not on this silo.</summary>
    public ChainEnd? End => Writer.Value?.End;

    /// <summary>The timestamp of the tip, in Unix seconds; null if the Chain grain is not on this silo.</summary>
    public uint? TipTimestamp => Writer.Value?.TipTimestamp;

    internal HeldHere<ILocalWriter> Writer { get; } = new();

    internal HeldHere<ILocalPool> Mempool { get; } = new();
}

/// <summary>The members of the Chain grain that any thread of its silo may use. <see cref="IChainFeed"/> has the same methods.</summary>
internal interface ILocalWriter
{
    ChainTip Tip { get; }

    /// <inheritdoc cref="ChainWriter.End"/>
    ChainEnd End { get; }

    uint TipTimestamp { get; }

    Task<TimeSpan> GetAge(Hash256 block);

    Task WaitForSlowBlocks();

    Task NoteAccepted(Hash256 block, DateTimeOffset[] accepted);
}

/// <summary>The members of the Mempool grain that any thread of its silo may use.</summary>
internal interface ILocalPool
{
    bool HasPayments { get; }

    /// <summary>Hands new blocks to the pool, so that it need not read them.</summary>
    void Enqueue(TipChange change);
}
