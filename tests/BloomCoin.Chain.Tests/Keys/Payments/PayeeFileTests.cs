using System.Text;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys.Payments;

public sealed class PayeeFileTests
{
    private const string Alice = "f8ec1bcac79f0864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20", Bob = "76a9dd4a16766a9e7aa89625800b2779199ac0dad51afd9e8ad6998fe0d10511";

    private static readonly Payee[] Both = [new(Hash256.Parse(Alice), 1_250_000_000, "Miete, Müller"), new(Hash256.Parse(Bob), 100_000_000)];

    public static TheoryData<string, byte[]> Saved => new()
    {
        { "commas", Utf8($"address,amount,reference\n{Alice},12.5,\"Miete, Müller\"\n{Bob},1,\n") },
        { "semicolons, decimal comma, CRLF", Utf8($"address;amount;reference\r\n{Alice};12,5;Miete, Müller\r\n{Bob};1;\r\n") },
        { "tabs in UTF-16", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes($"Address\tAmount\tReference\r\n{Alice}\t12,50\tMiete, Müller\r\n{Bob}\t1,00\t\r\n")] },
        { "a byte order mark, and another order", Utf8($"\ufeffreference;name;amount;address\nMiete, Müller;x;12.50000000;{Alice}\n;y;1;{Bob}") },
        { "a title, empty rows and quotation marks", Utf8($"\"Payments, \"\"March\"\"\",,\n,,\n\"address\",\"amount\",\"reference\"\n\n\"{Alice}\",\"12,5\",\"Miete, Müller\"\n,,\n{Bob},\"1,0\",\n,,\n") },
        { "links and the name of the coin", Utf8($"address;amount;reference\nbloom:{Alice}?amount=12.5;;Miete, Müller\n{Bob};1 BLOOM;\n") },
    };

    private static string Accented => $"address;amount;reference\n{Alice};1;Müller";

    public static TheoryData<byte[], string> Undecodable => new()
    {
        { [.. Encoding.UTF8.Preamble, .. Encoding.Latin1.GetBytes(Accented)], "its letters are not in UTF-8" },
        { Encoding.UTF8.GetBytes(Accented)[..^5], "its letters are not in UTF-8" },
        { Encoding.Unicode.GetBytes($"{Alice};1"), "UTF-16 without a byte order mark" },
        { Encoding.BigEndianUnicode.GetBytes($"{Alice};1"), "UTF-16 without a byte order mark" },
        { Encoding.Unicode.GetBytes($"\ufeff{Accented}")[..^1], "cut off within a letter" },
        { [.. Encoding.Unicode.GetBytes($"\ufeff{Accented}"), 0x00, 0xd8, 0x41, 0x00], "its letters are not in UTF-8" },
    };

    [Theory, MemberData(nameof(Undecodable))]
    public void Bytes_that_are_no_text_pay_nobody_and_the_fault_names_the_cause(byte[] content, string cause)
    {
        var file = PayeeFile.Read(content);
        Assert.Contains(cause, Assert.Single(file.Faults), StringComparison.Ordinal);
        Assert.Empty(file.Payees);
    }

    [Theory, MemberData(nameof(Saved))]
    public void A_table_is_read_as_spreadsheets_save_it(string how, byte[] content)
    {
        var file = PayeeFile.Read(content);
        Assert.True(file.Faults.Count == 0, $"{how}: {string.Join('\n', file.Faults)}");
        Assert.Equal(Both, file.Payees);
    }

    [Theory]
    [InlineData("12", 1_200_000_000), InlineData("12.5", 1_250_000_000), InlineData("12,5", 1_250_000_000), InlineData("0.125", 12_500_000), InlineData("0.00000001", 1)]
    [InlineData("1.234,50", 123_450_000_000), InlineData("1,234.50", 123_450_000_000), InlineData("1'234.50", 123_450_000_000), InlineData("1 234,567", 123_456_700_000)]
    [InlineData("1\u00a0234,5", 123_450_000_000), InlineData("1.234.567", 123_456_700_000_000), InlineData("1234.567", 123_456_700_000)]
    public void An_amount_is_read_as_spreadsheets_write_it(string amount, ulong units)
    {
        var file = Read(amount);
        Assert.Empty(file.Faults);
        Assert.Equal(units, Assert.Single(file.Payees).Amount);
    }

    [Theory]
    [InlineData("1.234", "line 2: 1.234 can be 1234 or 1.234: write 1234 or 1.2340")]
    [InlineData("1,234", "line 2: 1,234 can be 1234 or 1.234: write 1234 or 1.2340")]
    [InlineData("1E-05", "line 2: 1E-05 may have been rounded: let the spreadsheet show the amount with 8 decimals")]
    [InlineData("-5", "line 2: -5 is not an amount in coins with up to 8 decimals, as in 1.5")]
    [InlineData("1 2", "line 2: 1 2 is not an amount in coins with up to 8 decimals, as in 1.5")]
    [InlineData("12.34,5", "line 2: 12.34,5 is not an amount in coins with up to 8 decimals, as in 1.5")]
    [InlineData("0", "line 2: the amount is zero")]
    [InlineData("", "line 2: the amount is missing")]
    public void An_amount_that_is_ambiguous_or_none_is_refused_with_its_line(string amount, string fault) => Assert.Equal([fault], Read(amount).Faults);

    [Theory]   // all amounts of a table have the same decimal mark
    [InlineData("1.234", "2.5", 123_400_000), InlineData("1.234", "2,5", 123_400_000_000), InlineData("1,234", "2.000,5", 123_400_000)]
    public void The_other_amounts_show_what_an_ambiguous_one_means(string amount, string other, ulong units)
    {
        var file = Read(amount, other);
        Assert.Empty(file.Faults);
        Assert.Equal(units, file.Payees[0].Amount);
    }

    [Fact]
    public void Amounts_with_both_decimal_marks_leave_an_ambiguous_one_ambiguous() => Assert.Single(Read("1.234", "2.5", "2,5").Faults);

    [Fact]
    public void Every_faulty_line_is_named()
    {
        var file = PayeeFile.Read(Utf8($"address,amount\n{Alice},1\nBob,1\n,1\n{Alice},12,50\n{Alice},1\nTotal,3\n"));
        Assert.Equal(
            [
                "line 3: Bob is not an address of 64 hexadecimal digits", "line 4: the address is missing",
                "line 5: it has 3 cells, and the row with the names 2",   // a decimal comma without quotation marks
                "line 7: it looks like a total: delete the line, and compare the total with the sum that is shown before anybody is paid",
            ],
            file.Faults);
        Assert.Equal(["line 6 repeats line 2"], file.Repeated);
    }

    [Theory]
    [InlineData("", "no row names the columns address and amount")]
    [InlineData("address,amount\n", "it names nobody to pay")]
    [InlineData("address,amount,amount\n", "line 1 names the column amount twice")]
    [InlineData("address,amount\n\"x,1\n", "line 2: a quotation mark is not closed")]
    [InlineData("PK\u0003\u0004", "it is a workbook: save the table as CSV")]
    public void A_file_that_is_no_table_of_payees_is_refused(string text, string fault) => Assert.Equal([fault], PayeeFile.Read(Utf8(text)).Faults);

    [Theory]   // they could be letters of any alphabet
    [InlineData("Zoë;ADDRESS;7,25;Müller"), InlineData("Zoe;ADDRESS;7\u00a0000;"), InlineData("Zoe;bloom:ADDRESS?reference=Müller;7;")]
    public void A_letter_of_an_older_encoding_is_a_fault_in_a_cell_that_is_used(string row) => Assert.Equal(
        ["line 2: its letters are not in UTF-8: save the table as \"CSV UTF-8\""],
        ReadLatin($"name;address;amount;reference\n{row}").Faults);

    [Theory]
    [InlineData("name;address;amount\r\nZoë;ADDRESS;7,25\r\n"), InlineData("Löhne März\naddress;amount;prénom\nADDRESS;7,25;Zoë")]
    [InlineData("name;address;amount\nÉmile;ADDRESS;7,25")]
    public void A_letter_of_an_older_encoding_does_not_matter_elsewhere(string table)
    {
        var file = ReadLatin(table);
        Assert.Empty(file.Faults);
        Assert.Equal(725_000_000ul, Assert.Single(file.Payees).Amount);
    }

    [Theory]
    [InlineData("address;amount (£)\nADDRESS;7"), InlineData("Amounts in £\naddress;amount\nADDRESS;7")]
    [InlineData("address;amount;unit\nADDRESS;7;£"), InlineData("address;amount;x\nADDRESS;7;£")]
    [InlineData("address;amount;net\nADDRESS;7;£6"), InlineData("address;amount;total\nADDRESS;7;6\u00a0£")]
    [InlineData("name;address;amount\nZoe;ADDRESS;7\n· Zoe;ADDRESS;8")]
    public void A_sign_that_stops_a_table_in_UTF_8_stops_it_in_an_older_encoding_too(string table)
    {
        Assert.NotEmpty(PayeeFile.Read(Utf8(table.Replace("ADDRESS", $"{Alice}", StringComparison.Ordinal))).Faults);
        Assert.NotEmpty(ReadLatin(table).Faults);
    }

    private static PayeeFile ReadLatin(string table) =>
        PayeeFile.Read(Encoding.Latin1.GetBytes(table.Replace("ADDRESS", $"{Alice}", StringComparison.Ordinal)));

    private static PayeeFile Read(params string[] amounts) => PayeeFile.Read(Utf8("address;amount;reference\n" + string.Concat(amounts.Select((amount, i) => $"{Alice};{amount};{i}\n"))));

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
