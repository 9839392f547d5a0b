using System.Text;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys.Payments;

/// <summary>
/// A table is read whole or refused, and names what it has beside the payees (spec/payments 5). A, B and C stand for addresses.
/// </summary>
public sealed class WholeTableTests
{
    private static readonly string[] Addresses = [.. Enumerable.Range(1, 5).Select(AddressOf)];

    [Theory]
    [InlineData("12.5", "100,4711", true), InlineData("12", "100,4711", false), InlineData("\"12,5\"", "100,4711", false)]
    [InlineData("12.5", "100,471", false), InlineData("12.5", "1,234.50", false)]   // the comma can separate thousands
    public void A_decimal_point_in_one_row_shows_that_a_comma_in_another_ends_the_amount(string first, string second, bool isRead) =>
        Assert.Equal(isRead, Read($"address,amount,reference\n{{A}},{first},x\n{{A}},{second}").Faults.Count == 0);

    [Theory]
    [InlineData("هزینه\u200cها", true), InlineData("ශ්\u200dරී", true)]
    [InlineData("IN\u200cV", false), InlineData("۱\u200c۲", false), InlineData("ه\u200c\u200cه", false), InlineData("ه\u200fه", false)]
    public void A_reference_may_have_a_joiner_only_where_a_script_needs_it(string reference, bool isRead) => Assert.Equal(
        isRead ? [reference] : [], Read($"{{A}},1,{reference}").Payees.Select(payee => PaymentReference.ReadAll(payee.ToOutputs())[0]));

    [Theory]
    [InlineData("{A},1,x\naddress,amount,reference\n{B},2.5,")]   // sorted with the row of names
    [InlineData("{A},1,x\n{B},2.5,\naddress,amount,reference")]
    [InlineData("PKey,address,amount,reference\n7,{A},1,x\n8,{B},2.5,")]
    [InlineData("receiver,amount,reference\n{A},1,x\n{B},2.5")]
    [InlineData("Recipient;Amount (SHOP);Reference\n{A};1;x\n{B};2,50;")]
    [InlineData("recipient,wallet_address,Amount (EUR),amount in shop,reference\nAnn,{A},\"9\",1,x\nBen,{B},\"20\",2.5,")]
    [InlineData("address,amount,reference\n{A},1 SHOP,x\n{B},SHOP 2.50,")]
    [InlineData("address,amount,currency,reference\n{A},1,shop,x\n{B},2.5,,")]
    [InlineData("address,amount,reference\n\u200b{A}\u00a0,1,x,,\n\ufeff{B},2.5,,,")]
    [InlineData("{A},1,x\n{B}, 2.5")]   // as other wallets write it
    [InlineData("\"{A}\"\t1\tx\r{B}\t2,5\r")]
    [InlineData("bloom:{A}?reference=x&amount=1\nbloom:{B}?amount=2.5")]
    public void Every_payee_is_read(string table)
    {
        var file = Read(table);
        Assert.Empty(file.Faults);
        Assert.Equal([new(Hash256.Parse(Addresses[0]), 100_000_000, "x"), new(Hash256.Parse(Addresses[1]), 250_000_000)], file.Payees);
    }

    [Theory]
    [InlineData("address,amount,note\n{A},1,\"soon\n{B},2,\n{C},3,a 5\" disk", "line 2: a quotation mark is not closed")]
    [InlineData(
        "address,amount,note\n{A},1,\"soon\n{B},2,a disk of 5\"",
        "line 2: a quotation mark makes one cell of this line and of payees below it")]
    [InlineData("\"May\n{A},1\"\naddress,amount\n{B},2", "line 1: a quotation mark makes one cell of this line and of payees below it")]
    [InlineData(
        "address,amount,reference\n{A},12,50",
        "line 2: 12,50 can be one amount or two cells: put quotation marks around the amount")]
    [InlineData(
        "address,amount,note\n{A},1,234.50",
        "line 2: 1,234.50 can be one amount or two cells: put quotation marks around the amount")]
    [InlineData("{A},7,5 SHOP", "line 1: 7,5 SHOP can be one amount or two cells: put quotation marks around the amount")]
    [InlineData("address,amount,Currency\n{A},210,EUR", "line 2: its currency is EUR, but the coins are SHOP")]
    [InlineData("address,amount\n{A},12.50 BLOOM", "line 2: 12.50 BLOOM is not an amount in SHOP")]
    [InlineData("address,amount\n{A},€12", "line 2: €12 is not an amount in SHOP")]
    [InlineData("address,Amount [EUR]\n{A},12", "line 1 has the column Amount [EUR], but the coins are SHOP")]
    [InlineData("address,amount,amount (SHOP)\n{A},1.0,2", "line 1 names the column amount twice")]
    [InlineData("{A},210,EUR", "line 1: EUR can be a currency or a reference: add a first row that names the columns")]
    [InlineData("{A},1,x,y", "line 1: it has 4 cells: add a first row that names the columns")]
    [InlineData("Adresse;Betrag in EUR\n{A};1", "no row names the columns address and amount")]
    [InlineData("1.2E+63,5\naddress,amount\n{A},1", "line 1: 1.2E+63 is not an address of 64 hexadecimal digits")]   // ruined, then sorted
    [InlineData("address,amount\n\u001b[2J\u202eabc,1", "line 2:  [2J<U+202E>abc is not an address of 64 hexadecimal digits")]
    public void What_could_be_misread_is_refused_with_its_line(string table, string fault) => Assert.Equal([fault], Read(table).Faults);

    [Theory]
    [InlineData("address,amount,reference\n{A},\"12\",50"), InlineData("address,amount,reference\n{A},12.00,50")]
    [InlineData("address;amount;reference\n{A};12;50"), InlineData("amount,reference,address\n12,50,{A}")]
    public void A_number_is_a_reference_where_it_cannot_be_a_part_of_the_amount(string table) =>
        Assert.Equal(new Payee(Hash256.Parse(Addresses[0]), 1_200_000_000, "50"), Assert.Single(Read(table).Payees));

    [Fact]
    public void Quotation_marks_inside_a_reference_stay() =>
        Assert.Equal("\"Best\" Ltd", Assert.Single(Read("address,amount,reference\n{A},1,\"Best\" Ltd").Payees).Reference);

    [Fact]
    public void The_summary_says_what_was_read_and_what_was_ignored()
    {
        var file = Read("Wages;May\n\nReceiver;Amount;memo;;empty\n{A};1;thanks;x;");
        Assert.Empty(file.Faults);
        Assert.Equal("addresses from the column \"Receiver\", amounts in SHOP from the column \"Amount\"", file.Columns);
        Assert.Equal(["line 1: Wages May", "the column \"memo\"", "column 4"], file.Ignored);
        Assert.Equal("addresses from column 1, amounts in SHOP from column 2, references from column 3", Read("{A},1,x").Columns);
    }

    [Theory]
    [InlineData("x\n", "it has more than 260000 rows"), InlineData(",", "line 2: it has more than 16384 cells")]
    [InlineData("x\"", "is not an address of 64 hexadecimal digits")]
    public void A_long_file_of_nonsense_gets_one_short_answer(string piece, string fault)
    {
        var said = Assert.Single(Read("address,amount\n" + string.Concat(Enumerable.Repeat(piece, 300_000))).Faults);
        Assert.EndsWith(fault, said, StringComparison.Ordinal);
        Assert.InRange(said.Length, 0, 200);
    }

    [Fact]
    public void Reading_ends_after_a_thousand_faults() => Assert.Equal(
        "line 1002 and those after it were not read",
        Read("address,amount\n" + string.Concat(Enumerable.Repeat("x\n", 5000))).Faults[^1]);

    [Fact]
    public void However_a_table_is_shuffled_and_damaged_no_payee_is_dropped_without_a_fault()
    {
        const string Damage = "\"\"\",;\t\n\r ";
        var (random, accepted) = (new Random(46), 0);
        for (var run = 0; run < 3000; run++)
        {
            var separator = ",;\t"[random.Next(3)];
            var payees = Addresses[..random.Next(1, 6)];
            string[] rows = ["address,amount,reference,note", .. payees.Select((address, i) => $"{address},{i + 1}.5,R{i},note")];
            if (random.Next(3) == 0) random.Shuffle(rows);
            var table = string.Join('\n', rows).Replace(',', separator);
            for (var marks = random.Next(4); marks > 0; marks--)
            {
                var borders = Enumerable.Range(0, table.Length).Where(at => table[at] == separator || table[at] == '\n').ToList();
                table = table.Insert(borders[random.Next(borders.Count)] + random.Next(2), $"{Damage[random.Next(Damage.Length)]}");
            }

            var file = Read(table);
            if (file.Faults.Count > 0) continue;
            accepted++;
            var expected = payees.Select((address, i) => (address, ((ulong)i * 100_000_000) + 150_000_000));
            Assert.True(expected.Order().SequenceEqual(file.Payees.Select(payee => ($"{payee.Address}", payee.Amount)).Order()), table);
        }

        Assert.InRange(accepted, 800, 2500);
    }

    private static PayeeFile Read(string table) => PayeeFile.Read(
        Encoding.UTF8.GetBytes(table.Replace("{A}", Addresses[0]).Replace("{B}", Addresses[1]).Replace("{C}", Addresses[2])), "SHOP");

    private static string AddressOf(int number)
    {
        using var key = PrivateKey.FromSeed([.. Enumerable.Repeat((byte)number, PrivateKey.SeedLength)]);
        return $"{key.Address}";
    }
}
