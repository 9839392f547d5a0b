using System.Text;
using BloomCoin.Keys;
using CsCheck;

namespace BloomCoin.Chain.Tests.Keys.Payments;

/// <summary>A table that can be read in two ways is refused until a column is named (spec/payments 5). A and B are addresses.</summary>
public sealed class AmbiguousTableTests
{
    private const string A = "f8ec1bcac79f0864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20";
    private const string B = "76a9dd4a16766a9e7aa89625800b2779199ac0dad51afd9e8ad6998fe0d10511";

    /// <summary>64 digits that are no address.</summary>
    private const string Txid = "0200000000000000000000000000000000000000000000000000000000000000";

    private const string Base58 = "5VERv8NMvzbJMEkV8xnrLkEaWRtSz9CosKDYjCJjBRnbJLgp8uirBgmQpjKhoR4tjF3ZpRzrFmBV6UjKdiSZkQUW";

    private static readonly Payee Expected = new(Hash256.Parse(A), 200_000_000);

    [Theory]
    [InlineData("wallet,recipient,amount\n{B},{A},2", "recipient", "\"wallet\" and the column \"recipient\"")]
    [InlineData("address;payment_address;amount\n{B};{A};2", "Payment Address", "\"address\" and the column \"payment_address\"")]
    [InlineData("address,amount,Konto\n{B},2,bloom:{A}", "konto", "\"Konto\"")]
    [InlineData("address,,amount\n{B},{A},2", "2", "column 2"), InlineData("{B},2,{A}", "3", "column 1 and column 3")]
    [InlineData("address,address,amount\n{B},{A},2", "2", "twice")]
    public void Of_two_columns_of_addresses_the_named_one_is_paid(string table, string column, string cause) =>
        AssertSettled(table, cause, new() { Address = column });

    [Theory]
    [InlineData("amount;net_amount", "net_amount"), InlineData("amount;Total", "total"), InlineData("amount;amount due", "amount due")]
    [InlineData("amount;SHOP", "shop"), InlineData("Amount (SHOP);netAmount", "3"), InlineData("amount;amount", "3")]
    public void Of_two_columns_of_amounts_the_named_one_is_paid(string names, string column) =>
        AssertSettled($"address;{names}\n{{A}};3;2", "amount", new() { Amount = column });

    [Theory]
    [InlineData("paid", "yes"), InlineData("isPaid", "TRUE"), InlineData("Paid on", "2026-01-05"), InlineData("amount_paid", "2")]
    [InlineData("payable", "0"), InlineData("Pay?", "no"), InlineData("approved", "FALSE"), InlineData("skip", "x")]
    [InlineData("status", "paid"), InlineData("Payment Status", "failed"), InlineData("note", "Already paid"), InlineData("txid", "{B}")]
    [InlineData("token_address", "0x6b175474e89094c44da98b954eedeac495271d0f"), InlineData("tokenAddress", "{B}")]
    [InlineData("Currency Code", "XYZ"), InlineData("unit", "eur"), InlineData("Amount (EUR)", "9.50"), InlineData("USDC", "7")]
    [InlineData("State", "Completed"), InlineData("Stage", "AwaitingApproval"), InlineData("Result", "SUCCESS"), InlineData("x", "done")]
    [InlineData("TransactionId", "{B}"), InlineData("Txn Hash", "0x{B}")]
    [InlineData("signature", "{A}{B}"), InlineData("proof", Base58)]
    public void A_mark_or_another_currency_is_refused_until_its_column_is_ignored(string name, string cell) =>
        AssertSettled($"address;amount;{name}\n{{A}};2;{cell}", name, new() { Ignored = [name] });

    [Theory]
    [InlineData("eur"), InlineData("Usdt"), InlineData("euros"), InlineData("US$"), InlineData("paid"), InlineData("9.50")]
    public void A_third_cell_without_a_name_is_not_always_a_reference(string cell) =>
        AssertSettled($"{{A}};2;{cell}", "column 3", new() { Ignored = ["3"] });

    [Fact]
    public void A_state_is_a_mark_in_any_case_and_spacing_and_under_any_name()
    {
        var states = OneOf("in progress", "awaiting approval", "on hold", "paid out", "completed", "payment failed");
        var names = OneOf("State", "Zustand", "step", "note");
        Gen.Select(states, names, OneOf("", " ", "_", "-"), Gen.Bool.Array[20]).Seeded().Sample((state, name, space, isUpper) =>
        {
            var cell = string.Concat(state.Select((letter, i) => isUpper[i] ? char.ToUpperInvariant(letter) : letter)).Replace(" ", space);
            var fault = Assert.Single(Read($"address;amount;{name}\n{{A}};2;Texas\n{{B}};3;{cell}").Faults);
            Assert.StartsWith($"line 3: \"{cell}\" in the column \"{name}\"", fault, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("State", "Georgia", "IN"), InlineData("State", "OK", "New York"), InlineData("name", "Success", "Ann")]
    [InlineData("team", "Processing", "Sales"), InlineData("invoice", "final", "first"), InlineData("State", "Open", "NotPaid")]
    public void A_word_that_can_be_a_state_is_none_among_other_words(string name, string one, string other) =>
        Assert.Empty(Read($"address;amount;{name}\n{{A}};2;{one}\n{{B}};3;{other}").Faults);

    [Fact]
    public void A_choice_of_the_addresses_does_not_hide_a_txid() => Assert.Contains(
        "\"Beleg\" can mean that the row is not to be paid",
        Assert.Single(Read($"Konto;amount;Beleg\n{{A}};2;{Txid}", new() { Address = "Konto" }).Faults), StringComparison.Ordinal);

    [Fact]
    public void An_empty_cell_beside_payable_rows_is_a_mark() => Assert.StartsWith(
        "line 3: ", Assert.Single(Read("address;amount;payable\n{A};2;1\n{B};2;").Faults), StringComparison.Ordinal);

    [Theory]
    [InlineData("recipient", "Ann"), InlineData("wallet", "{A}"), InlineData("from", "{B}"), InlineData("invoice_hash", "{B}")]
    [InlineData("postal address", "1 Main St"), InlineData("total", "2.00"), InlineData("hours", "7.5"), InlineData("fee", "0.1")]
    [InlineData("paid", "no"), InlineData("paid", ""), InlineData("amount paid", "0.00"), InlineData("payable", "1")]
    [InlineData("status", "open"), InlineData("state", "CA"), InlineData("due date", "2026-01-05"), InlineData("note", "paid leave")]
    [InlineData("token name", "shop"), InlineData("name", "Bob"), InlineData("EUR rate", "1.1"), InlineData("txid", "")]
    [InlineData("due", "2026-01-05"), InlineData("payment", "May 2026"), InlineData("shop", "Main St 5")]
    [InlineData("token_type", "native"), InlineData("TransactionId", "INV-7"), InlineData("sha512", "{A}{B}"), InlineData("hash", "{B}")]
    public void An_ordinary_column_is_ignored(string name, string cell)
    {
        var file = Read($"address;amount;{name}\n{{A}};2;{cell}");
        Assert.Empty(file.Faults);
        Assert.Equal([Expected], file.Payees);
    }

    [Theory]
    [InlineData("rent"), InlineData("tip"), InlineData("May"), InlineData("4711")]
    public void An_ordinary_third_cell_is_a_reference(string cell) => Assert.Empty(Read($"{{A}};2;{cell}").Faults);

    [Fact]
    public void A_choice_settles_nothing_else_and_must_fit_the_table()
    {
        const string Table = "wallet;to;amount;paid;Amount (EUR)\n{B};{A};2;yes;9";
        Assert.Contains("\"paid\"", Assert.Single(Read(Table, new() { Address = "to", Amount = "3" }).Faults), StringComparison.Ordinal);
        Assert.Equal(["line 1 has no column \"too\""], Read(Table, new() { Address = "too" }).Faults);
        Assert.Equal(["line 1 has the column Amount (EUR), but the coins are SHOP"], Read(Table, new() { Amount = "5" }).Faults);
        Assert.Equal([Expected], Read("Konto;Betrag\n{A};2", new() { Address = "konto", Amount = "betrag" }).Payees);
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(index => texts[index]);

    private static void AssertSettled(string table, string cause, ColumnChoice choice)
    {
        var (refused, settled) = (Read(table), Read(table, choice));
        Assert.Contains(cause, Assert.Single(refused.Faults), StringComparison.Ordinal);
        Assert.Equal(refused.Faults, refused.Ambiguities);
        Assert.Empty(settled.Faults);
        Assert.Equal([Expected], settled.Payees);
    }

    private static PayeeFile Read(string table, ColumnChoice? choice = null) =>
        PayeeFile.Read(Encoding.UTF8.GetBytes(table.Replace("{A}", A).Replace("{B}", B)), "SHOP", choice ?? new());
}
