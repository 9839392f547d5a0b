using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Reading;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Reading;
using BloomCoin.Web.Api;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web.Limits;

/// <summary>
/// Does all the waiting of a request for the <see cref="PaymentTable"/>, before the request takes a place among the long reads: for the
/// block of its position, and for the next final block. Only while it waits, the request counts as a stream.
/// </summary>
internal sealed class TableWait(IBloomClient node, OpenStreams streams, IHostApplicationLifetime lifetime, TimeProvider time) : IMiddleware
{
    /// <remarks>A request with malformed parameters passes, and the route refuses it.</remarks>
    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName == PaymentTable.Name
            && TablePosition.TryParse(context.Request.Query["after"], out var after)
            && await Wait(context, after, SecondsOf(context.Request)) is { } refusal)
        {
            await refusal.ExecuteAsync(context);
            return;
        }

        await next(context);
    }

    private static int SecondsOf(HttpRequest request) =>
        int.TryParse(request.Query["wait"], CultureInfo.InvariantCulture, out var seconds) && seconds <= TablePage.MaxWait ? seconds : 0;

    /// <exception cref="OperationCanceledException">The node stops, and <see cref="StoppingNode"/> answers.</exception>
    private async Task<IResult?> Wait(HttpContext context, TablePosition after, int seconds)
    {
        if (after.Block is null && seconds <= 0) return null;
        var isStream = false;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(Math.Max(0, seconds)), time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(end.Token, timeout.Token);
        try
        {
            if (!await TableEnds.Check(node, after, time, BeginToWait, end.Token) || seconds <= 0) return null;
            if (await node.Chain.HasFinal(new(after.Height + 1, null), end.Token)) return null;
            BeginToWait();
            while (!await FinalBlocks.WaitForNext(node, after.Height, waiting.Token)) waiting.Token.ThrowIfCancellationRequested();
        }
        catch (ChainReorganisedException missing)
        {
            return Problem.LacksPosition(context, missing);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !end.IsCancellationRequested)
        {
            // The table has no new block.
        }

        return null;

        void BeginToWait()
        {
            if (!isStream && streams.Enter(context) is { } busy) throw new LimitExceededException(busy.ProblemDetails.Detail!);
            isStream = true;
        }
    }
}
