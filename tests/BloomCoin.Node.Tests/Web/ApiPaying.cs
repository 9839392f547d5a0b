using System.Net;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Pays through the API of a healthy node.</summary>
internal static class ApiPaying
{
    public static async Task<SignedTransaction> Sign(this ApiClient node, PrivateKey key, params Payee[] payees)
    {
        var funds = await node.Get($"addresses/{key.Address}/available", ApiJson.Default.AvailableFacts);
        var coins =
            funds.Outputs.Select(coin => new SpendableCoin(OutPoint.TryParse(coin.Output, out var output) ? output : default, coin.Amount));
        var isBuilt =
            Payment.TryBuild(new Purse(coins), Payee.Order(payees, PaymentFee.PerByte(1), key.Address), out var payment, out var refusal);
        Assert.True(isBuilt, refusal?.Reason);
        return new SignedTransaction(Convert.ToHexStringLower(key.Sign(payment!.Transaction).Bytes.Span));
    }

    /// <summary>Pays, and returns the txid.</summary>
    public static async Task<string> Pay(this ApiClient node, PrivateKey key, params Payee[] payees)
    {
        var signed = await node.Sign(key, payees);
        return (await node.Post("transactions", signed, ApiJson.Default.SignedTransaction, ApiJson.Default.SubmittedFacts)).Txid;
    }

    /// <summary>Sends an address some thousand transactions of one unit each.</summary>
    public static async Task Flood(this ApiClient node, PrivateKey funder, Hash256 address, int count)
    {
        const int Batch = 1000, Coin = 1000;
        for (var sent = 0; sent < count; sent += Batch)
        {
            using var stranger = PrivateKey.Generate();
            var funding = await node.Pay(funder, [.. Enumerable.Repeat(new Payee(stranger.Address, Coin), Batch)]);
            await node.AwaitFinal(funding);
            var outputs = (await node.Get($"transactions/{funding}", ApiJson.Default.FoundTransactionFacts)).Transaction.Outputs;
            var payments = outputs.Index().Where(output => !output.Item.Change).Select(output => stranger.Sign(
                Transaction.Create([new(new(Hash256.Parse(funding), (uint)output.Index), default)], [new(1, address)])));
            var batch = new SignedTransactions([.. payments.Select(payment => Convert.ToHexStringLower(payment.Bytes.Span))]);
            await node.Post("transactions/batch", batch, ApiJson.Default.SignedTransactions, ApiJson.Default.SubmittedListFacts);
            await Eventually.True("all payments are in blocks", async () =>
                (await node.Get($"addresses/{stranger.Address}", ApiJson.Default.BalanceFacts)).Total == 0);
        }
    }

    public static Task AwaitFinal(this ApiClient node, string txid) => Eventually.True("the payment is final", async () =>
    {
        using var answer = await node.Send(HttpMethod.Get, $"transactions/{txid}");
        return answer.StatusCode == HttpStatusCode.OK
            && (await ApiClient.Read(answer, ApiJson.Default.FoundTransactionFacts)).Block?.Confirmations?.Final == true;
    });
}
