using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Proxies;
using BloomCoin.Testing;
using CsCheck;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Each of the blocks 1 to 4 pays Bob one coin, around two turns of the year in Berlin. Block 5 comes two years later.</summary>
public sealed class StatementTests(StatementTests.Books books) : IClassFixture<StatementTests.Books>
{
    private static readonly string[] Command = ["history", $"{TestBlocks.Bob}", "--statement"];

    [Theory]
    [InlineData("2026-01-01", "2026-12-31", "4 3")]
    [InlineData("2026-01-01T00:00:00+01:00", "2026-12-31T23:59:59+01:00", "3 2")]
    [InlineData("2026-01-01T00:00 01:00", "2026-12-31T22:59:59.999Z", "3 2")]
    [InlineData("2025-12-31T17:59:59-05:00", "2025-12-31", "2 1")]
    [InlineData("2026-01-01T00:00+01:00", "2026-12-31T23:59+01:00", "3 2"), InlineData("0001-01-01", "9999-12-31T23:59Z", "4 3 2 1")]
    public async Task A_period_is_given_by_days_in_UTC_or_by_times_with_an_offset(string from, string to, string blocks) =>
        Assert.Equal(blocks, string.Join(' ', (await Rows("--from", from, "--to", to)).Select(row => row.Split(',')[1])));

    [Fact]
    public Task Each_payment_is_in_exactly_one_of_two_adjoining_statements_whatever_form_their_ends_have()
    {
        (string Time, long Ticks)[] forms =
        [
            ("", TimeSpan.TicksPerDay), ("THH:mm", TimeSpan.TicksPerMinute), ("THH:mm:ss", TimeSpan.TicksPerSecond),
            ("THH:mm:ss.f", 1_000_000), ("THH:mm:ss.fff", 10_000), ("THH:mm:ss.fffffff", 1),
        ];
        var ends = Gen.Select(Gen.Int[0, forms.Length - 1].Select(index => forms[index]), Gen.Int[-48, 56]);
        return Gen.Select(ends, ends, Gen.Int[0, 3], Gen.Int[0, 1]).Seeded().SampleAsync(async (to, from, payment, after) =>
        {
            // The border is the nearest one before or after a payment that both forms can name.
            var step = Math.Max(to.Item1.Ticks, from.Item1.Ticks);
            var paid = DateTimeOffset.FromUnixTimeSeconds(books.Node.History[TestBlocks.Bob][payment].Timestamp);
            var border = paid.AddTicks((after * step) - (paid.Ticks % step));
            var (later, earlier) = (await Blocks("from", border, from), await Blocks("to", border.AddTicks(-1), to));
            Assert.Equal(["4", "3", "2", "1"], later.Concat(earlier));
            Assert.Contains($"{4 - payment}", after == 1 ? earlier : later);
        }, iter: 150, threads: 1);

        async Task<string[]> Blocks(string name, DateTimeOffset time, ((string Time, long) Form, int Quarters) end)
        {
            var (zone, quarters) = end.Form.Time == "" ? ("", 0) : end.Quarters % 5 == 0 ? ("'Z'", 0) : ("zzz", end.Quarters);
            var local = time.ToOffset(TimeSpan.FromMinutes(15 * quarters));
            var text = local.ToString($"yyyy-MM-dd{end.Form.Time}{zone}", CultureInfo.InvariantCulture);
            var table = await books.Http.GetStringAsync($"api/v1/addresses/{TestBlocks.Bob}/statement.csv?{name}={text}");
            return [.. table.Split("\r\n")[1..^1].Select(row => row.Split(',')).Where(row => row[3] != "balance").Select(row => row[1])];
        }
    }

    [Theory, InlineData("2026-01-01T00:00:00"), InlineData("2026-01-01T00:00:00+15:00"), InlineData("0001-01-01T00:00:00+01:00")]
    [InlineData("2026-01-01+01:00"), InlineData("9999-12-31T23:59:59-01:00"), InlineData("2026")]
    public async Task A_time_without_a_valid_offset_is_refused(string from)
    {
        using var proxy = Pass();
        Assert.Contains("times with an offset", (await proxy.Run([.. Command, "--from", from])).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2027-01-01", "2027-12-31", "2027-12-31 23:59:59,4", 4), InlineData("2026-03-01", "2026-03-31", "2026-03-31 23:59:59,2", 2)]
    [InlineData("2028-01-01", "2030-12-31", "2029-01-01 00:00:00,5", 4), InlineData("1999-01-01", "1999-12-31", "1999-12-31 23:59:59,", 0)]
    public async Task A_statement_without_payments_has_the_balance(string from, string to, string place, int coins) =>
        Assert.Equal([$"{place},final,balance,,\"\",,0.00000000,{coins}.00000000"], await Rows("--from", from, "--to", to));

    [Fact]
    public async Task The_command_prints_the_bytes_that_the_route_has_without_the_last_line()
    {
        using var proxy = Pass();
        var bytes = await books.Http.GetByteArrayAsync($"api/v1/addresses/{TestBlocks.Bob}/statement.csv");
        Assert.Equal((0, System.Text.Encoding.UTF8.GetString(bytes), ""), await proxy.Run(Command));
    }

    [Fact]
    public async Task A_table_that_ends_early_is_refused()
    {
        var answers = new Dictionary<Uri, byte[]>();
        var right = await Run(int.MaxValue);
        Assert.Equal(0, right.Code);

        // Every byte around the end of a row, where the rest can look whole.
        var ends = right.Output.Index().Where(letter => letter.Item == '\n').SelectMany(end => Enumerable.Range(end.Index - 12, 18));
        foreach (var length in ends.Where(length => length < right.Output.Length).Append(0)) Assert.Equal((2, ""), await Run(length));

        async Task<(int Code, string Output)> Run(int length)
        {
            using var proxy = new ScriptedProxy(async (number, uri, end) =>
            {
                if (!answers.TryGetValue(uri, out var bytes)) answers[uri] = bytes = await books.Http.GetByteArrayAsync(uri.PathAndQuery, end);
                var answer = new HttpResponseMessage { Content = new ByteArrayContent(number == 1 ? [.. bytes.Take(length)] : bytes) };
                answer.Headers.Add("Bloom-End", "end");
                return answer;
            });
            var (code, output, _) = await proxy.Run(Command);
            return (code, output);
        }
    }

    [Fact]
    public async Task A_statement_waits_until_the_node_has_room_for_it()
    {
        using var proxy = new ScriptedProxy(async (number, uri, end) => number <= 3
            ? ScriptedProxy.WithCause(ScriptedProxy.Problem(503, "too many open requests of this kind", 2), RefusalCause.Busy)
            : await books.Http.GetAsync(uri.PathAndQuery, end));
        var (code, output, error) = await proxy.Run(Command);
        Assert.Equal((0, "bloom: too many open requests of this kind; trying again in 2 s"), (code, error.TrimEnd()));
        Assert.Equal(await Rows(), output.Split("\r\n")[1..^1]);
    }

    private ScriptedProxy Pass() => new((_, uri, end) => books.Http.GetAsync(uri.PathAndQuery, end));

    private async Task<string[]> Rows(params string[] period)
    {
        using var proxy = Pass();
        var (code, output, error) = await proxy.Run([.. Command, .. period]);
        Assert.True(code == 0, error);
        return output.Split("\r\n")[1..^1];
    }

    public sealed class Books : IAsyncLifetime
    {
        private NodeServer? _server;

        internal FakeNode Node { get; } = new([TestBlocks.Genesis.Bytes.ToArray()]);

        /// <summary>With one connection, the node has finished a table before it is asked for the next one.</summary>
        internal HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 1 });

        public async ValueTask InitializeAsync()
        {
            string[] times =
                ["2025-12-31T22:59:59Z", "2025-12-31T23:40Z", "2026-12-31T22:59:59Z", "2026-12-31T23:00Z", "2029-01-01T00:00Z"];
            var (block, rows) = (TestBlocks.Genesis, Node.History[TestBlocks.Bob] = []);
            foreach (var (index, text) in times.Index())
            {
                var time = (uint)DateTimeOffset.Parse(text, CultureInfo.InvariantCulture).ToUnixTimeSeconds();
                var reward = Transaction.CreateCoinbase(index + 1, Constants.UnitsPerBloom, TestBlocks.Bob);
                block = Block.Create(block.Header with { PrevHash = block.Hash, Timestamp = time }, block.Certificate, [reward]);
                Node.Add(block.Bytes.ToArray());
                var row = new AddressPayment(reward.Id, new(index + 1, 0), Constants.UnitsPerBloom, 0, time);
                if (index < 4) rows.Insert(0, row with { Balance = (ulong)(index + 1) * Constants.UnitsPerBloom });
            }

            _server = await NodeServer.Start(Node, hasDashboard: false);
            Http.BaseAddress = new Uri(_server.Address);
        }

        public ValueTask DisposeAsync()
        {
            Http.Dispose();
            _server?.Dispose();
            return default;
        }
    }
}
