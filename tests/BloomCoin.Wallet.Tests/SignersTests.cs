using System.Text;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Wallet.Tests;

/// <summary>spec/payments 8: a new key, several signers, and the drafts that go from one to the next.</summary>
public sealed partial class SignersTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private readonly PrivateKey[] _keys = [.. Enumerable.Range(10, 9).Select(TestBlocks.VectorKey)];
    private readonly List<BloomWallet> _wallets = [];
    private readonly ModelChain _chain = new() { FeeRate = 1 };
    private readonly ModelNode _model;
    private readonly SignersNode _node;

    public SignersTests()
    {
        _model = new ModelNode(_chain) { Seals = true };
        _node = new SignersNode(_chain, _model, Address);
    }

    private Hash256 Address => _keys[0].Address;

    private static Payee Bob => new(TestBlocks.Bob, Coin, "INV-1");

    public void Dispose()
    {
        _wallets.ForEach(wallet => wallet.Dispose());
        Array.ForEach(_keys, key => key.Dispose());
    }

    [Fact]
    public async Task A_new_key_has_the_ids_of_its_address_and_the_old_one_is_told_why_it_can_do_nothing()
    {
        _chain.Fund(Address, 50 * Coin);
        using var next = _keys[1].For(Address);
        var (old, fresh) = (Open(_keys[0]), Open(next));
        await old.Pay("one", Bob);
        await old.Rekey(next);
        var count = _chain.Transactions.Count;
        await old.Rekey(next);

        foreach (var attempt in (Func<Task>[])[() => old.Pay("two", Bob), () => old.Cancel("two"), () => old.Sign(new WalletOrder(Bob))])
        {
            var refusal = await Assert.ThrowsAsync<PaymentException>(attempt);
            Assert.True(refusal is { LacksSigners: true, Failure: PaymentFailure.Refused });
            Assert.StartsWith(
                $"the key {Address} does not sign for {Address}, whose key is {next.PublicKey} since block 3", refusal.Message);
        }

        await Assert.ThrowsAsync<PaymentException>(() => old.Rekey(_keys[2].For(Address)));
        Assert.True((await fresh.Pay("one", Bob)).IsRepeated);
        Assert.Equal(count, _chain.Transactions.Count);
        Assert.False((await fresh.Pay("two", Bob)).IsRepeated);
        Assert.Equal(SignerSet.Of(next.PublicKey), _node.Present.Signers);
    }

    [Fact]
    public async Task No_change_is_sent_for_keys_that_cannot_sign_or_to_a_network_without_the_rule()
    {
        _chain.Fund(Address, 50 * Coin);
        var (wallet, signers) = (Open(_keys[0]), SetOf(2, 1..4));
        using var mute = PrivateKey.FromSigner(_keys[1].PublicKey, _ => new byte[64]).For(Address);
        await Assert.ThrowsAsync<SignerException>(() => wallet.Rekey(mute));
        await Assert.ThrowsAsync<SignerException>(() => wallet.ChangeSigners(signers, [mute, _keys[2]]));
        await Assert.ThrowsAsync<ArgumentException>(() => wallet.ChangeSigners(signers, [_keys[1], _keys[1], _keys[5]]));
        await Assert.ThrowsAsync<ArgumentException>(() => wallet.DraftSigners(new SignerSet(1, [Address, default])));

        await Assert.ThrowsAsync<ArgumentException>(() => wallet.ChangeSigners(signers, _keys[1..3]));

        var draft = Sign((await wallet.DraftSigners(signers))!, 0, 1, 2);
        Assert.Equal($"the added key {_keys[3].PublicKey}", draft.Missing);
        Assert.True((await Assert.ThrowsAsync<PaymentException>(() => wallet.Submit(draft))).LacksSigners);
        _node.HasRule = false;
        Assert.Contains("--signers", (await Assert.ThrowsAsync<PaymentException>(() => wallet.ChangeSigners(signers, _keys))).Message);
        Assert.Single(_chain.Transactions);

        _node.HasRule = true;
        Assert.Equal(OrderState.Paid, (await wallet.Submit(Sign(draft, 3))).State);
        Assert.Equal((signers, null), (_node.Present.Signers, await wallet.DraftSigners(signers)));
    }

    [Theory, InlineData(2, 3), InlineData(8, 8)]
    public async Task An_address_goes_from_one_coin_to_a_threshold_and_can_pay_after_every_order(int threshold, int keys)
    {
        var wallet = await Share(threshold, keys, 500 * Coin);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(number => wallet.Pay($"order {number}", Bob)));
        await wallet.Pay("table", Table(450));
        Assert.Equal(OrderState.Cancelled, (await wallet.Cancel("never")).State);
        var all = await wallet.Pay("all", WalletOrder.All(new Payee(TestBlocks.Bob, 1)));
        Assert.Equal((UInt128)(uint)threshold, all.Parts[0].Change);

        _chain.Fund(Address, 2 * Coin);
        await wallet.Pay("after all", Bob);
        Assert.Equal(10 + 450 + 2, _chain.PaidTo(TestBlocks.Bob).Count());
        Assert.True((await Assert.ThrowsAsync<PaymentException>(() => Open(_keys[1..threshold]).Pay("few", Bob))).LacksSigners);
    }

    [Fact]
    public async Task A_table_in_a_draft_joins_small_coins_and_is_paid_once_by_two_who_submit_it()
    {
        await Share(2, 3, 10_000);
        _chain.Fund(Address, Enumerable.Repeat(1500ul, 900));
        var draft = Sign((await Open().Draft("wages", Table(450)))!, 1, 3);
        Assert.InRange(draft.Transactions.Count, 4, 9);
        Assert.Equal(Table(450).Payees, draft.Payees);

        Assert.All(await Task.WhenAll(Open().Submit(draft), Open().Submit(draft)), status => Assert.Equal(450, status.Paid.Count));
        Assert.Equal(Table(450).Payees.Select(payee => payee.Amount), _chain.PaidTo(TestBlocks.Bob));
        var sent = draft.Transactions.Select(txid => _chain.Transactions[txid]).ToList();
        Assert.All(sent, transaction => Assert.InRange(transaction.SigningLength, 1, 10_000));
        Assert.Equal(draft.Fee, sent.Aggregate(UInt128.Zero, (sum, transaction) => sum + _model.FeeOf(transaction)));
        Assert.Null(await Open().Draft("wages", Table(450)));
    }

    [Theory, InlineData(0, false), InlineData(1, false), InlineData(2, false), InlineData(0, true), InlineData(2, true)]
    public async Task A_draft_whose_coins_are_spent_midway_is_written_anew_or_cancelled(int paidParts, bool cancels)
    {
        var wallet = await Share(2, 3, 500 * Coin);
        var first = Sign((await Open().Draft("wages", Table(450)))!, 1, 2);
        for (var part = 0; part < paidParts; part++) await _node.Submit(first.Attach(part), default);
        await wallet.Pay("other", new Payee(_keys[8].Address, Coin));
        var refusal = await Assert.ThrowsAsync<PaymentException>(() => Open().Submit(first));
        Assert.Equal((true, 200 * paidParts), (refusal.NeedsNewDraft, refusal.Payees));

        var second = Sign((await (cancels ? Open().DraftCancellation("wages") : Open().Draft("wages", Table(450))))!, 2, 3);
        Assert.Equal((paidParts, cancels ? 0 : 450 - (200 * paidParts)), (second.FirstPart, second.Payees.Count));
        var state = !cancels ? OrderState.Paid : paidParts == 0 ? OrderState.Cancelled : OrderState.PartlyPaid;
        Assert.Equal(state, (await Open().Submit(second)).State);
        var again = await Record.ExceptionAsync(() => Open().Submit(first));
        Assert.Equal(cancels ? PaymentFailure.Cancelled : null, (again as PaymentException)?.Failure);
        Assert.Equal(
            Table(cancels ? 200 * paidParts + 1 : 451).Payees.SkipLast(1).Select(payee => payee.Amount), _chain.PaidTo(TestBlocks.Bob));
        Assert.Null(await Open().DraftCancellation("wages"));
    }

    [Fact]
    public async Task A_late_cancellation_says_paid_and_a_draft_of_former_signers_is_written_anew()
    {
        var wallet = await Share(2, 3, 500 * Coin);
        var cancellation = Sign((await Open().DraftCancellation("one"))!, 1, 2);
        await wallet.Pay("one", Bob);
        Assert.Equal(OrderState.Paid, (await Open().Submit(cancellation)).State);

        var draft = Sign((await Open().Draft("two", WalletOrder.All(Bob)))!, 1, 2);
        Assert.Equal((UInt128)2, draft.Change);
        await wallet.ChangeSigners(SetOf(2, 2..5), _keys);
        Assert.True((await Assert.ThrowsAsync<PaymentException>(() => Open().Submit(draft))).NeedsNewDraft);
        Assert.Throws<ArgumentException>(() => draft.Sign(_keys[7]));
        Assert.StartsWith("it is for the network", draft.CheckNetwork(ChainParameters.Mainnet));
    }

    [Fact]
    public void The_draft_of_the_specification_says_what_it_does()
    {
        var file = File.ReadAllBytes(RepositoryFile.Path("tests", "vectors", "draft.json"));
        Assert.True(OrderDraft.TryRead(file, out var draft, out var fault), fault);
        Assert.Equal([new Payee(TestBlocks.Bob, 1_250_000_000, "INV-42")], draft.Payees);
        Assert.Equal(("BANK-0001", (UInt128)416, "1 more of the signers"), (draft.Id, draft.Fee, draft.Missing));
    }

    [Fact]
    public async Task A_damaged_draft_is_refused_or_says_the_same()
    {
        await Share(2, 3, 500 * Coin);
        var draft = Sign((await Open().Draft("one", new WalletOrder(Bob, Bob with { Reference = null })))!, 1);
        var (random, file, refused) = (new Random(150), draft.Bytes.ToArray(), 0);
        for (var round = 0; round < 4000; round++)
        {
            var at = random.Next(file.Length);
            var end = Math.Min(file.Length, at + random.Next(70));
            byte[] changed = random.Next(4) switch
            {
                0 => [.. file[..at], (byte)"0123456789abcdef-\",[]{}"[random.Next(23)], .. file[(at + 1)..]],
                1 => [.. file[..at], .. file[end..]],
                2 => [.. file[..end], .. file[at..]],
                _ => WithoutAValue(),
            };
            if (OrderDraft.TryRead(changed, out var read, out var fault)) Assert.Equal(Describe(draft), Describe(read));
            else refused += fault.Length is > 0 and < 200 ? 1 : throw new InvalidOperationException(fault);
        }

        Assert.InRange(refused, 3000, 3999);

        static string Describe(OrderDraft one) => $"{one.Network} {one.Genesis} {one.Payer} {string.Join(' ', one.Signers.Keys)} "
            + $"{one.Signers} {one.Id} {one.Cancels} {one.NewSigners} {string.Join(' ', one.Payees)} {one.Fee} {one.Transactions[0]}";

        byte[] WithoutAValue()
        {
            var json = JsonNode.Parse(file)!;
            var value = json[random.Next(json.AsObject().Count)]!;
            while (value is not JsonValue && random.Next(4) > 0)
                value = value[random.Next((value as JsonArray)?.Count ?? value.AsObject().Count)]!;
            value.ReplaceWith<string?>(null);
            return Encoding.UTF8.GetBytes(json.ToJsonString());
        }
    }

    [Fact]
    public async Task No_author_can_make_the_bytes_do_more_than_a_signer_is_shown()
    {
        await Share(2, 3, 500 * Coin);
        _chain.Fund(_keys[1].Address, 7 * Coin);
        var (random, accepted, foreign) = (new Random(150), 0, _chain.Transactions.Values.Last());
        OrderDraft?[] honest =
            [await Open().Draft("a", new WalletOrder(Bob)), await Open().DraftCancellation("a"), await Open().DraftSigners(SetOf(1, 4..6))];
        for (var round = 0; round < 3000; round++)
        {
            var json = JsonNode.Parse(honest[round % 3]!.Bytes.Span)!;
            json["sources"]!.AsArray().Add(Convert.ToHexString(foreign.Bytes.Span));
            var forged = Forge(honest[round % 3]!.Content.Steps[0].Transaction);
            json["transactions"]![0] = Convert.ToHexString(forged.Bytes.Span);
            if (!OrderDraft.TryRead(Encoding.UTF8.GetBytes(json.ToJsonString()), out var shown, out _)) continue;

            accepted++;
            Assert.All(forged.Inputs,
                input => Assert.Equal(Address, _chain.Transactions[input.Spends.TxId].Outputs[(int)input.Spends.Index].Address));
            Assert.Equal(Paying.Claim.ReadOutputs(forged).Where(payee => payee.Address != Address), shown.Payees);
            Assert.Equal((_model.FeeOf(forged), SignerRecord.Read(forged), 0u), (shown.Fee, shown.NewSigners, forged.LockTime));
            Assert.Equal((Paying.Marks.NameOf(shown.Id, 0), shown.Cancels), (Mark.Of(forged)?.Name, Mark.Of(forged)?.Digest == 0));
        }

        Assert.InRange(accepted, 100, 1500);

        Transaction Forge(Transaction plain)
        {
            var (inputs, outputs) = (plain.Inputs.ToList(), plain.Outputs.ToList());
            outputs[^1] = outputs[^1] with { Amount = outputs[^1].Amount - 1000 };
            var at = random.Next(outputs.Count);
            switch (random.Next(7))
            {
                case 0: outputs[at] = outputs[at] with { Address = _keys[8].Address }; break;
                case 1: outputs[at] = outputs[at] with { Amount = (ulong)random.Next(3) }; break;
                case 2:
                    outputs.Insert(random.Next(outputs.Count + 1), new((ulong)random.Next(2), _keys[8 * random.Next(2)].Address)); break;
                case 3: outputs.RemoveAt(at); break;
                case 4: outputs.InsertRange(random.Next(2) == 0 ? SignerRecord.Position : at, SignerRecord.Write(SetOf(1, 8..9))); break;
                case 5: inputs.Insert(random.Next(inputs.Count), random.Next(2) == 0 ? inputs[0] : new(new(foreign.Id, 0), default)); break;
            }

            return Transaction.Create(inputs, outputs, lockTime: random.Next(9) == 0 ? 9u : 0, plain.Version);
        }
    }

    private static WalletOrder Table(int rows) =>
        new(Enumerable.Range(1000, rows).Select(units => new Payee(TestBlocks.Bob, (ulong)units)));

    private SignerSet SetOf(int threshold, Range keys) => new(threshold, _keys[keys].Select(key => key.PublicKey));

    /// <summary>Gives an address with one coin the keys from number 1 on, and returns a wallet that has enough of them.</summary>
    private async Task<BloomWallet> Share(int threshold, int keys, ulong units)
    {
        _chain.Fund(Address, units);
        await Open(_keys[0]).ChangeSigners(SetOf(threshold, 1..(keys + 1)), _keys);
        return Open(_keys[1..(threshold + 1)]);
    }

    /// <summary>Passes a draft on as a file.</summary>
    private OrderDraft Sign(OrderDraft draft, params int[] keys) => keys.Aggregate(draft, (before, key) =>
        OrderDraft.TryRead(before.Sign(_keys[key]).Bytes.Span, out var read, out var fault) ? read : throw new FormatException(fault));

    private BloomWallet Open(params PrivateKey[] keys)
    {
        _wallets.Add(new BloomWallet(_node, Address, keys) { Time = new SkippingTime() });
        return _wallets[^1];
    }
}
