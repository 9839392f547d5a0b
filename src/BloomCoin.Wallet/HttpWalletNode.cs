using System.Runtime.CompilerServices;
using System.Text.Json;
using BloomCoin.Chain;

namespace BloomCoin.Wallet;

/// <summary>Asks a node through its HTTP API (docs/http.md).</summary>
internal sealed class HttpWalletNode(NodeApi api) : IWalletNode
{
    private const string IdField = "id:", DataField = "data:", BehindComment = ": behind: ", CurrentComment = ": current";

    /// <summary>How long a stream may be silent. The node sends a comment every 20 s.</summary>
    private static readonly TimeSpan StreamTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ReconnectPause = TimeSpan.FromSeconds(1);

    public async Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation)
    {
        var network = await api.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        return (network.Name, network.Genesis);
    }

    public async Task<TimeSpan?> FindBlockTime(CancellationToken cancellation)
    {
        var network = await api.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        return new BlockPace(network.BlockTime, network.MinBlockTimeMs, network.IdleTime).Busy;
    }

    public Task<AvailableFacts> GetAvailable(Hash256 address, CancellationToken cancellation) =>
        api.Get($"addresses/{address}/available", ApiJson.Default.AvailableFacts, cancellation);

    public Task Submit(Transaction transaction, CancellationToken cancellation) => api.Submit(transaction, cancellation);

    public async Task<TransactionStatus?> Find(Hash256 txid, CancellationToken cancellation)
    {
        try
        {
            return await api.Find($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts, cancellation) is { } found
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
        return (await api.Find(route, ApiJson.Default.FoundTransactionFacts, cancellation))?.Block?.IsFinal() == true;
    }

    public async Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation)
    {
        try
        {
            await using var body = await api.Open($"transactions/{txid}/raw", cancellation);
            var bytes = new byte[Constants.MaxTransactionLength];
            var length = await api.ReadInTime(
                limit => body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, limit).AsTask(), cancellation);
            Array.Resize(ref bytes, length);
            return Transaction.TryParse(bytes, out var transaction, out _) && transaction.Id == txid ? transaction : null;
        }
        catch (NodeException missing) when (missing.Status == System.Net.HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    public Task<Receipt> GetReceipt(Hash256 txid, CancellationToken cancellation) =>
        api.Get($"transactions/{txid}/receipt", ApiJson.Default.Receipt, cancellation);

    public async Task<bool> HasPaid(Hash256 address, CancellationToken cancellation) => await api
        .GetPages($"addresses/{address}/history?limit=100", ApiJson.Default.HistoryPage, page => page.Next, cancellation)
        .SelectMany(page => page.Transactions).Take(1000).AnyAsync(row => row.Sent > 0, cancellation);

    public async Task<string?> FindTrouble(CancellationToken cancellation) =>
        (await api.Get("status", ApiJson.Default.StatusFacts, cancellation)).Health is { Reasons: [_, ..] reasons }
            ? string.Join("; ", reasons)
            : null;

    /// <remarks>
    /// Reads the lines itself, because SseParser reports neither comments, which show that the node lives, nor an id without data.
    /// </remarks>
    public async IAsyncEnumerable<PaymentEventFacts> Follow(
        Hash256 address, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var first = api.WaitsForNode ? Reopen(Route(), cancellation) : api.Open(Route(), cancellation);
        for (var stream = await first; ; stream = await Reopen(Route(), cancellation))
        {
            using var lines = new StreamReader(stream);
            var (id, data) = (after, (string?)null);
            while (await ReadLine(lines, cancellation) is { } line)
            {
                if (line.StartsWith(IdField, StringComparison.Ordinal)) id = line[IdField.Length..].Trim();
                if (line.StartsWith(DataField, StringComparison.Ordinal)) data = line[DataField.Length..];
                if (line.StartsWith(BehindComment, StringComparison.Ordinal)) api.WhyNotCurrent = line[BehindComment.Length..];
                if (line == CurrentComment) api.WhyNotCurrent = null;
                if (line.Length > 0) continue;

                // Only a whole event moves the position.
                if (data is not null) yield return JsonSerializer.Deserialize(data, ApiJson.Default.PaymentEventFacts)!;
                (after, data) = (id, null);
            }
        }

        string Route() => $"addresses/{address}/payments{(after is null ? "" : $"?after={Uri.EscapeDataString(after)}")}";
    }

    /// <summary>Returns null when the connection has ended or fallen silent.</summary>
    private static async Task<string?> ReadLine(StreamReader lines, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(StreamTimeout);
        try
        {
            return await lines.ReadLineAsync(silence.Token);
        }
        catch (Exception failure) when (failure is IOException or HttpRequestException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }

    private async Task<Stream> Reopen(string route, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(ReconnectPause, api.Time, cancellation);
            try
            {
                return await api.Open(route, cancellation);
            }
            catch (NodeException failure) when (!failure.IsRefusal)
            {
                // The node may be restarting.
            }
        }
    }
}
