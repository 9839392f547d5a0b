using System.Net.Http.Json;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>spec/chain 4.6 and 4.7 over HTTP, on a network that begins without the rule.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class AdoptedSignersTests
{
    [Fact]
    public async Task After_one_amendment_an_address_replaces_its_key_on_all_nodes_and_the_old_key_is_told_why()
    {
        await using var network =
            new RelayedNetwork(nodes: 3, all => all with { Sealers = [all.Sealers[0]], Quorum = 1, HasClaims = false });
        await network.Start(0, 1);
        using var next = PrivateKey.Generate();
        var (payer, signers) = (network.Files.Keys[0], SignerSet.Of(next.Address));
        var (plain, later) = (network.Rivals().X, network.Rivals().X);
        var change = payer.Sign(Transaction.Create(
            plain.Inputs, [new Mark(1, 1).ToOutput(), plain.Outputs[0] with { Address = payer.Address }, .. SignerRecord.Write(signers)]));
        Assert.True(await AskFunds(1) is { CanSetSigners: null, Signers: null });
        Assert.Equal(nameof(Abstractions.SubmitOutcome.NotRelayed), (await Submit(change)).Outcome);

        Assert.Equal(0, (await Bloom.Run(network[0], "network", "propose", "--signers")).Code);
        await Eventually.Passes(async () => Assert.True(await AskFunds(1) is { CanSetSigners: true, Signers: null }));
        var file = (await Bloom.Run(network[1], "network", "export")).Line;
        Assert.Contains("\"claims\": true", file);
        Assert.Contains("\"signers\": true", file);
        Assert.Contains("changes nothing", (await Bloom.Run(network[0], "network", "propose", "--signers")).Line);

        var block = await network.Seal(1, change);
        await network.AwaitFinal([0, 1], change);
        await network.Stop(1);
        await network.Start(1);
        var refusal = await Submit(later);
        Assert.Equal(RefusalCause.WrongSigners, refusal.Cause);
        Assert.Contains($"1 of 1 key since block {block.Height}", refusal.Detail);

        var signed = signers.Attach(
            later, payer.Address, new Dictionary<Hash256, byte[]> { [next.Address] = next.SignBytes(later.GetSigningBytes()) });
        await network.Seal(1, signed);
        await network.Start(2);
        await network.AwaitFinal(network.All, signed);
        Assert.Equal(block.Height, (await AskFunds(2)).Signers?.Height);
        Assert.Contains($"1 of 1 key since block {block.Height}", (await Bloom.Run(network[2], "balance", $"{payer.Address}")).Line);
        var history = (await Bloom.Run(network[2], "history", $"{payer.Address}", "--count", "1000")).Line;
        Assert.Contains($"1 of 1 key set in block {block.Height}", history);
        Assert.Contains($"{next.Address}", history, StringComparison.OrdinalIgnoreCase);

        async Task<AvailableFacts> AskFunds(int node) =>
            (await FinalityJudge.Ask(network[node], $"addresses/{payer.Address}/available", ApiJson.Default.AvailableFacts))!;

        async Task<SubmissionFacts> Submit(Transaction transaction)
        {
            using var http = new HttpClient { BaseAddress = new Uri($"http://{network[1].Ports.HttpEndpoint}/api/v1/") };
            using var answer = await http.PostAsJsonAsync(
                "transactions/batch", new SignedTransactions([Convert.ToHexString(transaction.Bytes.Span)]));
            return (await answer.Content.ReadFromJsonAsync(ApiJson.Default.SubmittedListFacts))!.Transactions[0];
        }
    }
}
