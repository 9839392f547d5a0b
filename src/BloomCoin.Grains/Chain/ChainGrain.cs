using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Storage;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Core;
using Orleans.Storage;

namespace BloomCoin.Grains.Chain;

/// <inheritdoc cref="IChainGrain"/>
/// <remarks>
/// Reentrant, because <see cref="ChainWriter"/> serialises the calls itself: others proceed while it verifies the signatures of one.
/// </remarks>
[OnCompute, KeepAlive, Reentrant]
internal sealed class ChainGrain(
    IChainStore store, ICoinStore coins, ChainParameters parameters, ChainNews news, ChainMetrics metrics, ChainWatch watch, VerifiedTransactions verified,
    LocalChain local, [FromKeyedServices(GrainStorage.Name)] IGrainStorage storage, TimeProvider time, ILogger<ChainGrain> log)
    : Grain, IChainGrain, IDisposable
{
    /// <summary>The interval at which the writer's tip is compared with the store's.</summary>
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromSeconds(10);

    /// <summary>The same after a failed write, until a check succeeds.</summary>
    private static readonly TimeSpan RecheckPeriod = TimeSpan.FromSeconds(1);

    private readonly ChainWriter _writer = new(store, coins, parameters, metrics, watch.Keys, time, log, change =>
    {
        watch.Take(change);
        return news.Publish(change);
    })
    { Verified = verified };

    /// <summary>Runs after a failed write, until a check succeeds.</summary>
    private IGrainTimer? _recheck;

    private IDisposable? _shown, _shared;

    public void Dispose() => _writer.Dispose();

    public override Task OnActivateAsync(CancellationToken cancellationToken) => StoreFailures.Translated(() => Load(cancellationToken));

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _shown?.Dispose();
        _shared?.Dispose();
        if (reason.ReasonCode != DeactivationReasonCode.ShuttingDown) watch.End();
        return Task.CompletedTask;
    }

    public Task<ChainTip> GetTip() => Task.FromResult(_writer.Tip);

    public Task<ChainEnd> GetEnd() => Task.FromResult(_writer.End with { Pace = watch.Pace });

    public Task<ChainIdentity> GetIdentity() => Task.FromResult(new ChainIdentity(parameters.Name, parameters.GenesisHash));

    public Task<AppendReport> Append(BlockBatch blocks) => RecheckOnFailure(_writer.Append(blocks));

    public Task<AppendReport> Offer(BlockBatch block, Guid? source) => RecheckOnFailure(_writer.Offer(block, source));

    public Task<int> FindCondemned(byte[] hashes) => Task.FromResult(_writer.FindCondemned(hashes));

    public async Task<Ancestry?> GetAncestors(Hash256 block, int count)
    {
        if (await store.FindHeader(block) is not { } header) return null;
        var headers = await store.ReadAncestors(block, Math.Clamp(count, 1, IChainSegmentGrain.Heights));
        return new Ancestry(new HeaderRange(header.Height + 1 - (headers.Length / BlockHeader.Length), headers), header.Work);
    }

    private async Task Load(CancellationToken cancellationToken)
    {
        await GenesisBlock.Plant(store, parameters, cancellationToken);
        await _writer.Load();
        this.RegisterGrainTimer(CheckTip, new GrainTimerCreationOptions(CheckPeriod, CheckPeriod));
        this.RegisterGrainTimer(ExtendHistory, new GrainTimerCreationOptions(TimeSpan.Zero, CheckPeriod));
        var incidents = new StateStorageBridge<ChainIncidents>(ChainIncidents.Name, GrainContext, storage);
        this.RegisterGrainTimer(
            () => watch.Look(_writer, () => GrainFactory.GetGrain<ISyncGrain>(0).GetStatus(), HasPayments, incidents), new GrainTimerCreationOptions(TimeSpan.Zero, ChainWatch.Period));
        (_shown, _shared) = (metrics.Show(_writer, watch), local.Show(_writer));
    }

    private async Task<bool> HasPayments() => (await GrainFactory.GetGrain<IMempoolGrain>(0).List(1)).Count > 0;

    /// <summary>
    /// Completes the history of addresses after an upgrade. Each step is a short write, so that blocks are stored between two steps. A new activation
    /// continues after the last one.
    /// </summary>
    private async Task ExtendHistory(CancellationToken cancellation)
    {
        try
        {
            if (await coins.ExtendHistory(cancellation)) return;
            var start = time.GetTimestamp();
            log.HistoryStarted();
            while (!await coins.ExtendHistory(cancellation)) cancellation.ThrowIfCancellationRequested();
            log.HistoryComplete(time.GetElapsedTime(start));
        }
        catch (Exception exception) when (!cancellation.IsCancellationRequested)
        {
            log.HistoryWaits(exception);
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping. The next activation continues.
        }
    }

    /// <summary>Awaits a write. If it fails, the store's tip is checked every second until a check succeeds.</summary>
    /// <remarks>
    /// A failed write may have moved the tip, if only the acknowledgement of its commit was lost. The next write would notice, but there may be none:
    /// the mempool reads the new tip from the store, so miners get no template for the old one and cannot produce a block.
    /// </remarks>
    private async Task<AppendReport> RecheckOnFailure(Task<AppendReport> writing)
    {
        try
        {
            return await writing;
        }
        catch
        {
            if (_writer.IsTipUncertain) _recheck ??= this.RegisterGrainTimer(CheckTip, new GrainTimerCreationOptions(RecheckPeriod, RecheckPeriod));
            throw;
        }
    }

    /// <summary>
    /// Checks the store's tip. During a partition another activation can move it and end, so that only the store knows of the change.
    /// </summary>
    private async Task CheckTip(CancellationToken cancellation)
    {
        try
        {
            await _writer.CheckTip();
            _recheck?.Dispose();
            _recheck = null;
        }
        catch (Exception exception)
        {
            log.TipUncertain(exception);
        }
    }
}

/// <summary>What the Chain grain has in memory, for callers on its silo. A call of the grain gives the same answers, but takes longer than an HTTP request.</summary>
public sealed class LocalChain
{
    private readonly HeldHere<ChainWriter> _writer = new();

    /// <summary>The end of the best chain, without its pace; null if the grain is not on this silo.</summary>
    public ChainEnd? End => _writer.Value?.End;

    /// <summary>Returns one of the newest blocks; null for older ones, and if the grain is not on this silo.</summary>
    internal Block? Find(Hash256 hash) => _writer.Value?.Newest.Find(hash);

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    internal IDisposable Show(ChainWriter writer) => _writer.Show(() => writer);
}

/// <summary>Initialises stores with the genesis block.</summary>
public static class GenesisBlock
{
    /// <summary>Writes the network's genesis block to an empty store, and checks that of any other store.</summary>
    /// <exception cref="StorageException">The store holds the chain of another network.</exception>
    public static async Task Plant(IChainStore store, ChainParameters parameters, CancellationToken cancellation)
    {
        var genesis = new StoredBlock(parameters.Genesis, 0, parameters.Rules.WorkOf(parameters.Genesis.Header.Difficulty))
        {
            GenesisTransaction = parameters.GenesisTransaction,
        };

        // If another silo of the cluster writes it first, the store rejects this write and already holds the same block.
        if (await store.ReadTip(cancellation) is null) await store.Append(null, [genesis], cancellation);

        Check(BlockHeader.HashOf(await store.ReadHeaders(0, 1, cancellation)), parameters);
    }

    /// <summary>Checks the hash of a stored genesis block.</summary>
    /// <exception cref="StorageException">It is that of another network.</exception>
    public static void Check(Hash256 stored, ChainParameters parameters)
    {
        if (stored != parameters.GenesisHash)
        {
            throw new StorageException(
                $"the store holds another chain: its genesis block is {stored}, that of {parameters.Name} is {parameters.GenesisHash}");
        }
    }
}

/// <summary>Publishes a new tip: first to the segments, which cache headers, then to the mempool, the gateways and the event log.</summary>
/// <remarks>
/// The blocks are already stored. So a recipient that cannot be reached fails neither the write nor the other notifications; it detects the change
/// later by itself.
/// </remarks>
internal sealed class ChainNews(IGrainFactory grains, GatewayClient gateways, EventPublisher events, ILogger<ChainNews> log)
{
    public async Task Publish(TipChange change)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.chain.publish");
        var (first, last) = (change.From / IChainSegmentGrain.Heights, change.To / IChainSegmentGrain.Heights);
        await Task.WhenAll(Enumerable.Range(first, last - first + 1).Select(segment => Invalidate(segment, change.From)));

        grains.GetGrain<IMempoolGrain>(0).OnTip().Ignore();

        var blocks = change.Blocks;
        var newest = blocks.Skip(blocks.Count - HeadersMessage.MaxAnnounced).ToList();
        byte[] headers = [.. newest.SelectMany(block => block.Bytes[..BlockHeader.Length].ToArray())];
        gateways.PushTip(new TipNews(
            new HeaderRange(newest[0].Height, headers), blocks.Count == 1 ? blocks[0].Bytes.ToArray() : null, change.Source));

        var tip = newest[^1];
        events.Publish(new TipMoved(tip.Height, tip.Block.Hash, tip.Height - change.From + 1, change.Undone, tip.Block.Transactions.Count));
    }

    private async Task Invalidate(int segment, int from)
    {
        try
        {
            await grains.GetGrain<IChainSegmentGrain>(segment).Invalidate(from);
        }
        catch (Exception exception)
        {
            log.SegmentNotTold(exception, segment, from);
        }
    }
}
