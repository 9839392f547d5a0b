using BloomCoin.Abstractions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Services;

namespace BloomCoin.Grains.Hosting;

/// <summary>Hands one-way calls to the gateway of this silo without an Orleans message. Thread-safe.</summary>
/// <remarks>
/// A call runs on the gateway's scheduler, as a message would, but passes no call filter, and its arguments must be immutable. Calls of
/// grains remain messages, because they need Orleans' time limits, and a deactivation must wait for them.
/// </remarks>
internal sealed class LocalGateway(IServiceProvider services, ILogger<GatewayClient> log)
{
    /// <summary>Null on a silo without a gateway. Orleans creates the service while the silo starts.</summary>
    private readonly Lazy<IGatewayService?> _gateway =
        new(() => services.GetServices<IGrainService>().OfType<IGatewayService>().SingleOrDefault());

    /// <summary>Queues a call. Returns false if the reference is that of another silo's gateway.</summary>
    public bool TryPush(IGatewayService reference, Func<IGatewayService, Task> call)
    {
        if (_gateway.Value is not IGrainContext context || context.GrainId != reference.GetGrainId()) return false;
        context.Scheduler.QueueTask(new Task<Task>(() => Run(call)));   // unlike QueueAction, a task keeps the caller's trace
        return true;
    }

    private async Task Run(Func<IGatewayService, Task> call)
    {
        try
        {
            await call(_gateway.Value!);
        }
        catch (Exception exception)
        {
            log.PushFailed(exception);
        }
    }
}
