using System.Collections.Concurrent;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Access;
using BloomCoin.Web.Reading;
using Orleans.Concurrency;

namespace BloomCoin.Node.Hosting;

/// <summary>Runs each query of an Orleans client as a long read of the <see cref="ReadLimiter"/>, unless it is listed as short.</summary>
/// <remarks>A grain that is not reentrant runs one call at a time by itself. A wait here would also stop its calls for the node.</remarks>
internal sealed class ClientQueries(ReadLimiter limiter, TimeProvider time) : IIncomingGrainCallFilter
{
    /// <summary>Orleans does not say when a caller has left. By default, a client gives up soon after this wait for a permit.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(8);

    /// <summary>The queries that read little, or that only wait.</summary>
    private static readonly HashSet<MethodInfo> Short =
    [
        .. Of<ILedgerGrain>(
            nameof(ILedgerGrain.GetBalance), nameof(ILedgerGrain.FindTransaction), nameof(ILedgerGrain.FindCommits),
            nameof(ILedgerGrain.FindReceiptVotes), nameof(ILedgerGrain.WaitUntilFinal)),
        .. Of<IChainGrain>(nameof(IChainGrain.GetTip), nameof(IChainGrain.GetEnd), nameof(IChainGrain.GetIdentity)),
        .. Of<IMempoolGrain>(
            nameof(IMempoolGrain.Find), nameof(IMempoolGrain.FindSpent), nameof(IMempoolGrain.FindContested),
            nameof(IMempoolGrain.FindPaying)),
        .. Of<IFinalityGrain>(nameof(IFinalityGrain.GetView), nameof(IFinalityGrain.IsFinal)),
        .. Of<IAmendmentGrain>(nameof(IAmendmentGrain.GetAmendments)),
        .. Of<IVitalsGrain>(nameof(IVitalsGrain.GetVitals)),
        .. Of<IPeerGrain>(nameof(IPeerGrain.GetState), nameof(IPeerGrain.GetRecord)),
        .. Of<IEventLogGrain>(nameof(IEventLogGrain.Read)),
        .. Of<IMergeLogGrain>(nameof(IMergeLogGrain.Read)),
    ];

    private readonly ConcurrentDictionary<(Type Grain, MethodInfo Method), bool> _isLong = new();

    public static bool IsLong(Type grain, MethodInfo method) =>
        method.GetCustomAttribute<NeedsAttribute>()?.Right == Right.Read && grain.IsDefined(typeof(ReentrantAttribute))
        && !Short.Contains(method);

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.SourceId is { } sender && ClientPort.IsApplication(sender)
        && _isLong.GetOrAdd((context.Grain.GetType(), context.InterfaceMethod), static call => IsLong(call.Grain, call.Method))
            ? Read(context, sender)
            : context.Invoke();

    private static IEnumerable<MethodInfo> Of<TGrain>(params string[] names) => names.Select(name => typeof(TGrain).GetMethod(name)!);

    private async Task Read(IIncomingGrainCallContext context, GrainId sender)
    {
        var isForPayment = context.MethodName is nameof(ILedgerGrain.GetAvailable) or nameof(ILedgerGrain.FindBlockOf)
            or nameof(IClaimsGrain.FindClaims) or nameof(IClaimsGrain.GetOrderFunds);
        using var read = await limiter.Admit(sender, isForPayment, abort: null, CancellationToken.None)
            ?? throw new LimitExceededException(ReadLimiter.Refusal);
        using (var timeout = new CancellationTokenSource(LongestWait, time))
        {
            try
            {
                await read.Run(timeout.Token);
            }
            catch (OperationCanceledException late)
            {
                throw new LimitExceededException(ReadLimiter.Refusal, late);
            }
        }

        await context.Invoke();
    }
}
