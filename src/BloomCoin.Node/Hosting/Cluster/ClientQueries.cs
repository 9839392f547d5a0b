using System.Collections.Concurrent;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Facts;
using BloomCoin.Grains.Access;
using BloomCoin.Web.Limits;
using Orleans.Concurrency;
using Orleans.Serialization.Invocation;

namespace BloomCoin.Node.Hosting;

/// <summary>
/// Runs each query of an Orleans client as a long read of the <see cref="ReadLimiter"/>, unless it is listed as short. A look-up of funds
/// waits in the <see cref="FundsLine"/> instead. A look-up reaches its grain only if it must take the longer way. Waits for finality
/// are counted like streams.
/// </summary>
/// <remarks>A grain that is not reentrant runs one call at a time by itself. A wait here would also stop its calls for the node.</remarks>
internal sealed class ClientQueries(ReadLimiter limiter, IGatheredLookUps gathered, IFinalTransactions finals, TimeProvider time)
    : IIncomingGrainCallFilter
{
    /// <summary>The most waits for finality, in all and of one client. They take half of what <see cref="OpenCalls"/> allows.</summary>
    public const int MaxWaits = 16_000, MaxWaitsPerClient = 8_000;

    /// <summary>Orleans does not say when a caller has left. By default, a client gives up soon after a query has waited so long.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(8);

    /// <summary>The queries that read little, or that only wait.</summary>
    private static readonly HashSet<MethodInfo> Short =
    [
        .. Of<ILedgerGrain>(
            nameof(ILedgerGrain.GetBalance), nameof(ILedgerGrain.FindTransaction), nameof(ILedgerGrain.FindCommits),
            nameof(ILedgerGrain.FindReceiptVotes), nameof(ILedgerGrain.FindWhenFinal)),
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

    /// <summary>The queries that a begun order needs.</summary>
    private static readonly HashSet<MethodInfo> ForPayments =
        [.. Of<ILedgerGrain>(nameof(ILedgerGrain.FindBlockOf)), .. Of<IClaimsGrain>(nameof(IClaimsGrain.FindClaims))];

    private readonly ConcurrentDictionary<(Type Grain, MethodInfo Method), bool> _isLong = new();
    private readonly OpenStreams _waits = new(MaxWaits, MaxWaitsPerClient);

    public static bool IsLong(Type grain, MethodInfo method) =>
        method.GetCustomAttribute<NeedsAttribute>()?.Right == Right.Read && grain.IsDefined(typeof(ReentrantAttribute))
        && !Short.Contains(method);

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.SourceId is not { } sender || !ClientPort.IsApplication(sender) ? context.Invoke()
        : _isLong.GetOrAdd((context.Grain.GetType(), context.InterfaceMethod), static call => IsLong(call.Grain, call.Method))
            ? Read(context, sender)
        : context.MethodName != nameof(ILedgerGrain.FindWhenFinal) ? context.Invoke()
        : context.Request.GetArgument(1) is TimeSpan { Ticks: <= 0 } ? FindFinal(context, sender)
        : _waits.Run(sender, context.Invoke);

    private static IEnumerable<MethodInfo> Of<TGrain>(params string[] names) => names.Select(name => typeof(TGrain).GetMethod(name)!);

    private async Task Read(IIncomingGrainCallContext context, GrainId sender)
    {
        using var timeout = new CancellationTokenSource(LongestWait, time);
        if (context.MethodName is not (nameof(IClaimsGrain.GetOrderFunds) or nameof(ILedgerGrain.GetAvailable)))
        {
            await ReadLong(context, sender, isForPayment: ForPayments.Contains(context.InterfaceMethod), timeout.Token);
            return;
        }

        using var place = await limiter.Funds.Enter(sender, CancellationToken.None)
            ?? throw new LimitExceededException(FundsLine.Refusal);
        var hasNames = context.MethodName == nameof(IClaimsGrain.GetOrderFunds);
        var (payer, names) = ((Hash256)context.Request.GetArgument(0)!, hasNames ? (UInt128[])context.Request.GetArgument(1)! : []);
        if (await gathered.TryRead(payer, names, CancellationToken.None) is { } order)
            context.Response = hasNames ? Response.FromResult(order) : Response.FromResult(order.Funds);
        else await ReadLong(context, FundsLine.ReaderOf(sender), isForPayment: true, timeout.Token);
    }

    /// <summary>Answers a call that does not wait. Unlike the grain, this filter has the permit for reading an older block.</summary>
    private async Task FindFinal(IIncomingGrainCallContext context, GrainId sender)
    {
        using var timeout = new CancellationTokenSource(LongestWait, time);
        var final = await finals.Find((Hash256)context.Request.GetArgument(0)!, ReceiptNeed.Usual, ReadBlock, CancellationToken.None);
        if (final is not null && await finals.ReadSpent(final, CancellationToken.None) is { } spent)
            final = final with { Fee = TransactionFacts.Of(final.Found.Parse(), spent).Fee };
        context.Response = Response.FromResult(final);

        async Task ReadBlock(Func<Task> work)
        {
            using var read = await Admit(sender, isForPayment: true);
            await Run(read, work, timeout.Token);
        }
    }

    private async Task ReadLong(IIncomingGrainCallContext context, object caller, bool isForPayment, CancellationToken timeout)
    {
        using var read = await Admit(caller, isForPayment);
        var request = context.Request;
        if (context.MethodName == nameof(IClaimsGrain.FindClaims)
            && await gathered.TryFindClaims((Hash256)request.GetArgument(0)!, (UInt128[])request.GetArgument(1)!, CancellationToken.None)
                is { } claims)
            context.Response = Response.FromResult(claims);
        else await Run(read, context.Invoke, timeout);
    }

    private async Task<LongRead> Admit(object caller, bool isForPayment) =>
        await limiter.Admit(caller, isForPayment, abort: null, CancellationToken.None)
        ?? throw new LimitExceededException(ReadLimiter.Refusal);

    private static async Task Run(LongRead read, Func<Task> work, CancellationToken timeout)
    {
        try
        {
            await read.Run(timeout);
        }
        catch (OperationCanceledException late)
        {
            throw new LimitExceededException(ReadLimiter.Refusal, late);
        }

        await work();
    }
}
