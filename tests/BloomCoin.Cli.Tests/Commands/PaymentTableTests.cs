using System.Text.RegularExpressions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Cli.Tests.Proxies;
using BloomCoin.Client;
using BloomCoin.Testing;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>GET /payments.csv, bloom payments and <see cref="NodeApi.ReadPayments"/>. Blocks are a minute apart.</summary>
public sealed partial class PaymentTableTests : IAsyncLifetime
{
    private static readonly Hash256 Alice = TestBlocks.Alice, Bob = TestBlocks.Bob, Carol = DoubleSha256.Of("carol"u8);

    private static readonly ChainParameters Network = ChainParameters.Sealed(
        new("books", 1_767_225_600, 5, [Bob], [], []) { Allocations = [new(500, Bob), new(1000, Alice)], HasSigners = true });

    private readonly FakeNode _node = new([Network.Genesis.Bytes.ToArray()]);
    private readonly List<Block> _chain = [Network.Genesis];
    private readonly TestApp _app = new(node: null);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private NodeServer _server = null!;
    private NodeApi _api = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static Hash256 First => Network.GenesisTransaction!.Id;

    private FakeTimeProvider Clock => (FakeTimeProvider)_server.Services.GetRequiredService<TimeProvider>();

    private string Path => _app.PathOf("payments.csv");

    public async ValueTask InitializeAsync()
    {
        _node.Owned[Alice] = [new(new(First, 1), 1000, 0, IsCoinbase: false)];
        _node.Owned[Bob] = [new(new(First, 0), 500, 0, IsCoinbase: false)];
        _node.Amendments = new(NetworkDefinition.Devnet.ToJson(), [], [], null, null);   // it has signers from the start too
        _server = await NodeServer.Start(
            _node, hasDashboard: false, network: Network, settings: web => web with { IsFromOwnUser = _ => true });
        _app.Variables["BLOOM_NODE"] = _server.Address;
        _http.BaseAddress = new Uri(_server.Address);
        _api = new NodeApi(_http.BaseAddress, token: null, new PauseClock());
    }

    public ValueTask DisposeAsync()
    {
        _api.Dispose();
        _http.Dispose();
        _server.Dispose();
        _app.Dispose();
        return default;
    }

    [Fact]
    public Task On_a_random_chain_each_balance_at_each_height_is_the_sum_as_payee_less_the_sum_as_payer() =>
        Gen.ULong.Seeded().SampleAsync(async seed =>
        {
            var (random, unspent) = (new PCG(1, seed), new Dictionary<OutPoint, TransactionOutput>());
            _chain.RemoveRange(1, _chain.Count - 1);
            _node.Rewind(1);
            _node.Owned.Clear();
            Apply(Network.GenesisTransaction!);
            List<Dictionary<Hash256, long>> balances = [Sum(unspent.Values.Select(one => (one.Address, (long)one.Amount)))];
            for (var blocks = random.Next(10); blocks > 0; blocks--)
            {
                Transaction[] payments = [.. Enumerable.Range(0, (int)random.Next(5)).Select(_ => Apply(Spend(random, unspent)))];
                var outputs = Divide(random, random.Next(300));
                Append([Apply(Transaction.Create([new(new(default, (uint)_chain.Count), default)], outputs)), .. payments], random.Next());
                balances.Add(Sum(unspent.Values.Select(one => (one.Address, (long)one.Amount))));
            }

            var rows = await Read();
            foreach (var (height, expected) in balances.Index())
            {
                var moves = rows.Where(row => row.Height <= height)
                    .SelectMany(row => new[] { (row.Payee, (long)row.Amount), (row.Payer, -(long)row.Amount) });
                Assert.Equal(expected, Sum(moves.Where(move => move.Item1 is not null).Select(move => (move.Item1!.Value, move.Item2))));
            }

            // Two tables that meet at any height have the rows of the whole one.
            var earlier = await Read(through: (int)random.Next((uint)_chain.Count));
            Assert.Equal(rows, [.. earlier[..^1], .. await _api.ReadPayments(earlier[^1].Position!.Value).ToListAsync(Cancellation)]);

            // Both followers have the same rows.
            using var proxy = Proxy();
            using var api = proxy.Connect();
            Assert.Equal(rows, await Follow(api.FollowAllPayments()));
            Assert.Equal(rows.Where(row => row.Height > 0 || row.Item is null), await Follow(_node.FollowAllPayments(new(0, null))));
            Assert.Equal(rows.Count, rows.DistinctBy(row => (row.Height, row.Item)).Count());

            Transaction Apply(Transaction transaction)
            {
                foreach (var input in transaction.Inputs) unspent.Remove(input.Spends);
                foreach (var (index, output) in transaction.Outputs.Index())
                {
                    unspent.Add(new(transaction.Id, (uint)index), output);
                    _node.Owned.TryAdd(output.Address, []);
                    _node.Owned[output.Address].Add(new(new(transaction.Id, (uint)index), output.Amount, 0, IsCoinbase: false));
                }

                return transaction;
            }
        }, iter: 100, threads: 1);

    [Fact]
    public async Task The_table_has_a_row_of_each_kind_and_none_for_change()
    {
        var payment = Transaction.Create(
            [new(new(First, 1), default), new(new(First, 0), default)], [new(1200, Carol), .. Reference("=1;2"), new(290, Alice)]);
        var cancellation = Transaction.Create([new(new(payment.Id, 2), default)], [new Mark(1, 0).ToOutput(), new(290, Alice)]);
        var change = Transaction.Create(
            [new(new(cancellation.Id, 1), default)],
            [new Mark(2, 1).ToOutput(), new(289, Alice), .. SignerRecord.Write(SignerSet.Of(Bob))]);
        var reward = Transaction.CreateCoinbase(1, 11, Bob);
        Append([reward, payment, cancellation, change]);

        Assert.Equal((0, $"wrote 9 rows through height 1 to {Path}"), (await _app.Run("payments", Path), _app.Output.TrimEnd()));
        Assert.Equal(await _http.GetByteArrayAsync("api/v1/payments.csv", Cancellation), await File.ReadAllBytesAsync(Path, Cancellation));
        Assert.Equal(
            [
                PaymentRow.Columns,
                $"0,0,2026-01-01T00:00:00Z,allocation,{First},0,,{Bob},0.00000500,500,,",
                $"0,1,2026-01-01T00:00:00Z,allocation,{First},1,,{Alice},0.00001000,1000,,",
                $"1,0,2026-01-01T00:01:00Z,reward,{reward.Id},0,,{Bob},0.00000011,11,,",
                $"1,1,2026-01-01T00:01:00Z,contribution,{payment.Id},,{Bob},{Alice},0.00000500,500,,",
                $"1,2,2026-01-01T00:01:00Z,payment,{payment.Id},0,{Alice},{Carol},0.00001200,1200,\"\"\"=1\\u003B2\"\"\",\"''=1;2\"",
                $"1,3,2026-01-01T00:01:00Z,fee,{payment.Id},,{Alice},,0.00000010,10,,",
                $"1,4,2026-01-01T00:01:00Z,cancelled,{cancellation.Id},,{Alice},,0.00000000,0,,",
                $"1,5,2026-01-01T00:01:00Z,signers,{change.Id},,{Alice},,0.00000000,0,,",
                $"1,6,2026-01-01T00:01:00Z,fee,{change.Id},,{Alice},,0.00000001,1,,",
                $"1,,2026-01-01T00:01:00Z,end,{_chain[1].Hash},,,,0.00000000,0,,",
            ],
            await File.ReadAllLinesAsync(Path, Cancellation));

        Assert.Equal((0, 0), (await _app.Run("payments", Path, "--comma"), await _app.Run("payments", Path, "--comma")));
        var lines = await File.ReadAllLinesAsync(Path, Cancellation);
        Assert.Equal(PaymentRow.Columns.Replace(',', ';'), lines[0]);
        Assert.Equal(
            $"1;2;2026-01-01T00:01:00Z;payment;{payment.Id};0;{Alice};{Carol};0,00001200;1200;\"\"\"=1\\u003B2\"\"\";\"''=1;2\"", lines[5]);
    }

    [Fact]
    public async Task A_reference_is_exact_for_programs_and_begins_no_cell_of_a_spreadsheet()
    {
        string[] pieces = ["=", "+", "-", "@", ",", ";", "|", "\"", "'", " ", "\\", "007", "ä", "😀"];
        List<string> texts = [new('"', PaymentReference.MaxLength), string.Concat(Enumerable.Repeat(";=", PaymentReference.MaxLength / 2))];
        Gen.Int[0, pieces.Length - 1].Select(index => pieces[index]).Array[1, 12].Seeded()
            .Sample(text => texts.Add(string.Concat(text)), iter: 300, threads: 1);
        Append([Transaction.Create([new(new(First, 1), default)], [.. texts.SelectMany(text => Reference(text).Prepend(new(1, Alice)))])]);

        Assert.Equal(texts, (await Read()).Select(row => row.Reference).OfType<string>());
        var table = await _http.GetStringAsync("api/v1/payments.csv?after=0", Cancellation);
        Assert.DoesNotMatch(new Regex("""[;|]["\s]*[=+\-@]|,\s*"?\s*[=+\-@]""", RegexOptions.None, Timeout.InfiniteTimeSpan), table);
        Assert.All(table.Split("\r\n")[1..^3], line => Assert.StartsWith("\"'", line.Split(',', 12)[^1], StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "0 1 2 3 4, end 4"), InlineData("--after -1 --through 0", "0, end 0"), InlineData("--after 4", ", end 4")]
    [InlineData("--after 1 --through 3", "2 3, end 3"), InlineData("--from 2026-01-01T00:02Z --to 2026-01-01T01:03+01:00", "2 3, end 3")]
    [InlineData("--after 2 --from 2026-01-01", "3 4, end 4"), InlineData("--to 2025-12-31", ", end -1")]
    [InlineData("--from 2027-01-01", ", end 4")]
    public async Task A_range_has_the_final_blocks_of_its_heights_and_times(string range, string expected)
    {
        AppendRewards(6, final: 4);
        Assert.Equal(0, await _app.Run(["payments", Path, .. range.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));
        var heights = (await File.ReadAllLinesAsync(Path, Cancellation))[1..].Select(line => line.Split(',')[0]).ToList();
        Assert.Equal(expected, $"{string.Join(' ', heights[..^1].Distinct())}, end {heights[^1]}");
    }

    [Theory]
    [InlineData("--through", "5"), InlineData("--after", "5"), InlineData("--to", "2026-01-01T00:04:59Z"), InlineData("--to", "9999-12-31")]
    public async Task A_node_at_which_the_end_of_the_range_is_not_final_writes_no_table(string option, string end)
    {
        AppendRewards(6, final: 4);
        Assert.Equal(1, await _app.Run("payments", Path, option, end));
        Assert.Contains("final blocks end at height 4", _app.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_app.PathOf(".")));
    }

    [Fact]
    public async Task A_program_names_a_period_by_moments()
    {
        AppendRewards(4, final: 4);
        var start = DateTimeOffset.FromUnixTimeSeconds(_chain[2].Header.Timestamp).ToOffset(TimeSpan.FromHours(2));
        var rows = await _api.ReadPayments(from: start, to: start.AddMinutes(1).AddTicks(-1), cancellation: Cancellation)
            .ToListAsync(Cancellation);
        Assert.Equal([(2, start, "reward"), (2, start, PaymentRow.End)], rows.Select(row => (row.Height, row.Time, row.Kind)));
    }

    [Fact]
    public async Task A_table_that_is_cut_at_any_byte_is_not_taken_for_a_whole_one()
    {
        AppendRewards(1, final: 1);
        var whole = await _http.GetByteArrayAsync("api/v1/payments.csv?after=0", Cancellation);
        for (var length = 0; length < whole.Length - "\r\n".Length; length++)
        {
            using var proxy = new ScriptedProxy(_ => new() { Content = new ByteArrayContent(whole, 0, length) });
            using var api = proxy.Connect();
            await Assert.ThrowsAsync<NodeException>(async () =>
            {
                await foreach (var row in api.ReadPayments(cancellation: Cancellation)) Assert.NotEqual(PaymentRow.End, row.Kind);
            });
        }
    }

    [Theory]
    [InlineData("--after", "1", "a proxy or cache"), InlineData("--through", "3", "a proxy or cache")]
    [InlineData("--from", "2026-01-01", "behind")]
    public async Task Other_heights_or_a_node_that_is_behind_leave_the_earlier_file(string option, string value, string fault)
    {
        AppendRewards(2, final: 2);
        var earlier = $"{PaymentRow.Columns}\r\n";
        await File.WriteAllTextAsync(Path, earlier, Cancellation);
        using var proxy = new ScriptedProxy(async (_, _, end) =>
        {
            var answer = await _http.GetAsync("api/v1/payments.csv", end);
            if (fault == "behind") answer.Headers.Add("Bloom-Behind", "7");
            return answer;
        });
        var (code, _, error) = await proxy.Run("payments", Path, option, value);
        Assert.Equal((2, earlier), (code, await File.ReadAllTextAsync(Path, Cancellation)));
        Assert.Contains(fault, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_replaces_only_an_earlier_table_and_writes_to_no_pipe()
    {
        Assert.Equal((0, 0, 2), (await _app.Run("payments", Path), await _app.Run("payments", Path), await _app.Run("payments", "-")));
        await File.WriteAllTextAsync(Path, "a key", Cancellation);
        Assert.Equal((1, "a key"), (await _app.Run("payments", Path), await File.ReadAllTextAsync(Path, Cancellation)));
        await File.WriteAllTextAsync(Path, "", Cancellation);
        Assert.Equal(0, await _app.Run("payments", Path));
    }

    [Fact, NeedsLinux("mkfifo")]
    public async Task A_named_pipe_is_no_empty_file()
    {
        await using (var make = Testing.Processes.ChildProcess.StartCommand("mkfifo", ["mkfifo", Path])) Assert.Equal(0, await make.Exit());
        Assert.Equal(1, await _app.Run("payments", Path));
    }

    [Fact]
    public async Task A_table_whose_blocks_are_replaced_meanwhile_gets_no_end()
    {
        AppendRewards(5, final: 5);
        _node.BeforeBlocks = start =>
        {
            if (start == 0) return;
            _chain.RemoveRange(2, _chain.Count - 2);
            while (_chain.Count < 8) Append([Transaction.CreateCoinbase(_chain.Count, 9, Bob)], nonce: 1);
        };
        await Assert.ThrowsAsync<NodeException>(() => Read());
    }

    [Fact]   // the blocks that are read have one chain, but first not that of the position, and then not that of the end
    public async Task A_table_gets_no_end_unless_its_blocks_lead_from_the_position_to_the_announced_block()
    {
        foreach (var kept in (int[])[1, 3])
        {
            AppendRewards(3, final: 3);
            _node.BeforeBlocks = _ =>
            {
                _node.BeforeBlocks = null;
                _chain.RemoveRange(kept, _chain.Count - kept);
                _node.Rewind(kept);
                while (_chain.Count < 4) Append([Transaction.CreateCoinbase(_chain.Count, 9, Bob)], nonce: (uint)kept);
            };
            using var answer = await _http.GetAsync($"api/v1/payments.csv?after={PositionAt(1)}", Cancellation);
            Assert.Equal(System.Net.HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        }
    }

    [Fact]
    public async Task Blocks_without_rows_have_milestones_that_only_the_file_shows()
    {
        while (_chain.Count < 10_002) Append([Transaction.CreateCoinbase(_chain.Count, 0, Bob)]);
        Assert.Equal(0, await _app.Run("payments", Path, "--after", "9990"));
        var lines = await File.ReadAllLinesAsync(Path, Cancellation);
        Assert.Equal(["10000,,2026-01-07T22:40:00Z,milestone,,,,,0.00000000,0,,"], lines[1..^1]);

        using var proxy = Proxy();
        using var api = proxy.Connect();
        var end = Assert.Single(await Read(after: 9990));
        Assert.Equal(end, Assert.Single(await Follow(api.FollowAllPayments(PositionAt(9990)))));
        Assert.Equal(end, Assert.Single(await Follow(_node.FollowAllPayments(PositionAt(9990)))));
    }

    [Fact]
    public async Task A_stopping_node_finishes_the_table()
    {
        AppendRewards(8, final: 8);
        _node.BeforeBlocks = start =>
        {
            if (start == 3) _server.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            if (start == 6) Clock.Advance(TimeSpan.FromSeconds(24));
        };
        Assert.Equal(8, (await Read())[^1].Height);
    }

    [Fact]
    public async Task A_table_that_meets_an_outage_half_way_is_cut_with_one_warning()
    {
        AppendRewards(8, final: 8);
        _node.BeforeBlocks = start => _ = start < 3 ? start : throw new Abstractions.StoreUnavailableException("the database restarts");
        await Assert.ThrowsAsync<NodeException>(() => Read());
        Assert.StartsWith("Warning: GET /api/v1/payments.csv failed because a part", Assert.Single(_server.Log), StringComparison.Ordinal);
    }

    private static TransactionOutput[] Reference(string text) =>
        PaymentReference.TryWrite(text, out var outputs, out var fault) ? outputs : throw new ArgumentException(fault, nameof(text));

    private static Dictionary<Hash256, long> Sum(IEnumerable<(Hash256 Address, long Amount)> moves) => moves
        .AggregateBy(move => move.Address, 0L, (sum, move) => sum + move.Amount).Where(sum => sum.Value != 0).ToDictionary();

    /// <summary>Spends any outputs of any owners, also those of amount 0 and those of the same block, and leaves any fee.</summary>
    private static Transaction Spend(PCG random, Dictionary<OutPoint, TransactionOutput> unspent)
    {
        var spent = unspent.OrderBy(_ => random.Next()).Take(1 + (int)random.Next(4)).ToList();
        var outputs = Divide(random, (uint)spent.Sum(one => (long)one.Value.Amount));
        if (random.Next(2) == 0)
        {
            if (random.Next(2) == 0) outputs.InsertRange(1, SignerRecord.Write(SignerSet.Of(Carol)));
            outputs.Insert(0, new Mark(random.Next(), random.Next(2)).ToOutput());
        }

        return Transaction.Create([.. spent.Select(one => new TransactionInput(one.Key, default))], outputs);
    }

    /// <summary>Returns outputs that have at most some units together. Some have a reference, and some have no amount.</summary>
    private static List<TransactionOutput> Divide(PCG random, uint units)
    {
        var outputs = new List<TransactionOutput>();
        for (var count = 1 + random.Next(4); count > 0; count--)
        {
            var amount = random.Next(3) == 0 ? units : random.Next(units + 1);
            units -= amount;
            outputs.Add(new(amount, new[] { Alice, Bob, Carol }[random.Next(3)]));
            if (random.Next(3) == 0) outputs.AddRange(Reference("INV-1"));
        }

        return outputs;
    }

    private async Task<List<PaymentRow>> Read(int? after = null, int? through = null) =>
        await _api.ReadPayments(after, through, cancellation: Cancellation).ToListAsync(Cancellation);

    private void AppendRewards(int count, int final)
    {
        while (_chain.Count <= count) Append([Transaction.CreateCoinbase(_chain.Count, 7, Bob)]);
        _node.Confirm = height => new(height <= final ? 1 : 0, 1);
    }

    private void Append(Transaction[] transactions, uint nonce = 0)
    {
        _chain.Add(TestBlocks.On(_chain[^1], nonce, transactions));
        _node.Add(_chain[^1].Bytes.ToArray());
    }
}
