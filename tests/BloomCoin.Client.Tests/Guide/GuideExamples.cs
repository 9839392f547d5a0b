using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Client.Tests.Guide;

/// <summary>The examples of the package's README and of docs/shop.md, so that they are compiled.</summary>
internal static class GuideExamples
{
    public static async Task Connect(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddBloomCoinClient(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<IBloomClient>();
        await node.Chain.GetTip();
    }

    public static async Task Sell(IBloomClient node, Hash256 address, Dictionary<string, ulong> orders, string place, CancellationToken stop)
    {
        foreach (var (order, price) in orders) Console.WriteLine(new PaymentRequest(address) { Amount = price, Reference = order });
        var after = File.Exists(place) && PaymentPosition.TryParse(File.ReadAllText(place), out var kept) ? kept : PaymentPosition.At(0);
        await foreach (var payment in node.FollowPayments(address, after, stop))
        {
            if (payment.Reference is { } order && orders.TryGetValue(order, out var price))
            {
                Console.WriteLine($"{order}: {payment.State}");
                if (payment.State == PaymentState.Final && payment.Amount >= price) orders.Remove(order);   // deliver it here; news can come twice
            }

            File.WriteAllText(place, payment.Position.ToString());
            if (orders.Count == 0) break;
        }
    }
}
