using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Web;

/// <summary>
/// Does everything that an operator, a wallet and an explorer do over HTTP, where it is hardest: through a reverse proxy, with a token, at a gateway that has to ask
/// other silos.
/// </summary>
[Trait("Needs", "PostgreSQL")]
public sealed class ApiEverywhereTests(PostgreSqlServer server)
{
    private const string Token = "a token for this test", Banned = "203.0.113.7";

    [Fact]
    public async Task A_gateway_behind_a_reverse_proxy_answers_for_the_whole_cluster_to_those_who_have_the_token()
    {
        await using var cluster = await SiloCluster.StartHosted(
            await server.CreateDatabase(), store => new NodeSettings(store) { More = ["--Bloom:Http:RequestsPerSecond=100000", $"--Bloom:Http:Token={Token}"] });
        await using var proxy = await ReverseProxy.Start(Browser.At(cluster.Gateway));
        using var client = new ApiClient(proxy.Address, Token);
        client.Document = await ApiDocument.Read(client);
        await Transfer(client);
        await Explore(client);
        await Audit(proxy.Address);
        await Pay(client);
        await Operate(client);
        Assert.Equal(2, (await client.Get("status", ApiJson.Default.StatusFacts)).Silos.Count);

        foreach (var wrong in (string?[])[null, "another token of 16"])
        {
            using var stranger = new ApiClient(proxy.Address, wrong) { Document = client.Document };
            await IsRestricted(stranger);
        }
    }

    /// <summary>Imports the reference chain in parts, one of which is interrupted and one of which is damaged, and exports it.</summary>
    private static async Task Transfer(ApiClient node)
    {
        var (file, interrupted, half) = (ReferenceChain.File, ReferenceChain.Offsets[1000] + 100, ReferenceChain.Offsets[1500]);
        var problem = await ApiClient.Read(await node.Import(file.AsMemory(0, interrupted)), ApiJson.Default.ProblemFacts);
        Assert.Equal((422, 1), (problem.Status, problem.Rule));
        Assert.Contains("the node has all blocks before it", problem.Detail, StringComparison.Ordinal);

        var first = await ApiClient.Read(await node.Import(file.AsMemory(0, half)), ApiJson.Default.ImportFacts);
        Assert.Equal((1500, 500, 1499), (first.Blocks, first.New, first.Height));

        var damaged = file[half..];
        damaged[ReferenceChain.Offsets[2000] - half + ReferenceChain.PrefixLength + 40] ^= 1;   // in the Merkle root
        problem = await ApiClient.Read(await node.Import(damaged), ApiJson.Default.ProblemFacts);
        Assert.Equal((422, 2000), (problem.Status, problem.Height));
        Assert.StartsWith($"block 2000 breaks rule {problem.Rule}: ", problem.Detail, StringComparison.Ordinal);

        var rest = await ApiClient.Read(await node.Import(file.AsMemory(half)), ApiJson.Default.ImportFacts);
        Assert.Equal((1001, 501, ReferenceChain.Tip.ToString()), (rest.Blocks, rest.New, rest.Hash));

        byte[] stored = [.. Enumerable.Range(0, ReferenceChain.TipHeight + 1).Select(ReferenceChain.Block).SelectMany(block => (byte[])[.. BitConverter.GetBytes(block.Length), .. block])];
        Assert.Equal(stored, await node.GetBytes("blocks/raw"));
        Assert.Equal(ReferenceChain.Block(ReferenceChain.TipHeight), (await node.GetBytes($"blocks/raw?start={ReferenceChain.TipHeight}"))[ReferenceChain.PrefixLength..]);
        Assert.Equal(HttpStatusCode.NotFound, await node.Status(HttpMethod.Get, "blocks/raw?start=1000000"));
    }

    private static async Task Explore(ApiClient node)
    {
        // The history of an address explains its balance.
        foreach (var (address, balance) in ReferenceBalances.ByAddress)
        {
            var sum = 0L;
            for (var next = $"addresses/{address}/history?limit=1000"; next is not null;)
            {
                var page = await node.Get(next, ApiJson.Default.HistoryPage);
                sum += page.Transactions.Sum(transaction => (long)transaction.Received - (long)transaction.Sent);
                next = page.Next;
            }

            Assert.Equal((long)balance, sum);
            await IsTable(node, address, (decimal)balance / Constants.UnitsPerBloom);
        }

        var blocks = (await node.Get("blocks?limit=50", ApiJson.Default.BlockPage)).Blocks;
        var block = blocks.First(one => one.Payments is not null);
        var payment = block.Payments![0];
        var found = await node.Get((await node.Get($"search?q={payment.Txid}", ApiJson.Default.SearchFacts)).Path, ApiJson.Default.FoundTransactionFacts);
        Assert.Equal((block.Height, block.Hash), (found.Block!.Height, found.Block.Hash));
        Assert.Contains(found.Transaction.Outputs, output => output is { Change: false } && output.Address == payment.To);
        Assert.All(found.Transaction.Inputs, input => Assert.NotEqual(payment.To, input.Address));
        Assert.Equal((ulong)found.Transaction.Inputs.Sum(input => (long)input.Amount!) - (ulong)found.Transaction.Outputs.Sum(output => (long)output.Amount), found.Transaction.Fee);

        var whole = await node.Get((await node.Get($"search?q={block.Height}", ApiJson.Default.SearchFacts)).Path, ApiJson.Default.BlockFacts);
        Assert.Equal((block.Hash, block.Interval, block.Transactions), (whole.Header.Hash, whole.Interval, whole.TransactionCount));
        var part = await node.Get($"blocks/{block.Hash}?skip=1&limit=1", ApiJson.Default.BlockFacts);
        Assert.Equal(whole.Transactions[1].Txid, Assert.Single(part.Transactions).Txid);
        Assert.Equal("address", (await node.Get($"search?q={payment.To}", ApiJson.Default.SearchFacts)).Kind);
        Assert.Equal(HttpStatusCode.NotFound, await node.Status(HttpMethod.Get, $"search?q={new string('a', 64)}"));
    }

    /// <summary>The table of all payments explains each balance.</summary>
    private static async Task Audit(Uri node)
    {
        using var api = new NodeApi(node, Token, TimeProvider.System);
        var end = TestContext.Current.CancellationToken;
        var rows = await api.ReadPayments(through: ReferenceChain.TipHeight, cancellation: end).ToListAsync(end);
        foreach (var (address, balance) in ReferenceBalances.ByAddress)
            Assert.Equal((long)balance, Sum(row => row.Payee == address) - Sum(row => row.Payer == address));

        long Sum(Func<PaymentRow, bool> counts) => rows.Where(counts).Sum(row => (long)row.Amount);
    }

    /// <summary>The table of an address has the columns that a spreadsheet shows, and its amounts add up to the balance.</summary>
    private static async Task IsTable(ApiClient node, Hash256 address, decimal balance)
    {
        foreach (var (query, separator, mark) in ((string, char, string)[])[("", ',', "."), ("?comma=true", ';', ",")])
        {
            var bytes = await node.GetBytes($"addresses/{address}/history.csv{query}");
            Assert.Equal([0xef, 0xbb, 0xbf], bytes[..3]);
            var rows = System.Text.Encoding.UTF8.GetString(bytes[3..]).Split("\r\n", StringSplitOptions.RemoveEmptyEntries).Select(row => row.Split(separator)).ToList();
            Assert.Equal(["time", "block", "state", "other side", "reference", "amount", "balance"], rows[0]);
            Assert.Equal(balance, rows.Skip(1).Sum(row => Number(row[5])));
            Assert.Equal(balance, Number(rows[1][6]));
            Assert.Equal(Number(rows[^1][5]), Number(rows[^1][6]));

            decimal Number(string cell) => decimal.Parse(cell.Replace(mark, ".", StringComparison.Ordinal), System.Globalization.CultureInfo.InvariantCulture);
        }
    }

    /// <summary>Pays as a wallet does: with the key on the client's side.</summary>
    private static async Task Pay(ApiClient node)
    {
        using var key = ReferenceBalances.Key(0);
        using var friend = ReferenceBalances.Key(1);
        var start = (await node.Get("events", 1))[0];
        var purse = new Purse();
        for (var next = $"addresses/{key.Address}/unspent"; next is not null;)
        {
            var page = await node.Get(next, ApiJson.Default.UnspentPage);
            foreach (var unspent in page.Unspent.Where(unspent => unspent is { Immature: false, Pending: false }))
                purse.Add(new SpendableCoin(new OutPoint(Hash256.Parse(unspent.Output.Split(':')[0]), uint.Parse(unspent.Output.Split(':')[1], null)), unspent.Amount));
            next = page.Next;
        }

        Assert.True(Payment.TryBuild(purse, new PaymentOrder(friend.Address, 150_000_000, PaymentFee.PerByte(2), key.Address), out var payment, out _));
        var signed = key.Sign(payment.Transaction);
        var body = new SignedTransaction(Convert.ToHexStringLower(signed.Bytes.Span));
        var sent = await node.Post("transactions", body, ApiJson.Default.SignedTransaction, ApiJson.Default.SubmittedFacts);
        Assert.Equal(new SubmittedFacts(signed.Id.ToString(), WasHeld: false, Height: null), sent);
        Assert.Equal(sent with { WasHeld = true }, await node.Post("transactions", body, ApiJson.Default.SignedTransaction, ApiJson.Default.SubmittedFacts));

        Assert.Equal(sent.Txid, (await node.Get("payments?limit=1", ApiJson.Default.PaymentsFacts)).Payments[0].Txid);
        var received = (await node.Get($"addresses/{friend.Address}/history?limit=1", ApiJson.Default.HistoryPage)).Transactions[0];
        Assert.Equal((sent.Txid, null, 150_000_000ul, 0ul), (received.Txid, received.Height, received.Received, received.Sent));
        Assert.Null((await node.Get($"transactions/{sent.Txid}", ApiJson.Default.FoundTransactionFacts)).Block);
        Assert.Equal(signed.Bytes.ToArray(), await node.GetBytes($"transactions/{sent.Txid}/raw"));
        var spent = $"{signed.Inputs[0].Spends.TxId}:{signed.Inputs[0].Spends.Index}";
        Assert.Contains((await node.Get($"addresses/{key.Address}/unspent?limit=1000", ApiJson.Default.UnspentPage)).Unspent, unspent => unspent.Output == spent && unspent.Pending);

        var events = await node.Get($"events?after={start.Position}", 2);
        Assert.Equal(("transactions", sent.Txid), (events[1].Kind, Assert.Single(events[1].Txids!)));
    }

    private static async Task Operate(ApiClient node)
    {
        var ban = await node.Post("bans", new AddressToBan(Banned, 3600, "floods us"), ApiJson.Default.AddressToBan, ApiJson.Default.BanFacts);
        Assert.Equal((Banned, "floods us"), (ban.Address, ban.Reason));
        Assert.Contains((await node.Get("bans", ApiJson.Default.BansFacts)).Bans, one => one.Address == Banned);
        Assert.Contains((await node.Get("scores", ApiJson.Default.ScoresFacts)).Scores, one => one.Ban?.Address == Banned);
        Assert.Equal(HttpStatusCode.NoContent, await node.Status(HttpMethod.Delete, $"bans/{Banned}"));
        Assert.Equal(HttpStatusCode.NotFound, await node.Status(HttpMethod.Delete, $"bans/{Banned}"));

        using var otherStore = NodeStore.Sqlite();
        await using var other = await HostedNode.Start(new NodeSettings(otherStore));
        var connected = await node.Post("peers", new PeerToConnect(other.Ports.GatewayAddress), ApiJson.Default.PeerToConnect, ApiJson.Default.ConnectedFacts);
        Assert.Contains((await node.Get("peers", ApiJson.Default.PeersFacts)).Peers, peer => peer.Address == connected.Address);
        Assert.Equal("outbound", (await node.Get($"peers/{connected.Address}", ApiJson.Default.KnownPeerFacts)).Connection);
        Assert.Equal(HttpStatusCode.OK, await node.Status(HttpMethod.Delete, $"peers/{connected.Address}"));

        var status = await node.Get("status", ApiJson.Default.StatusFacts);
        Assert.Equal(("mainnet", ReferenceChain.TipHeight, "Healthy", 1), (status.Network, status.Height, status.Health!.Status, status.Waiting));
        Assert.Equal(ReferenceBalances.Total, (await node.Get("supply", ApiJson.Default.SupplyFacts)).Total);
        Assert.Null((await node.Get("network", ApiJson.Default.NetworkFacts)).Sealers);
        Assert.Empty((await node.Get("miners", ApiJson.Default.MinersFacts)).Miners);
        await node.Get("address-book", ApiJson.Default.AddressesFacts);
    }

    private static async Task IsRestricted(ApiClient stranger)
    {
        Assert.Equal(HttpStatusCode.OK, await stranger.Status(HttpMethod.Get, "tip"));
        Assert.All((await stranger.Get("status", ApiJson.Default.StatusFacts)).Silos, silo => Assert.Equal("hidden", silo.Address));
        foreach (var path in (string[])["supply", "bans", "address-book", "peers/203.0.113.7"]) Assert.Equal(HttpStatusCode.Forbidden, await stranger.Status(HttpMethod.Get, path));
        foreach (var path in (string[])["bans/203.0.113.7", "peers/203.0.113.7"]) Assert.Equal(HttpStatusCode.Forbidden, await stranger.Status(HttpMethod.Delete, path));
        using var import = await stranger.Import(ReferenceChain.File.AsMemory(0, ReferenceChain.Offsets[1]));
        Assert.Equal(HttpStatusCode.Forbidden, import.StatusCode);
    }
}

/// <summary>Reads the events of the API.</summary>
internal static class ApiEvents
{
    /// <summary>Returns the first events of a stream.</summary>
    public static async Task<List<EventFacts>> Get(this ApiClient node, string path, int count)
    {
        using var answer = await node.Send(HttpMethod.Get, path);
        await using var stream = await answer.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(TestContext.Current.CancellationToken);
        var events = SseParser.Create(stream, (_, data) =>
        {
            node.Document?.ValidateEvent("readEvents", System.Text.Encoding.UTF8.GetString(data));
            return JsonSerializer.Deserialize(data, ApiJson.Default.EventFacts)!;
        });
        var read = new List<EventFacts>();
        await foreach (var item in events.EnumerateAsync(TestContext.Current.CancellationToken))
        {
            Assert.Equal(item.EventId, item.Data.Position);
            read.Add(item.Data);
            if (read.Count == count) break;
        }

        return read;
    }
}
