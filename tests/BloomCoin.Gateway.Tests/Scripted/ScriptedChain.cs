using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>The grains of a chain. They record the offered blocks, and return the verdicts and the tip that the test sets.</summary>
internal sealed class ScriptedChain : IChainGrain, ISyncGrain, IChainSegmentGrain
{
    /// <summary>The height of the tip in the reference chain.</summary>
    public int Height { get; set; }

    /// <summary>The offered blocks, in order.</summary>
    public ConcurrentQueue<byte[]> Offers { get; } = new();

    /// <summary>True to report accepted blocks as already stored.</summary>
    public bool IsKnown { get; set; }

    /// <summary>Returns the reason to reject a block, or null to accept it.</summary>
    public Func<ReadOnlyMemory<byte>, Task<RefusalKind?>> Judge { get; set; } = _ => Task.FromResult<RefusalKind?>(null);

    public async Task<AppendReport> Offer(BlockBatch block, Guid? source)
    {
        var bytes = Assert.Single(block.Split());
        Offers.Enqueue(bytes.ToArray());
        var refusal = await Judge(bytes) is { } kind ? new BlockRefusal(-1, 1, "as its test says", kind, null) : null;
        var accepted = refusal is null ? 1 : 0;
        return new AppendReport(accepted, new ChainTip(default, 0, ChainWork.Zero), refusal, New: IsKnown ? 0 : accepted);
    }

    public Task<ChainTip> GetTip() => Task.FromResult(new ChainTip(new Hash256(ReferenceChain.Hash(Height)), Height, ChainWork.Zero));

    /// <summary>The first report of the gateway's peers to the sync.</summary>
    public TaskCompletionSource<GatewayPeers> FirstPeers { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<int> Announce(GatewayPeers peers)
    {
        FirstPeers.TrySetResult(peers);
        return Task.FromResult(Height);
    }

    public Task<HeaderRange> GetHeaders(int start, int count) => Task.FromResult(new HeaderRange(start, ReferenceChain.Headers(start, count)));

    public Task<BlockAnswer> GetBlocks(BlockRequest request) => throw new NotSupportedException();

    public Task Invalidate(int fromHeight) => throw new NotSupportedException();

    public Task<SyncStatus> GetStatus() => throw new NotSupportedException();

    public Task<ChainEnd> GetEnd() => throw new NotSupportedException();

    public Task<ChainIdentity> GetIdentity() => throw new NotSupportedException();

    public Task<AppendReport> Append(BlockBatch blocks) => throw new NotSupportedException();

    public Task<int> FindCondemned(byte[] hashes) => throw new NotSupportedException();

    public Task<Ancestry?> GetAncestors(Hash256 block, int count) => throw new NotSupportedException();
}
