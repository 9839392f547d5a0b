using System.Net;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>How the requests of the sample service end, at a node whose wallets pay a fee.</summary>
public sealed partial class ServicePageTests
{
    private const ulong Plenty = 10_000;

    [Fact]
    public async Task Two_requests_of_an_empty_account_are_cancelled_and_neither_a_deposit_nor_a_restored_database_revives_them()
    {
        await using var scene = new PayingKey();
        var own = await StartWith(scene, [("INV-1", null, scene.Order(1)), ("a", "anna", scene.Order(2)), ("b", "anna", scene.Order(3))]);
        Assert.Equal(TimeSpan.FromMinutes(1), await Sql.Run(own, "SELECT max(deadline - due) FROM outbox"));
        await Sql.Run(own, "UPDATE outbox SET deadline = now(), due = 'infinity'");
        await using (var pinning = StartAlone(scene, own))
            await Eventually.True("the key is pinned", async () => await Count(own, "network WHERE own IS NOT NULL") == 1);
        await Sql.Run(own, "UPDATE outbox SET due = now()");
        var backup = await CopyOf(own);

        // Both replicas work on each request, because none stays taken.
        var (url, anna) = (NewUrl(), service.AddressOf("anna"));
        await Sql.Run(own, AlwaysDue);
        await using (ChildProcess first = StartAlone(scene, own, url), second = StartAlone(scene, own))
        {
            await AwaitEmptyOutbox(first, own);
            Assert.Equal("INV-1 paid, a cancelled, b cancelled", await States(own));
            Assert.Equal(2, await Count(own, "outbox WHERE cause LIKE '%the balance is%' AND failure IS NULL"));
        }

        await using var client = await Bloom.Connect(scene.Node);
        await scene.Deposit(anna, Plenty);
        using var other = PrivateKey.Generate();
        KeyFile.Create(scene.PathOf("other.key"), other);
        await scene.Deposit(other.Address, Plenty);
        await using var stranger = StartAlone(scene, backup, key: scene.PathOf("other.key"));
        Assert.Equal((1, true), (await stranger.Exit(), stranger.Says("the database belongs to the key with the address")));

        await using var restored = StartAlone(scene, backup, url);
        await AwaitEmptyOutbox(restored, backup);
        Assert.Equal("INV-1 paid, a cancelled, b cancelled", await States(backup));
        await scene.AssertPaidOnce(orders: 1);
        Assert.Contains(await client.Node.Ledger.GetUnspent(anna, after: null, count: 100), coin => coin.Amount == Plenty);
        Assert.Equal((await client.Node.Ledger.GetBalance(anna)).Total, (await AwaitAccount(url, "anna")).Balance);
    }

    [Fact]
    public async Task A_deposit_that_races_a_cancellation_pays_the_request_or_stays_and_the_row_says_which()
    {
        await using var scene = new PayingKey();
        int[] numbers = [.. Enumerable.Range(1, 12)];
        var own = await StartWith(scene, numbers.Select(number => ($"{number}", (string?)$"{number}", scene.Order(number))));
        await using var client = await Bloom.Connect(scene.Node);

        // The decision is stored for the first two. Another replica has paid one all the same, and the other has only got its deposit.
        foreach (var number in numbers[..2]) await scene.Deposit(service.AddressOf($"{number}"), Plenty);
        using var key = service.KeyOf("1");
        using var faster = client.Node.OpenWallet(key);
        var txid = (await faster.Pay("1", scene.Order(1))).Parts[0].Transaction.Id;
        await Sql.Run(own, $"""
            UPDATE outbox SET state = 'cancelling' WHERE id IN ('1', '2'); UPDATE outbox SET deadline = 'infinity'; {AlwaysDue}
            """);
        await using ChildProcess first = StartAlone(scene, own), second = StartAlone(scene, own);
        await Task.WhenAll(first.Line("stays in the outbox"), second.Line("stays in the outbox"));
        foreach (var number in numbers[2..])
        {
            var deposit = scene.Deposit(service.AddressOf($"{number}"), Plenty);
            await Task.WhenAll(deposit, Sql.Run(own, $"UPDATE outbox SET deadline = now() WHERE id IN ('{number}', '{number + 1}')"));
        }

        await AwaitEmptyOutbox(first, own);
        Assert.Equal(2, await Count(own, $"outbox WHERE (id, txid) = ('1', '{txid}') OR (id, state) = ('2', 'cancelled')"));
        var coins = await client.Node.Ledger.GetUnspent(scene.Account, after: null, count: 100);
        var received = coins.Select(coin => (int)coin.Amount).ToList();
        Assert.Distinct(received);
        foreach (var number in numbers)
        {
            var (state, word) = received.Contains(number) ? (OrderState.Paid, "paid") : (OrderState.Cancelled, "cancelled");
            Assert.Equal(state, (await client.Node.FindOrder(service.AddressOf($"{number}"), $"{number}")).State);
            Assert.Equal(word, await Sql.Run(own, $"SELECT state FROM outbox WHERE id = '{number}'"));
        }
    }

    [Fact]
    public async Task A_cancellation_waits_for_coins_of_the_own_key_and_passes_over_the_numbers_of_top_ups_that_are_used()
    {
        await using var scene = new PayingKey();
        var own = await StartWith(scene, [("a", "anna", scene.Order(1)), ("mine", null, scene.Order(2))]);
        await using var client = await Bloom.Connect(scene.Node);
        using var key = KeyFile.Read(scene.KeyPath).Key!;
        using var wallet = client.Node.OpenWallet(key);
        await wallet.Pay("top-up 1 a", WalletOrder.All(new Payee(service.AddressOf("elsewhere"), 1)));
        await Sql.Run(own, "UPDATE outbox SET deadline = now()");

        await using var replica = StartAlone(scene, own);
        await Eventually.True("both rows say why they wait", async () =>
            await Count(own, "outbox WHERE state = 'cancelling' AND failure LIKE 'the service''s own key needs coins%'") == 2);
        await replica.Line("own key needs coins");
        await scene.Deposit(key.Address, Plenty);

        await AwaitEmptyOutbox(replica, own);
        Assert.Equal("a cancelled, mine cancelled", await States(own));
        Assert.Equal(service.AddressOf("anna"), Assert.Single((await wallet.FindOrder("top-up 2 a")).Paid).Address);
    }

    [Fact]
    public async Task Another_spelling_is_refused_and_a_request_that_cannot_be_paid_fails_with_its_cause()
    {
        await using var scene = new PayingKey();
        var own = await StartWith(scene, [("used", null, scene.Order(2)), ("b64/+==#2", null, scene.Order(2))]);
        var (address, url) = (AddressText.Format(scene.Account), NewUrl());
        string[] wrongIds = ["twin ", "", "Mu\u0308ller", "top-up 1 a", "a#rest1", "bloom:a", "a\n", new('a', 151)];
        foreach (var id in wrongIds) await Refuses("an id ", Insert([(id, null, scene.Order(1))]));
        foreach (var name in (string[])["team/anna", "anna ", ""]) await Refuses("a name has", Insert([("a", name, scene.Order(1))]));
        await Refuses("a payee has only", Row("a", $$"""{"Address": "{{address}}", "Amount": 1, "reference": "INV-1"}"""));

        await scene.Succeed("pay", scene.KeyPath, address, "0.00000001", "--id", "used", "--wait");
        await scene.Succeed("pay", scene.KeyPath, address, "0.00000003", "--id", "begun", "--wait");
        await Sql.Run(own, Row("begun", $$"""{"Address": "{{scene.Account}}", "Amount": 3, "Network": null}"""));
        (string Id, string Payee, string Cause)[] faulty =
        [
            ("case", $$"""{"Address": "{{scene.Account}}", "Amount": 5}""", "letters"),
            ("coins", $$"""{"Address": "{{address}}", "Amount": 1.5}""", "Amount"),
            ("nobody", """{"Amount": 5}""", "Address"),
            ("text", $$"""{"Address": "{{address}}", "Amount": 5, "Reference": ""}""", "the reference is empty"),
            ("zero", $$"""{"Address": "{{address}}"}""", "the amount is zero"),
        ];
        foreach (var (id, payee, _) in faulty) await Sql.Run(own, Row(id, payee));
        await using var replica = StartAlone(scene, own, url);
        await AwaitEmptyOutbox(replica, own);
        foreach (var (id, _, cause) in faulty.Append(("used", "", "other payees")))
            Assert.Matches(cause, (string?)await Sql.Run(own, $"SELECT cause FROM outbox WHERE id = '{id}' AND state = 'failed'"));
        Assert.Equal("paid", await Sql.Run(own, "SELECT state FROM outbox WHERE id = 'begun'"));
        await scene.AssertPaidOnce(orders: 3);

        foreach (var name in (string[])["team%2Fanna", "team/anna", "anna/", "anna%20"])
        {
            using var answer = await _http.GetAsync(new Uri($"{url}/accounts/{name}"));
            Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
            Assert.Contains("a name has", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        static string Row(string id, string payee) => $"INSERT INTO outbox (id, payee) VALUES ('{id}', '{payee}')";

        async Task Refuses(string cause, string statement) => Assert.StartsWith(
            cause, (await Assert.ThrowsAsync<PostgresException>(() => Sql.Run(own, statement))).ConstraintName, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_request_passes_older_repeats_whose_waits_double()
    {
        await using var scene = new PayingKey();
        var own = await StartWith(scene, [("new", null, scene.Order(1))]);

        // With the statistics of one row, PostgreSQL can run a limited subquery several times.
        await Sql.Run(own, $"""
            ANALYZE outbox; {Insert(Enumerable.Range(0, 150).Select(number => ($"old-{number}", (string?)"anna", scene.Order(2))))};
            UPDATE outbox SET attempts = 4 + substr(id, 5)::int % 2, due = '2000-01-01', deadline = 'infinity' WHERE id <> 'new';
            CREATE TABLE log (step bigint, id text, attempts int, wait interval, is_taken boolean);
            CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN
                INSERT INTO log VALUES (txid_current(), NEW.id, NEW.attempts, NEW.due - now(), NEW.attempts > OLD.attempts);
                RETURN NEW; END';
            CREATE TRIGGER log BEFORE UPDATE OF due ON outbox FOR EACH ROW EXECUTE FUNCTION log()
            """);
        await using var replica = StartAlone(scene, own);
        await Eventually.True("all are refused", async () => await Count(own, "outbox WHERE failure IS NOT NULL") == 150);

        Assert.Equal("new", await Sql.Run(own, "SELECT id FROM log ORDER BY step LIMIT 1"));
        Assert.Equal(100L, await Sql.Run(own, "SELECT count(*) FROM log WHERE is_taken GROUP BY step ORDER BY 1 DESC LIMIT 1"));
        Assert.Equal(150, await Count(own, "log WHERE NOT is_taken AND (attempts, wait) IN ((5, interval '32 s'), (6, interval '64 s'))"));
    }

    [Fact]
    public async Task A_balance_has_its_position_and_is_withheld_while_the_books_are_behind_or_the_node_is_down()
    {
        await using var scene = new PayingKey();
        var (own, url, anna) = (await StartWith(scene, [("INV-1", null, scene.Order(1))]), NewUrl(), service.AddressOf("anna"));
        await using var replica = StartAlone(scene, own, url);
        await AwaitEmptyOutbox(replica, own);
        var empty = await AwaitAccount(url, "anna");
        Assert.Equal((AddressText.Format(anna), 0ul), (empty.Address, empty.Balance));

        await using (var holder = new NpgsqlConnection(own))
        {
            await holder.OpenAsync();
            await using var hold = new NpgsqlCommand("BEGIN; SELECT 1 FROM follower FOR UPDATE", holder);
            await hold.ExecuteNonQueryAsync();
            await scene.Deposit(anna, Plenty);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await Status($"{url}/accounts/anna"));
        }

        var funded = await AwaitAccount(url, "anna");
        Assert.Equal((Plenty, true), (funded.Balance, funded.Position.Height > empty.Position.Height));

        // After a restore of the network, the books can have blocks that the node lacks.
        await Sql.Run(own, $"UPDATE follower SET position = '{funded.Position with { Height = 1000 }}'");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await Status($"{url}/accounts/anna"));
        await Sql.Run(own, $"UPDATE follower SET position = '{funded.Position}'");
        await scene.StopNode();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await Status($"{url}/accounts/anna"));
    }

    /// <summary>Makes each request due again 50 ms after it is taken or postponed.</summary>
    private static string AlwaysDue => """
        CREATE FUNCTION hurry() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.due = now() + ''50 ms''; RETURN NEW; END';
        CREATE TRIGGER hurry BEFORE UPDATE OF due ON outbox FOR EACH ROW EXECUTE FUNCTION hurry()
        """;

    private static async Task<string?> States(string database) =>
        (string?)await Sql.Run(database, "SELECT string_agg(id || ' ' || state, ', ' ORDER BY id) FROM outbox");

    /// <summary>Starts the node, and returns a new database with some requests.</summary>
    private async Task<string> StartWith(PayingKey scene, IEnumerable<(string Id, string? Payer, Payee Payee)> requests)
    {
        await scene.Start();
        var own = await server.CreateDatabase();
        await Sql.Run(own, $"{BuiltService.Tables} {Insert(requests)}");
        return own;
    }

    /// <summary>PostgreSQL copies a database only when the sessions of a killed service have ended.</summary>
    private async Task<string> CopyOf(string database)
    {
        await Eventually.True("no other session is left", async () =>
            await Count(database, "pg_stat_activity WHERE datname = current_database() AND backend_type = 'client backend'") == 1);
        return await server.CopyDatabase(database);
    }
}
