using BloomCoin.Client;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.Http.Features;

namespace BloomCoin.Web.Limits;

/// <summary>
/// Runs each request that reads as a long read of the <see cref="ReadLimiter"/>, unless its route is declared short. A look-up of funds
/// waits in the <see cref="FundsLine"/> instead.
/// </summary>
internal sealed class ReadGate(ReadLimiter limiter, NodeProblems problems) : IMiddleware
{
    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        RouteCost.Of(context) is var cost && cost == RouteCost.Short ? next(context)
        : cost == RouteCost.Funds ? LookUpFunds(context, next)
        : Read(context, next, cost);

    /// <summary>Admits the replay of a stream. The stream has begun, so the replay waits instead of being refused.</summary>
    public async Task<IReplay> AdmitReplay(HttpContext context, CancellationToken cancellation)
    {
        while (true)
        {
            if (await limiter.Admit(new RequestCaller(context), context.Abort, cancellation) is { } read) return read;
        }
    }

    /// <summary>Runs the long part of a short route whose answer a payment needs.</summary>
    /// <exception cref="LimitExceededException">The read was refused.</exception>
    public async Task ReadForPayment(HttpContext context, Func<Task> work)
    {
        using var read = await limiter.Admit(new RequestCaller(context), isForPayment: true, abort: null, context.RequestAborted)
            ?? throw new LimitExceededException(ReadLimiter.Refusal);
        await read.Run(context.RequestAborted);
        await work();
    }

    /// <summary>Makes the rest of a look-up a long read, because it takes the longer way.</summary>
    /// <exception cref="LimitExceededException">The read was refused.</exception>
    public static async Task TakeLongerWay(HttpContext context)
    {
        if (!await context.Features.GetRequiredFeature<LongRequest>().TryBegin()) throw new LimitExceededException(ReadLimiter.Refusal);
    }

    private async Task Read(HttpContext context, RequestDelegate next, RouteCost cost)
    {
        await using var read = new LongRequest(context, limiter, new RequestCaller(context), isForPayment: cost != RouteCost.Long);
        context.Features.Set(read);
        if (!await (cost == RouteCost.Claims ? read.TryAdmit() : read.TryBegin()))
        {
            await problems.RefuseBusy(context, ReadLimiter.Refusal);
            return;
        }

        await next(context);
        await read.Send();
    }

    /// <remarks>The wait comes before the filters of the route, so <see cref="SyncLag"/> describes the node as it is afterwards.</remarks>
    private async Task LookUpFunds(HttpContext context, RequestDelegate next)
    {
        var caller = new RequestCaller(context);
        using var place = await limiter.Funds.Enter(caller, context.RequestAborted);
        if (place is null)
        {
            await problems.RefuseBusy(context, FundsLine.Refusal);
            return;
        }

        context.Response.OnStarting(() =>
        {
            place.Dispose();   // a client that reads slowly holds no place
            return Task.CompletedTask;
        });
        await using var read = new LongRequest(context, limiter, FundsLine.ReaderOf(caller), isForPayment: true);
        context.Features.Set(read);
        await next(context);
        await read.Send();
    }
}

/// <summary>How much a request reads. A route declares its cost as metadata, unless it is an ordinary long read.</summary>
internal sealed class RouteCost
{
    public static readonly RouteCost Short = new(), Funds = new(), Claims = new(), Payment = new(), Long = new();

    /// <remarks>A request reads if it is a GET, or needs no more than the right to read. Any other request counts as short.</remarks>
    public static RouteCost Of(HttpContext context) =>
        context.GetEndpoint() is RouteEndpoint route
        && (HttpMethods.IsGet(context.Request.Method) || RightRequirement.Of(context).Right == Right.Read)
            ? route.Metadata.GetMetadata<RouteCost>() ?? Long
            : Short;
}

/// <summary>Lets routes declare their cost.</summary>
public static class RouteCosts
{
    extension<TRoute>(TRoute route) where TRoute : IEndpointConventionBuilder
    {
        /// <summary>Exempts a route that reads little, or that only waits, or that has a limit of its own.</summary>
        public TRoute AsShort() => route.WithMetadata(RouteCost.Short);

        /// <summary>Declares a long read that a payment needs. It does not wait behind other long reads.</summary>
        internal TRoute ForPayments() => route.WithMetadata(RouteCost.Payment);

        /// <summary>Declares a look-up of funds. It must call <see cref="ReadGate.TakeLongerWay"/> before it reads much.</summary>
        internal TRoute ForFunds() => route.WithMetadata(RouteCost.Funds);

        /// <summary>Declares a read for payments that takes its permit only with <see cref="ReadGate.TakeLongerWay"/>.</summary>
        internal TRoute ForClaims() => route.WithMetadata(RouteCost.Claims);
    }
}
