using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client.Reading;

/// <summary>Reads the blocks between two heights in batches. Unlike an iterator, it keeps no batch in memory.</summary>
internal sealed class BatchReader(IChainClient chain, int start, int end, int maxBytes)
{
    private int _next = start;
    private Hash256? _last;

    public bool IsAtEnd => _next > end;

    /// <exception cref="ChainReorganisedException">A block that was returned has been replaced.</exception>
    public async Task<BlockBatch> ReadNext(CancellationToken cancellation)
    {
        var headers = await chain.GetHeaders(_next, Math.Min(BlockReading.MaxBatch, end + 1 - _next), cancellation);
        if (headers.Count == 0 || (_last is not null && BlockHeader.Read(headers[0]).PrevHash != _last))
            throw new ChainReorganisedException($"the chain was reorganised below height {_next}");

        var hashes = new Hash256[headers.Count];
        for (var i = 0; i < hashes.Length; i++) hashes[i] = BlockHeader.HashOf(headers[i]);
        var answer = await chain.GetBlocks(hashes, maxBytes, cancellation);
        _next += answer.Answered;
        _last = hashes[answer.Answered - 1];
        return answer.Found;
    }
}
