using System.Text;
using BloomCoin.Keys;
using BloomCoin.Testing;
using CsCheck;

namespace BloomCoin.Chain.Tests.Keys.Payments;

/// <summary>What may qualify an amount is understood or refused, and what does not is paid (spec/payments 5).</summary>
/// <remarks>A case has the names of further columns, and their cells with | between the rows. Each row pays 50 coins.</remarks>
public sealed class QualifiedAmountTests
{
    private const string A = "f8ec1bcac79f0864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20";

    /// <summary>Version 0.9.0 pays each of these too.</summary>
    private static readonly (string Names, string Cells)[] Ordinary =
    [
        ("unit", "Sales|HR|R&D"), ("Unit", "Shop|Kitchen"), ("unit", "OPS|CAD|ENG"), ("unit", "PHP|Java"), ("unit", "4B|12|1000|K"),
        ("unit", "Unit K|Unit M"), ("unit", "Special Units"), ("unit", "Euro desk|Asia desk"), ("unit", "Base|Micro|Field"),
        ("unit", "1000|2000"), ("unit", "Sales||n/a"), ("Einheit", "Vertrieb|Lager"), ("unit", "Mint|Coin laundry"), ("unit", "A|B"),
        ("unit", "SHOP|shop|coins|"), ("unit", "tokens"), ("unit", "SHOP|-"), ("denomination", "SHOP|whole coins"), ("amount_unit", "SHOP"),
        ("business unit", "EUR|APAC"), ("Org Unit", "SHOP|WEB"), ("units", "3|12"), ("units sold", "50"), ("unit price", "12.5"),
        ("unit no", "101|1000"), ("unit_id", "E8|K"), ("quantity;unit", "2;hours|3;kg|4;units|5;m|1;each"), ("unit;qty", "units;2"),
        ("worked;rate;unit", "2;25;hours"), ("Menge;Einheit", "2;Stück"), ("qty;uom", "2;EA|3;BOX"), ("fee;fee unit", "200;units"),
        ("hours;rate;multiplier", "2;10;2.5|5;10;1"), ("base;factor", "100;0.5"), ("multiplier", "1|1.0"), ("scale", "3|4|E5"),
        ("pay scale", "1000"), ("decimals", "0"), ("denomination", "Catholic|Quaker"), ("denomination", "50"), ("sign", "Leo|+"),
        ("type", "credit|refund"), ("type", "A|B|C|D"), ("card type", "debit|credit"), ("direction", "out"), ("type", "unit|integration"),
        ("name", "Satoshi|Wei|Penny|Ron"), ("who", "Wei|Satoshi"), ("region", "EUR|USA"), ("day", "sat|sun"), ("size", "M"), ("class", "K"),
        ("product", "Bitcoin|Mug|Units"), ("channel", "SHOP|WEB"), ("note", "SHOP|thanks"), ("note", "10 units delivered|3 units"),
        ("memo", "invoiced in EUR|45 EUR|thanks a million"), ("note", "amount in full|amounts in SHOP"), ("share", "50%"), ("vat", "19 %"),
        ("description", "hours|points"), ("frequency", "monthly"), ("code", "000|1E5|X100"), ("in units", "no"), ("reference", "units"),
        ("Valuta", "05.01.2026"), ("pay unit", "Hour|Month"), ("power;power unit", "120;units"), ("factor", "Acme Finance"),
        ("precision", "high"), ("note", "amount in EUR: 45|the amount in USD was 48"), ("discount;discount unit", "5;%"),
    ];

    private static readonly (string Name, string Cells)[] Qualifying =
    [
        ("unit", "units|SHOP"), ("unit", "units"),
        ("Unit", "SHOP|Units"), ("units", "unit"), ("unit", "base units"), ("unit", "SHOP units"),
        ("unit", "smallest unit"), ("unit", "SHOP|petals"), ("unit", "coins|XYZ"), ("unit", "Sales|units"), ("unit", "SEK|XYZ"),
        ("unit", "Satoshi"), ("unit", "mSHOP"), ("unit", "micro-SHOP"), ("unit", "k"), ("unit", "'000"), ("unit", "1e-8"), ("unit", "%"),
        ("unit", "0.00000001"), ("unit", "units (10^-8)"), ("unit", "CAD|n/a"), ("unit", "PEN"), ("unit", "hours"), ("unit", "US dollars"),
        ("UoM", "cents"), ("unit of measure", "thousands"), ("Einheit", "Einheiten"), ("Einheit", "Tsd. EUR"), ("unit_type", "raw"),
        ("denomination", "petals"), ("amount_unit", "grains"), ("amountUnit", "units"), ("Währung", "XYZ"), ("curr", "SHOP|ABC"),
        ("単位", "SHOP|枚"), ("kind", "units"), ("x", "SHOP|sats"), ("note", "rent|in units"), ("note", "rent|EUR"), ("type", "satoshi"),
        ("comment", "the amount is in cents!"), ("note", "amounts in XYZ"), ("memo", "50 units"), ("original", "$50"), ("in_units", "TRUE"),
        ("multiplier", "1000"), ("multiplier", "1|2"), ("factor", "0.001"), ("divisor", "100000000"), ("scale", "1000"), ("scale", "8"),
        ("scale", "thousands"), ("scale", "k"), ("decimals", "8"), ("exponent", "-8"), ("sign", "+|-"), ("type", "debit|credit"),
        ("Dr/Cr", "DR|CR"), ("direction", "out|in"),
    ];

    public static TheoryData<string, string> OrdinaryColumns => [.. Ordinary];

    public static TheoryData<string, string> QualifyingColumns => [.. Qualifying];

    [Theory, MemberData(nameof(OrdinaryColumns))]
    public void A_column_that_is_understood_or_about_something_else_is_paid(string names, string cells) =>
        AssertPaid(Read(Table(names, cells)));

    [Theory, MemberData(nameof(QualifyingColumns))]
    public void A_column_that_may_qualify_the_amount_is_refused_until_it_is_ignored(string name, string cells) =>
        AssertSettled(Table(name, cells), $"the column \"{name}\"", name);

    [Theory]
    [InlineData("id;unit", "7;hours"), InlineData("quantity;unit", "2;units|3;SHOP"), InlineData("quantity;unit", "2;cents")]
    public void Another_number_excuses_only_a_unit_that_fits_it(string names, string cells) =>
        AssertSettled(Table(names, cells), "the column \"unit\"", "unit");

    [Theory, InlineData("units"), InlineData("base units"), InlineData("mSHOP"), InlineData("thousand"), InlineData("in cents")]
    public void A_unit_in_a_third_cell_without_a_name_is_no_reference(string cell) => AssertSettled($"{A};50;{cell}", "column 3", "3");

    [Fact]
    public void The_symbol_in_the_name_of_the_amounts_excuses_a_currency_but_no_part_of_a_coin()
    {
        AssertPaid(Read($"Invoices in EUR\naddress;Amount (SHOP);unit\n{A};50;EUR\n{A};50;SHOP"));
        AssertSettled($"address;Amount (SHOP);unit\n{A};50;units", "\"units\"", "unit");
    }

    [Fact]
    public void Decimals_beside_an_amount_with_a_fraction_describe_the_coin() =>
        Assert.Empty(Read($"address;amount;decimals\n{A};50;8\n{A};1.5;8").Faults);

    [Theory]
    [InlineData("All amounts in units"), InlineData("Amounts are in SHOP units unless noted"), InlineData("Payroll March (EUR)")]
    [InlineData("in thousands of SHOP"), InlineData("Currency;XYZ"), InlineData("Unit: cents"), InlineData("Bonuses in CAD")]
    [InlineData("Payouts;;units"), InlineData("Budget (in '000)"), InlineData("Beträge in Euro"), InlineData("Unit;EUR")]
    public void A_title_with_another_unit_is_refused_until_its_line_is_ignored(string title) =>
        AssertSettled($"\n{title}\naddress;amount\n{A};50", "line 2: ", "Line 2");

    [Theory]
    [InlineData("Payroll for all business units"), InlineData("Unit: Sales"), InlineData("Unit: CAD"), InlineData("Amounts in SHOP")]
    [InlineData("Invoices in EUR, paid in SHOP"), InlineData("Euro trip refunds (Ron)"), InlineData("Payments in May")]
    [InlineData("Rate: 1 SHOP = 2 EUR"), InlineData("Amounts in red are late"), InlineData("Currency: SHOP"), InlineData("Unit 1000")]
    [InlineData("Rent in units 3 and 4"), InlineData("Budget in EUR: 500")]
    public void Another_title_is_only_shown(string title) => AssertPaid(Read($"{title}\naddress;amount\n{A};50"));

    [Fact]
    public void Only_a_line_of_the_title_can_be_ignored() =>
        Assert.Equal(["line 1 has no column \"line 2\""], Read($"address;amount\n{A};50", new() { Ignored = ["line 2"] }).Faults);

    [Theory]
    [InlineData("Amount (units)", false), InlineData("units", false), InlineData("total_mSHOP", false), InlineData("Total (000s)", false)]
    [InlineData("unit price", true), InlineData("base pay", true), InlineData("Total (SHOP)", true), InlineData("incl. 19 %", true)]
    public void A_column_of_another_unit_cannot_be_chosen_for_the_amounts(string name, bool isPaid) => Assert.Equal(
        isPaid ? [] : [$"line 1 has the column {name}, but the coins are SHOP"],
        Read($"address;{name}\n{A};50", new() { Amount = name }).Faults);

    [Fact]
    public void Beside_one_unit_no_other_text_is_paid_in_any_row_or_order_of_columns()
    {
        int[] columns = [0, 1, 2, 3];
        var unknown = Gen.String[Gen.Char["bcdfgjqvwz"], 4, 12];
        var cases = Gen.Select(
            OneOf("unit", "Units", "UOM", "denomination", "amount unit"), OneOf("SHOP", "shop", "coins"), unknown,
            Gen.Int[2, 30].SelectMany(count => Gen.Int[0, count - 1].Select(odd => (count, odd))), Gen.Shuffle(columns));
        cases.Seeded().Sample((name, coins, text, rows, order) =>
        {
            string[][] table = [["address", "amount", name, "note"],
                .. Enumerable.Range(0, rows.count).Select(row => new[] { A, "50", row == rows.odd ? text : coins, "rent" })];
            var lines = table.Select(row => string.Join(';', order.Select(column => row[column])));
            AssertSettled(string.Join('\n', lines), $"line {rows.odd + 2}: \"{text}\"", name);
        });
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(index => texts[index]);

    private static string Table(string names, string cells) =>
        $"address;amount;{names}\n" + string.Join('\n', cells.Split('|').Select(row => $"{A};50;{row}"));

    private static void AssertSettled(string table, string cause, string ignored)
    {
        var refused = Read(table);
        Assert.Contains(cause, Assert.Single(refused.Faults), StringComparison.Ordinal);
        Assert.Equal(refused.Faults, refused.Ambiguities);
        AssertPaid(Read(table, new() { Ignored = [ignored] }));
    }

    private static void AssertPaid(PayeeFile file)
    {
        Assert.Empty(file.Faults);
        Assert.Equal([50 * Constants.UnitsPerBloom], file.Payees.Select(payee => payee.Amount).Distinct());
    }

    private static PayeeFile Read(string table, ColumnChoice? choice = null) =>
        PayeeFile.Read(Encoding.UTF8.GetBytes(table), "SHOP", choice ?? new());
}
