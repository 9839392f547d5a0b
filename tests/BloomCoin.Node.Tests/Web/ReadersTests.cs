using System.Net;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Web.Limits;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Many readers of one kind at an only sealer, whose long calls end only when the test says so.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
public sealed class ReadersTests : IIncomingGrainCallFilter, IAsyncLifetime
{
    private const string Token = "the token of the readers";
    private const int Admitted = 64, Blocks = 6;

    private static readonly int Permits = Math.Min(Admitted, Math.Max(2, Environment.ProcessorCount));
    private static readonly Hash256 Shop = NewAddress(), Till = NewAddress();

    private readonly RelayedNetwork _network = new(nodes: 1);
    private readonly Random _random = new(12);
    private readonly List<Transaction> _payments = [];
    private readonly HttpClient _http =
        new() { Timeout = Eventually.Limit, DefaultRequestHeaders = { Authorization = new("Bearer", Token) } };
    private volatile TaskCompletionSource? _hold;
    private int _held, _spent;

    /// <summary>Whether the table of payments is read. A replay makes the same short call, which nothing bounds.</summary>
    private volatile bool _readsTable;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var settings = _network.SettingsOf(0);
        _network[0] = await HostedNode.Start(settings with
        {
            More = [.. settings.More, $"--Bloom:Http:Token={Token}"],
            Services = services => services.AddSingleton<IIncomingGrainCallFilter>(this)
                .AddRequestTimeouts(timeouts => timeouts.DefaultPolicy = null),
        });
        _http.BaseAddress = new Uri($"http://{_network[0].Ports.HttpEndpoint}/api/v1/");
        for (var block = 0; block < Blocks; block++) _payments.Add(await Pay(Shop));
    }

    public async ValueTask DisposeAsync()
    {
        _hold?.TrySetResult();
        _http.Dispose();
        await _network.DisposeAsync();
    }

    [Fact]
    public async Task Each_kind_of_request_is_bounded_and_payments_and_short_reads_pass_it()
    {
        string[] routes =
        [
            "blocks/2", "blocks/2/raw", "blocks/raw", $"addresses/{Shop}/history", $"addresses/{Shop}/unspent",
            $"addresses/{Shop}/statement.csv", $"addresses/{Shop}/history.csv", "payments.csv?through=0",
        ];
        foreach (var route in routes)
        {
            _readsTable = route.StartsWith("payments.csv", StringComparison.Ordinal);

            // Some answers depend on the tip, which the payment of the overload moves.
            var before = await Get(route);
            var answers = await Overload(route, () => Get(route));
            var after = await Get(route);
            Assert.Equal(Admitted, answers.Length);
            Assert.All(answers, answer => Assert.True(answer.SequenceEqual(before) || answer.SequenceEqual(after), route));
        }
    }

    [Fact]
    public async Task The_queries_of_an_Orleans_client_are_bounded_and_its_short_ones_pass_them()
    {
        await using var client = await ConnectedClient.To(_network[0].Ports.ClientAddress);
        var (ledger, control) = (client.Grains.GetGrain<ILedgerGrain>(0), await Get("blocks/2/raw"));
        var request = BlockRequest.For([BlockHeader.HashOf(control)], maxBytes: 1);
        Func<Task<byte[]>>[] queries =
        [
            async () => (await ledger.GetBlockAt(2))!.Bytes,
            async () => (await client.Grains.GetGrain<IBlockReaderGrain>(0).Read(request)).Found.Split()[0].ToArray(),
        ];
        foreach (var query in queries)
        {
            var answers = await Overload("a query", () => Ask(query), () => ledger.GetBalance(Shop));
            Assert.All(answers, answer => Assert.Equal(control, answer));
        }

        static async Task<byte[]?> Ask(Func<Task<byte[]>> query)
        {
            try
            {
                return await query();
            }
            catch (LimitExceededException)
            {
                return null;
            }
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_till_passes_a_flood_of_look_ups_that_take_the_longer_way(bool isOverOrleans)
    {
        const int Flood = 100;
        var rich = NewAddress();
        await Pay(rich, coins: PayerQuestion.MaxCoins + 1);
        await using var flooder = await ConnectedClient.To(_network[0].Ports.ClientAddress);
        await using var till = await ConnectedClient.To(_network[0].Ports.ClientAddress);
        using var stranger = new HttpClient { BaseAddress = _http.BaseAddress, Timeout = Eventually.Limit };
        var line = ((HostedNode)_network[0]).Services.GetRequiredService<ReadLimiter>().Funds;

        _hold = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var flood = Enumerable.Range(0, Flood).Select(_ => LookUpRich()).ToList();
        await Eventually.True("the flood is in line", () => Volatile.Read(ref _held) > 0 && line.Count is var (running, waiting)
            && running == FundsLine.PlacesPerCaller && running + waiting + flood.Count(one => one.IsCompleted) == Flood);
        Assert.InRange(_held, 1, Permits);

        // The test holds the longer way, so these answers also show that a usual look-up does without it.
        var path = new Uri($"addresses/{Shop}/available?names={Mark.ToText(1)}", UriKind.Relative);
        var overHttp = await stranger.GetFromJsonAsync(path, ApiJson.Default.AvailableFacts, Cancellation);
        var overOrleans = await till.Node.Ledger.GetOrderFunds(Shop, [1], Cancellation);
        Assert.Equal((Blocks, Blocks, 0), (overHttp!.Outputs.Count, overOrleans.Funds.Outputs.Length, overHttp.Claims?.Count));
        Assert.Equal(overHttp.Available, (await till.Node.Ledger.GetAvailable(Shop, Cancellation)).Available);
        await Pay(Till);

        _hold.SetResult();
        Assert.Equal([PayerQuestion.MaxCoins + 1], (await Task.WhenAll(flood)).OfType<int>().Distinct());
        await Eventually.True("the line is empty", () => line.Count == (0, 0));

        // Returns null for a refusal, which a busy machine can cause.
        async Task<int?> LookUpRich()
        {
            if (!isOverOrleans)
            {
                return await Get($"addresses/{rich}/available") is { } json
                    ? JsonSerializer.Deserialize(json, ApiJson.Default.AvailableFacts)!.Outputs.Count
                    : null;
            }

            try
            {
                return (await flooder.Grains.GetGrain<IClaimsGrain>(0).GetOrderFunds(rich, [1])).Funds.Outputs.Length;
            }
            catch (LimitExceededException)
            {
                return null;
            }
        }
    }

    [Fact]
    public async Task Replays_are_bounded_and_a_current_stream_of_the_same_caller_never_waits_for_them()
    {
        _hold = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var replays = Enumerable.Range(0, _random.Next(100, 150))
            .Select(_ => ReadFinal($"addresses/{Shop}/payments?after=0", Blocks, () => Task.CompletedTask)).ToList();
        await Eventually.True("replays have begun", () => Volatile.Read(ref _held) >= Permits);
        Assert.Equal(Permits, _held);

        // The shared news give the stream its payment, without a call that the test holds.
        Transaction? payment = null;
        var current = await ReadFinal($"addresses/{Till}/payments", 1, async () => payment = await Pay(Till));
        Assert.Contains($"{payment!.Id}", Assert.Single(current), StringComparison.Ordinal);

        _hold.SetResult();
        Assert.All(await Task.WhenAll(replays), events => Assert.All(
            events.Zip(_payments), one => Assert.Contains($"{one.Second.Id}", one.First, StringComparison.Ordinal)));
    }

    async Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context)
    {
        var isLong = (context.InterfaceMethod?.DeclaringType?.Name, context.MethodName) switch
        {
            (nameof(IBlockReaderGrain), _) => true,
            (nameof(ILedgerGrain), nameof(ILedgerGrain.GetHistory)) =>
                Shop.Equals(context.Request.GetArgument(0)) && context.Request.GetArgument(2) is > 1,
            (nameof(ILedgerGrain), nameof(ILedgerGrain.ListBlocks)) =>   // the time of the table's last block
                _readsTable && (context.Request.GetArgument(0), context.Request.GetArgument(1)) is (0, 1),
            (nameof(ILedgerGrain), "GetBlockAt" or "GetUnspent" or "GetAvailable" or "FindBlockOf") => true,
            _ => false,
        };
        if (isLong && _hold is { Task.IsCompleted: false } hold)
        {
            Interlocked.Increment(ref _held);
            await hold.Task;
        }

        await context.Invoke();
    }

    private static Hash256 NewAddress()
    {
        using var key = PrivateKey.Generate();
        return key.Address;
    }

    /// <summary>Starts too many reads, and returns the answers of those that were admitted.</summary>
    private async Task<byte[][]> Overload(string kind, Func<Task<byte[]?>> read, Func<Task>? shortRead = null)
    {
        (_held, _hold) = (0, new(TaskCreationOptions.RunContinuationsAsynchronously));
        var reads = Enumerable.Range(0, _random.Next(100, 150)).Select(_ => read()).ToList();
        await Eventually.True($"the surplus of {kind} is refused", () =>
            reads.Count(one => one.IsCompleted) >= reads.Count - Admitted || Volatile.Read(ref _held) > Permits);
        Assert.InRange(_held, 1, Permits);
        Assert.Equal(Admitted, reads.Count(one => !one.IsCompleted));

        var payment = await Pay(Till);
        foreach (var route in (string[])["tip", $"addresses/{Shop}", $"transactions/{payment.Id}", "status", "/health/live"])
            Assert.NotNull(await Get(route));
        await (shortRead?.Invoke() ?? Task.CompletedTask);
        _hold.SetResult();
        return [.. (await Task.WhenAll(reads)).OfType<byte[]>()];
    }

    /// <summary>Returns null for a refusal.</summary>
    private async Task<byte[]?> Get(string route)
    {
        using var answer = await _http.GetAsync(new Uri(route, UriKind.Relative), Cancellation);
        if (answer is { StatusCode: HttpStatusCode.ServiceUnavailable, Headers.RetryAfter: not null }) return null;
        return await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(Cancellation);
    }

    /// <summary>Returns the first events of a stream that call a payment final.</summary>
    private async Task<List<string>> ReadFinal(string route, int count, Func<Task> whenOpen)
    {
        using var lines = new StreamReader(await _http.GetStreamAsync(new Uri(route, UriKind.Relative), Cancellation));
        await whenOpen();
        var events = new List<string>();
        while (events.Count < count)
        {
            var line = await lines.ReadLineAsync(Cancellation).AsTask().WaitAsync(Eventually.Limit, TimeProvider.System, Cancellation);
            if (line!.Contains("\"final\"", StringComparison.Ordinal)) events.Add(line);
        }

        return events;
    }

    private async Task<Transaction> Pay(Hash256 payee, int coins = 1)
    {
        var coin = new OutPoint(_network.Files.Definition.CreateGenesisTransaction()!.Id, (uint)_spent++);
        var outputs = Enumerable.Repeat(new TransactionOutput((ulong)_random.Next(1, 900_000 / coins), payee), coins);
        var payment = _network.Files.Keys[0].Sign(Transaction.Create([new(coin, default)], [.. outputs]));
        await _network.Seal(0, payment);
        await _network.AwaitFinal([0], payment);
        return payment;
    }
}
