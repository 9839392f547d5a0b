using System.Net;
using System.Net.Http.Headers;
using System.Runtime.Versioning;
using System.Text;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>
/// Follows the steps with which docs/own-network.md and docs/recovery.md change a network, and replaces only placeholders and files.
/// <see cref="PrivateNetworkPageTests"/> has those for members and for a private pair.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class ChangingPageTests : IDisposable
{
    private static readonly string[] Page =
    [
        .. File.ReadAllLines(RepositoryFile.Path("docs", "own-network.md")),
        .. File.ReadAllLines(RepositoryFile.Path("docs", "recovery.md")),
    ];

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-changing-");
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    public ChangingPageTests()
    {
        foreach (var file in (string[])["network.json", "new.key"]) _values[file] = Path.Combine(_folder.FullName, file);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact, Trait("Part", "Shipping")]
    public async Task Three_sealers_replace_a_key_add_an_organisation_and_go_on_after_losing_their_quorum_while_payments_go_on()
    {
        await using var network = new RelayedNetwork(nodes: 4, all => all with { Sealers = [.. all.Sealers.Take(3)], Quorum = 2 });
        var (first, keys) = (Path.Combine(_folder.FullName, "first.json"), network.Files.Keys);
        File.Copy(network.Files.Network, first);
        await network.Start(0, 1, 2);
        await network.Pay(0, 1, 2);
        await AwaitPeer(network, $"{keys[0].Address}", 1, 2);
        await AwaitPeer(network, $"{keys[1].Address}", 0, 2);
        await Approve(network, await Run(network[0], "network", "propose", "--fee-rate", "0"), "on an idle network", 1);
        using CancellationTokenSource pause = new(), end = new();
        var paying = KeepPaying(network, pause.Token);

        (_values["OLD"], _values["NEW"]) = ($"{keys[2].Address}", CommandTests.WordsOf(await Follow(network[2], "bloom keygen new"))[1]);
        await Approve(network, await Follow(network[2], "bloom network propose --remove OLD"), "with payments going on", 1);
        await InstallKey(network, 2);
        await Eventually.True("the new key's wait is over", async () => !await network.IsSealingHeld(2));
        (_values["LOST"], _values["GONE"], _values["NEW"]) = (_values["NEW"], $"{keys[3].Address}", $"{keys[3].Address}");

        await AwaitPeer(network, _values["LOST"], 0, 1);
        await Approve(network, await Follow(network[0], "bloom network propose --add NEW"), "with an added sealer", 1);
        await Follow(network[1], "bloom network export");
        network[3] = await HostedNode.Start(network.SettingsOf(3) with { Network = _values["network.json"] });
        await network.Pay(network.All);
        await Eventually.True("the new node has the proofs", async () =>
            (await FinalityJudge.Ask(network[3], "network/amendments", ApiJson.Default.AmendmentsFacts))?.Proofs.Count == 3);
        foreach (var node in (int[])[0, 3]) await Verify(network, node, first);

        // The sealers are lost between two payments. Otherwise they might take a final block with them, as the page warns.
        await pause.CancelAsync();
        foreach (var payment in await paying) await network.AwaitFinal([0], payment);
        await network.LastSealer();
        await Task.WhenAll(network.Stop(2), network.Stop(3));
        paying = KeepPaying(network, end.Token);
        File.Copy(first, _values["network.json"], overwrite: true);   // the command completes it
        var tip = JsonSerializer.Deserialize(await Run(network[0], "tip", "--json"), ApiJson.Default.TipFacts)!;
        (_values["NEW"], _values["HASH"]) = ($"{keys[2].Address}", tip.FinalBlock!.Hash);
        await Follow(network[0], "bloom network change network.json");
        File.Copy(_values["network.json"], network.Files.Network, overwrite: true);
        await network.Pay(0, 1);
        await Verify(network, 1, network.Files.Network);

        await end.CancelAsync();
        foreach (var payment in await paying) await network.AwaitFinal([0, 1], payment);
        await network.Judge.Verify(network[0]);
        Assert.DoesNotContain(ConditionKind.ConfirmedBlockUndone, network.ConditionsOf(0));
    }

    [Fact]
    public async Task A_lone_sealer_replaces_its_key_and_only_true_amendments_complete_the_first_file()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        var (first, old) = (network.Files.Definition, network.Files.Keys[0].Address);
        await network.Start(0);
        var before = await GetReceipt(network, 0);
        Assert.DoesNotContain("amendments", JsonSerializer.Serialize(before), StringComparison.Ordinal);

        (_values["OLD"], _values["NEW"]) = ($"{old}", CommandTests.WordsOf(await Follow(network[0], "bloom keygen new"))[1]);
        var (code, refusal) = await Bloom.Run(network[0], Words("bloom network propose --remove OLD"));
        Assert.Equal((1, true), (code, refusal.Contains("payments will wait", StringComparison.Ordinal)));
        Assert.Equal("there are no open proposals", await Follow(network[0], "bloom network proposals"));
        Assert.Contains("give that to the node now", await Follow(network[0], "bloom network propose --remove OLD", "--yes"));
        await InstallKey(network, 0);
        await Bloom.Resume(network[0]);
        await network.Pay(0);

        await using (var client = await Bloom.Connect(network[0]))
        {
            var id = (await client.Node.Chain.Propose(new NetworkChange { Reward = 7 })).Proposal!.Amendment.Id;
            Assert.Contains("adopted", await Run(network[0], "network", "approve", $"{id}"));
        }

        var receipt = await GetReceipt(network, 0);
        var exported = NetworkDefinition.Parse(Encoding.UTF8.GetBytes(await Run(network[0], "network", "export")));
        var (one, two) = (receipt.Amendments![0], receipt.Amendments[1]);
        Assert.All([first, exported], file => Assert.True(IsValid(receipt, file)));
        Assert.Equal((true, false), (IsValid(before, first), IsValid(before, exported)));   // the retired key alone has signed it
        string[][] wrong = [[], [one], [two], [two, one], [one, one, two], [one, two[..^2]], [one, two + "00"]];
        Assert.All(wrong, proofs => Assert.False(IsValid(receipt with { Amendments = proofs }, first)));
        for (var at = 0; at < two.Length; at += 37)
        {
            var changed = string.Concat(two.AsSpan(0, at), two[at] == '0' ? "1" : "0", two.AsSpan(at + 1));
            var isSeal = at / 2 is >= 48 and < 112;   // the txid of the coinbase does not cover it
            Assert.Equal(isSeal, IsValid(receipt with { Amendments = [one, changed] }, first));
        }

        // Whoever knows that the first key was replaced in another way does not believe its amendment.
        Assert.False(IsValid(receipt, first with { Changes = [new SealerChange(1_000, [Hash256.Parse(_values["NEW"])])] }));

        static bool IsValid(Receipt receipt, NetworkDefinition file) => receipt.TryVerify(ChainParameters.Sealed(file), out _, out _);
    }

    [Fact]
    public async Task A_proposal_that_is_malformed_too_large_or_for_another_list_changes_nothing()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        await network.Start(0);
        var (key, hash) = (network.Files.Keys[0].Address, new string('0', 64));
        (string Path, string Body, HttpStatusCode Status)[] requests =
        [
            ("proposals", "{}", HttpStatusCode.BadRequest),
            ("proposals", """{"reward": 1, "feeRate": 5}""", HttpStatusCode.BadRequest),
            ("proposals", """{"fee_rate": 1000001}""", HttpStatusCode.BadRequest),
            ("proposals", """{"quorum": 1}""", HttpStatusCode.BadRequest),
            ("proposals", """{"members": [null]}""", HttpStatusCode.BadRequest),
            ("proposals", $$"""{"members": ["{{hash}}"]}""", HttpStatusCode.BadRequest),
            ("proposals", $$"""{"sealers": ["{{key}}", "{{key}}"], "quorum": 2}""", HttpStatusCode.BadRequest),
            ("proposals", $$"""{"reward": 1, "replaces": "{{hash}}"}""", HttpStatusCode.UnprocessableEntity),
            ("proposals", $$"""{"reward": 1{{new string(' ', 120_000)}}}""", HttpStatusCode.RequestEntityTooLarge),
            ("proposals/12/approval", "", HttpStatusCode.BadRequest),
            ($"proposals/{hash}/approval", "", HttpStatusCode.NotFound),
        ];
        using var http = new HttpClient { BaseAddress = new Uri($"http://{network[0].Ports.HttpEndpoint}/api/v1/") };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", NodeProcess.Token);
        http.DefaultRequestHeaders.ExpectContinue = true;   // the node closes the connection instead of reading a long body
        foreach (var (path, body, status) in requests) Assert.Equal((body, status), (body, await Post(path, body)));

        await network.Pay(0);
        Assert.Equal(network.Files.Definition.ToJson().Trim(), await Run(network[0], "network", "export"));

        async Task<HttpStatusCode> Post(string path, string body)
        {
            using var content = new StringContent(body, Encoding.UTF8, "application/json");
            using var answer = await http.PostAsync(new Uri(path, UriKind.Relative), content);
            return answer.StatusCode;
        }
    }

    /// <summary>Submits a payment twice a second, and returns those that the first node has accepted.</summary>
    private static async Task<List<Transaction>> KeepPaying(RelayedNetwork network, CancellationToken end)
    {
        var accepted = new List<Transaction>();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        for (var left = 220; left > 0 && !end.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None); left--)
        {
            var (payment, _) = network.Rivals();
            if (await network.Submit(0, payment)) accepted.Add(payment);
        }

        return accepted;
    }

    private static async Task<Receipt> GetReceipt(RelayedNetwork network, int node)
    {
        var (payment, _) = network.Rivals();
        await network.Seal(node, payment);
        await network.AwaitFinal([node], payment);
        return JsonSerializer.Deserialize(await Run(network[node], "receipt", $"{payment.Id}"), ApiJson.Default.Receipt)!;
    }

    private static async Task AwaitPeer(RelayedNetwork network, string key, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            await Eventually.True($"node {node} is connected to {key}", async () =>
                (await Run(network[node], "peers", "--json")).Contains(key, StringComparison.OrdinalIgnoreCase));
        }
    }

    private static async Task<string> Run(TestNode node, params string[] arguments)
    {
        var (code, output) = await Bloom.Run(node, arguments);
        Assert.True(code == 0, output);
        return output;
    }

    /// <summary>Gives the last approval at a node that shows the proposal, and prints the time until a new payment is final.</summary>
    private async Task Approve(RelayedNetwork network, string proposed, string when, int node)
    {
        var id = _values["ID"] = proposed.Split('\n').Select(CommandTests.WordsOf).Single(words => words is ["id", _])[1];
        await Eventually.True("status shows the proposal", async () =>
            (await Run(network[node], "status")).Contains($"{id} waits for this sealer", StringComparison.Ordinal));
        Assert.Contains("1 of 2 that are needed", await Follow(network[node], "bloom network proposals"));
        using (var http = new HttpClient())
        using (var live = new StreamReader(await http.GetStreamAsync(new Uri($"http://{network[node].Ports.HttpEndpoint}/live"))))
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            while (await live.ReadLineAsync(limit.Token) is var line && line != $"data: [\"{id}\"]") Assert.NotNull(line);
        }

        var start = TimeProvider.System.GetTimestamp();
        Assert.Contains("adopted, from height", await Follow(network[node], "bloom network approve ID    # at each"));
        await network.Pay(node);
        var seconds = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
        Report.Line($"from the last approval to a final payment, {when}: {seconds:0.00} s");
        await network.Pay(0, 1, 2);   // so all have adopted it
    }

    private async Task Verify(RelayedNetwork network, int node, string definition)
    {
        var file = Path.Combine(_folder.FullName, "receipt.json");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(await GetReceipt(network, node), ApiJson.Default.Receipt));
        Assert.DoesNotContain("warning", await Run(network[node], "verify", file, definition));
    }

    /// <summary>Does what the page does with install and systemctl.</summary>
    private async Task InstallKey(RelayedNetwork network, int node)
    {
        File.Copy(_values["new.key"], network.Files.KeyPath(node), overwrite: true);
        await network.Stop(node);
        await network.Start(node);
    }

    private string[] Words(string start) =>
    [
        .. CommandTests.WordsOf(Page.Single(line => line.StartsWith(start, StringComparison.Ordinal)).Split(" #")[0]).Skip(1)
            .Select(word => _values.GetValueOrDefault(word, word)),
    ];

    /// <summary>Runs the command of the page that begins with a text.</summary>
    private async Task<string> Follow(TestNode node, string start, params string[] more)
    {
        if (Words(start) is not [.. var command, ">", var file]) return await Run(node, [.. Words(start), .. more]);
        await File.WriteAllTextAsync(file, await Run(node, command));
        return file;
    }
}
