using System.Text;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Wallet.Tests;

/// <summary>What the tests share that run the scenarios over HTTP and through Orleans.</summary>
internal static class ScenarioRun
{
    /// <summary>The answer to GET /network.</summary>
    public static readonly OrderAnswer Network =
        new(200, "application/json",
            Encoding.UTF8.GetBytes($$"""{"name": "test", "genesis": "{{Chain.ChainParameters.Devnet.Genesis.Hash}}"}"""));

    /// <summary>Pays or cancels, and returns the result in the words of the scenarios.</summary>
    public static async Task<string> End(BloomWallet wallet, OrderScenario scenario, Payee payee)
    {
        try
        {
            if (scenario.Cancels) return (await wallet.Cancel("order 1")).State.ToString().ToLowerInvariant();
            return (await wallet.Pay("order 1", payee)).IsFinal ? "paid" : "sent";
        }
        catch (PaymentException failure)
        {
            return failure.Failure switch
            {
                PaymentFailure.Refused => "refused",
                PaymentFailure.OtherOrder => "other_order",
                PaymentFailure.Cancelled => "cancelled",
                _ => "undecided",
            };
        }
    }
}
