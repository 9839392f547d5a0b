using System.Runtime.Versioning;
using BloomCoin.Keys;
using Npgsql;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Follows "Restore a wallet's journal" of docs/recovery.md. ServicePageTests does so with the running service.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class RestoredJournalTests(PostgreSqlServer server)
{
    [Fact, Trait("Needs", "Time")]
    public async Task With_bloom_each_payee_is_paid_once_although_the_journal_lacks_the_newest_payments()
    {
        await using var scene = new RestoredJournal();
        await scene.Start();
        var (journal, backup) = ($"{scene.KeyPath}.journal", scene.PathOf("backup"));
        await Pay(1);
        File.Copy(journal, backup);
        await Pay(2);
        await PayTable("first.csv", [3, 4]);   // stands for the first transaction of a table with the payees 3 to 5
        var stranded = await scene.Strand(6);
        File.Copy(backup, journal, overwrite: true);

        Assert.Equal(["INV-1", "INV-2", "INV-3", "INV-4"], await scene.ReadStatement(stranded));
        await PayTable("rest.csv", [5]);
        await Pay(6);

        await scene.AssertPaidOnce(orders: 6);

        Task Pay(int number) => scene.Succeed(
            "pay", scene.KeyPath, $"{scene.Account}", Coins(number), "--id", $"INV-{number}", "--reference", $"INV-{number}", "--wait");

        async Task PayTable(string name, int[] numbers)
        {
            await File.WriteAllLinesAsync(scene.PathOf(name), numbers.Select(number => $"{scene.Account},{Coins(number)},INV-{number}"));
            await scene.Succeed("pay", scene.KeyPath, "--file", scene.PathOf(name), "--yes", "--wait");
        }

        static string Coins(int units) => Amount.Format((ulong)units);
    }

    [Theory, Trait("Needs", "PostgreSQL")]
    [InlineData("", false), InlineData("pending,paid", false), InlineData("in a block,paid", false)]
    [InlineData("final,paid", true), InlineData("final,received", false)]
    public async Task Only_a_final_payment_of_the_key_settles_an_order_of_the_service(string row, bool isPaid)
    {
        await using var scene = new RestoredJournal();
        var database = await server.CreateDatabase();
        await Sql.Run(database, $$"""{{BuiltService.Tables}} INSERT INTO outbox VALUES ('INV-1', '{"Reference": "INV-1"}')""");
        string[] rows = ["names", $"2026-03-02 09:15:07,8,{row},48ec,\"INV-1\",18f6,-1.50000000,0.00000000"];
        await File.WriteAllLinesAsync(scene.PathOf("statement.csv"), row == "" ? [] : rows);

        var (code, lines) = await scene.Settle(database);

        var isRefused = !row.StartsWith("final", StringComparison.Ordinal);
        Assert.Equal((isRefused, isRefused), (code != 0, lines.Contains("nothing was settled", StringComparison.Ordinal)));
        Assert.Equal(isPaid ? "18f6 150000000" : " ", await Sql.Run(database, "SELECT concat(txid, ' ', payee->'Amount') FROM outbox"));
    }

    [Theory, Trait("Needs", "PostgreSQL")]
    [InlineData("INV-1", "{}"), InlineData("INV-1", """{"Reference": "INV-2"}"""), InlineData("-1", """{"Reference": "-1"}""")]
    public async Task The_outbox_refuses_an_order_that_a_statement_would_not_show_by_its_id(string id, string payee)
    {
        var database = await server.CreateDatabase();
        await Sql.Run(database, BuiltService.Tables);

        var refusal = await Assert.ThrowsAsync<PostgresException>(
            () => Sql.Run(database, $"INSERT INTO outbox VALUES ('{id}', '{payee}')"));

        Assert.Equal("reference_is_id", refusal.ConstraintName);
    }
}
