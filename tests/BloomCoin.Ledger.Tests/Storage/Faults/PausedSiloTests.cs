using BloomCoin.Ledger.Tests.Storage.Crash;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>A silo is paused, or its machine freezes, while it writes a block. Its connection stays open, and so would its lock.</summary>
[Trait("Needs", "Processes")]
[Trait("Needs", "Time")]
[NeedsLinux("SIGSTOP")]
public sealed class PausedSiloTests(PostgreSqlServer server)
{
    /// <summary>Ten seconds of patience, and what a busy machine needs.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task The_others_can_write_again_within_seconds()
    {
        var connectionString = await server.CreateDatabase();
        await using var paused = ChildProcess.Start("BloomCoin.Ledger.Tests", [CrashingWriter.Argument, "postgresql", connectionString]);
        await paused.ReadLine();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString + ";Application Name=another");
        await PauseInTransaction(paused, connectionString);

        var start = TimeProvider.System.GetTimestamp();
        await storage.Chain.StoreBranch([]);   // waits for the lock on the tip

        var waited = TimeProvider.System.GetElapsedTime(start);
        Report.Line($"the lock was free after {waited.TotalSeconds:0.0} s");
        Assert.InRange(waited, TimeSpan.FromSeconds(1), Limit);
    }

    private static async Task PauseInTransaction(ChildProcess writer, string connectionString)
    {
        await using var source = NpgsqlDataSource.Create(connectionString);
        await using var find = source.CreateCommand(
            "SELECT string_agg(state, ',') FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'bloomcoin' AND state <> 'idle'");
        await Eventually.True("the writer was paused in a transaction", async () =>
        {
            await writer.Pause();
            if (await find.ExecuteScalarAsync() is "idle in transaction") return true;
            await writer.Continue();
            return false;
        });
    }
}
