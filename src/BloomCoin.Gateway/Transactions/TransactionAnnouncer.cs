using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Transactions;

/// <summary>Announces the mempool's new transactions to all peers, in MEMPOOL inventories that combine those of up to 100 ms.</summary>
internal sealed class TransactionAnnouncer(SessionRegistry sessions, PeerState<PeerTransactions> peers, TimeProvider time) : IDisposable
{
    /// <summary>The number of announcements in memory: about 5 MB. A peer that is further behind misses the oldest ones.</summary>
    public const int MaxBehind = 50_000;

    private readonly TransactionSpread _spread = new(MaxBehind);
    private readonly Signal _arrived = new();

    /// <inheritdoc cref="TransactionSpread.Waiting"/>
    public int Waiting => _spread.Waiting;

    public void Add(TransactionNews news)
    {
        _spread.Add(news.Txids, news.Source, news.Again);
        _arrived.Set();
    }

    /// <inheritdoc cref="TransactionSpread.Begin"/>
    public void Begin(PeerTransactions peer) => _spread.Begin(peer);

    public async Task Run(CancellationToken stopping)
    {
        var pace = new BatchPace(time);
        while (true)
        {
            await _arrived.Wait(stopping);
            await Task.Delay(pace.Begin(), time, stopping);
            Announce();
        }
    }

    /// <summary>Wakes the loop for peers whose limit was used up. Called once a second.</summary>
    public void Wake()
    {
        if (Waiting > 0) _arrived.Set();
    }

    /// <summary>Sends each peer the announcements that it has not received. Must not run concurrently.</summary>
    public void Announce() => _spread.Announce(sessions.AllEstablished.Select(session => peers[session]));

    public void Dispose() => _arrived.Dispose();
}
