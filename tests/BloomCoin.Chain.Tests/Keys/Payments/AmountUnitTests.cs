using System.Text;
using BloomCoin.Keys;
using BloomCoin.Testing;
using CsCheck;

namespace BloomCoin.Chain.Tests.Keys.Payments;

/// <summary>A listed unit or a factor is refused, and all else is paid (spec/payments 5).</summary>
/// <remarks>A case has the names of further columns, and their cells with | between the rows. Each row pays 50 coins.</remarks>
public sealed class AmountUnitTests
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
        ("description", "Fix NaN values in CSV export"), ("github", "wei|ann"), ("points;multiplier", "50;1.0000"),
        ("multiplier", "1.0000|1,00|1.000|01|1e0|x1|100 %|NaN|-"), ("note", "amounts are in cents|50 units|EUR"),
    ];

    private static readonly (string Name, string Cells)[] Qualifying =
    [
        ("unit", "units"), ("unit", "cents"), ("unit", "EUR"), ("Unit", "SHOP|Units"), ("unit", "Sales|units"), ("amountUnit", "units"),
        ("multiplier", "1000"), ("multiplier", "1|2"), ("multiplier", "1,000"), ("multiplier", "x1000"), ("multiplier", "1%"),
        ("factor", "0.001"), ("factor", "1e-8"), ("factor", "-1"), ("factor", "0"), ("factor", "1,5"), ("divisor", "100 000 000"),
    ];

    public static TheoryData<string, string> OrdinaryColumns => [.. Ordinary];

    public static TheoryData<string, string> QualifyingColumns => [.. Qualifying];

    [Theory, MemberData(nameof(OrdinaryColumns))]
    public void Any_other_column_is_paid(string names, string cells) =>
        AssertPaid(Read(Table(names, cells)));

    [Theory, MemberData(nameof(QualifyingColumns))]
    public void A_listed_unit_or_a_factor_is_refused_until_it_is_ignored(string name, string cells) =>
        AssertSettled(Table(name, cells), $"the column \"{name}\"", name);

    [Theory]
    [InlineData("user_id;unit", "7;units"), InlineData("#;unit", "1;units"), InlineData("quantity;unit", "2;cents")]
    public void Only_a_quantity_excuses_a_unit_and_only_the_word_units(string names, string cells) =>
        AssertSettled(Table(names, cells), "the column \"unit\"", "unit");

    [Theory, InlineData("units"), InlineData("Thousands")]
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
    [InlineData("All amounts in units"), InlineData("Amounts are in cents unless noted"), InlineData("Payroll March (EUR)")]
    [InlineData("Amounts in thousands of SHOP"), InlineData("Currency;USD"), InlineData("Unit: cents"), InlineData("Bonuses in €;May")]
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
    [InlineData("Amount (units)", false), InlineData("units", false), InlineData("total_thousands", false)]
    [InlineData("unit price", true), InlineData("base pay", true), InlineData("Total (SHOP)", true), InlineData("incl. 19 %", true)]
    public void A_column_of_another_unit_cannot_be_chosen_for_the_amounts(string name, bool isPaid) => Assert.Equal(
        isPaid ? [] : [$"line 1 has the column {name}, but the coins are SHOP"],
        Read($"address;{name}\n{A};50", new() { Amount = name }).Faults);

    [Fact]
    public void The_lists_are_those_of_the_specification()
    {
        var lines = File.ReadAllLines(RepositoryFile.Path("docs", "spec", "payments.md"));
        Assert.Equal(AmountUnits.UnitColumns.Concat(AmountUnits.FactorColumns), List("columns"));
        Assert.Equal(AmountUnits.Scales.Concat(AmountUnits.OtherMoney), List("units"));

        IEnumerable<string> List(string name) =>
            lines.Single(line => line.StartsWith($"| {name} |", StringComparison.Ordinal)).Split('`').Where((_, index) => index % 2 == 1);
    }

    [Fact]
    public void A_unit_counts_only_as_a_whole_cell_of_a_listed_column_in_any_row_and_order_of_columns()
    {
        int[] columns = [0, 1, 2, 3];
        var cases = Gen.Select(
            OneOf([.. AmountUnits.UnitColumns, .. AmountUnits.FactorColumns]), OneOf([.. AmountUnits.Scales, .. AmountUnits.OtherMoney]),
            Gen.Int[0, 4], Gen.Shuffle(columns));
        cases.Seeded().Sample((name, unit, odd, order) =>
        {
            AssertSettled(Write(name.ToUpperInvariant(), unit), $"line {odd + 2}: \"{unit}\"", name);
            AssertPaid(Read(Write(name, $"{unit} desk")));
            AssertPaid(Read(Write("team", unit)));

            string Write(string heading, string cell)
            {
                string[][] table = [["address", "amount", heading, "note"],
                    .. Enumerable.Range(0, 5).Select(row => new[] { A, "50", row == odd ? cell : "coins", $"amounts in {unit}" })];
                return string.Join('\n', table.Select(row => string.Join(';', order.Select(column => row[column]))));
            }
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
