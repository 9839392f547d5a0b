using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>The database takes the write of the probe, but not a write to another table.</summary>
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
[Collection(Waiting.First)]
public sealed class FailingCallsTests(PostgreSqlServer server)
{
    [Fact]
    public async Task Writes_that_keep_failing_or_waiting_are_a_condition_with_their_cause()
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        await using var node = await HostedNode.Start(new NodeSettings(store));
        await Sql.Run(store.Database!, "ALTER TABLE ban ADD CONSTRAINT nobody CHECK (false)");
        await Eventually.True("the failure is reported", async () => !await Ban() && Says("violates check constraint \"nobody\""));
        await Sql.Run(store.Database!, "ALTER TABLE ban DROP CONSTRAINT nobody");
        await Eventually.True("the condition ends", async () => await Ban() && !Says("nobody"));

        await using var forgotten = new NpgsqlConnection($"{store.Database};Pooling=false");
        await forgotten.OpenAsync();
        await using var hold = new NpgsqlCommand("BEGIN; LOCK TABLE OrleansMembershipTable IN SHARE MODE", forgotten);
        await hold.ExecuteNonQueryAsync();
        await Eventually.True("the lock is reported", () => Says("Membership.") && Says($"pg_terminate_backend({forgotten.ProcessID})"));

        async Task<bool> Ban() => (await Bloom.Run(node, "ban", "203.0.113.7", "--for", "1h")).Code == 0;

        bool Says(string text) => node.Services.GetRequiredService<SiloConditions>().Active
            .Any(condition => condition.Kind == ConditionKind.DatabaseFails && condition.Text.Contains(text, StringComparison.Ordinal));
    }
}
