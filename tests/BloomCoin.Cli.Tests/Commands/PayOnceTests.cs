using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>What scripts need of bloom pay: --id, --json, the amount all, and the guard against an absurd fee.</summary>
public sealed class PayOnceTests : IDisposable
{
    private const ulong Bloom = 100_000_000;

    private static readonly Block[] Chain = TestBlocks.Chain(10);

    private readonly FakeNode _node = new([.. Chain.Select(block => block.Bytes.ToArray())]);
    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly TestApp _app;

    public PayOnceTests()
    {
        _app = new(_node);
        KeyFile.Create(KeyPath, _key);
        _node.Own(_key.Address, 500 * Bloom);
    }

    private string KeyPath => _app.PathOf("my.key");

    private int Payments => _node.Submitted.Select(sent => sent.Id).Distinct().Count();

    public void Dispose()
    {
        _key.Dispose();
        _app.Dispose();
    }

    [Fact]
    public async Task A_script_repeats_an_id_until_the_payment_is_final_and_pays_once()
    {
        _node.JudgeTransaction = _ => throw new TimeoutException("late");
        Assert.Equal(2, await Pay("1", "--id", "refund 42"));
        Assert.EndsWith(": repeat the command, which pays nobody twice", _app.Error.TrimEnd(), StringComparison.Ordinal);

        _node.JudgeTransaction = _ => null;
        Assert.Equal((4, "no"), (await Pay("1", "--id", "refund 42"), _app.Fact("final")));

        _node.Add(TestBlocks.On(Chain[^1], 1, Assert.Single(_node.Waiting)).Bytes.ToArray());
        _node.Waiting.Clear();
        var before = _app.Output.Length;
        Assert.Equal((0, 0), (await Pay("1", "--id", "refund 42", "--json"), _node.Waiting.Count));
        var paid = JsonNode.Parse(_app.Output[before..])!;
        Assert.Equal(("final", "refund 42", true), ((string?)paid["state"], (string?)paid["id"], (bool?)paid["repeated"]));
        Assert.Equal(10, (int?)paid["transactions"]![0]!["block"]!["height"]);
    }

    [Theory, InlineData("--id", "a"), InlineData("--reference", "INV-1")]
    public async Task An_id_or_a_reference_is_paid_again_only_with_a_count_and_no_file_remembers_it(params string[] options)
    {
        await Pay("1", options);
        Mine();
        Assert.Equal((options[0] == "--id" ? 0 : 5, 1), (await Pay("1", options), Payments));
        Assert.Matches("^paid before in block 10 at 20.*, and nothing more was paid; .* add --again 2$", _app.Fact("repeated"));
        for (var repeat = 0; repeat < 2; repeat++) await Pay("1", [.. options, "--again", "2"]);
        Assert.Equal(2, Payments);
        Assert.Equal([KeyPath], Directory.GetFiles(_app.PathOf("")));
    }

    [Fact]
    public async Task The_same_id_with_another_amount_is_refused_and_order_says_what_is_paid()
    {
        Assert.Equal(1, await _app.RunInTime("order", KeyPath, "a"));
        await Pay("1", "--id", "a");
        Assert.Equal(4, await _app.RunInTime("order", KeyPath, "a"));
        var paid = Mine();
        var before = _app.Output.Length;
        Assert.Equal(0, await _app.RunInTime("order", $"{_key.Address}", "a", "--json"));
        var facts = JsonNode.Parse(_app.Output[before..])!;
        Assert.Equal(("paid", $"{paid.Id}"), ((string?)facts["state"], (string?)facts["txids"]![0]));

        Assert.Equal((1, 1), (await Pay("2", "--id", "a"), Payments));
        Assert.Contains("bloom: a has a payment with other payees, amounts or sequence in block 10", _app.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("--again", _app.Error, StringComparison.Ordinal);
        Assert.Equal(Bloom, (ulong?)facts["paid"]![0]!["amount"]);
    }

    [Fact]
    public async Task A_payment_without_an_id_names_one_by_which_it_can_be_repeated()
    {
        await Pay("1");
        Assert.Equal((4, 1), (await Pay("1", "--id", _app.Error.Split(' ')[^1].Trim()), Payments));
    }

    [Fact]
    public async Task A_derived_id_is_shown_before_the_payment_and_its_repeat_ends_with_0_only_under_that_id()
    {
        var shown = "";
        _node.JudgeTransaction = _ =>
        {
            shown = _app.Error;
            return null;
        };
        Assert.Equal(0, await Pay("1", "--reference", "Rent"));
        var id = shown.Split(' ')[^1].Trim();
        Assert.Equal(5, await Pay("1", "--reference", "Rent"));
        Mine();
        Assert.Equal(5, await Pay("1", "--reference", "Rent"));
        Assert.Contains($"--id {id}", _app.Error, StringComparison.Ordinal);
        Assert.Equal((0, 1), (await Pay("1", "--reference", "Rent", "--id", id), Payments));
    }

    [Fact]
    public async Task A_refund_is_no_guess()
    {
        await Pay("1", "--reference", "Refund 0123456789ab:1");
        Mine();
        Assert.Equal((0, 1), (await Pay("1", "--reference", "Refund 0123456789ab:1"), Payments));
    }

    [Theory, InlineData("my.key.journal"), InlineData("k.journal")]   // version 0.3.0 kept a journal beside the link
    [NeedsLinux("symbolic links")]
    public async Task The_journal_of_a_key_counts_through_a_link(string name)
    {
        await new FileJournal(_app.PathOf(name)).TryAppend("r", 0, "unreadable", default);
        var link = File.CreateSymbolicLink(_app.PathOf("k"), "my.key");
        Assert.Equal((1, 0), (await _app.RunInTime("pay", link.FullName, TestApp.Bob, "1", "--id", "r", "--no-wait"), Payments));
        Assert.Contains("the journal of r is damaged", _app.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_refusal_of_a_table_with_other_names_says_which_options_read_it()
    {
        await File.WriteAllTextAsync(_app.PathOf("payees.csv"), $"ADDRESSES,AMOUNTS\n{TestApp.Bob},2\n");
        string[] command = ["pay", KeyPath, "--file", _app.PathOf("payees.csv"), "--dry-run"];
        Assert.Equal(2, await _app.Run(command));
        Assert.EndsWith("with --address-column and --amount-column", _app.Error.TrimEnd(), StringComparison.Ordinal);
        Assert.Equal(0, await _app.Run([.. command, "--address-column", "ADDRESSES", "--amount-column", "AMOUNTS"]));
        Assert.Equal("2.00000000 BLOOM", _app.Fact("amount"));
    }

    [Fact]
    public async Task A_higher_fee_replaces_a_payment_that_a_full_mempool_has_evicted_but_an_absurd_one_needs_a_confirmation()
    {
        Assert.Equal(4, await Pay("1", "--id", "a"));
        var evicted = Assert.Single(_node.Waiting);
        _node.Waiting.Clear();
        _node.JudgeTransaction = sent =>
            sent.Outputs[^1] == evicted.Outputs[^1] ? new(sent.Id, Abstractions.SubmitOutcome.FeeTooLow, 0, "it is full") : null;
        Assert.Equal(1, await Pay("1", "--id", "a"));
        Assert.Contains("with a higher --fee-rate", _app.Error, StringComparison.Ordinal);
        Assert.Equal((1, 0), (await Pay("1", "--id", "a", "--fee-rate", "100000"), _node.Waiting.Count));
        Assert.Equal(4, await Pay("1", "--id", "a", "--fee-rate", "3"));
        Assert.Equal(evicted.Inputs[0].Spends, Assert.Single(Assert.Single(_node.Waiting).Inputs).Spends);
    }

    [Fact]
    public async Task Without_a_block_that_frees_its_coins_the_command_ends_after_a_minute_unless_it_is_to_wait()
    {
        await Pay("1");
        _node.IsChainFull = true;
        var begun = _app.Time.GetUtcNow();
        Assert.Equal((1, 1), (await Pay("1"), Payments));
        Assert.InRange((_app.Time.GetUtcNow() - begun).TotalSeconds, 60, 62);
        Assert.Contains("bloom: nothing was sent within 60 s: too many unconfirmed payments in a row", _app.Error, StringComparison.Ordinal);

        using var stop = new CancellationTokenSource();
        var waiting = _app.Run(stop.Token, "pay", KeyPath, TestApp.Bob, "1");
        await _app.Time.SkipPauses(until: () => waiting.IsCompleted || _app.Time.GetUtcNow() > begun.AddSeconds(130));
        await stop.CancelAsync();
        Assert.Equal(130, await waiting);
    }

    [Fact]
    public async Task The_payee_can_be_a_key_file()
    {
        using var payee = PrivateKey.Generate();
        KeyFile.Create(_app.PathOf("payee.key"), payee);
        Assert.Equal(0, await _app.RunInTime("pay", KeyPath, _app.PathOf("payee.key"), "1", "--no-wait"));
        Assert.Equal(payee.Address, Assert.Single(_node.Waiting).Outputs[1].Address);

        Assert.Equal((2, 1), (await _app.Run("pay", KeyPath, _app.PathOf("payee.key"), "all"), Payments));
        Assert.Matches($"bloom rekey .* name {AddressText.Format(payee.Address)} in place of", _app.Error);

        Assert.Equal(0, await _app.Run("pay", KeyPath, KeyPath, "1", "--reference", "INV-1", "--dry-run"));
        Assert.Contains("the key's own address, which tills and shops do not count", _app.Error, StringComparison.Ordinal);
    }

    [Theory, InlineData("my.key", 1), InlineData("no folder/journal", 2), InlineData("", 2)]
    public async Task Nothing_is_submitted_without_a_usable_journal(string name, int code)
    {
        var key = await File.ReadAllBytesAsync(KeyPath);
        Assert.Equal((code, 0), (await Pay("1", "--id", "a", "--journal", _app.PathOf(name)), Payments));
        Assert.Equal(key, await File.ReadAllBytesAsync(KeyPath));
    }

    [Theory, InlineData("--id", ""), InlineData("--journal", "file"), InlineData("--id", "a", "--dry-run")]
    [InlineData("--wait"), InlineData("--again", "2"), InlineData("--id", "a", "--again", "1")]
    [InlineData("--id", "\r"), InlineData("--id", "a", "--journal", ""), InlineData("--reference", "tr\ufffdger")]
    public async Task An_id_or_a_reference_that_would_not_be_remembered_exits_2(params string[] options) =>
        Assert.Equal((2, 0), (await Pay("1", options), Payments));

    [Fact]
    public async Task Send_tells_sent_from_final_and_rejected()
    {
        using var api = await _app.Connect();
        using var wallet = new BloomWallet(api, _key);
        var (raw, rival) = (await Sign(Bloom), await Sign(2 * Bloom));
        Assert.Equal("sent", (string?)(await AsJson(0, "send", raw))["state"]);
        Assert.Equal("rejected", (string?)(await AsJson(1, "send", rival))["state"]);

        _node.Add(TestBlocks.On(Chain[^1], 1, Assert.Single(_node.Waiting)).Bytes.ToArray());
        _node.Waiting.Clear();
        _node.JudgeTransaction = transaction => new(transaction.Id, Abstractions.SubmitOutcome.Confirmed, 0, "", Height: 10);
        _node.Confirm = _ => new(1, 3);
        Assert.Equal("sent", (string?)(await AsJson(0, "send", raw))["state"]);
        _node.Confirm = _ => new(2, 3);
        Assert.Equal("final", (string?)(await AsJson(0, "send", raw))["state"]);

        async Task<string> Sign(ulong amount) =>
            Convert.ToHexStringLower((await wallet.Sign(new WalletOrder(new Payee(TestBlocks.Bob, amount)))).Transaction.Bytes.Span);

        async Task<JsonNode> AsJson(int code, params string[] arguments)
        {
            var before = _app.Output.Length;
            Assert.Equal(code, await _app.Run([.. arguments, "--json"]));
            return Assert.Single(JsonNode.Parse(_app.Output[before..])!["transactions"]!.AsArray())!;
        }
    }

    [Fact]
    public async Task A_dry_run_of_a_payment_that_joins_coins_prints_its_plan()
    {
        for (var coin = 0; coin < 1200; coin++) _node.Own(_key.Address, Bloom);
        Assert.Equal((0, "not sent", "1600.00000000 BLOOM"), (await Pay("1600", "--dry-run"), _app.Fact("state"), _app.Fact("amount")));
        Assert.Equal((1, 0), (await Pay("1700", "--dry-run"), Payments));
    }

    [Fact]
    public async Task All_pays_everything_less_the_fee_but_not_to_a_link_with_an_amount()
    {
        Assert.Equal(2, await _app.Run("pay", KeyPath, $"bloom:{TestApp.Bob}?amount=2", "all"));
        Assert.Equal(1, await Pay("500"));
        Assert.EndsWith("; the amount all pays everything less the fee", _app.Error.TrimEnd(), StringComparison.Ordinal);
        Assert.Equal(0, await Pay("all"));
        Assert.Equal([new((500 * Bloom) - 196, TestBlocks.Bob)], Assert.Single(_node.Waiting).Outputs.Skip(1));
        Assert.Equal(("499.99999804 BLOOM", "0.00000000 BLOOM"), (_app.Fact("amount"), _app.Fact("change")));
    }

    [Theory]
    [InlineData("", 0, "--fee-rate", "100000000"), InlineData("n", 0, "--fee", "23600000000")]
    [InlineData("y", 1, "--fee-rate", "100000000"), InlineData("", 1, "--fee-rate", "100000000", "--yes")]
    public async Task An_absurd_fee_needs_a_confirmation(string answer, int payments, params string[] options)
    {
        _app.Input = new StringReader(answer);
        Assert.Equal((1 - payments, payments), (await Pay("1", options), Payments));
        Assert.StartsWith("bloom: the fee is 236.00000000 BLOOM, and 0.00000236 would be enough", _app.Error, StringComparison.Ordinal);
    }

    private Transaction Mine()
    {
        var payment = Assert.Single(_node.Waiting);
        _node.Add(TestBlocks.On(Chain[^1], 1, payment).Bytes.ToArray());
        _node.Waiting.Clear();
        return payment;
    }

    private Task<int> Pay(string amount, params string[] options) =>
        _app.RunInTime(["pay", KeyPath, TestApp.Bob, amount, "--no-wait", .. options]);
}
