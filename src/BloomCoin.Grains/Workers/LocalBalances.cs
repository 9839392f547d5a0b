using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Workers;

/// <summary>Reads balances for the Ledger worker, and for <see cref="StoredChain"/>, which saves the call of that worker.</summary>
internal sealed class LocalBalances(ICoinStore coins, ChainParameters parameters, StoreFailures failures)
{
    /// <exception cref="StoreUnavailableException">The database has failed, or is busy.</exception>
    public async Task<Balance> Read(Hash256 address, CancellationToken cancellation)
    {
        try
        {
            return await ReaderQueue.AsReader(() => ReadStore(address, cancellation)).WaitAsync(cancellation);
        }
        catch (StorageException exception)
        {
            throw failures.Report($"{typeof(ILedgerGrain).FullName}.{nameof(ILedgerGrain.GetBalance)}", exception);
        }
    }

    /// <summary>Returns the signers of an address for the block after a tip; null if its own key signs.</summary>
    public async Task<SignerChange?> FindSigners(Hash256 address, ChainTip? tip, CancellationToken cancellation) => tip is null
        ? null
        : (await coins.FindSigners(parameters.Rules, [address], new(tip.Height, tip.Hash), cancellation)).GetValueOrDefault(address);

    private async Task<Balance> ReadStore(Hash256 address, CancellationToken cancellation)
    {
        var balance = await coins.ReadBalance(address, cancellation);
        var height = balance.Tip?.Height ?? 0;
        return new Balance(height, ulong.CreateSaturating(balance.Total), balance.Immature, balance.Outputs)
        {
            Signers = await FindSigners(address, balance.Tip, cancellation),
            CanSetSigners = parameters.Rules.HasSigners(height + 1),
        };
    }
}
