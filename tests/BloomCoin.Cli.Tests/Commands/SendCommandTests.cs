using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

[Trait("Needs", "Time")]
public sealed class SendCommandTests : IDisposable
{
    private static readonly Transaction Payment = TestBlocks.Spend(TestBlocks.Somewhere(1), 5, TestBlocks.Alice);
    private static readonly string Hex = Convert.ToHexStringLower(Payment.Bytes.Span);

    private readonly FakeNode _node = new([TestBlocks.Genesis.Bytes.ToArray()]);
    private readonly TestApp _app;

    public SendCommandTests() => _app = new(_node);

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Hexadecimal_digits_on_the_command_line_are_submitted_and_the_txid_is_printed()
    {
        Assert.Equal(0, await _app.Run("send", Hex));
        Assert.Equal($"txid             {Payment.Id}\nstate            accepted\n", _app.Output.ReplaceLineEndings("\n"));
        Assert.Equal(Payment.Bytes.ToArray(), Assert.Single(_node.Submitted).Bytes.ToArray());
    }

    [Fact]
    public async Task A_file_may_contain_bytes_or_hexadecimal_digits()
    {
        Assert.Equal(0, await _app.Run("send", _app.FileWith(Payment.Bytes.ToArray())));
        await File.WriteAllTextAsync(_app.PathOf("digits.tx"), Hex[..100] + "\n" + Hex[100..].ToUpperInvariant() + "\r\n");
        Assert.Equal(0, await _app.Run("send", _app.PathOf("digits.tx")));
        Assert.All(_node.Submitted, sent => Assert.Equal(Payment.Id, sent.Id));
        Assert.EndsWith($"already pending{Environment.NewLine}", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task More_transactions_than_fit_a_request_are_all_sent_unless_one_cannot_be_read()
    {
        Transaction[] all = [.. Enumerable.Range(0, 1001).Select(index => TestBlocks.Spend(new OutPoint(Payment.Id, (uint)index), 5, TestBlocks.Alice))];
        string[] command = ["send", .. all.Select(one => Convert.ToHexString(one.Bytes.Span))];
        Assert.Equal(1, await _app.Run([.. command, "00"]));
        Assert.StartsWith("bloom: transaction 1002: invalid transaction", _app.Error, StringComparison.Ordinal);
        Assert.Empty(_node.Submitted);

        Assert.Equal(0, await _app.Run(command));
        Assert.Equal(all.Select(one => one.Id), _node.Submitted.Select(one => one.Id));
        Assert.EndsWith($"{all[^1].Id} pending{Environment.NewLine}", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_batch_that_a_busy_node_refuses_is_repeated()
    {
        var (other, attempts) = (TestBlocks.Spend(TestBlocks.Somewhere(2), 5, TestBlocks.Alice), 0);
        _node.BeforeSubmit = () =>
        {
            if (++attempts < 3) throw new Orleans.Runtime.LimitExceededException("the mempool is busy");
        };
        Assert.Equal(0, await _app.RunInTime("send", Hex, Convert.ToHexString(other.Bytes.Span)));
        Assert.Equal([Payment.Id, other.Id], _node.Submitted.Select(one => one.Id));
    }

    public static TheoryData<string, string> Written => new()
    {
        { "utf-8", Hex }, { "utf-16", Hex + "\r\n" }, { "latin1", $"# to Alice\n0x{Hex}" }, { "latin1", $"\"{Hex}\"," }, { "latin1", $" {Hex} " },
    };

    [Theory, MemberData(nameof(Written))]
    public async Task How_the_digits_were_copied_and_saved_does_not_matter(string encoding, string text)
    {
        await File.WriteAllTextAsync(_app.PathOf("digits.tx"), text, Encoding.GetEncoding(encoding));
        Assert.Equal(0, await _app.Run("send", _app.PathOf("digits.tx")));
        Assert.Equal(Payment.Id, Assert.Single(_node.Submitted).Id);
    }

    [Theory, InlineData(""), InlineData("a letter to a friend")]
    public async Task A_file_without_a_transaction_exits_1(string text)
    {
        await File.WriteAllTextAsync(_app.PathOf("letter"), text);
        Assert.Equal(1, await _app.Run("send", _app.PathOf("letter")));
        Assert.Equal($"bloom: {_app.PathOf("letter")} has neither the bytes of a transaction nor their hexadecimal digits{Environment.NewLine}", _app.Error);
    }

    [Fact]   // a user who got no answer submits it again, and must not be misled into paying twice
    public async Task A_transaction_that_is_already_in_a_block_succeeds()
    {
        _node.JudgeTransaction = transaction => new(transaction.Id, SubmitOutcome.Confirmed, 0, "", Height: 1234);
        Assert.Equal(0, await _app.Run("send", Hex));
        Assert.Equal("in block 1234", _app.Fact("state"));
        Assert.Null(_app.Fact("confirmed"));
    }

    [Fact]
    public async Task A_transaction_in_a_sealed_block_is_shown_with_its_confirmations()
    {
        _node.Add(TestBlocks.On(TestBlocks.Genesis, 1, Payment).Bytes.ToArray());
        _node.Confirm = _ => new Confirmations(2, 3);
        _node.JudgeTransaction = transaction => new(transaction.Id, SubmitOutcome.Confirmed, 0, "", Height: 1);
        Assert.Equal(0, await _app.Run("send", Hex));
        Assert.Equal(("in block 1", "by 2 of 3 sealers"), (_app.Fact("state"), _app.Fact("confirmed")));
    }

    [Theory]
    [InlineData(SubmitOutcome.Invalid, 6, "it breaks rule 6: input 0 is spent already")]
    [InlineData(SubmitOutcome.Conflict, 0, "it conflicts with a pending transaction: input 0 is spent already")]
    [InlineData(SubmitOutcome.FeeTooLow, 0, "its fee is too low: input 0 is spent already")]
    [InlineData(SubmitOutcome.NotRelayed, 0, "peers would not relay it: input 0 is spent already")]
    public async Task A_rejected_transaction_exits_1_with_rule_and_reason(SubmitOutcome outcome, int rule, string reason)
    {
        _node.JudgeTransaction = transaction => new(transaction.Id, outcome, rule, "input 0 is spent already");
        Assert.Equal(1, await _app.Run("send", Hex));
        Assert.Equal($"bloom: the transaction was rejected: {reason}{Environment.NewLine}", _app.Error);
        Assert.Empty(_app.Output);
    }

    [Fact]
    public async Task Invalid_bytes_are_rejected_by_rule_1_without_a_node()
    {
        using var alone = new TestApp(node: null);
        Assert.Equal(1, await alone.Run("send", Hex + "00"));
        Assert.Equal(
            $"bloom: invalid transaction: rule 1: 1 bytes follow a transaction of 156{Environment.NewLine}", alone.Error);
    }

    [Fact]
    public async Task A_file_that_is_too_long_is_not_read_completely()
    {
        Assert.Equal(1, await _app.Run("send", _app.FileWith(new byte[1_000_000])));
        Assert.EndsWith(
            "has more than 500000 bytes, which is too long for a transaction", _app.Error.TrimEnd(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_argument_that_is_neither_a_file_nor_hexadecimal_exits_2()
    {
        Assert.Equal(2, await _app.Run("send", _app.PathOf("none.tx")));
        Assert.Equal(
            $"bloom: cannot read {_app.PathOf("none.tx")}: no such file or directory, and the argument is not hexadecimal",
            _app.Error.TrimEnd());
    }
}
