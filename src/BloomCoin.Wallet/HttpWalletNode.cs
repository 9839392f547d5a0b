using System.Net;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Chain;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Wallet;

/// <summary>Asks a node through its HTTP API (docs/http.md).</summary>
internal sealed class HttpWalletNode(NodeApi api) : IWalletNode
{
    private const string MayPayHeader = "Bloom-May-Pay";

    private readonly Failover _failover = new();
    private NodeApi _api = api;

    /// <summary>Whether the last list of coins came with the warning that the caller may not pay.</summary>
    private volatile bool _lacksRight;

    /// <summary>For the requests that a payment repeats by itself, within its own time limit.</summary>
    private NodeApi Polling => _api.With(_api.OnNote, waitsIfUnavailable: false);

    /// <summary>Sends the notes about requests to the wallet's receiver instead of the node's, so that nobody gets them twice.</summary>
    public void SendNotesTo(Action<string> onNote) => _api = _api.With(onNote);

    public async Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation)
    {
        var network = await ReadNetwork(cancellation);
        return (network.Name, network.Genesis);
    }

    public Task<NetworkFacts> ReadNetwork(CancellationToken cancellation) =>
        Get(_api, "network", ApiJson.Default.NetworkFacts, cancellation);

    public async Task<TimeSpan?> FindBlockTime(CancellationToken cancellation)
    {
        var network = await ReadNetwork(cancellation);
        return new BlockPace(network.BlockTime, network.MinBlockTimeMs, network.IdleTime).Busy;
    }

    public async Task<bool> HasFeeRate(int height, CancellationToken cancellation)
    {
        var network = await ReadNetwork(cancellation);
        return network.FeeRate is not null || network.Changes?.Any(change => change.Height <= height && change.FeeRate is not null) == true;
    }

    public async Task<bool> HasVotes(int height, CancellationToken cancellation)
    {
        var network = await Get(Polling, "network", ApiJson.Default.NetworkFacts, cancellation);
        return (network.Changes?.LastOrDefault(change => change.Height <= height) ?? network.Sealers)?.Quorum is not null;
    }

    public async Task<AvailableFacts> GetAvailable(Hash256 address, CancellationToken cancellation)
    {
        var request = new NodeRequest($"addresses/{address}/available", AnswerType.Json);
        (var funds, _lacksRight) = await AskCurrentNode(_api, request, ApiJson.Default.AvailableFacts, cancellation);
        return funds;
    }

    public Task CheckRightToPay(CancellationToken cancellation) => _lacksRight
        ? Task.FromException(new NodeException(NodeException.LacksRight("pay")) { Status = HttpStatusCode.Forbidden })
        : Task.CompletedTask;

    public Task Submit(Transaction transaction, CancellationToken cancellation) =>
        AskCurrentNode(Polling, NodeRequest.Submit(transaction), ApiJson.Default.SubmittedFacts, cancellation);

    public async Task<TransactionStatus?> Find(Hash256 txid, CancellationToken cancellation)
    {
        try
        {
            var request = new NodeRequest($"transactions/{txid}", AnswerType.Json);
            var (found, _) = await AskCurrentNode(Polling, request, ApiJson.Default.FoundTransactionFacts, cancellation);
            return new TransactionStatus(found.Block, found.Contested == true, found.Transaction.Fee);
        }
        catch (NodeException unknown) when (unknown.IsPremature || unknown.Status == HttpStatusCode.NotFound)
        {
            return null;   // so the wallet submits its bytes again, which is harmless, and lets a stalled chain have them
        }
    }

    public async Task<bool> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation)
    {
        var route = FormattableString.Invariant($"transactions/{txid}?wait={Math.Ceiling(longest.TotalSeconds)}");
        return (await Polling.Find(route, ApiJson.Default.FoundTransactionFacts, cancellation))?.Block?.IsFinal() == true;
    }

    public async Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation)
    {
        try
        {
            return await _failover.Ask(_api, () => _api.Reader.ReadBytes($"transactions/{txid}/raw", Parse, cancellation));
        }
        catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
        {
            return null;
        }

        Transaction? Parse(byte[] bytes) => Transaction.TryParse(bytes, out var read, out _) && read.Id == txid ? read : null;
    }

    public Task<Receipt> GetReceipt(Hash256 txid, CancellationToken cancellation) =>
        Get(Polling, $"transactions/{txid}/receipt", ApiJson.Default.Receipt, cancellation);

    public Task<bool> HasPaid(Hash256 address, CancellationToken cancellation) => _failover.Ask(_api, () => _api
        .GetPages($"addresses/{address}/history?limit=100", ApiJson.Default.HistoryPage, page => page.Next, cancellation)
        .SelectMany(page => page.Transactions).Take(1000).AnyAsync(row => row.Sent > 0, cancellation).AsTask());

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

    private Task<T> Get<T>(NodeApi via, string path, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        _failover.Ask(via, () => via.Get(path, type, cancellation));

    /// <summary>Asks again while the answers come from a node that says that it is not current, and returns the last one.</summary>
    private async Task<(T Answer, bool LacksRight)> AskCurrentNode<T>(
        NodeApi via, NodeRequest request, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        var (answer, headers) = await _failover.Ask(via, async () =>
        {
            await using var body = await via.Reader.Open(request, cancellation);
            return (Answer: await via.Reader.Read(body, type, cancellation), body.Answer.Headers);
        }, one => one.Headers.Contains(NodeLag.Header));
        return (answer, headers.Contains(MayPayHeader));
    }
}
