using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Wallet.Journals;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>bloom pay KEY --file PAYEES</summary>
[Trait("Needs", "Time")]
public sealed class PayeesTests : IDisposable
{
    private const ulong Bloom = 100_000_000;

    /// <summary>The exit code of a table that is sent and not final. These tests do not wait for a block.</summary>
    private const int Sent = 4;

    private static readonly Block[] Chain = TestBlocks.Chain(10);

    private readonly FakeNode _node = new([.. Chain.Select(block => block.Bytes.ToArray())]);
    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly TestApp _app;
    private Block _tip = Chain[^1];

    public PayeesTests()
    {
        _app = new(_node);
        KeyFile.Create(_app.PathOf("my.key"), _key);
        Save(("1.5", "INV-42"), ("2.5", ""));
    }

    private string Table => _app.PathOf("payees.csv");

    private string Journal => Table + ".paid";

    private int Payments => _node.Submitted.Select(sent => sent.Id).Distinct().Count();

    public void Dispose()
    {
        _key.Dispose();
        _app.Dispose();
    }

    [Fact]
    public async Task Everybody_in_a_table_is_paid_by_one_transaction_and_nobody_twice()
    {
        _node.Own(_key.Address, 5 * Bloom);
        Assert.Equal(Sent, await Pay("--yes"));
        Assert.Equal(("2", "4.00000000 BLOOM", "0.00000316 BLOOM"), (_app.Fact("payees"), _app.Fact("amount"), _app.Fact("fee")));
        var outputs = Assert.Single(_node.Waiting).Outputs;
        Assert.Equal([0, 150_000_000, 0, 250_000_000, 99_999_684], outputs.Select(output => output.Amount));
        Assert.Equal([null, "INV-42", null, null, null], PaymentReference.ReadAll(outputs));

        Assert.Equal(Sent, await Pay("--yes"));
        Assert.Equal(1, Payments);
        Assert.DoesNotContain("paid", _app.Output, StringComparison.Ordinal);

        _node.Add(TestBlocks.On(Chain[^1], 1, Assert.Single(_node.Waiting)).Bytes.ToArray());
        _node.Waiting.Clear();
        File.Copy(Table, _app.PathOf("payees (1).csv"));
        Assert.Equal(0, await _app.RunInTime("pay", _app.PathOf("my.key"), "--file", _app.PathOf("payees (1).csv"), "--id=March"));
        Assert.Matches("paid before in block 10 at 20.*; to pay again on purpose, add --again 2", _app.Output);
        Assert.Equal((Sent, 2), (await Pay("--yes", "--again", "2"), Payments));
        Assert.False(File.Exists(Journal));
    }

    [Theory, InlineData("1.5", null, "all payees of this command; to pay again on purpose, add --again 2", 0)]
    [InlineData("1.6", null, "bloom order .* March shows who is paid", 1), InlineData("1.5", "7", "--rest to pay only the others", Sent)]
    public async Task A_table_that_was_sorted_anew_or_changed_is_refused_and_no_advice_pays_a_row_twice(
        string amount, string? added, string advice, int codeOfRest)
    {
        _node.Own(_key.Address, 50 * Bloom);
        Assert.Equal(Sent, await Pay("--yes"));
        Mine();
        Save([("2.5", ""), (amount, "INV-42"), .. added is null ? [] : ((string, string)[])[(added, "")]]);
        Assert.Equal((1, 1), (await Pay("--yes"), Payments));
        Assert.Matches($"other payees, amounts or sequence.*: 2 payees are paid; .*{advice}", _app.Error);
        Assert.Equal(codeOfRest, await Pay("--yes", "--rest"));
        var paid = _node.Waiting.SelectMany(sent => sent.Outputs.SkipLast(1).Skip(1), (_, output) => output.Amount);
        Assert.Equal(added is null ? [] : [7 * Bloom], paid);
    }

    [Fact]
    public async Task A_changed_table_is_compared_by_address_with_all_that_the_id_and_its_rest_have_paid()
    {
        _node.Own(_key.Address, 50 * Bloom);
        _node.Own(_key.Address, 50 * Bloom);
        await Pay("--yes");
        Mine();
        Save(("1.5", "INV-42"), ("2.5", ""), ("7", ""));
        Assert.Equal(Sent, await Pay("--yes", "--rest"));
        Mine();
        Assert.Equal(0, await _app.RunInTime("order", $"{_key.Address}", "March"));
        Assert.Contains("3 payees are paid", _app.Output, StringComparison.Ordinal);

        Save(("1.5", "INV-43"), ("2.5", ""), ("7", ""));
        Assert.Equal(1, await Pay("--yes"));
        Assert.EndsWith("no address has got less than this command asks", _app.Error.TrimEnd(), StringComparison.Ordinal);

        Save(("1.6", "INV-42"), ("2.5", ""), ("7", ""));
        Assert.Equal((1, 2), (await Pay("--yes"), Payments));
        Assert.Matches($"less +{TestApp.Bob} 0.10000000 BLOOM: paid 11.00000000 under this id, asked 11.10000000", _app.Error);
        Assert.Matches("3 payees are paid; .* bloom cancel .* 'March#rest2', and if that ends with 0, .* new --id", _app.Error);
    }

    [Fact]
    public async Task A_job_that_repeats_its_rest_pays_nothing_after_the_id_that_it_prints_is_cancelled()
    {
        _node.Own(_key.Address, 5 * Bloom);
        await Pay("--yes");
        Mine();
        Save(("1.5", "INV-42"), ("2.5", ""), ("70", ""));
        Assert.Equal(1, await Pay("--yes", "--rest"));
        Assert.Contains("this payment has the id March#rest1", _app.Error, StringComparison.Ordinal);

        _node.Own(_key.Address, 500 * Bloom);
        var cancelling = _app.Run("cancel", _app.PathOf("my.key"), "March#rest1");
        await _app.Time.SkipPauses(until: () => _node.Waiting.Count > 0);
        Mine();
        await _app.Time.SkipPauses(until: () => cancelling.IsCompleted);
        Assert.Equal((0, 1, 2), (await cancelling, await Pay("--yes", "--rest"), Payments));
        Assert.Contains("this id is closed, and other ids may have paid the same payees since", _app.Error, StringComparison.Ordinal);

        // The differences may have been paid under another id by now.
        Save(("1.6", "INV-42"), ("2.5", ""));
        Assert.Equal((1, 2), (await Pay("--yes"), Payments));
        Assert.Contains("this id is closed", _app.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"asked|new --id|0\.10000000", _app.Error);
    }

    [Fact]
    public async Task A_cancellation_ends_with_1_only_if_somebody_is_paid()
    {
        string[] cancel = ["cancel", _app.PathOf("my.key"), "March"];
        string[] draft = [.. cancel, "--draft", _app.PathOf("cancel.json")];
        Assert.Equal((2, 2), (await _app.RunInTime(cancel), await _app.RunInTime(draft)));   // the key has no coin for the fee
        _node.Own(_key.Address, 5 * Bloom);
        await Pay("--yes");
        Mine();
        Assert.Equal((1, 1), (await _app.RunInTime(cancel), await _app.RunInTime(draft)));
    }

    [Theory, InlineData("--rest"), InlineData("--again=2")]
    public async Task Neither_a_rest_nor_a_repeat_is_drafted(string option)
    {
        Assert.Equal(2, await _app.Run("pay", $"{_key.Address}", "--file", Table, "--id=March", "--draft", _app.PathOf("d.json"), option));
        Assert.Contains("--draft cannot be combined with --rest or --again", _app.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_name_a_table_is_never_begun_and_one_that_was_begun_is_finished_once()
    {
        _node.Own(_key.Address, 50 * Bloom);
        Assert.Equal((2, 0), (await PayUnnamed("--yes"), Payments));
        Assert.Contains("a table needs a name", _app.Error, StringComparison.Ordinal);
        Assert.Equal((1, 0), (await Pay("--yes", "--rest"), Payments));
        Assert.EndsWith("repeat the command without --rest", _app.Error.TrimEnd(), StringComparison.Ordinal);

        var derived = Marks.DeriveId(new(new Payee(TestBlocks.Bob, 150_000_000, "INV-42"), new Payee(TestBlocks.Bob, 250_000_000)));
        Assert.Equal(Sent, await PayUnnamed("--yes", "--id", derived));
        Assert.Equal((Sent, 2, 1), (await PayUnnamed("--yes"), await Pay("--yes"), Payments));
        Mine();
        Assert.Equal((5, 1), (await PayUnnamed("--yes"), Payments));
        Assert.Equal((Sent, 2), (await Pay("--yes"), Payments));
    }

    [Theory, InlineData("y", Sent), InlineData("n", 1), InlineData("", 1)]
    public async Task The_command_asks_before_it_pays(string answer, int code)
    {
        _node.Own(_key.Address, 5 * Bloom);
        _app.Input = new StringReader(answer);
        Assert.Equal(code, await Pay());
        Assert.Equal(code == Sent, Payments == 1);
    }

    [Fact]
    public async Task After_a_lost_answer_the_same_command_pays_once()
    {
        _node.Own(_key.Address, 5 * Bloom);
        _node.Own(_key.Address, 5 * Bloom);
        _node.JudgeTransaction = _ => throw new TimeoutException("late");
        Assert.Equal(2, await Pay("--yes"));
        Assert.EndsWith(
            $"no answer from the node, which may have accepted transaction {_node.Submitted[0].Id}: "
                + "repeat the command, which pays nobody twice",
            _app.Error.TrimEnd(), StringComparison.Ordinal);

        _node.JudgeTransaction = _ => null;
        Assert.Equal(Sent, await Pay("--yes"));
        Assert.Single(_node.Waiting);
    }

    [Fact]
    public async Task Nobody_is_paid_while_a_line_has_a_fault()
    {
        _node.Own(_key.Address, 50 * Bloom);
        Save(("1.5", ""), ("-1", ""), ("x", ""));
        Assert.Equal(2, await Pay("--yes"));
        Assert.Equal([$"bloom: {Table}: line 3: -1 is not {Amount.Form}", $"bloom: {Table}: line 4: x is not {Amount.Form}"], _app.Error.TrimEnd().Split(Environment.NewLine));
        Assert.Empty(_node.Submitted);
    }

    [Fact]
    public async Task Who_has_too_little_for_everybody_pays_nobody()
    {
        _node.Own(_key.Address, 3 * Bloom);
        Assert.Equal(1, await Pay("--yes"));
        Assert.Equal("bloom: the balance is 3.00 BLOOM, and 4.00000276 BLOOM are needed, the fee included", _app.Error.TrimEnd());
        Assert.False(File.Exists(Journal));
    }

    [Fact]
    public async Task The_summary_shows_what_was_understood_and_names_what_was_ignored()
    {
        _node.Own(_key.Address, 50 * Bloom);
        await File.WriteAllTextAsync(Table, $"address,amount,reference,team\n{TestApp.Bob},1.5,INV-42,sales\n");
        Assert.Equal(0, await Pay("--dry-run"));
        Assert.Equal($"{TestBlocks.Bob} 1.50000000 BLOOM INV-42", _app.Fact("payee"));
        Assert.Contains("amount", _app.Fact("read"), StringComparison.Ordinal);
        Assert.Contains("team", _app.Fact("ignored"), StringComparison.Ordinal);
        Assert.Empty(_node.Submitted);
    }

    [Fact]
    public async Task With_json_the_output_is_one_document_and_the_summary_goes_beside_the_question()
    {
        _node.Own(_key.Address, 5 * Bloom);
        _app.Input = new StringReader("y");
        Assert.Equal(Sent, await Pay("--json"));
        var paid = System.Text.Json.Nodes.JsonNode.Parse(_app.Output)!;
        Assert.Equal(
            ("sent", 2, 4 * Bloom, 316), ((string?)paid["state"], (int?)paid["payees"], (ulong?)paid["amount"], (int?)paid["fee"]));
        Assert.Equal(Assert.Single(_node.Waiting).Id.ToString(), (string?)paid["transactions"]![0]!["txid"]);
        Assert.Contains("4.00000000 BLOOM", _app.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_journal_of_zeros_is_refused_before_it_is_decoded()
    {
        const int Length = 40 << 20;
        using (var zeros = File.Create(Journal)) zeros.SetLength(Length);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Throws<InvalidDataException>(() => new TableJournal(Table));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 * Length);
    }

    [Fact]
    public async Task A_damaged_journal_is_refused_and_left_as_it_is()
    {
        _node.Own(_key.Address, 50 * Bloom);
        var damaged = (await File.ReadAllTextAsync(Testing.RepositoryFile.Path("tests", "vectors", "table-0.2.0.csv.paid")))[..^3] + "\n";
        await File.WriteAllTextAsync(Journal, damaged);
        Assert.Equal((1, 0), (await PayUnnamed("--yes"), Payments));
        Assert.Equal(damaged, await File.ReadAllTextAsync(Journal));
    }

    [Fact]
    public async Task A_table_that_version_0_2_0_was_paying_when_it_was_killed_is_continued_with_the_same_transaction()
    {
        // The file is of the real command. Only its key and its network are replaced.
        var lines = await File.ReadAllLinesAsync(Testing.RepositoryFile.Path("tests", "vectors", "table-0.2.0.csv.paid"));
        await File.WriteAllLinesAsync(Journal, [lines[0], $"payer {_key.Address}", $"network {TestBlocks.Genesis.Hash}", lines[3]]);
        File.Copy(Testing.RepositoryFile.Path("tests", "vectors", "table-0.2.0.csv"), Table, overwrite: true);
        _node.Own(_key.Address, 50 * Bloom);
        Assert.Equal((2, 0), (await Pay("--yes"), Payments));
        Assert.Equal(Sent, await PayUnnamed());
        Assert.Equal($"0 2 {Convert.ToHexStringLower(Assert.Single(_node.Submitted).Bytes.Span)}", lines[3]);

        await File.WriteAllTextAsync(Table, $"{TestApp.Bob},7\n");   // the journal refuses another table, without a node's status
        Assert.Equal((1, 1), (await PayUnnamed(), Payments));
    }

    [Fact]
    public async Task A_table_with_two_columns_of_addresses_is_paid_only_from_the_named_one_and_once()
    {
        _node.Own(_key.Address, 50 * Bloom);
        await File.WriteAllTextAsync(Table, $"wallet,recipient,amount\n{TestApp.Alice},{TestApp.Bob},2\n");
        Assert.Equal((2, 0, false), (await Pay("--yes"), Payments, File.Exists(Journal)));
        Assert.Matches("(?s)\"wallet\".*\"recipient\".*--address-column", _app.Error);

        Assert.Equal(Sent, await Pay("--yes", "--address-column", "recipient"));
        Assert.Equal($"{TestBlocks.Bob}", $"{Assert.Single(_node.Waiting).Outputs[1].Address}");
        Assert.Equal((2, 1), (await Pay("--yes"), Payments));
    }

    [Fact]
    public async Task An_ambiguous_table_whose_payees_have_a_payment_is_continued()
    {
        _node.Own(_key.Address, 50 * Bloom);
        Save(("2.5", "eur"));
        Assert.Equal(Sent, await Pay("--yes"));
        await File.WriteAllTextAsync(Table, $"{TestApp.Bob},2.5,eur\n");
        Assert.Equal((Sent, 1), (await Pay("--yes"), Payments));
        _node.Waiting.Clear();
        Assert.Equal((2, 1), (await Pay("--yes"), Payments));
    }

    private void Save(params (string Amount, string Reference)[] payees) => File.WriteAllText(
        Table, "address,amount,reference\n" + string.Concat(payees.Select(payee => $"{TestApp.Bob},{payee.Amount},{payee.Reference}\n")));

    private void Mine()
    {
        _node.Add((_tip = TestBlocks.On(_tip, 1, Assert.Single(_node.Waiting))).Bytes.ToArray());
        _node.Waiting.Clear();
    }

    private Task<int> Pay(params string[] options) => PayUnnamed(["--id=March", .. options]);

    private Task<int> PayUnnamed(params string[] options) =>
        _app.RunInTime(["pay", _app.PathOf("my.key"), "--file", Table, "--no-wait", .. options]);
}
