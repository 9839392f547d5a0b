using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Submits payments on mainnet with <c>bloom</c>.</summary>
[Trait("Needs", "Time")]
public sealed class PaymentVerbTests
{
    [Fact]
    public async Task Payments_are_accepted_or_refused_with_the_reason()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store));
        var (code, line) = await Bloom.Run(node, "import", ReferenceChain.Path);
        Assert.True(code == 0, line);
        var payer = new Payer(node, Path.Combine(store.Directory, "my.key"));

        var first = await payer.SignAndSend(1, PaymentFee.Fixed(472));
        var second = await payer.SignAndSend(1000, PaymentFee.Fixed(1000));   // spends many outputs, but none of the first
        await CheckRefusals(node, payer);
        await CheckMempool(node, first, second);
    }

    private static async Task CheckRefusals(TestNode node, Payer payer)
    {
        var one = (await payer.Sign(1)).Raw;
        var other = (await payer.Sign(2)).Raw;   // spends the same outputs

        var forged = Convert.FromHexString(one);
        forged[8 + 36] ^= 1;   // the first byte of the first signature
        var (code, line) = await Bloom.Run(node, "send", Convert.ToHexStringLower(forged));
        Assert.Equal(1, code);
        Assert.Contains("it breaks rule 6: the signature of input 0", line, StringComparison.Ordinal);

        Assert.Equal("accepted", (await VerbOutput.Facts(node, "send", one))["state"]);
        Assert.Equal("already pending", (await VerbOutput.Facts(node, "send", one))["state"]);
        (code, line) = await Bloom.Run(node, "send", other);
        Assert.Equal(1, code);
        Assert.Contains("it conflicts with a pending transaction", line, StringComparison.Ordinal);

        (code, line) = await payer.TryOrder();
        Assert.Equal(1, code);
        Assert.Contains("this network does not remember ids", line, StringComparison.Ordinal);
    }

    private static async Task CheckMempool(TestNode node, string first, string second)
    {
        var mempool = await VerbOutput.Json(node, "mempool");
        var fees = mempool.GetProperty("transactions").EnumerateArray()
            .ToDictionary(waiting => waiting.GetProperty("txid").GetString()!, waiting => waiting.GetProperty("fee").GetUInt64());
        Assert.Equal((3, 472ul, 1000ul), (fees.Count, fees[first], fees[second]));
    }
}
