using BloomCoin.Abstractions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Client.Tests.Guide;

/// <summary>The example of the package's README, so that it is compiled.</summary>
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
}
