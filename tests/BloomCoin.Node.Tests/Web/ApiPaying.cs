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

    public static Task AwaitFinal(this ApiClient node, string txid) => Eventually.True("the payment is final", async () =>
    {
        using var answer = await node.Send(HttpMethod.Get, $"transactions/{txid}");
        return answer.StatusCode == HttpStatusCode.OK
            && (await ApiClient.Read(answer, ApiJson.Default.FoundTransactionFacts)).Block?.Confirmations?.Final == true;
    });
}
