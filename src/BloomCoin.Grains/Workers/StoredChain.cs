using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="IStoredChain"/>
internal sealed class StoredChain(
    IChainStore chain, ICoinStore coins, LocalBalances balances, ChainParameters parameters, StoreFailures failures) : IStoredChain
{
    public Task<Balance> ReadBalance(Hash256 address, CancellationToken cancellation) => balances.Read(address, cancellation);

    public Task<IReadOnlyList<Block>> ReadBlocks(int start, int count, int maxBytes, CancellationToken cancellation) =>
        Ask<IReadOnlyList<Block>>(nameof(ReadBlocks), async () =>
        {
            var headers = new HeaderRange(start, await chain.ReadHeaders(start, count, cancellation));
            Hash256[] hashes = [.. Enumerable.Range(0, headers.Count).Select(index => BlockHeader.HashOf(headers[index]))];
            return [.. (await chain.ReadBlocks(hashes, maxBytes, cancellation)).Select(bytes => StoredRows.BlockOf(bytes!))];
        });

    public Task<TransactionOutput?[]> ReadOutputs(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation) =>
        Ask<TransactionOutput?[]>(nameof(ReadOutputs), async () =>
        [
            .. (await coins.ReadCoins(outputs, cancellation))
                .Select(found => found is { Coin: var coin } ? new TransactionOutput(coin.Amount, coin.Address) : (TransactionOutput?)null),
        ]);

    public Task<IReadOnlyDictionary<Hash256, SignerChange>> FindSigners(
        IEnumerable<Hash256> addresses, int height, CancellationToken cancellation) =>
        Ask(nameof(FindSigners), () => coins.FindSigners(parameters.Rules, addresses, new(height, default), cancellation));

    private async Task<T> Ask<T>(string method, Func<Task<T>> question)
    {
        // SQLite answers on the caller's thread, so a long reader would otherwise never let other work run on that thread.
        await Task.Yield();
        try
        {
            return await ReaderQueue.AsReader(question);
        }
        catch (StorageException exception)
        {
            throw failures.Report($"{typeof(IStoredChain).FullName}.{method}", exception);
        }
    }
}
