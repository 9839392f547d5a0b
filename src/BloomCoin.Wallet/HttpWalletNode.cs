using BloomCoin.Chain;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Wallet;

/// <summary>Asks a node through its HTTP API (docs/http.md).</summary>
internal sealed class HttpWalletNode(NodeApi api) : IWalletNode
{
    private NodeApi _api = api;

    /// <summary>For the requests that a payment repeats by itself, within its own time limit.</summary>
    private NodeApi Polling => _api.With(_api.OnNote, waitsIfUnavailable: false);

    /// <summary>Sends the notes about requests to the wallet's receiver instead of the node's, so that nobody gets them twice.</summary>
    public void SendNotesTo(Action<string> onNote) => _api = _api.With(onNote);

    public async Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation)
    {
        var network = await _api.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        return (network.Name, network.Genesis);
    }

    public async Task<TimeSpan?> FindBlockTime(CancellationToken cancellation)
    {
        var network = await _api.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        return new BlockPace(network.BlockTime, network.MinBlockTimeMs, network.IdleTime).Busy;
    }

    public async Task<bool> HasVotes(int height, CancellationToken cancellation)
    {
        var network = await Polling.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        return (network.Changes?.LastOrDefault(change => change.Height <= height) ?? network.Sealers)?.Quorum is not null;
    }

    public Task<AvailableFacts> GetAvailable(Hash256 address, CancellationToken cancellation) =>
        _api.Get($"addresses/{address}/available", ApiJson.Default.AvailableFacts, cancellation);

    public Task Submit(Transaction transaction, CancellationToken cancellation) => Polling.Submit(transaction, cancellation);

    public async Task<TransactionStatus?> Find(Hash256 txid, CancellationToken cancellation)
    {
        try
        {
            return await Polling.Find($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts, cancellation) is { } found
                ? new TransactionStatus(found.Block, found.Contested == true, found.Transaction.Fee)
                : null;
        }
        catch (NodeException unknown) when (unknown.IsPremature)
        {
            return null;   // so the wallet submits its bytes again, which is harmless, and lets a stalled chain have them
        }
    }

    /// <remarks>A node before version 0.7.0 ignores the parameter.</remarks>
    public async Task<bool> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation)
    {
        var route = FormattableString.Invariant($"transactions/{txid}?wait={Math.Ceiling(longest.TotalSeconds)}");
        return (await Polling.Find(route, ApiJson.Default.FoundTransactionFacts, cancellation))?.Block?.IsFinal() == true;
    }

    public async Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation)
    {
        try
        {
            return await _api.Reader.ReadBytes(
                $"transactions/{txid}/raw", bytes => Transaction.TryParse(bytes, out var read, out _) && read.Id == txid ? read : null,
                cancellation);
        }
        catch (NodeException missing) when (missing.Status == System.Net.HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    public Task<Receipt> GetReceipt(Hash256 txid, CancellationToken cancellation) =>
        Polling.Get($"transactions/{txid}/receipt", ApiJson.Default.Receipt, cancellation);

    public async Task<bool> HasPaid(Hash256 address, CancellationToken cancellation) => await _api
        .GetPages($"addresses/{address}/history?limit=100", ApiJson.Default.HistoryPage, page => page.Next, cancellation)
        .SelectMany(page => page.Transactions).Take(1000).AnyAsync(row => row.Sent > 0, cancellation);

    public async Task<string?> FindTrouble(CancellationToken cancellation) =>
        (await Polling.Get("status", ApiJson.Default.StatusFacts, cancellation)).Health is { Reasons: [_, ..] reasons }
            ? string.Join("; ", reasons)
            : null;

    public IAsyncEnumerable<PaymentEventFacts> Follow(Hash256 address, string? after, CancellationToken cancellation)
    {
        var route = $"addresses/{address}/payments";
        var events = new EventReader<PaymentEventFacts>(_api.Reader, route, ApiJson.Default.PaymentEventFacts, one => one.Position)
        {
            WaitsForNode = _api.WaitsForNode,
        };
        return events.Read(after, cancellation);
    }
}
