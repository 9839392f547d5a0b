using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Initialises stores with the genesis block.</summary>
public static class GenesisBlock
{
    /// <summary>Writes the network's genesis block to an empty store, and checks that of any other store.</summary>
    /// <exception cref="StorageException">The store holds the chain of another network.</exception>
    public static async Task Plant(IChainStore store, ChainParameters parameters, CancellationToken cancellation)
    {
        // If another silo of the cluster writes it first, the store rejects this write and already holds the same block.
        if (await store.ReadTip(cancellation) is null) await store.Append(null, [Of(parameters)], cancellation);

        Check(BlockHeader.HashOf(await store.ReadHeaders(0, 1, cancellation)), parameters);
    }

    /// <summary>Returns the network's genesis block as a store takes it.</summary>
    public static StoredBlock Of(ChainParameters parameters) =>
        new(parameters.Genesis, 0, parameters.Rules.WorkOf(parameters.Genesis.Header.Difficulty))
        {
            GenesisTransaction = parameters.GenesisTransaction,
        };

    /// <summary>Checks the hash of a stored genesis block.</summary>
    /// <exception cref="StorageException">It is that of another network.</exception>
    public static void Check(Hash256 stored, ChainParameters parameters)
    {
        if (stored != parameters.GenesisHash)
        {
            throw new StorageException(
                $"the store holds another chain: its genesis block is {stored}, that of {parameters.Name} is {parameters.GenesisHash}");
        }
    }
}
