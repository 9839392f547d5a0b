using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using System.Web;
using BloomCoin.Chain;
using BloomCoin.Wallet.Journals;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Reading;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Wallet;

/// <summary>The HTTP API of a node (docs/http.md). Every failure is a <see cref="NodeException"/>.</summary>
/// <remarks>docs/payments.md has the time limits, and says which requests are repeated or follow a redirect.</remarks>
public sealed class NodeApi : IDisposable
{
    /// <summary>The environment variable with the node's token. It is no option, because other users of a machine can read command lines.</summary>
    public const string TokenVariable = ApiNames.TokenVariable;

    /// <summary>The environment variable with the <see cref="Network"/> that bloom and <see cref="NodeApi(Uri)"/> expect.</summary>
    public const string NetworkVariable = ApiNames.NetworkVariable;

    /// <summary>How many bytes of a body get one more second, for a slow link and for the node to verify blocks.</summary>
    private const int BytesPerSecond = 10_000;

    /// <summary>How long to wait for an answer of a node that is one of several.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a connection takes new requests. Only a new connection resolves the host name, which may have moved from a proxy that still
    /// answers. An open stream is not ended.
    /// </summary>
    private static readonly TimeSpan ConnectionLifetime = TimeSpan.FromSeconds(30);

    /// <summary>Connects with the token in the environment variable BLOOM_TOKEN, and the network in BLOOM_GENESIS, if set.</summary>
    /// <param name="node">The address, such as http://127.0.0.1:8080/.</param>
    /// <exception cref="ArgumentException">BLOOM_GENESIS has no valid <see cref="Network"/>.</exception>
    public NodeApi(Uri node)
        : this(node, Environment.GetEnvironmentVariable(TokenVariable)?.Trim() is { Length: > 0 } token ? token : null, TimeProvider.System)
        => Expect(Environment.GetEnvironmentVariable(NetworkVariable), NetworkVariable);

    /// <inheritdoc cref="NodeApi(Uri, string, TimeProvider, HttpMessageHandler)"/>
    /// <remarks>A proxy in the environment is used for other machines only. Finding it would also cost time.</remarks>
    public NodeApi(Uri node, string? token, TimeProvider time)
        : this(node, token, time, CreateHandler(node))
    {
    }

    /// <param name="node">The address, such as http://127.0.0.1:8080/.</param>
    /// <param name="token">The node's token; null if it has none.</param>
    /// <param name="time">The clock for pauses.</param>
    /// <param name="handler">Sends the requests, and is disposed with this object.</param>
    public NodeApi(Uri node, string? token, TimeProvider time, HttpMessageHandler handler)
    {
        var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        Reader = new NodeReader(http, node.AbsolutePath.EndsWith('/') ? node : new Uri($"{node}/"), time)
        {
            Token = token is null ? null : new AuthenticationHeaderValue("Bearer", token),
        };
    }

    private NodeApi(NodeReader reader) => Reader = reader;

    /// <summary>Receives the symbol of the network's coins with each answer of a network that has one of its own.</summary>
    public Action<string>? OnSymbol { get => Reader.OnSymbol; init => Reader = Reader with { OnSymbol = value }; }

    /// <summary>Receives a line whenever a request is repeated, a stream is lost or back, or the node has another address.</summary>
    public Action<string>? OnNote { get => Reader.OnNote; init => Reader = Reader with { OnNote = value }; }

    /// <summary>The network that is expected: its genesis hash, or at least the first 8 digits. Null or empty keeps the default.</summary>
    /// <remarks>
    /// Without one, the first network that answers is expected from then on. An answer of any other network is a
    /// <see cref="NodeException"/> with the status 421, which is not repeated, and ends a follower of payments.
    /// </remarks>
    /// <exception cref="ArgumentException">The value has another form.</exception>
    public string? Network { get => Reader.Network.Expected; init => Expect(value, nameof(Network)); }

    /// <summary>Whether a follower of payments waits for a node that is down at the start, as it does during later outages.</summary>
    public bool WaitsForNode { get; init; }

    /// <summary>The blocks that the node knew that it lacked at its last answer; 0 unless it is catching up.</summary>
    public int BlocksBehind => Reader.Lag.Blocks;

    /// <summary>Why the node's last answer, or its stream of payments, may be out of date; null if the node is current.</summary>
    /// <remarks>While a follower of payments reconnects, this is the last failure.</remarks>
    public string? WhyNotCurrent => Reader.Lag.Reason;

    /// <summary>The address of the node.</summary>
    public Uri Address => Reader.Node;

    /// <inheritdoc cref="NodeReader.LimitTime"/>
    internal TimeProvider LimitTime { get => Reader.LimitTime; init => Reader = Reader with { LimitTime = value }; }

    internal NodeReader Reader { get; private set; }

    internal SharedTrouble Trouble { get; } = new();

    internal RecentRepeats Repeats { get; } = new();

    /// <summary>Returns whether the node answers soon.</summary>
    public async Task<bool> Answers(CancellationToken cancellation)
    {
        try
        {
            var tip = new NodeRequest("tip", AnswerType.Json) { Timeout = ProbeTimeout };
            await (Reader with { WaitsIfUnavailable = false }).Read(tip, ApiJson.Default.TipFacts, cancellation);
            return true;
        }
        catch (NodeException)
        {
            return false;
        }
    }

    /// <summary>Returns the answer of a route, such as "tip", or of the <c>next</c> path of a page.</summary>
    public Task<T> Get<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        Reader.Read(new NodeRequest(path, AnswerType.Json), type, cancellation);

    /// <summary>Returns the answer of a route; null if the item does not exist.</summary>
    public async Task<T?> Find<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await Get(path, type, cancellation);
        }
        catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Returns the pages of a list.</summary>
    /// <param name="path">The path of the first page.</param>
    /// <param name="type">The type of a page.</param>
    /// <param name="next">Returns the path of the next page; null for the last one.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public async IAsyncEnumerable<T> GetPages<T>(string path, JsonTypeInfo<T> type, Func<T, string?> next, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var at = path; at is not null;)
        {
            var page = await Get(at, type, cancellation);
            if (page is ApiRecord && type.Properties.FirstOrDefault(member => member.Name == "next")?.Get?.Invoke(page) is string named
                && named == at)
                throw RepeatsPage();
            yield return page;
            at = next(page);
        }
    }

    /// <summary>Returns the body of an answer with bytes. Disposing it closes the connection.</summary>
    /// <remarks>
    /// A read throws an <see cref="IOException"/> if the connection is lost or silent for 30 s. Check that the content is whole, because
    /// a proxy can end it early without an error.
    /// </remarks>
    public Task<Stream> Open(string path, CancellationToken cancellation) => Open(path, NodeReader.AnswerTimeout, cancellation);

    /// <summary>Returns the body of an answer that may take a while to begin.</summary>
    public async Task<Stream> Open(string path, TimeSpan timeout, CancellationToken cancellation)
    {
        var body = await Reader.Open(new NodeRequest(path, AnswerType.Of(path)) { Timeout = timeout }, cancellation);
        body.FailsAsStream = true;
        return body;
    }

    public Task<TAnswer> Post<TBody, TAnswer>(
        string path, TBody body, JsonTypeInfo<TBody> bodyType, JsonTypeInfo<TAnswer> answerType, CancellationToken cancellation)
    {
        var request = new NodeRequest(path, AnswerType.Json) { Method = HttpMethod.Post, Body = () => JsonContent.Create(body, bodyType) };
        return Reader.Read(request, answerType, cancellation);
    }

    /// <summary>Sends bytes. The answer may take 30 s, and 100 s more for each megabyte.</summary>
    public Task<T> Post<T>(string path, ReadOnlyMemory<byte> body, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        var request = new NodeRequest(path, AnswerType.Json)
        {
            Method = HttpMethod.Post,
            Body = () => new ReadOnlyMemoryContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(AnswerType.Binary) } },
            Timeout = (2 * NodeReader.AnswerTimeout) + TimeSpan.FromSeconds(body.Length / BytesPerSecond),
        };
        return Reader.Read(request, type, cancellation);
    }

    /// <summary>Submits a signed transaction. Submitting it again is harmless.</summary>
    public Task<SubmittedFacts> Submit(Transaction transaction, CancellationToken cancellation) =>
        Reader.Read(NodeRequest.Submit(transaction), ApiJson.Default.SubmittedFacts, cancellation);

    /// <summary>Returns what an address owns.</summary>
    public Task<BalanceFacts> GetBalance(Hash256 address, CancellationToken cancellation = default) =>
        Get($"addresses/{address}", ApiJson.Default.BalanceFacts, cancellation);

    /// <summary>Returns the balance of an address at the end of a day in UTC.</summary>
    /// <inheritdoc cref="GetBalanceAt(Hash256, DateTimeOffset, CancellationToken)" path="/exception"/>
    public Task<PastBalanceFacts> GetBalanceAt(Hash256 address, DateOnly day, CancellationToken cancellation = default) =>
        GetBalanceAt(address, new DateTimeOffset(day, TimeOnly.MaxValue, TimeSpan.Zero), cancellation);

    /// <summary>Returns the balance of an address after the last block that is not dated after a time.</summary>
    /// <exception cref="NodeException">With the status 404 if the node has no final block that is dated after that moment.</exception>
    public async Task<PastBalanceFacts> GetBalanceAt(Hash256 address, DateTimeOffset time, CancellationToken cancellation = default)
    {
        var at = UtcTime.Format(time);
        var balance = await Get($"addresses/{address}/balance?at={at}", ApiJson.Default.PastBalanceFacts, cancellation);
        return balance.At == at
            ? balance
            : throw new NodeException($"{Address} answers with the balance of another moment: a proxy or cache ignores the query");
    }

    /// <summary>Returns a page of an address's transactions, newest first, with their payments and references.</summary>
    /// <remarks>The first page begins with the pending transactions, which do not count towards <paramref name="count"/>.</remarks>
    /// <param name="address">The address.</param>
    /// <param name="before">The <see cref="HistoryRows.Next"/> of the previous page; null for the first page.</param>
    /// <param name="count">The most transactions in blocks, 1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<HistoryRows> ReadHistory(
        Hash256 address, string? before = null, int count = 100, CancellationToken cancellation = default)
    {
        var start = before is null ? "" : $"&before={Uri.EscapeDataString(before)}";
        var page = await Get(
            FormattableString.Invariant($"addresses/{address}/history?limit={count}{start}"), ApiJson.Default.HistoryPage, cancellation);
        var next = page.Next is { } path ? HttpUtility.ParseQueryString(path.Split('?')[^1])["before"] : null;
        return next is null || next != before ? new(page.Transactions, next, page.Incomplete == true) : throw RepeatsPage();
    }

    /// <summary>Returns whether any payer has paid an id, as <see cref="BloomWallet.FindOrder"/> does for its key.</summary>
    public Task<OrderStatus> FindOrder(Hash256 payer, string id, CancellationToken cancellation = default) =>
        FindOrder(payer, id, journal: null, cancellation);

    /// <summary>Follows the payments to any address, as <see cref="BloomWallet.Follow"/> does for its key.</summary>
    public IAsyncEnumerable<PaymentEventFacts> FollowPayments(
        Hash256 address, string? after = null, CancellationToken cancellation = default) =>
        new HttpWalletNode(this).Follow(address, after, cancellation);

    /// <summary>Reads all final payments of the network, oldest first (docs/books.md). Each given limit narrows the range.</summary>
    /// <remarks>
    /// The last row has the kind <see cref="PaymentRow.End"/>. Commit the rows only with that row, and continue after its
    /// <see cref="PaymentRow.Position"/>, at any node. A cut answer, and a node that lacks the end of the range, cause a
    /// <see cref="NodeException"/> instead of that row.
    /// </remarks>
    /// <param name="after">The height before the first block.</param>
    /// <param name="through">The height of the last block.</param>
    /// <param name="from">The first moment.</param>
    /// <param name="to">The last moment.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public IAsyncEnumerable<PaymentRow> ReadPayments(
        int? after = null, int? through = null, DateTimeOffset? from = null, DateTimeOffset? to = null,
        CancellationToken cancellation = default) => ReadPayments(new TablePosition(after ?? -1, null), through, from, to, cancellation);

    /// <summary>Reads the final payments after a position. A current node that lacks the position's block answers 409.</summary>
    /// <inheritdoc cref="ReadPayments(int?, int?, DateTimeOffset?, DateTimeOffset?, CancellationToken)" path="/remarks"/>
    public IAsyncEnumerable<PaymentRow> ReadPayments(
        TablePosition after, int? through = null, DateTimeOffset? from = null, DateTimeOffset? to = null,
        CancellationToken cancellation = default)
    {
        return new PaymentTableReader(Reader, new(after, through, Text(from), Text(to))).Read(cancellation)
            .Select(one => one.Row).Where(row => row.Kind != PaymentRow.Milestone);

        static string? Text(DateTimeOffset? time) => time?.ToString("O", CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Returns each row of the table of all final payments once (docs/books.md), oldest first, and waits for more. Outlasts any outage,
    /// also at the start; <see cref="WhyNotCurrent"/> and <see cref="OnNote"/> name the cause meanwhile.
    /// </summary>
    /// <remarks>
    /// The rows come in bounded ranges of whole blocks. Each range ends with a row that has a <see cref="PaymentRow.Position"/>. Commit the
    /// rows together with that position.
    /// </remarks>
    /// <param name="after">The last position that was committed; null to begin with the first block.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <exception cref="NodeException">
    /// The node refuses the caller, is on another network, or is current and lacks the block of the position (409).
    /// </exception>
    public IAsyncEnumerable<PaymentRow> FollowAllPayments(TablePosition? after = null, CancellationToken cancellation = default) =>
        new HttpTableFeed(Reader).Read(after ?? TablePosition.Start, cancellation);

    public async Task Delete(string path, CancellationToken cancellation)
    {
        await using var body = await Reader.Open(new NodeRequest(path, AnswerType.Json) { Method = HttpMethod.Delete }, cancellation);

        // Only the route for peers has a body. Any other one is from a proxy.
        if (body.Answer.StatusCode != HttpStatusCode.NoContent) await Reader.Read(body, ApiJson.Default.DisconnectedFacts, cancellation);
    }

    public Task<T> Delete<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        Reader.Read(new NodeRequest(path, AnswerType.Json) { Method = HttpMethod.Delete }, type, cancellation);

    public void Dispose() => Reader.Http.Dispose();

    /// <summary>Describes a failure while the body of an answer was read.</summary>
    public NodeException Lost(Exception failure) => NodeException.Lost(Address, failure);

    internal static HttpMessageHandler CreateHandler(Uri node) => new SocketsHttpHandler
    {
        UseProxy = !node.IsLoopback,
        ConnectTimeout = NodeReader.AnswerTimeout,
        AllowAutoRedirect = false,
        PooledConnectionLifetime = ConnectionLifetime,
    };

    internal async Task<OrderStatus> FindOrder(Hash256 payer, string id, IPaymentJournal? journal, CancellationToken cancellation)
    {
        var node = new HttpWalletNode(this);
        var journaled = journal is null ? null : await JournaledOrder.Open(journal, id, order: null, cancellation);
        var view = new NodeView(new(node, payer, Reader.Time), new(node, Reader.Time, new SystemRandom(), OnNote, cancellation));
        return (await OrderSeries.Find(view, Marks.Normalise(id), journaled)).Whole;
    }

    /// <summary>Returns a view that shares this object's connections, and must not be disposed.</summary>
    internal NodeApi With(Action<string>? onNote, bool waitsIfUnavailable = true) =>
        new(Reader with { OnNote = onNote, WaitsIfUnavailable = waitsIfUnavailable }) { WaitsForNode = WaitsForNode };

    private NodeException RepeatsPage() => new($"{Address} repeats a page of a list: a proxy or cache ignores the query");

    private void Expect(string? network, string setting)
    {
        if (network?.Trim() is not { Length: > 0 } digits) return;
        if (!NetworkPin.IsValid(digits))
            throw new ArgumentException($"{setting} is {digits}, but must be {NetworkPin.Form}", nameof(network));
        Reader = Reader with { Network = new(Address, digits.ToLowerInvariant()) };
    }
}
