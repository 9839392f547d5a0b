using System.Net;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Runs the service of docs/accounts.md.</summary>
[Trait("Needs", "Time"), Collection(SiloCluster.OneAtATime), Trait("Needs", "PostgreSQL"), Trait("Part", "Shipping")]
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed partial class ServicePageTests(PostgreSqlServer server, BuiltService service) : IClassFixture<BuiltService>, IDisposable
{
    private const int Orders = 200;

    private const string Booked = "FROM books WHERE reference IS NOT NULL";

    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Two_replicas_pay_and_book_200_orders_once_each_while_the_whole_cluster_is_restarted()
    {
        using var network = new OwnNetwork(
            sealers: 1, allocation: 1_000_000_000, change: plain => plain with { Quorum = 1 });
        using var account = PrivateKey.Generate();
        var (own, chain) = (await server.CreateDatabase(), await server.CreateDatabase());
        await using var database = NpgsqlDataSource.Create(own);
        var payees = Enumerable.Range(1, Orders).Select(number => new Payee(account.Address, (ulong)number, $"order-{number}")).ToList();
        await Sql(BuiltService.Tables);
        await Order(payees[..(Orders / 2)]);

        await using var cluster = await SiloCluster.Start(chain, store => network.Sealer(0, store), compute: 1, gateways: 1);
        string[] urls = [NewUrl(), NewUrl()];
        await using var first = StartReplica(urls[0]);
        await using var second = StartReplica(urls[1]);
        await Eventually.True("the first orders are booked", async () => await Count("books") >= 25);
        await Task.WhenAll(cluster.Silos.Select(silo => silo.Node.Kill()));
        var earlier = first.Output.Count;
        await Order(payees[(Orders / 2)..]);   // so orders are open during the outage, however far the replicas have come

        // One replica is replaced during the outage, which lasts until the retries of the other one's calls have ended.
        second.Kill();
        await second.Exit();
        await using var replacement = StartReplica(urls[1]);
        await replacement.Line("Application started");
        await Eventually.True("the first replica waits, as a follower or still to check its network", () =>
            first.Output.Skip(earlier).Any(line => line.Contains(" for the node", StringComparison.Ordinal)));
        foreach (var url in urls)
            await Eventually.Passes(async () => Assert.Equal(HttpStatusCode.ServiceUnavailable, await Status($"{url}/ready")));
        await Task.WhenAll(cluster.Silos.Select(silo => silo.Start()));

        await Eventually.True("all orders are paid and booked", async () =>
        {
            Assert.All([first, replacement], replica => Assert.False(replica.HasExited, replica.Everything));
            return await Count("outbox JOIN books ON output = txid || ':1' AND reference = id") == Orders;
        });
        Assert.Equal(Orders, await Count("books"));
        foreach (var url in urls)
        {
            await Eventually.True("the replica is ready", async () => await Status($"{url}/ready") == HttpStatusCode.OK);
            var history = await ReadHistory(url, account.Address);
            Assert.Equal(payees.Select(payee => payee.Amount), history.Select(payment => payment.Received).Order());
            Assert.Equal(Orders, await Count($"outbox WHERE txid IN ('{string.Join("','", history.Select(payment => payment.Txid))}')"));
            Assert.All(history, row => Assert.Equal($"order-{row.Received}", row.Payments![0].Reference));
            Assert.Equal(HttpStatusCode.BadRequest, await Status($"{url}/history/12"));
            Assert.Equal(HttpStatusCode.BadRequest, await Status($"{url}/history/{account.Address}?before=x"));
        }

        Task Order(IEnumerable<Payee> some) => Sql(Insert(some));

        ChildProcess StartReplica(string url) => service.Start(
            $"--urls={url}", $"--Database={own};Maximum Pool Size=8", $"--Key={network.KeyPath(0)}",
            $"--Bloom:Client:ConnectionString={chain}");

        async Task<long> Count(string rows) => (long)(await Sql($"SELECT count(*) FROM {rows}"))!;

        async Task<object?> Sql(string text)
        {
            await using var command = database.CreateCommand(text);
            return await command.ExecuteScalarAsync();
        }
    }

    [Fact]
    public async Task Two_logins_pay_and_book_every_order_once_through_a_failover_while_their_node_is_cut_off()
    {
        const int Sealer = 0, Reader = 1, Half = 10;
        await using var pair = await SynchronousPair.Start();
        await using var network = new RelayedNetwork(
            nodes: 2, plain => plain with { Sealers = [plain.Sealers[Sealer]], Quorum = 1 });
        await network.Start(Sealer);
        network[Reader] = await HostedNode.Start(network.SettingsOf(Reader) with
        {
            RoundsPerSecond = null,
            More = [$"--Bloom:Gateway:Connect:0={network.Links.Single().Address}"],
        });
        using var account = PrivateKey.Generate();
        var payees = Enumerable.Range(1, 2 * Half).Select(number => new Payee(account.Address, (ulong)number, $"order-{number}")).ToList();
        await Sql.Run(pair.Primary, $"""
            CREATE ROLE shop LOGIN; CREATE SCHEMA AUTHORIZATION shop; GRANT CREATE ON SCHEMA public TO PUBLIC;
            CREATE ROLE shop_2 LOGIN IN ROLE shop; ALTER ROLE shop_2 SET role = shop;
            SET ROLE shop; {BuiltService.Tables}
            {Insert(payees[Half..])}; UPDATE outbox SET due = 'infinity'; {Insert(payees[..Half])}
            """);
        var (old, promoted) = ($"{pair.Primary};Username=shop", $"{pair.Standby};Username=shop");
        string[] urls = [NewUrl(), NewUrl()];
        await using ChildProcess first = StartReplica(urls[0], "shop"), second = StartReplica(urls[1], "shop_2");
        await AwaitPaid(old, Half);
        await second.Line("Application started");

        // The standby falls behind. Paid orders and a booking remain on the primary alone.
        pair.SetLink(isUp: false);
        await Sql.Run(old, "SET synchronous_commit = local; UPDATE outbox SET due = now() WHERE txid IS NULL");
        var gift = await Bloom.Run(network[Sealer], "pay", network.Files.KeyPath(Sealer), $"{account.Address}", "0.001");
        Assert.True(gift.Code == 0, gift.Line);
        await pair.CancelWaitsUntil("the primary has more than the standby", async () =>
            await Count(old, "books WHERE reference IS NULL") == 1 && await Count(old, "outbox WHERE txid IS NOT NULL") > Half);

        network.Links.Single().Set(isUp: false);
        await pair.FailOver();
        Assert.Equal(Half, await Count(promoted, "outbox WHERE txid IS NULL"));
        await Sql.Run(promoted, "UPDATE outbox SET due = now()");
        await Eventually.True("a replica has taken the orders again", async () => await Count(promoted, "outbox WHERE due > now()") > 0);
        network.Links.Single().Set(isUp: true);

        await AwaitPaid(promoted, 2 * Half);
        await Eventually.True("the lost booking is back", async () => await Count(promoted, "books WHERE reference IS NULL") == 1);
        Assert.Equal((2 * Half) + 1, await Count(promoted, "books"));
        foreach (var url in urls)
        {
            var history = await ReadHistory(url, account.Address);
            Assert.Equal(payees.Select(payee => payee.Amount).Append(100_000ul), history.Select(payment => payment.Received).Order());
        }

        // A failure that no wait can mend must reach the supervisor.
        await Sql.Run(promoted, "DROP TABLE outbox");
        Assert.Equal((1, 1), (await first.Exit(), await second.Exit()));

        ChildProcess StartReplica(string url, string login) => service.Start(
            $"--urls={url}", $"--Database={pair.Both};Username={login};Host Recheck Seconds=1", $"--Key={network.Files.KeyPath(Sealer)}",
            $"--Bloom:Client:Gateways:0={network[Reader].Ports.ClientAddress}");

        Task AwaitPaid(string database, int orders) => Eventually.True($"{orders} orders are paid and booked", async () =>
        {
            Assert.All([first, second], replica => Assert.False(replica.HasExited, replica.Everything));
            return await Count(database, "outbox JOIN books ON output = txid || ':1' AND reference = id") == orders;
        });
    }

    [Fact]   // the network lacks the order 3, its booking and two cancellations, as after its restore, and the database lacks the order 2
    public async Task After_a_restore_the_steps_of_the_manual_pay_each_order_once_cancel_again_and_name_the_lost_booking()
    {
        await using var scene = new PayingKey();
        await scene.Start();
        var own = await server.CreateDatabase();
        await Sql.Run(own, $"{BuiltService.Tables} {Insert([scene.Order(1), scene.Order(2)])}");
        await RunUntilBooked(2);
        await Sql.Run(own, $"""
            DELETE FROM outbox WHERE id = 'INV-2'; {Insert([scene.Order(3), scene.Order(4), scene.Order(5)])};
            UPDATE outbox SET state = 'paid', txid = 'lost', deadline = '2000-01-01' WHERE id = 'INV-3';
            UPDATE outbox SET state = 'cancelled' WHERE id = 'INV-4'; UPDATE outbox SET state = 'failed' WHERE id = 'INV-5';
            INSERT INTO books VALUES ('lost:1', 'payer', 'payee', 'INV-3', 3)
            """);

        var steps = (await File.ReadAllTextAsync(RepositoryFile.Path("docs", "recovery.md"))).Split("## Applications after a restore")[1];
        await Sql.Run(own, steps.Split("```sql")[1].Split("```")[0] + Insert([scene.Order(2)]));
        Assert.Equal(0, await Count(own, "outbox WHERE deadline < now()"));
        await RunUntilBooked(3);

        Assert.Equal("INV-1 paid, INV-2 paid, INV-3 paid, INV-4 cancelled, INV-5 cancelled", await States(own));
        await using var client = await Bloom.Connect(scene.Node);
        using var key = KeyFile.Read(scene.KeyPath).Key!;
        Assert.Equal(OrderState.Cancelled, (await client.Node.FindOrder(key.Address, "INV-4")).State);
        await scene.AssertPaidOnce(orders: 3);
        Assert.Equal("lost:1", await Sql.Run(own, "SELECT string_agg(output, ' ') FROM (TABLE old_books EXCEPT TABLE books) AS lost"));

        async Task RunUntilBooked(long orders)
        {
            await using var replica = StartAlone(scene, own);
            await AwaitEmptyOutbox(replica, own);
            await Eventually.True("all orders are booked", async () => orders.Equals(await Sql.Run(own, $"SELECT count(*) {Booked}")));
            Assert.Equal(orders * (orders + 1) / 2, await Sql.Run(own, $"SELECT units FROM balances WHERE address = '{scene.Account}'"));
        }
    }

    [Fact]
    public async Task An_order_in_the_journal_of_an_earlier_service_is_not_paid_again()
    {
        await using var scene = new PayingKey();
        await scene.Start();
        var own = await server.CreateDatabase();
        await using var database = NpgsqlDataSource.Create(own);
        using var api = new NodeApi(new Uri($"http://{scene.Node.Ports.HttpEndpoint}/"));
        using var key = KeyFile.Read(scene.KeyPath).Key!;
        using var wallet = new BloomWallet(api, key);
        var signed = Convert.ToHexStringLower((await wallet.Sign(new(scene.Order(1)))).Transaction.Bytes.Span);
        await scene.Succeed("send", signed);
        var payees = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{scene.Account} 1 INV-1\n")));
        var genesis = (await api.Get("network", ApiJson.Default.NetworkFacts, default)).Genesis;
        await new PostgreSqlJournal(database)
            .TryAppend("INV-1", 0, $"payees {payees};payer {key.Address};network {genesis};0 1 {signed}", default);

        await Sql.Run(own, $"{BuiltService.Tables} {Insert([scene.Order(1), scene.Order(2)])}");
        await using var replica = StartAlone(scene, own);
        await AwaitEmptyOutbox(replica, own);
        await scene.AssertPaidOnce(orders: 2);
    }

    [Fact]   // a lock in the database keeps the first order from ending
    public async Task One_slow_order_holds_up_no_others()
    {
        await using var scene = new PayingKey();
        await scene.Start();
        var own = await server.CreateDatabase();
        await Sql.Run(own, $"""
            {BuiltService.Tables} {Insert([scene.Order(1)])};
            CREATE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NEW; END';
            CREATE TRIGGER hang BEFORE UPDATE OF txid ON outbox FOR EACH ROW WHEN (NEW.id = 'INV-1') EXECUTE FUNCTION hang()
            """);
        await using var holder = NpgsqlDataSource.Create(own);
        await using (var hold = holder.CreateCommand("SELECT pg_advisory_lock(1)")) await hold.ExecuteNonQueryAsync();
        await using var replica = StartAlone(scene, $"{own};Command Timeout=0");
        await Eventually.True("the first order is booked", async () => await Sql.Run(own, $"SELECT count(*) {Booked}") is 1L);

        await Sql.Run(own, Insert([scene.Order(2)]));
        await Eventually.True("only the first order is open", async () =>
            await Sql.Run(own, "SELECT string_agg(id, ' ') FROM outbox WHERE txid IS NULL") is "INV-1");
    }

    [Fact, Trait("Needs", "PgBouncer")]
    public async Task Behind_a_pooler_it_waits_while_its_database_is_down()
    {
        await using var scene = new PayingKey();
        await scene.Start();
        var own = await server.CreateDatabase();
        await Sql.Run(own, $"{BuiltService.Tables} {Insert([scene.Order(1)])}");
        await using var pooler = await PgBouncer.Start(own, PgBouncer.Impatient);
        await using var replica = StartAlone(scene, $"{pooler.To(own)};No Reset On Close=true");
        await AwaitEmptyOutbox(replica, own);

        await pooler.SetServer(isUp: false);
        await replica.Line("Waiting for the database: 08P01");
        await Sql.Run(own, Insert([scene.Order(2)]));
        await pooler.SetServer(isUp: true);

        await AwaitEmptyOutbox(replica, own);
    }

    [Fact]
    public async Task It_stores_its_network_and_its_secret_and_neither_pays_nor_books_with_others()
    {
        await using var scene = new PayingKey();
        await scene.Start();
        var own = await server.CreateDatabase();
        await Sql.Run(own, $"{BuiltService.Tables} {Insert([scene.Order(1)])}");
        await using (var first = StartAlone(scene, own)) await AwaitEmptyOutbox(first, own);
        var genesis = await Sql.Run(own, "SELECT genesis FROM network");

        await Sql.Run(own, "UPDATE network SET genesis = 'other'; TRUNCATE books, balances; UPDATE follower SET position = '-1'");
        await Sql.Run(own, Insert([scene.Order(2)]));
        await using var second = StartAlone(scene, own);
        Assert.Equal((1, true), (await second.Exit(), second.Says("the database belongs to the network other")));

        await Sql.Run(own, $"UPDATE network SET genesis = '{genesis}', accounts = 'other'");
        await using var third = StartAlone(scene, own);
        Assert.Equal((1, true), (await third.Exit(), third.Says("the database belongs to another secret")));
        Assert.Equal(0L, await Sql.Run(own, "SELECT count(*) FROM books"));
        await scene.AssertPaidOnce(orders: 1);
    }

    private static string NewUrl() => $"http://127.0.0.1:{ReservedPorts.Take()}";

    private static async Task<long> Count(string database, string rows) => (long)(await Sql.Run(database, $"SELECT count(*) FROM {rows}"))!;

    /// <summary>Waits for a number of rows. Each further row has a time limit of its own, so that any size fits.</summary>
    private static async Task AwaitRows(ChildProcess replica, string database, string rows, long count)
    {
        for (var before = await Count(database, rows); before < count; before = await Count(database, rows))
        {
            await Eventually.True($"more than {before} rows of {rows}", async () =>
            {
                Assert.False(replica.HasExited, replica.Everything);

                // Counting a large table must leave the processor to the service.
                await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System);
                return await Count(database, rows) > before;
            });
        }
    }

    private static async Task AwaitEmptyOutbox(ChildProcess replica, string database) =>
        await AwaitRows(replica, database, "outbox WHERE state NOT IN ('open', 'cancelling')", await Count(database, "outbox"));

    private static string Insert(IEnumerable<Payee> payees) => Insert(payees.Select(payee => (payee.Reference!, (string?)null, payee)));

    private static string Insert(IEnumerable<(string Id, string? Payer, Payee Payee)> requests) =>
        "INSERT INTO outbox (id, payer, payee) VALUES " + string.Join(',',
            from one in requests
            let payee = new { Address = AddressText.Format(one.Payee.Address), one.Payee.Amount, one.Payee.Reference }
            select $"('{one.Id}', {(one.Payer is null ? "NULL" : $"'{one.Payer}'")}, '{JsonSerializer.Serialize(payee)}')");

    private ChildProcess StartAlone(PayingKey scene, string database, string url = "http://127.0.0.1:0", string? key = null) =>
        service.Start(
            $"--urls={url}", $"--Database={database};Maximum Pool Size=10", $"--Key={key ?? scene.KeyPath}",
            $"--Bloom:Client:Gateways:0={scene.Node.Ports.ClientAddress}");

    /// <summary>Waits until the books are current.</summary>
    private async Task<Account> AwaitAccount(string url, string name)
    {
        Account? account = null;
        await Eventually.True("the service gives the balance", async () =>
        {
            using var answer = await _http.GetAsync(new Uri($"{url}/accounts/{name}"));
            return answer.IsSuccessStatusCode && (account = await answer.Content.ReadFromJsonAsync<Account>()) is not null;
        });
        return account!;
    }

    private async Task<List<HistoryFacts>> ReadHistory(string url, Hash256 address, string? before = null)
    {
        var page = (await _http.GetFromJsonAsync<HistoryRows>($"{url}/history/{address}{(before is null ? "" : "?before=")}{before}"))!;
        return [.. page.Transactions, .. page.Next is { } next ? await ReadHistory(url, address, next) : []];
    }

    private async Task<HttpStatusCode> Status(string url)
    {
        using var answer = await _http.GetAsync(new Uri(url));
        return answer.StatusCode;
    }

    private sealed record Account(string Address, ulong Balance, TablePosition Position);
}
