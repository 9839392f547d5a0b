using System.Collections.ObjectModel;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Storage;

/// <summary>Finds who signs for addresses, from the stored records and the definition of the network.</summary>
internal static class SignerLookUp
{
    /// <summary>Returns the signers that hold after a block of the best chain. Addresses that have set none have no entry.</summary>
    public static async Task<IReadOnlyDictionary<Hash256, SignerChange>> FindSigners(
        this ICoinStore store, IRuleSet rules, IEnumerable<Hash256> addresses, BlockId block, CancellationToken cancellation = default)
    {
        Dictionary<Hash256, SignerChange>? found = null;
        if (rules.HasSigners(int.MaxValue) && addresses.ToList() is { Count: > 0 } wanted)
        {
            var records = await store.ReadSignerRecords(wanted, block.Height, block.Hash, cancellation);
            foreach (var address in wanted)
            {
                if (rules.FindSigners(address, records.GetValueOrDefault(address)) is { } signers) (found ??= [])[address] = signers;
            }
        }

        return found is null ? ReadOnlyDictionary<Hash256, SignerChange>.Empty : found;
    }
}
