using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Late;

/// <summary>Fast blocks of four sealers, each with one payment. Every fifth pays a shop, and every tenth has its commits.</summary>
/// <param name="folder">The folder. A chain that is complete there is used again.</param>
/// <param name="height">The height of the last block, which is final.</param>
internal sealed class FastChain(string folder, int height)
{
    public const int Sealers = 4, BlocksPerSale = 5;

    /// <summary>The allocation that the treasury has not spent.</summary>
    public const int SpareAllocation = 99;

    public static readonly Hash256 Shop = DoubleSha256.Of("shop"u8);

    private const int Quorum = 3, BlocksPerSecond = 5, BlocksPerCommits = 10, Step = 10_000, CacheKiB = 500_000;

    public int Height => height;

    /// <summary>The height of <see cref="Earlier"/>.</summary>
    public int EarlierHeight => height / 10 * 9;

    public string NetworkFile => Path.Combine(folder, "network.json");

    public string TreasuryFile => Path.Combine(folder, "treasury.key");

    /// <summary>The database with the whole chain.</summary>
    public string Whole => Path.Combine(folder, "whole", ChainStorage.ChainFile);

    /// <summary>The database of a node that lacks the last tenth.</summary>
    public string Earlier => Path.Combine(folder, "earlier.db");

    public string KeyFileOf(int sealer) => Path.Combine(folder, $"sealer-{sealer}.key");

    /// <summary>Makes the chain, unless the folder has it.</summary>
    public async Task Create()
    {
        if (File.Exists(NetworkFile)) return;
        PrivateKey[] sealers = [.. Enumerable.Range(0, Sealers).Select(_ => PrivateKey.Generate())];
        var since = TimeProvider.System.GetUtcNow().AddSeconds(-(height / BlocksPerSecond) - 1);
        using var payers = new Payers(sealers, since, blockTime: 2, Quorum, minBlockTimeMs: 1000 / BlocksPerSecond);
        await (await ChainStorage.OpenSqlite(Path.GetDirectoryName(Whole)!)).DisposeAsync();
        var blocks = Seal(payers, sealers);
        using (var next = blocks.GetEnumerator())
        {
            await Store(next, EarlierHeight, payers.Network, sealers);
            File.Copy(Whole, Earlier);
            await Store(next, height - EarlierHeight, payers.Network, sealers);
        }

        KeyFile.Create(TreasuryFile, payers.Treasury);
        foreach (var (number, key) in sealers.Index())
        {
            KeyFile.Create(KeyFileOf(number), key);
            key.Dispose();
        }

        await File.WriteAllTextAsync(NetworkFile, payers.Network.Definition!.ToJson());
    }

    private static IEnumerable<StoredBlock> Seal(Payers payers, PrivateKey[] sealers)
    {
        var genesis = payers.Network.Genesis;
        var end = new SealedBlocks.ChainEnd(genesis.Hash, 0, genesis.Header.Timestamp, genesis.Header.Difficulty);
        for (var next = 1; ; next++)
        {
            var payments = next == 1 ? payers.Divide(outputs: 1) : [payers.Pay(next % BlocksPerSale == 0 ? Shop : null)];
            var timestamp = genesis.Header.Timestamp + (next / BlocksPerSecond);
            var block = SealedBlocks.Next(payers.Network, end, sealers[next % Sealers], timestamp, payments);
            end = end.After(block);
            yield return new StoredBlock(block, next, new ChainWork((ulong)next + 1));
        }
    }

    /// <summary>Stores the next blocks as final, and closes the file.</summary>
    private async Task Store(IEnumerator<StoredBlock> next, int count, ChainParameters network, PrivateKey[] sealers)
    {
        await using var file = SqliteDataSource.ForChain(Whole);
        using var store = new SqliteChainStore(file, CacheKiB);
        await GenesisBlock.Plant(store, network, CancellationToken.None);
        var list = SealerList.At(network.Definition!, 1)!;
        foreach (var step in Enumerable.Range(0, count).TakeWhile(_ => next.MoveNext()).Select(_ => next.Current).Chunk(Step))
        {
            await store.Append(await store.ReadTip(), step);
            var commits = step.Where(block => block.Height % BlocksPerCommits == 0).Select(Commit).ToList();
            var final = BlockId.Of(commits[^1].Ballot);
            var state = FinalityJson.Write(new FinalityState(final, final) { Commits = commits[^1], FinalList = list });
            await store.Save(await store.ReadFence(), new FinalityWrite(state, final.Height, step[^1].Hash, commits));
            await Console.Error.WriteLineAsync($"{final.Height:n0} of {height:n0} blocks are made");
        }

        VoteSet Commit(StoredBlock block)
        {
            var ballot = new Ballot(VoteKind.Commit, block.Height, block.Hash, list.Hash);
            return new VoteSet(ballot, sealers.Take(Quorum).Select(key => key.Vote(ballot, network.GenesisHash)));
        }
    }
}
