using BloomCoin.Cli.Terminal;
using Spectre.Console;

namespace BloomCoin.Cli.Tests.Output;

public sealed class FactSheetTests
{
    [Fact]   // spec/payments 1
    public void People_see_an_address_with_the_letters_that_carry_a_check_and_programs_in_lower_case()
    {
        const string Address = "f8ec1bcac79f0864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20";
        using var output = new StringWriter();
        Assert.Equal("F8ec1bCAc79f0864e618e456fC0937A99840fCf7F0aB9335E312AE888c1C2d20", new FactSheet(output, AnsiConsole.Create(new())).Address(Address));
        Assert.Equal(Address, new FactSheet(output).Address(Address));
    }
}
