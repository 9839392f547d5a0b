using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Commands;

[Trait("Needs", "Time")]
public sealed class PayCommandTests : IDisposable
{
    private const ulong Bloom = 100_000_000;

    private static readonly Block[] Chain = TestBlocks.Chain(10);

    private readonly FakeNode _node = new([.. Chain.Select(block => block.Bytes.ToArray())]);
    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly TestApp _app;

    public PayCommandTests()
    {
        _app = new(_node);
        KeyFile.Create(KeyPath, _key);
    }

    private string QuotedKey => OperatingSystem.IsWindows() ? $"'{KeyPath}'" : KeyPath;

    private string KeyPath => _app.PathOf("my.key");

    /// <summary>The id that the first command has drawn.</summary>
    private string Id => _app.Error.Split(Environment.NewLine)[0].Split(' ')[^1];

    private string Repeat => $"repeat the command with --id {Id}, which pays nobody twice";

    public void Dispose()
    {
        _key.Dispose();
        _app.Dispose();
    }

    [Fact]
    public async Task At_a_closed_node_a_token_that_pays_is_enough_and_one_that_reads_is_told_what_it_lacks()
    {
        _node.Own(_key.Address, 5 * Bloom);
        Web.NamedToken[] tokens =
            [new("auditor", "the secret of the auditor", Right.Read), new("shop", "the secret of the shop", Right.Pay)];
        using var server = await Testing.NodeServer.Start(
            _node, "the secret of the node", settings: web => web with { Tokens = tokens, IsClosed = () => true });
        (_app.Variables[Cli.Http.NodeAddress.Variable], _app.Variables[NodeApi.TokenVariable]) = (server.Address, tokens[0].Secret);
        Assert.Equal(1, await Pay("1.5"));
        Assert.Contains("the token in BLOOM_TOKEN lacks the right to pay", _app.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("may have accepted", _app.Error, StringComparison.Ordinal);
        Assert.Empty(_node.Waiting);

        _app.Variables[NodeApi.TokenVariable] = tokens[1].Secret;
        Assert.Equal(0, await Pay("1.5"));
        Assert.Single(_node.Waiting);
    }

    [Fact]
    public async Task A_payment_is_built_signed_and_submitted()
    {
        var coin = _node.Own(_key.Address, 5 * Bloom);
        Assert.Equal(0, await Pay("1.5"));
        var sent = Assert.Single(_node.Waiting);
        Assert.Equal(coin, Assert.Single(sent.Inputs).Spends);
        Assert.Equal([new(150_000_000, TestBlocks.Bob), new(349_999_764, _key.Address)], sent.Outputs.Skip(1));
        Assert.True(SignatureCheck.Verifies(new InputSignature(sent, 0, _key.Address)));
        Assert.Equal(
            $"""
            txid             {sent.Id}
            state            sent
            from             {_key.Address}
            to               {TestBlocks.Bob}
            amount           1.50000000 BLOOM
            fee              0.00000236 BLOOM
            change           3.49999764 BLOOM
            inputs           1
            bytes            236
            final            no

            """.ReplaceLineEndings(),
            _app.Output);
    }

    [Theory, InlineData(false), InlineData(true)]   // as at a node that is cut off
    public async Task A_payment_or_a_table_that_does_not_become_final_is_awaited_for_as_long_as_it_takes(bool isTable)
    {
        _node.Own(_key.Address, 5 * Bloom);
        await File.WriteAllTextAsync(_app.PathOf("payees.csv"), $"{TestApp.Bob},1.5\n");
        var late = _app.Time.GetUtcNow().AddMinutes(3);
        var paying = isTable ? _app.Run("pay", KeyPath, "--file", _app.PathOf("payees.csv"), "--yes", "--id=a") : Start("1.5");
        await Advance(_app, () => paying.IsCompleted || _app.Time.GetUtcNow() > late);
        Assert.Equal((false, null), (paying.IsCompleted, _app.Fact("txid")));
        var sent = Assert.Single(_node.Waiting);
        AssertError($"{sent.Id} is sent: waiting until it is final");

        Mine(sent);
        await Advance(_app, () => paying.IsCompleted);
        Assert.Equal((0, "yes"), (await paying, _app.Fact("final")));
        Assert.DoesNotContain("before", _app.Output, StringComparison.Ordinal);   // the second part of the wait is no repetition
    }

    [Fact]
    public async Task Blanks_around_an_amount_and_an_address_do_not_matter()
    {
        _node.Own(_key.Address, 5 * Bloom);
        var paying = _app.Run("pay", KeyPath, $" {TestApp.Bob} ", "1.5 ", "--no-wait");
        await Advance(_app, () => paying.IsCompleted);
        Assert.Equal(0, await paying);
        Assert.Equal("1.50000000 BLOOM", _app.Fact("amount"));
    }

    [Theory]
    [InlineData("--fee", "1000", "0.00001000 BLOOM")]
    [InlineData("--fee-rate", "7", "0.00001652 BLOOM")]
    [InlineData("--fee", "0", "0.00000000 BLOOM")]
    public async Task The_requested_fee_is_paid(string option, string value, string fee)
    {
        _node.Own(_key.Address, 5 * Bloom);
        Assert.Equal(0, await Pay("1", option, value));
        Assert.Equal(fee, _app.Fact("fee"));
    }

    [Fact]
    public async Task A_dry_run_prints_amount_and_fee_but_no_transaction()
    {
        _node.Own(_key.Address, 5 * Bloom);
        Assert.Equal(0, await Pay("1", "--dry-run"));
        Assert.Empty(_node.Submitted);
        Assert.Equal(
            ["state", "from", "to", "amount", "fee"], _app.Output.TrimEnd().Split(Environment.NewLine).Select(line => line.Split(' ')[0]));
        Assert.Equal(("not sent", "1.00000000 BLOOM", "0.00000236 BLOOM"), (_app.Fact("state"), _app.Fact("amount"), _app.Fact("fee")));
    }

    [Fact]
    public async Task A_payment_can_be_awaited_until_most_sealers_have_confirmed_it()
    {
        _node.Own(_key.Address, 5 * Bloom);
        var confirmed = 1;
        _node.Confirm = _ => new Confirmations(confirmed, 3);
        var paying = Start("1", "--wait");
        await Advance(_app, () => _node.Waiting.Count > 0);
        Mine(Assert.Single(_node.Waiting));
        await Poll(3);
        Assert.False(paying.IsCompleted);   // one of three sealers could undo it

        confirmed = 2;
        while (!paying.IsCompleted) await Poll(1);
        Assert.Equal(0, await paying);
        Assert.Equal(("10", "by 2 of 3 sealers"), (_app.Fact("block"), _app.Fact("confirmed")));

        Task Poll(int times)
        {
            var until = _node.Calls + times;
            return Advance(_app, () => _node.Calls >= until || paying.IsCompleted);
        }
    }

    [Fact]
    public async Task Who_waits_for_a_payment_is_told_each_new_reason_once()
    {
        _node.Own(_key.Address, 5 * Bloom);
        var paying = Start("1");
        await Advance(_app, () => _app.Error.Contains("is sent", StringComparison.Ordinal));
        foreach (var reason in (string[])["2 of 3 sealers must run", "", "a peer is missing for 30 s", "a peer is missing for 31 s", "the database does not answer\nthe clock is late"])
        {
            _app.Reasons = reason;
            var thrice = _app.HealthChecks + 3;   // the last check may already see the next reason
            await Advance(_app, () => _app.HealthChecks >= thrice);
        }

        var sent = Assert.Single(_node.Waiting);
        Mine(sent);
        await Advance(_app, () => paying.IsCompleted);
        Assert.Equal(0, await paying);
        Assert.Equal(
            $"""
            bloom: this payment has the id {Id}
            bloom: {sent.Id} is sent: waiting until it is final
            bloom: still waiting: 2 of 3 sealers must run
            bloom: still waiting: a peer is missing for 30 s
            bloom: still waiting: the database does not answer; the clock is late

            """.ReplaceLineEndings(),
            _app.Error);
    }

    [Fact]
    public async Task A_payment_that_has_vanished_for_no_known_reason_exits_1()
    {
        _node.Own(_key.Address, 5 * Bloom);
        var paying = Start("1", "--wait");
        await Advance(_app, () => _node.Waiting.Count > 0);
        var sent = _node.Submitted[0];
        _node.JudgeTransaction = _ => new(sent.Id, SubmitOutcome.FeeTooLow, 0, "the mempool is full");
        _node.Waiting.Clear();
        await Advance(_app, () => paying.IsCompleted);
        Assert.Equal(1, await paying);
        AssertError($"the transaction was rejected: its fee is too low: the mempool is full; another node may have transaction {sent.Id}: "
            + $"{Repeat}, with a higher --fee-rate; or bloom cancel {QuotedKey} {Id}");
    }

    [Fact]
    public async Task When_the_node_stops_answering_after_it_has_accepted_a_payment_the_transaction_is_named()
    {
        _node.Own(_key.Address, 5 * Bloom);
        var paying = Start("1");
        await Advance(_app, () => _node.Waiting.Count > 0);
        lock (_node.Failures)   // as the node does, which the command is still asking
        {
            for (var i = 0; i < 1000; i++) _node.Failures.Enqueue(new TimeoutException("late"));
        }

        await Advance(_app, () => paying.IsCompleted);
        Assert.Equal(2, await paying);
        Assert.EndsWith(
            $"which may have accepted transaction {_node.Waiting[0].Id}: {Repeat}", _app.Error.TrimEnd(), StringComparison.Ordinal);
    }

    [Fact]   // another node can have accepted a payment of the same coins
    public async Task On_a_network_with_sealers_the_command_ends_when_the_payment_is_final()
    {
        _node.Own(_key.Address, 5 * Bloom);
        var paying = Start("1");
        await Advance(_app, () => _node.Waiting.Count > 0);
        await AdvancePolls(5);
        Assert.False(paying.IsCompleted);

        Mine(_node.Waiting[0]);
        await Advance(_app, () => paying.IsCompleted);
        Assert.Equal((0, "in block 10", "yes"), (await paying, _app.Fact("state"), _app.Fact("final")));
    }

    [Fact]   // as with the key of another network
    public async Task A_key_without_coins_is_told_its_address_and_the_network()
    {
        Assert.Equal(1, await Pay("1"));
        Assert.EndsWith($"; the address {_key.Address} has no coins on the network devnet", _app.Error.TrimEnd(), StringComparison.Ordinal);
    }

    [Fact]   // rule 6: a coinbase output is spendable at least 7 blocks after its own; the next block has height 10
    public async Task Immature_coinbase_outputs_are_not_spent()
    {
        _node.Own(_key.Address, 5 * Bloom, height: 4, isCoinbase: true);
        Assert.Equal(1, await Pay("1", "--fee", "0"));
        AssertError(
            "the balance is 0.00 BLOOM, and 1.00 BLOOM are needed, the fee included; "
            + "a further 5.00 BLOOM are in coinbase outputs that are less than 7 blocks old (rule 6)");

        var mature = _node.Own(_key.Address, 2 * Bloom, height: 3, isCoinbase: true);
        Assert.Equal(0, await Pay("1"));
        Assert.Equal(mature, Assert.Single(Assert.Single(_node.Waiting).Inputs).Spends);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task Ten_payments_can_be_made_from_one_coin_at_the_same_time()
    {
        _node.Own(_key.Address, 25 * Bloom);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(async _ =>
        {
            using var app = new TestApp(_node);   // with a clock of its own, on which the others' pauses take no time
            Assert.Equal(0, await app.RunInTime("pay", KeyPath, TestApp.Bob, "2", "--no-wait"));
        }));
        Assert.Equal(10, _node.Waiting.Count);
        Assert.Equal(20 * Bloom, _node.Waiting.SelectMany(sent => sent.Outputs).Where(output => output.Address == TestBlocks.Bob).Aggregate(0ul, (sum, output) => sum + output.Amount));

        Assert.Equal(1, await Pay("5", "--fee", "0"));
        AssertError("the balance is 4.9999764 BLOOM, and 5.00 BLOOM are needed, the fee included");
    }

    [Fact]
    public async Task When_too_many_payments_depend_on_each_other_the_next_one_waits_for_a_block_and_says_so()
    {
        _node.Own(_key.Address, 5 * Bloom);
        Assert.Equal(0, await Pay("1"));
        _node.IsChainFull = true;
        Assert.Equal(1, await Pay("4", "--fee", "0"));   // more than there is
        AssertError("the balance is 0.00 BLOOM, and 4.00 BLOOM are needed, the fee included; "
            + "a further 3.99999764 BLOOM can be spent after the next block");

        using var app = new TestApp(_node);
        var paying = app.Run("pay", KeyPath, TestApp.Bob, "1", "--no-wait");
        await Advance(app, () => app.Error.Contains("too many unconfirmed payments in a row: waiting", StringComparison.Ordinal));
        Assert.Single(_node.Waiting);

        _node.IsChainFull = false;
        _node.Add(TestBlocks.On(Chain[^1], 1).Bytes.ToArray());
        await Advance(app, () => paying.IsCompleted);
        Assert.Equal(0, await paying);
        Assert.Equal(2, _node.Waiting.Count);
    }

    [Fact]
    public async Task A_payment_that_is_valid_nowhere_exits_1_with_rule_and_reason()
    {
        _node.Own(_key.Address, 5 * Bloom);
        _node.JudgeTransaction = transaction => new(transaction.Id, SubmitOutcome.Invalid, (int)Rule.Transactions, "it has no outputs");
        Assert.Equal(1, await Pay("1"));
        Assert.Single(_node.Submitted);
        AssertError("the transaction was rejected: it breaks rule 3: it has no outputs");
    }

    [Theory]   // a node names the same rule for all of them, and another node may have accepted a copy of the request
    [InlineData("input 0 spends an output which does not exist"), InlineData("the outputs have 6 units, its inputs 5")]
    public async Task A_payment_that_breaks_rule_6_is_repeated_and_then_exits_1_as_undecided_with_rule_and_reason(string reason)
    {
        _node.Own(_key.Address, 5 * Bloom);
        _node.JudgeTransaction = transaction => new(transaction.Id, SubmitOutcome.Invalid, (int)Rule.Spending, reason);
        Assert.Equal(1, await Pay("1"));
        Assert.InRange(_node.Submitted.Count, 2, 200);   // every fourth round asks all nodes
        var txid = Assert.Single(_node.Submitted.Select(sent => sent.Id).Distinct());
        AssertError($"the transaction was rejected: it breaks rule 6: {reason}; another node may have transaction {txid}: "
            + $"{Repeat}, with a higher --fee-rate; or bloom cancel {QuotedKey} {Id}");
    }

    [Fact]   // the node repeats a lost call to its grains, and the transaction may be in a block by then
    public async Task A_payment_succeeds_when_it_was_mined_before_the_answer_arrived()
    {
        _node.Own(_key.Address, 5 * Bloom);
        _node.JudgeTransaction = transaction =>
        {
            _node.Add(TestBlocks.On(Chain[^1], 1, transaction).Bytes.ToArray());
            return new(transaction.Id, SubmitOutcome.Confirmed, 0, "", Height: 10);
        };
        Assert.Equal(0, await _app.RunInTime("pay", KeyPath, TestApp.Bob, "1"));
        Assert.Equal("in block 10", _app.Fact("state"));
    }

    [Fact]
    public async Task A_submission_without_an_answer_is_reported_as_possibly_accepted()
    {
        _node.Own(_key.Address, 5 * Bloom);
        _node.JudgeTransaction = _ => throw new TimeoutException("late");
        Assert.Equal(2, await Pay("1"));
        var txid = Assert.Single(_node.Submitted.Select(sent => sent.Id).Distinct());   // the same payment again
        Assert.InRange(_node.Submitted.Count, 3, 100);
        AssertError($"no answer from the node, which may have accepted transaction {txid}: {Repeat}");
    }

    [Fact]
    public async Task A_payment_that_is_cancelled_during_submission_is_reported_as_possibly_accepted()
    {
        _node.Own(_key.Address, 5 * Bloom);
        using var stop = new CancellationTokenSource();
        _node.BeforeSubmit = stop.Cancel;
        Assert.Equal(130, await _app.Run(stop.Token, "pay", KeyPath, TestApp.Bob, "1"));
        Assert.EndsWith($": {Repeat}", _app.Error.TrimEnd(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0", 1, "the amount is zero")]
    [InlineData("21000000.00000001", 1, "the amount is 21000000.00000001 coins, and the most is 21000000.00000000")]
    [InlineData("1,5", 2, "1,5 is not an amount in coins with up to 8 decimals, as in 1.5 (see bloom --help)")]
    [InlineData("0.000000001", 2, "0.000000001 is not an amount in coins with up to 8 decimals, as in 1.5 (see bloom --help)")]
    public async Task An_invalid_amount_is_rejected_with_the_accepted_format(string amount, int code, string error)
    {
        Assert.Equal(code, await Pay(amount));
        AssertError(error);
    }

    [Theory]
    [InlineData("--fee", "1.5"), InlineData("--fee-rate", "much"), InlineData("--fee", "-1"), InlineData("--fee", "1", "--fee-rate", "1")]
    public async Task An_invalid_fee_exits_2(params string[] fee)
    {
        Assert.Equal(2, await Pay("1", fee));
        Assert.Single(_app.Error.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task A_missing_or_invalid_key_file_exits_2()
    {
        Assert.Equal(2, await _app.Run("pay", _app.PathOf("none.key"), TestApp.Bob, "1"));
        AssertError($"cannot read {_app.PathOf("none.key")}: no such file or directory");
    }

    [Fact]
    [NeedsLinux("file modes"), UnsupportedOSPlatform("windows")]
    public async Task A_key_file_that_others_may_read_exits_2()
    {
        File.SetUnixFileMode(KeyPath, UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Assert.Equal(2, await Pay("1"));
        AssertError($"cannot use {KeyPath}: others may read or write it; make it yours alone with: chmod 600 {KeyPath}");
    }

    /// <summary>Pays without waiting for a block, and lets the time of the command's pauses pass.</summary>
    private async Task<int> Pay(string amount, params string[] options)
    {
        var paying = Start(amount, [.. options, "--no-wait"]);
        await Advance(_app, () => paying.IsCompleted);
        return await paying;
    }

    private Task<int> Start(string amount, params string[] options) => _app.Run(["pay", KeyPath, TestApp.Bob, amount, .. options]);

    /// <summary>Moves a payment from the mempool into a block in one step, because the command may be reading both.</summary>
    private void Mine(Transaction payment) => _node.Change(() =>
    {
        _node.Add(TestBlocks.On(Chain[^1], 1, payment).Bytes.ToArray());
        _node.Waiting.Clear();
    });

    /// <summary>Lets the command ask the node a number of times.</summary>
    private Task AdvancePolls(int polls)
    {
        var until = _node.Calls + (4 * polls);
        return Advance(_app, () => _node.Calls >= until);
    }

    private static Task Advance(TestApp app, Func<bool> isOver) => app.Time.SkipPauses(isOver);

    private void AssertError(string line) => Assert.Equal($"bloom: {line}", _app.Error.TrimEnd().Split(Environment.NewLine)[^1]);
}
