using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering.Protocol;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Liveness;

/// <summary>Makes valid, empty blocks for liars at once. One certificate serves for all of them, as the rules allow.</summary>
internal sealed class Forger(World world, List<Machine> liars, bool choosesDates)
{
    private Block? _sample;

    /// <summary>Returns the payload of a HEADERS that announces a block.</summary>
    public static byte[] Announce(BlockHeader header, int height)
    {
        Span<byte> bytes = stackalloc byte[BlockHeader.Length];
        header.Write(bytes);
        return Connection.Encode(new HeadersMessage((uint)height, new HeaderList(bytes)));
    }

    /// <summary>Returns twins on a parent, the highest hash first; none if the spacing bars all liars.</summary>
    public List<Block> Forge(LinkedBlock parent, NetworkDefinition network, int count)
    {
        var (rules, height, before) = (new SealedRules(network, liars[0].Genesis), parent.Height + 1, parent.Stored.Block.Header);
        var history = new SealerHistory(parent.Chain.Skip(1).TakeLast(SealerHistory.Length).Select(block => block.Stored.Block.Sealer));
        if (liars.FindAll(liar => rules.WaitAfterBloom(liar.Key.Address, height, history) is not null) is not [_, ..] able) return [];

        var (key, sample) = (world.Pick(able).Key, _sample ??= Mine(rules));
        var shift = choosesDates ? world.Pick([-1_000, 0, rules.MaxSecondsAhead, rules.MaxSecondsAhead + 1]) : 0;
        var date = (uint)Math.Max(before.Timestamp + rules.MinSecondsLater, world.Time.GetUtcNow().ToUnixTimeSeconds() + shift);
        var coinbase = Transaction.CreateCoinbase(height, 0, key.Address, version: rules.CoinbaseVersion);
        var header = sample.Header with
        {
            PrevHash = parent.Hash,
            MerkleRoot = MerkleRoot.Compute([coinbase.Id], out _),
            Timestamp = date,
            Difficulty = rules.NextDifficulty(before.Difficulty, date - before.Timestamp),
        };
        return [.. Enumerable.Range(0, count)
            .Select(_ => Block.Create(header with { Nonce = (uint)world.Random.Next() }, sample.Certificate, [coinbase]))
            .Select(block => key.Seal(block, rules.GenesisHash)).OrderByDescending(block => block.Hash)];
    }

    private Block Mine(SealedRules rules)
    {
        var genesis = new ChainEnd(new ChainTip(rules.GenesisHash, 0, default), 0, Constants.EasiestDifficulty, []);
        var run = new MiningRun(new BlockTemplate(genesis, rules, liars[0].Key), KuramotoProfile.Standard, World.Start);
        run.Advance(int.MaxValue);
        return run.Seal(null, World.Start);
    }
}
