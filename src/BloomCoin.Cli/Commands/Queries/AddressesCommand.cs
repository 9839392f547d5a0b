using System.CommandLine;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands.Queries;

/// <summary>bloom addresses</summary>
public static class AddressesCommand
{
    private const int Shown = 20, MostShown = 1000;

    private const string Description = "Lists the known addresses of other nodes, most recent answer first.";

    private const string Example = "bloom addresses --count 100";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var count = new CountOption("addresses", Shown, MostShown);
        var skip = new Option<int>("--skip")
        {
            Description = "The number of addresses to skip.",
            HelpName = "N",
            DefaultValueFactory = _ => 0,
            CustomParser = result => NumberParser.Parse(result, 0, int.MaxValue),
        };
        var json = new JsonOption();
        var command = new Verb("addresses", Description, Example) { count, skip, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var facts = await api.Get($"address-book?skip={parsed.GetValue(skip)}&limit={parsed.GetValue(count)}", ApiJson.Default.AddressesFacts, cancellation);
            return context.Show(facts with { Next = null }, ApiJson.Indented.AddressesFacts, parsed.GetValue(json), AddressesText.WriteTo);
        }, cancellation));
        return command;
    }
}

/// <summary>Formats the address book as text.</summary>
public static class AddressesText
{
    public static void WriteTo(this AddressesFacts facts, FactSheet sheet)
    {
        sheet.Add("tried", $"{facts.Tried}");
        sheet.Add("new", $"{facts.New}");
        sheet.Add("terrible", $"{facts.Terrible}");
        foreach (var address in facts.Addresses) address.WriteTo(sheet);
    }

    public static void WriteTo(this KnownAddressFacts facts, FactSheet sheet)
    {
        var answered = facts.LastSuccess is null ? "never answered" : $"answered {facts.LastSuccess}";
        sheet.Add("address", $"{facts.Address} {answered}, seen {facts.LastSeen}, {facts.Failures} failures, announced by {facts.Source}");
    }
}
