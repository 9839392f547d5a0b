using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Mines on a network of its own, pays to another key, and waits for the block with the payment.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class MinedPaymentTests
{
    [Fact]   // spec/chain 4.3: the first reward is 685410196 units, spendable 7 blocks later
    public async Task A_mined_reward_can_be_paid_to_another_key()
    {
        using var store = NodeStore.Sqlite();
        using var network = new OwnNetwork(sealers: 1);
        var (file, miner) = (network.KeyPath(0), network.Keys[0].Address.ToString());
        var (_, friend) = await Keygen(store, "friend.key");
        var sealer = network.Sealer(0, store, roundsPerSecond: 1000);
        await using var node = await HostedNode.Start(sealer with { More = [.. sealer.More, "--Bloom:Mining:Miners=3"] });
        await Eventually.True("a reward can be spent", async () => await Spendable(node, miner) >= Rewards.First);

        Assert.Equal("1.50000000 BLOOM", (await VerbOutput.Facts(node, "pay", file, friend, "1.5", "--dry-run"))["amount"]);
        var (txid, raw) = await Payer.Sign(node, network.Keys[0], new Payee(Hash256.Parse(friend), 150_000_000), PaymentFee.Fixed(1000));
        Assert.Equal("accepted", (await VerbOutput.Facts(node, "send", raw))["state"]);
        await Eventually.True("the payment is in a block", async () => await Spendable(node, friend) == 150_000_000);
        await Eventually.True("the mempool is empty", async () => (await VerbOutput.Json(node, "mempool")).GetProperty("count").GetInt32() == 0);
        await ItsBlockIsFound(node, txid);
        await ItMayBeSentAgain(node, raw);
    }

    private static async Task ItMayBeSentAgain(TestNode node, string raw)
    {
        var state = (await VerbOutput.Facts(node, "send", raw))["state"];
        using var http = new HttpClient();
        using var answer = await http.PostAsJsonAsync($"http://127.0.0.1:{node.Ports.Http}/api/v1/transactions", new { hex = raw });
        var height = (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["height"]!.GetValue<int>();
        Assert.Equal($"in block {height}", state);
    }

    private static async Task ItsBlockIsFound(TestNode node, string txid)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{node.Ports.Http}/api/v1/") };
        var found = (await http.GetFromJsonAsync<JsonNode>($"transactions/{txid}"))!;
        Assert.Equal(txid, found["transaction"]!["txid"]!.GetValue<string>());
        var block = (await http.GetFromJsonAsync<JsonNode>($"blocks/{found["block"]!["hash"]}"))!;
        Assert.Equal(found["block"]!["height"]!.GetValue<int>(), block["header"]!["height"]!.GetValue<int>());
        Assert.Contains(block["transactions"]!.AsArray(), transaction => transaction!["txid"]!.GetValue<string>() == txid);
    }

    private static async Task<(string File, string Address)> Keygen(NodeStore store, string name)
    {
        var file = Path.Combine(store.Directory, name);
        await using var bloom = ChildProcess.Start("cli/bloom", ["keygen", file]);
        var code = await bloom.Exit();
        Assert.True(code == 0, bloom.Everything);
        var address = bloom.Output.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Single(fact => fact[0] == "address")[1];
        return (file, address);
    }

    private static async Task<ulong> Spendable(TestNode node, string address)
    {
        var balance = await VerbOutput.Json(node, "balance", address);
        return balance.GetProperty("total").GetUInt64() - balance.GetProperty("immature").GetUInt64();
    }
}
