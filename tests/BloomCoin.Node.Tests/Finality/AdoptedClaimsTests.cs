using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>spec/chain 4.4 and 4.5 over HTTP, on a network that begins without the rule.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class AdoptedClaimsTests
{
    private static readonly Mark Order = new(Name: 0xabc, Digest: 7);

    [Fact]
    public async Task No_order_is_paid_until_one_amendment_is_adopted_and_an_earlier_claim_counts_afterwards()
    {
        await using var network =
            new RelayedNetwork(nodes: 2, all => all with { Sealers = [all.Sealers[0]], Quorum = 1, HasClaims = false });
        await network.Start(network.All);
        var (payer, name) = (network.Files.Keys[0], Mark.ToText(Order.Name));
        Assert.Contains("bloom network propose --signers", (await Bloom.Run(network[0], "status")).Line);
        Assert.True(await AskFunds(1) is { Claims: [], MustSpend: null, MustWait: true });
        var (first, second) = (Marked(network.Rivals().X), Marked(network.Rivals().X));
        await network.Seal(1, first);
        await network.AwaitFinal(network.All, first);
        var (code, refusal) = await Bloom.Run(network[0], "pay", network.Files.KeyPath(0), $"{network.Files.Keys[1].Address}", "0.001");
        Assert.Equal(1, code);
        Assert.Contains("bloom network propose --signers", refusal);

        Assert.Equal(0, (await Bloom.Run(network[0], "network", "propose", "--signers")).Code);
        await Eventually.Passes(async () => Assert.Null((await AskFunds(1)).MustWait));
        Assert.DoesNotContain("--signers", (await Bloom.Run(network[1], "status")).Line);

        await network.Stop(1);
        await network.Start(1);
        Assert.False(await network.Submit(1, second));
        var route = $"addresses/{payer.Address}/claims?names=";
        var found = await FinalityJudge.Ask(network[1], $"{route}{Mark.ToText(1)},{name}", ApiJson.Default.ClaimsFacts);
        var claim = Assert.Single(found!.Claims);
        Assert.Equal((name, Mark.ToText(Order.Digest), $"{first.Id}"), (claim.Name, claim.Digest, claim.Txid));
        Assert.True(claim.Block?.Confirmations?.Final);
        Assert.True(await AskFunds(1) is { Claims: [_], MustWait: null });
        await network.Pay(network.All);

        using var http = new HttpClient { BaseAddress = new Uri($"http://{network[0].Ports.HttpEndpoint}/api/v1/") };
        (string Names, HttpStatusCode Status)[] requests =
        [
            ("", HttpStatusCode.BadRequest), ("abc", HttpStatusCode.BadRequest), ($"{name},", HttpStatusCode.BadRequest),
            (string.Join(',', Enumerable.Repeat(name, Mark.MaxLookedUp)), HttpStatusCode.OK),
            (string.Join(',', Enumerable.Repeat(name, Mark.MaxLookedUp + 1)), HttpStatusCode.BadRequest),
        ];
        foreach (var (names, status) in requests)
        {
            using var answer = await http.GetAsync(new Uri(route + names, UriKind.Relative));
            Assert.Equal(status, answer.StatusCode);
        }

        Transaction Marked(Transaction plain) => payer.Sign(Transaction.Create(plain.Inputs, [Order.ToOutput(), .. plain.Outputs]));

        async Task<AvailableFacts> AskFunds(int node) =>
            (await FinalityJudge.Ask(network[node], $"addresses/{payer.Address}/available?names={name}", ApiJson.Default.AvailableFacts))!;
    }
}
