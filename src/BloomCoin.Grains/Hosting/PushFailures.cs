using BloomCoin.Abstractions;
using Microsoft.Extensions.Logging;
using Orleans.CodeGeneration;

namespace BloomCoin.Grains.Hosting;

/// <summary>Logs the failures of one-way calls to this silo's gateway, because no caller hears of them.</summary>
internal sealed class PushFailures(ILogger<GatewayClient> log) : IIncomingGrainCallFilter
{
    public Task Invoke(IIncomingGrainCallContext context) =>
        context is { Grain: IGatewayService, Request: IRequest request } && request.Options.HasFlag(InvokeMethodOptions.OneWay)
            ? Watch(context)
            : context.Invoke();

    private async Task Watch(IIncomingGrainCallContext context)
    {
        try
        {
            await context.Invoke();
        }
        catch (Exception exception)
        {
            log.PushFailed(exception);
        }
    }
}
