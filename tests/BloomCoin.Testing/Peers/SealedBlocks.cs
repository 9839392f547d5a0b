using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Testing.Peers;

/// <summary>Makes blocks of sealed networks, as a sealer could who does not run this software.</summary>
public static class SealedBlocks
{
    /// <summary>Returns a block with a valid seal of <paramref name="key"/>, whoever that is.</summary>
    /// <param name="network">The network.</param>
    /// <param name="parent">The end of the chain that the block extends.</param>
    /// <param name="key">The key that seals the block and receives the reward.</param>
    /// <param name="timestamp">The timestamp, in Unix seconds.</param>
    /// <param name="payments">The transactions after the coinbase.</param>
    public static Block Next(ChainParameters network, ChainEnd parent, PrivateKey key, long timestamp, params Transaction[] payments)
    {
        var (rules, height) = ((SealedRules)network.Rules, parent.Height + 1);
        var coinbase = Transaction.CreateCoinbase(height, Rewards.At(height), key.Address, version: rules.CoinbaseVersion);
        return Seal(network, parent, key, timestamp, nonce: 7, [coinbase, .. payments]);
    }

    /// <summary>Returns a block that claims nothing: an attempt, or one that carries a proposal.</summary>
    public static Block Bare(ChainParameters network, ChainEnd parent, PrivateKey key, long timestamp, Proposal? carried)
    {
        var plain = Transaction.CreateCoinbase(parent.Height + 1, 0, key.Address, version: ((SealedRules)network.Rules).CoinbaseVersion);
        var coinbase = Transaction.Create(plain.Inputs, [.. plain.Outputs, .. carried?.ToOutputs() ?? []], version: plain.Version);
        return Seal(network, parent, key, timestamp, carried is null ? 7 : Proposal.CarrierNonce, [coinbase]);
    }

    private static Block Seal(ChainParameters network, ChainEnd parent, PrivateKey key, long timestamp, uint nonce, List<Transaction> all)
    {
        var difficulty = ((SealedRules)network.Rules).NextDifficulty(parent.Difficulty, timestamp - parent.Timestamp);
        var header = new BlockHeader(
            1, parent.Hash, MerkleRoot.Compute([.. all.Select(one => one.Id)], out _), (uint)timestamp, difficulty, nonce, 1, 0,
            Constants.Oscillators);
        var certificate = Certificate.Create(0, [1, 1, 1, 1, 1, 1, 1], new float[7], new float[Constants.Oscillators]);
        return key.Seal(Block.Create(header, certificate, all), network.GenesisHash);
    }

    /// <summary>The last block of a chain, as far as the next one depends on it.</summary>
    public sealed record ChainEnd(Hash256 Hash, int Height, uint Timestamp, uint Difficulty)
    {
        /// <summary>Returns the end after another block.</summary>
        public ChainEnd After(Block next) => new(next.Hash, Height + 1, next.Header.Timestamp, next.Header.Difficulty);
    }
}
