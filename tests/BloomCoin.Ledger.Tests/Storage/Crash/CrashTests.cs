using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Ledger.Tests.Storage.Crash;

/// <summary>Kills a process in the middle of its writes (kill -9). Every acknowledged write must survive.</summary>
[Trait("Needs", "Time")]
public sealed class CrashTests(PostgreSqlServer server)
{
    private const int Kills = 6;

    [Fact]
    public async Task SQLite_has_one_consistent_tip_whenever_the_writer_is_killed()
    {
        var directory = Directory.CreateTempSubdirectory("bloom-crash-");
        await KillManyTimes("sqlite", directory.FullName);
        directory.Delete(recursive: true);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task PostgreSQL_has_one_consistent_tip_whenever_the_writer_is_killed() =>
        await KillManyTimes("postgresql", await server.CreateDatabase());

    private static async Task KillManyTimes(string provider, string location)
    {
        var random = new Random(20261124);
        for (var kill = 0; kill < Kills; kill++)
        {
            var (height, hash) = await RunUntilKilled(provider, location, acknowledgements: random.Next(0, 25));

            await using var storage = await CrashingWriter.Open(provider, location);
            await storage.Chain.StoreBranch([]);   // waits until the server rolls back the dead writer's transaction, which holds the lock on the tip
            var tip = await Consistency.Check(storage.Chain);
            await CheckOutputs(storage, tip);
            Assert.True((tip?.Height ?? -1) >= height, $"acknowledged {height}, found {tip?.Height}");
            if (height >= 0)
                Assert.NotNull(await storage.Chain.FindHeader(hash));
        }
    }

    /// <summary>Checks that the outputs match the best chain, even if the writer was killed during a reorganisation.</summary>
    private static async Task CheckOutputs(ChainStorage storage, ChainTip? tip)
    {
        var headers = (await storage.Chain.ReadHeaders(0, (tip?.Height ?? -1) + 1)).Chunk(TestChain.HeaderLength);
        var blocks = await storage.Chain.ReadBlocks([.. headers.Select(header => BlockHeader.HashOf(header))], long.MaxValue);
        var chain = blocks.Select((bytes, height) => Block.TryParse(bytes, out var block, out _)
            ? new StoredBlock(block, height, new ChainWork(height + 1))
            : throw new InvalidOperationException("a stored block does not parse")).ToList();
        await CoinModel.Check(storage.Coins, chain);
    }

    /// <returns>The last tip that the writer acknowledged; height -1 if it was killed before the first.</returns>
    private static async Task<(int Height, Hash256 Hash)> RunUntilKilled(string provider, string location, int acknowledgements)
    {
        await using var writer = ChildProcess.Start("BloomCoin.Ledger.Tests", [CrashingWriter.Argument, provider, location]);
        for (var i = 0; i < acknowledgements; i++) await writer.ReadLine();
        writer.Kill();
        await writer.Exit();

        var last = writer.Output.LastOrDefault();   // a pipe takes a short line whole or not at all
        return last?.Split(' ') is [var height, var hash] ? (int.Parse(height, CultureInfo.InvariantCulture), Hash256.Parse(hash)) : (-1, default);
    }
}
