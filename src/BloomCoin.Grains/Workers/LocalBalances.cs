using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Workers;

/// <summary>Reads balances for the Ledger worker, and for the silo's HTTP API, which thereby saves the call of that worker.</summary>
internal sealed class LocalBalances(ICoinStore coins, StoreFailures failures)
{
    /// <exception cref="StoreUnavailableException">The database has failed, or is busy.</exception>
    public async Task<Balance> Read(Hash256 address, CancellationToken cancellation)
    {
        try
        {
            var balance = await ReaderQueue.AsReader(() => coins.ReadBalance(address, cancellation)).WaitAsync(cancellation);
            return new Balance(balance.Tip?.Height ?? 0, ulong.CreateSaturating(balance.Total), balance.Immature, balance.Outputs);
        }
        catch (StorageException exception)
        {
            throw failures.Report($"{typeof(ILedgerGrain).FullName}.{nameof(ILedgerGrain.GetBalance)}", exception);
        }
    }
}
