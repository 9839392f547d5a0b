using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Peering.Transactions;

/// <summary>Announces the mempool's transactions to peers, in MEMPOOL inventories that combine those of up to 100 ms.</summary>
/// <remarks>
/// The mempool is the queue of last resort. When a peer connects to a backlog, or the list of announcements overflows, the list is filled
/// from the mempool again, part by part as blocks take the transactions. The mempool decides all other repetitions, which arrive as
/// <see cref="TransactionNews.Again"/>. It cannot decide this one, because it knows neither the peers nor the list.
/// </remarks>
public sealed class TransactionAnnouncer(IRelayContext context, ITransactionHost host, long bandwidth)
{
    /// <summary>The txids of a backlog that are read at once: more than blocks can take in <see cref="BacklogInterval"/>.</summary>
    public const int BacklogAtOnce = 40_000;

    /// <summary>The shortest time between two reads of a backlog.</summary>
    public static readonly TimeSpan BacklogInterval = TimeSpan.FromSeconds(5);

    private readonly Signal _due = new(), _backlog = new();

    /// <summary>The newest block, until the next round has removed its transactions from the list.</summary>
    private byte[]? _block;

    /// <summary>Whether the mempool may have transactions that did not fit into the list.</summary>
    private volatile bool _hasMore;
    private long _dropped;

    public TransactionSpread Spread { get; } = new(Bounds.Announcements, new AnnouncementBudget(bandwidth, context.Time), context.Time);

    public void Add(TransactionNews news)
    {
        if (news.Senders is { } senders) Spread.NoteSenders(senders);
        Spread.Add(news.Txids, news.Source, news.Again, news.Pushable?.Split());
        _due.Set();
    }

    public void OnTip(TipNews news)
    {
        Volatile.Write(ref _block, Spread.IsAnyPeerBehind ? news.Block : null);
        Wake();
        if (_hasMore || Spread.Dropped > Interlocked.Read(ref _dropped)) AnnounceBacklog();
    }

    /// <summary>Announces all pending transactions again, because a peer may lack more of them than one inventory has.</summary>
    public void AnnounceBacklog() => _backlog.Set();

    /// <summary>Begins a round for peers that had to wait. Called once a second, and after an acknowledgement.</summary>
    public void Wake()
    {
        if (Spread.HasWork) _due.Set();
    }

    /// <summary>Runs the rounds.</summary>
    public Task Run(CancellationToken stopping) => context.HasFastBlocks ? RunFast(stopping) : RunOrdinary(stopping);

    public async Task RunBacklog(CancellationToken stopping)
    {
        while (true)
        {
            await _backlog.Wait(stopping);
            await ReadBacklog();
            await Task.Delay(BacklogInterval, context.Time, stopping);
        }
    }

    /// <summary>Sends each peer the announcements that it has not received. Must not run concurrently.</summary>
    public void Announce(Audience audience = Audience.All) => Spread.Announce(
        Interlocked.Exchange(ref _block, null) is { } bytes && Block.TryParse(bytes, out var block, out _)
            ? block.Transactions.Select(transaction => transaction.Id).ToHashSet()
            : null,
        audience);

    private async Task RunOrdinary(CancellationToken stopping)
    {
        var pace = new BatchInterval(context.Time);
        while (await _due.Wait(stopping))
        {
            await Task.Delay(pace.Begin(), context.Time, stopping);
            Announce();
        }
    }

    private async Task RunFast(CancellationToken stopping)
    {
        var (rounds, never) = (new FastRounds(context.Time), Timeout.InfiniteTimeSpan);
        using var timer = context.Time.CreateTimer(_ => _due.Set(), state: null, never, never);
        while (await _due.Wait(stopping))
        {
            var (audience, next) = rounds.Begin(Spread.ChosenPeers);
            timer.Change(next ?? never, never);
            Announce(audience);
        }
    }

    private async Task ReadBacklog()
    {
        try
        {
            Interlocked.Exchange(ref _dropped, Spread.Dropped);
            var txids = await host.GetInventory(BacklogAtOnce);
            _hasMore = txids.Length == BacklogAtOnce * Hash256.Length;
            Add(new TransactionNews(txids, null, Again: true));
        }
        catch (Exception exception)
        {
            context.Log.MempoolUnavailable(exception);
            AnnounceBacklog();
        }
    }
}
