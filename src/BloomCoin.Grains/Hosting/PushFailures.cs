using BloomCoin.Abstractions;
using Microsoft.Extensions.Logging;
using Orleans.CodeGeneration;

namespace BloomCoin.Grains.Hosting;

/// <summary>Logs the failures of one-way calls to this silo's gateway, because no caller hears of them.</summary>
internal sealed class PushFailures(ILogger<GatewayClient> log) : IIncomingGrainCallFilter
{
    public Task Invoke(IIncomingGrainCallContext context) =>
        context is { Grain: IGatewayService, Request: IRequest request } && request.Options.HasFlag(InvokeMethodOptions.OneWay)
            ? Watch(context.Invoke, log)
            : context.Invoke();

    public static async Task Watch(Func<Task> push, ILogger log)
    {
        try
        {
            await push();
        }
        catch (Exception exception)
        {
            log.PushFailed(exception);
        }
    }
}
