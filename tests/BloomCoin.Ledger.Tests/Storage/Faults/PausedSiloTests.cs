using BloomCoin.Ledger.Tests.Storage.Crash;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>A silo is paused, or its machine freezes, while it writes a block. Its connection stays open, and so would its lock.</summary>
[Trait("Needs", "PostgreSQL")]
[Trait("Needs", "Time")]
[NeedsLinux("SIGSTOP")]
public sealed class PausedSiloTests(PostgreSqlServer server)
{
    private const string OpenTransaction = """
        SELECT backend_xid::text FROM pg_stat_activity
        WHERE datname = current_database() AND application_name = 'bloomcoin' AND state = 'idle in transaction'
        """;

    [Fact]   // StoreBranch fails if it waits longer than the timeout of a statement, 30 s
    public async Task The_others_can_write_again_within_seconds()
    {
        var connectionString = await server.CreateDatabase();
        await using var paused = ChildProcess.Start("BloomCoin.Ledger.Tests", [CrashingWriter.Argument, "postgresql", connectionString]);
        await paused.ReadLine();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString + ";Application Name=another");

        // The pause can hit the writer between two transactions, or just after it has sent its commit.
        await Eventually.True("the server has ended a transaction of the paused writer", async () =>
        {
            await paused.Pause();
            if (await Sql.Run(connectionString, OpenTransaction) is string transaction)
            {
                await storage.Chain.StoreBranch([]);   // waits for the lock on the tip
                if (await Sql.Run(connectionString, $"SELECT txid_status({transaction})") is "aborted") return true;
            }

            await paused.Continue();
            return false;
        });
    }
}
