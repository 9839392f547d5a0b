using System.Net.Http.Json;
using System.Text.Json;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>Sealers on SQLite that do not trust this machine's address.</summary>
internal sealed class BloomContestant(string name, Deployment network) : IContestant
{
    public string Name => name;

    public long Fee => (long)Payers.Fee;

    public IEnumerable<ChildProcess> Processes => network.Nodes.Select(node => node.Process);

    /// <summary>Starts a network. It has fast blocks if the block time is below two seconds.</summary>
    /// <param name="blockMs">The block time.</param>
    /// <param name="coins">The payments that can be pending without spending each other's change.</param>
    /// <param name="baseline">See <see cref="NetworkPlan.Baseline"/>.</param>
    public static async Task<IContestant> Start(uint blockMs, int coins, string? baseline = null)
    {
        var plan = new NetworkPlan(IContestant.Validators) { Baseline = baseline };
        plan = blockMs < plan.BlockTime * 1000 ? plan with { MinBlockTimeMs = blockMs } : plan with { BlockTime = blockMs / 1000 };
        var network = await Deployment.OnSqlite(plan, Deployment.Untrusting);
        try
        {
            await network.DivideCoins(coins);
            return new BloomContestant(baseline is null ? "BloomCoin" : "the baseline", network);
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    public LoadDriver Sign(Order[] orders, int together) =>
        new PaymentLoad(network, [.. orders.Select(order => network.Payers.Pay(order.Payer, order.Payee, (ulong)order.Amount))], together);

    public async Task<long[]> ReadBalances(int validator)
    {
        var balances = new List<long>();
        foreach (var route in network.Payers.Addresses.Select(address => network.Nodes[validator].Api($"addresses/{address}")))
        {
            var balance = await Transient.Read("a balance", () => network.Http.GetFromJsonAsync<JsonElement>(route));
            balances.Add(balance.GetProperty("total").GetInt64());
        }

        return [.. balances];
    }

    public ValueTask DisposeAsync() => network.DisposeAsync();
}
