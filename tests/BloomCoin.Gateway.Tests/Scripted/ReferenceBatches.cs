using BloomCoin.Abstractions;

namespace BloomCoin.Gateway.Tests.Scripted;

internal static class ReferenceBatches
{
    extension(ReferenceChain)
    {
        /// <summary>Returns consecutive blocks in the form that <see cref="IChainGrain.Append"/> takes.</summary>
        public static BlockBatch Batch(int start, int count)
        {
            var batch = new BlockBatchBuilder();
            foreach (var height in Enumerable.Range(0, ReferenceChain.TipHeight + 1).Skip(start).Take(count))
                batch.Add(ReferenceChain.Block(height));
            return batch.Build();
        }
    }
}
