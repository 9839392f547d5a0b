using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Chain;
using BloomCoin.Wallet.Reading;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Wallet;

/// <summary>Asks a node through its HTTP API (docs/http.md).</summary>
internal sealed class HttpWalletNode(NodeApi api) : IWalletNode
{
    private const string MayPayHeader = "Bloom-May-Pay";

    private NodeReader _reader = api.Reader with { Repeats = false };

    /// <summary>Whether the last list of coins came with the warning that the caller may not pay.</summary>
    private volatile bool _lacksRight;

    public string? Symbol { get; private set; }

    public bool SeemsOneNode => _reader.Process.IsAlone;

    public SharedTrouble SharedTrouble => api.Trouble;

    public RecentRepeats Repeats => api.Repeats;

    /// <summary>Sends the notes about requests to the wallet's receiver instead of the node's, so that nobody gets them twice.</summary>
    public void SendNotesTo(Action<string> onNote) => _reader = _reader with { OnNote = onNote };

    public async Task<(string Name, string Genesis)> GetNetwork(CancellationToken cancellation)
    {
        if (_reader.Network.Identity is not { } network)
        {
            var facts = await ReadNetwork(cancellation);
            _reader.Network.Identity = network = new(facts.Name, facts.Genesis, facts.Symbol);
        }

        Symbol = network.Symbol;
        return (network.Name, network.Genesis);
    }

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
        var network = await ReadNetwork(cancellation);
        return (network.Changes?.LastOrDefault(change => change.Height <= height) ?? network.Sealers)?.Quorum is not null;
    }

    public async Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(Hash256 payer, UInt128[] names, CancellationToken cancellation)
    {
        var (answer, _) = await Ask(LookUp(payer, "claims", names), ApiJson.Default.ClaimsFacts, cancellation);
        return new(answer.Value.Claims, answer.WhyBehind);
    }

    public async Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation)
    {
        (var funds, _lacksRight) = await Ask(LookUp(payer, "available", names), ApiJson.Default.AvailableFacts, cancellation);
        return funds;
    }

    public Task CheckRightToPay(CancellationToken cancellation) => _lacksRight
        ? Task.FromException(new NodeException(NodeException.LacksRight("pay")) { Status = HttpStatusCode.Forbidden })
        : Task.CompletedTask;

    public async Task<NodeAnswer<Hash256>> Submit(Transaction transaction, CancellationToken cancellation) =>
        new(transaction.Id, (await Ask(NodeRequest.Submit(transaction), ApiJson.Default.SubmittedFacts, cancellation)).Answer.WhyBehind);

    public async Task<NodeAnswer<HashSet<Hash256>>> SubmitAll(Transaction[] transactions, CancellationToken cancellation)
    {
        var body = new SignedTransactions(Array.ConvertAll(transactions, one => Convert.ToHexStringLower(one.Bytes.Span)));
        var request = NodeRequest.Submit("transactions/batch", body, ApiJson.Default.SignedTransactions);
        var ((results, whyBehind), _) = await Ask(request, ApiJson.Default.SubmittedListFacts, cancellation);
        var held = transactions.Zip(results.Transactions ?? [])
            .Where(one => one.Second is { Outcome: "Accepted" or "AlreadyHeld" or "Confirmed" } && one.Second.Txid == $"{one.First.Id}");
        return new([.. held.Select(one => one.First.Id)], whyBehind);
    }

    public async Task<KnownTransaction?> Find(Hash256 txid, CancellationToken cancellation) =>
        await FindTransaction($"{txid}", cancellation) is { } found ? new(found.Block) : null;

    public async Task<ulong?> FindFee(Transaction transaction, CancellationToken cancellation) =>
        (await FindTransaction($"{transaction.Id}", cancellation))?.Transaction.Fee;

    public async Task<FinalPlace?> WaitUntilFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation)
    {
        var query = FormattableString.Invariant($"{txid}?wait={Math.Ceiling(longest.TotalSeconds)}&receipt=true");
        var found = await FindTransaction(query, cancellation);
        return found?.Block is { } block && block.IsFinal() ? new(block, found.Receipt) : null;
    }

    public async Task<FinalPlace?> FindFinal(Hash256 txid, CancellationToken cancellation) =>
        await FindTransaction($"{txid}?receipt=true", cancellation) is { Block: { } block } found && block.IsFinal()
            ? new(block, found.Receipt) { Transaction = ParseHex(found.Receipt?.Transaction), Fee = found.Transaction.Fee }
            : null;

    public async Task<bool> IsFinal(int height, CancellationToken cancellation) =>
        (await Get(FormattableString.Invariant($"blocks?before={height + 1}&limit=1"), ApiJson.Default.BlockPage, cancellation)).Blocks
            is [{ Confirmations: null or { Final: true } } block] && block.Height == height;

    public Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation) => FindBytes(
        $"transactions/{txid}/raw", bytes => Transaction.TryParse(bytes, out var read, out _) && read.Id == txid ? read : null,
        cancellation);

    public Task<Block?> ReadBlock(Hash256 hash, CancellationToken cancellation) =>
        FindBytes($"blocks/{hash}/raw", bytes => Block.TryParse(bytes, out var read, out _) ? read : null, cancellation);

    public async Task<Hash256?> FindFirstPayment(
        Hash256 payer, Hash256 payee, int fromHeight, int toHeight, CancellationToken cancellation)
    {
        Hash256? first = null;
        for (var query = FormattableString.Invariant($"before={toHeight + 1}:0"); query is not null;)
        {
            var page = await Get($"addresses/{payer}/history?{query}", ApiJson.Default.HistoryPage, cancellation);
            if (page.Transactions.LastOrDefault(one => one.Height >= fromHeight && one.Sent > 0 && one.Other == $"{payee}") is { } found)
                first = Hash256.Parse(found.Txid);
            query = page.Transactions is [.., var last] && last.Height >= fromHeight ? page.Next?.Split('?')[^1] : null;
        }

        return first;
    }

    public async IAsyncEnumerable<SignersFacts?> ListChanges(Hash256 address, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var query = "limit=1000"; query is not null;)
        {
            var page = await Get($"addresses/{address}/history?{query}", ApiJson.Default.HistoryPage, cancellation);
            foreach (var row in page.Transactions) yield return row.Signers;
            query = page.Next?.Split('?')[^1];
        }
    }

    public async Task<NetworkFacts?> DescribeNetwork(CancellationToken cancellation) => await ReadNetwork(cancellation);

    public Task<Receipt> GetReceipt(Hash256 txid, bool withSource, CancellationToken cancellation) =>
        Get($"transactions/{txid}/receipt{(withSource ? "?source=true" : "")}", ApiJson.Default.Receipt, cancellation);

    public async Task<string?> FindTrouble(CancellationToken cancellation) =>
        (await Get("status", ApiJson.Default.StatusFacts, cancellation)).Health is { Reasons: [_, ..] reasons }
            ? string.Join("; ", reasons)
            : null;

    public IAsyncEnumerable<PaymentEventFacts> Follow(Hash256 address, string? after, CancellationToken cancellation)
    {
        var (reader, route) = (_reader with { Repeats = true }, $"addresses/{address}/payments");
        var events = new EventReader<PaymentEventFacts>(reader, route, ApiJson.Default.PaymentEventFacts, one => one.Position)
        {
            WaitsForNode = api.WaitsForNode,
        };
        return events.Read(after, cancellation);
    }

    private static Transaction? ParseHex(string? hex) =>
        hex is not null && hex.Length % 2 == 0 && hex.All(char.IsAsciiHexDigit)
        && Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out _) ? transaction : null;

    private static NodeRequest LookUp(Hash256 payer, string route, UInt128[] names) =>
        new($"addresses/{payer}/{route}?names={string.Join(',', names.Select(Mark.ToText))}", AnswerType.Json);

    private async Task<T?> FindBytes<T>(string path, Func<byte[], T?> parse, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await _reader.ReadBytes(path, parse, cancellation);
        }
        catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private Task<NetworkFacts> ReadNetwork(CancellationToken cancellation) => Get("network", ApiJson.Default.NetworkFacts, cancellation);

    private async Task<FoundTransactionFacts?> FindTransaction(string query, CancellationToken cancellation)
    {
        try
        {
            return await Get($"transactions/{query}", ApiJson.Default.FoundTransactionFacts, cancellation);
        }
        catch (NodeException unknown) when (unknown.IsPremature || unknown.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private Task<T> Get<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        _reader.Read(new NodeRequest(path, AnswerType.Json), type, cancellation);

    private async Task<(NodeAnswer<T> Answer, bool LacksRight)> Ask<T>(
        NodeRequest request, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        await using var body = await _reader.Open(request, cancellation);
        var value = await _reader.Read(body, type, cancellation);
        return (new(value, NodeLag.ReasonOf(body.Answer)), body.Answer.Headers.Contains(MayPayHeader));
    }
}
