using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Documentation;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Node.Tests.Released;

/// <summary>
/// The journals of other wallets than <c>bloom</c>. Their payments have no marks, so a wallet that misread a journal would pay them again.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Part", "Shipping")]
public sealed class RecordedJournalsTests(PostgreSqlServer server)
{
    private const ulong Coin = Constants.UnitsPerBloom;

    /// <summary>Stores what the page had stored. In wallets.json, a BigInt is a text that ends with n.</summary>
    private const string FillBrowser = """
        json => new Promise(resolve => {
          const { storage, orders } = JSON.parse(json, (_, value) => /^\d+n$/.test(value) ? BigInt(value.slice(0, -1)) : value);
          Object.assign(localStorage, storage);
          const opening = indexedDB.open("bloomcoin", 1);
          opening.onupgradeneeded = () => {
            const store = opening.result.createObjectStore("orders", { keyPath: "id" });
            for (const order of orders) store.put(order);
          };
          opening.onsuccess = () => resolve(opening.result.close());
        })
        """;

    [Fact]
    public async Task A_service_of_0_6_0_continues_with_its_cursors_and_its_journal_in_PostgreSQL()
    {
        await using var recording = new Recording("0.6.0", server);
        var network = await Resume(recording);
        var stored = JsonSerializer.Deserialize<ServiceState>(await File.ReadAllTextAsync(recording.PathOf("service.json")))!;
        var account = stored.Orders[0].Order.Payees[0].Address;
        await using var client = await Bloom.Connect(network.Node);
        using var limit = new CancellationTokenSource(Eventually.Limit, TimeProvider.System);

        var final = client.Node.FollowPayments(account, stored.Payments, limit.Token).Where(one => one.State == PaymentState.Final);
        Assert.Equivalent(stored.Unsettled, await final.Take(2).Select(one => one.Output).ToArrayAsync(), strict: true);
        Assert.Equal(stored.Block.Height + 1, (await client.Node.FollowFinalBlocks(stored.Block.Hash, limit.Token).FirstAsync()).Height);

        await using var database = NpgsqlDataSource.Create(await RestoreJournal(recording));
        using var key = KeyFile.Read(recording.PathOf("a.key")).Key!;
        using var wallet = client.Node.OpenWallet(key, new PostgreSqlJournal(database));
        foreach (var (id, order, paid) in stored.Orders)
            Assert.Equal(paid.Parts[0].Transaction.Id, Assert.Single((await wallet.Pay(id, order, limit.Token)).Parts).Transaction.Id);
        Assert.Equal(
            stored.Orders.SelectMany(one => one.Order.Payees).Sum(payee => (long)payee.Amount),
            (long)(await client.Node.Ledger.GetBalance(account)).Total);
    }

    /// <remarks>Each wallet has paid one coin for good, and has stored a payment of one coin that no node has.</remarks>
    [Fact, Trait("Needs", "Python"), Trait("Needs", "Browser")]
    public async Task The_script_and_the_page_finish_the_orders_of_0_13_0_with_their_stored_transactions()
    {
        await using var recording = new Recording("0.13.0", server);
        var node = (await Resume(recording)).Node;
        var json = await File.ReadAllTextAsync(recording.PathOf("wallets.json"));
        var wallets = JsonNode.Parse(json)!;
        var payee = (string)wallets["payee"]!;
        foreach (var id in (string[])["final", "unsent"])
        {
            var (code, lines) = await PythonPayer.Run(Browser.At(node), recording.Folder, [id, payee, $"{Coin}"], token: NodeProcess.Token);
            Assert.True(code == 0, lines);
        }

        await using var phone = await Browser.Open(390, 720);
        await phone.Page.GotoAsync(Browser.At(node, "/icon.svg").AbsoluteUri);
        await phone.Page.EvaluateAsync(FillBrowser, json);
        foreach (var link in wallets["links"]!.AsArray())
        {
            await phone.Visit((string)link!);
            await phone.Page.Locator("h1:text-is('You paid before'), #earlier:has-text('you paid')").WaitForAsync();
        }

        await Recording.AssertAnswers(node, wallets["afterwards"]!.AsObject());
    }

    private static async Task<ResumedNetwork> Resume(Recording recording)
    {
        var network = await ResumedNetwork.Start(recording);
        await network.AwaitPending();
        await network.RememberIds();
        return network;
    }

    private async Task<string> RestoreJournal(Recording recording)
    {
        var database = new NpgsqlConnectionStringBuilder(await server.CreateDatabase());
        var url = $"postgresql://{database.Username}@{database.Host}:{database.Port}/{database.Database}";
        await using var restore =
            ChildProcess.StartCommand("pg_restore", ["pg_restore", "--no-owner", $"--dbname={url}", recording.PathOf("journal.dump")]);
        Assert.Equal((0, ""), await restore.ExitAndLines());
        return database.ConnectionString;
    }

    private sealed record SentOrder(string Id, WalletOrder Order, Payout Paid);

    /// <summary>The service's orders and cursors, and the payments that it has reported and that were not final.</summary>
    private sealed record ServiceState(SentOrder[] Orders, ChainTip Block, PaymentPosition Payments, OutPoint[] Unsettled);
}
