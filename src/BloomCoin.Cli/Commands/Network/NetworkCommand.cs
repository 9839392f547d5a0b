using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.LocalNetwork;
using BloomCoin.Cli.Terminal;
using BloomCoin.Client.Facts;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom network: creates, explains and changes network definitions, and runs a network on this machine.</summary>
public static class NetworkCommand
{
    private const string Description = "Creates or runs a network of your own, or explains or changes a network definition.";

    private const string Example = "bloom network new shop --sealers 3";

    public static Command Create(CommandContext context, NodeOption node) =>
        new Verb("network", Description, Example)
        {
            CreateNew(context), RunNetworkCommand.Create(context), CreateShow(context, node), ChangeNetwork.Create(context, node),
        };

    private static Verb CreateNew(CommandContext context)
    {
        const string NewDescription = """
            Creates a folder with a network definition and a key for each sealer, and prints how to start the nodes.
            Only the sealers can add blocks. Everybody who has the definition can read, verify and pay, unless the network is --private.
            With --coins or --allocate, these coins exist from the start, and blocks create no others. Without them, blocks create coins for their sealers.
            """;

        var name = new Argument<string>("NAME") { Description = "The name of the network, and the folder to create. A path before the name is allowed." };
        var sealers = new Option<int>("--sealers")
        {
            Description = $"The number of sealers, 1 to {NetworkDefinition.MaxSealers}. Choose one, or three or more: of two, both must run.",
            HelpName = "N",
            Required = true,
            CustomParser = result => NumberParser.Parse(result, 1, NetworkDefinition.MaxSealers),
        };
        var quorum = QuorumOption("[default: the smallest, more than half]");
        var noVotes = new Option<bool>("--no-votes")
        {
            Description = "Lets sealers confirm blocks without votes, as nodes before 0.3.0 do. A final payment can then be undone when links fail.",
        };
        var blockTime = new Option<TimeSpan?>("--block-time")
        {
            Description = "The mean time between two blocks, 2s to 1h. Choose at least ten times the delay between the nodes. [default: 5s]",
            HelpName = "TIME",
            CustomParser = result => DurationParser.Parse(result, TimeSpan.FromSeconds(NetworkDefinition.MinBlockTime), TimeSpan.FromSeconds(NetworkDefinition.MaxBlockTime)),
        };
        var seeds = new Option<string[]>("--seed")
        {
            Description = "An address for peers at which a node of the network runs, so that new nodes find it. Repeat the option to name several.",
            HelpName = "HOST:PORT",
        };
        seeds.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(token => !NodeAddress.IsHostAndPort(token.Value)))
                result.AddError($"--seed {token.Value} is not HOST:PORT with a port from 1 to 65535, as in 203.0.113.7:8333");
        });
        var coins = AmountOption("--coins", "The number of coins that a new key, treasury.key, owns from the start.");
        var allocate = new AllocationOption();
        var reward = AmountOption("--reward", "The coins that each block creates for its sealer.");
        var idleTime = new Option<TimeSpan?>("--idle-time")
        {
            Description = "The time between two blocks while there is nothing to confirm, up to 10m. [default: 5m with --coins or --allocate; otherwise blocks never pause]",
            HelpName = "TIME",
            CustomParser = result => DurationParser.Parse(result, TimeSpan.FromSeconds(NetworkDefinition.MinBlockTime), TimeSpan.FromSeconds(NetworkDefinition.MaxIdleTime)),
        };
        var feeRate = FeeRateOption("[default: none, and wallets pay 1]");
        var symbol = new Option<string?>("--symbol") { Description = "What people read after amounts, such as SHOP. [default: BLOOM]", HelpName = "SYMBOL" };
        var keys = new Option<string[]>("--key")
        {
            Description = "The address of a sealer that has made its own key with bloom keygen. Repeat the option to name several. Keys are created for the remaining sealers.",
            HelpName = "ADDRESS",
        };
        keys.Validators.Add(result =>
        {
            foreach (var token in result.Tokens)
            {
                if (!AddressText.TryParse(token.Value, out _, out var fault)) result.AddError($"--key {token.Value} {fault}");
            }
        });
        var command = new Verb("new", NewDescription, "bloom network new shop --sealers 3 --coins 1000000 --seed 203.0.113.7:8333")
        {
            name, sealers, quorum, noVotes, keys, blockTime, seeds, coins, allocate, reward, idleTime, symbol, feeRate,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(quorum) is not null && result.GetValue(noVotes))
                result.AddError("--quorum and --no-votes exclude each other");
        });
        var members = MemberOptions.AddToNew(command);
        command.SetAction(parsed =>
            allocate.Read(context, parsed, SymbolOf(parsed)) is not { } allocations ? ExitCode.Unusable : NewNetwork.Create(
            context, parsed.GetRequiredValue(name), SealersOf(parsed),
            parsed.GetValue(blockTime) ?? NewNetwork.DefaultBlockTime, parsed.GetValue(seeds) ?? [], members.ReadNew(parsed),
            new NewCoins(parsed.GetValue(coins) ?? 0, allocations, parsed.GetValue(reward), parsed.GetValue(idleTime), SymbolOf(parsed))
            {
                FeeRate = parsed.GetValue(feeRate),
            }));
        return command;

        NewSealers SealersOf(ParseResult parsed) => new(
            parsed.GetValue(sealers),
            [.. (parsed.GetValue(keys) ?? []).Select(key => Hash256.Parse(key))],
            parsed.GetValue(noVotes) ? null : parsed.GetValue(quorum) ?? NetworkDefinition.SmallestQuorum(parsed.GetValue(sealers)));

        string SymbolOf(ParseResult parsed) => parsed.GetValue(symbol) ?? NetworkDefinition.DefaultSymbol;
    }

    internal static Option<ulong?> AmountOption(string name, string description) =>
        new(name) { Description = description, HelpName = "AMOUNT", CustomParser = AmountParser.Parse };

    internal static Option<int?> QuorumOption(string more) => new("--quorum")
    {
        Description = $"The number of sealers whose votes make a block final. With a larger one, more may lie and fewer may fail. {more}",
        HelpName = "N",
        CustomParser = result => NumberParser.Parse(result, 1, NetworkDefinition.MaxSealers),
    };

    internal static Option<ulong?> FeeRateOption(string more = "") => new("--fee-rate")
    {
        Description = $"The least fee that nodes accept, in units per byte. A payment has about 200 bytes. "
            + $"0 switches fees off. {more}".TrimEnd(),
        HelpName = "UNITS_PER_BYTE",
        CustomParser = result => NumberParser.Parse(result, 0, NetworkDefinition.MaxFeeRate),
    };

    private static Verb CreateShow(CommandContext context, NodeOption node)
    {
        var network = new Argument<string?>("FILE")
        {
            Description = "A network definition, mainnet or devnet, as in the node's setting Bloom:Network. "
                + $"[default: the network of the node that --node or {NodeAddress.Variable} names, or else devnet]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = new JsonOption("Print JSON.");
        var command = new Verb("show", "Explains a network definition: who adds blocks, and how many of them may fail or lie.",
            "bloom network show shop/network.json") { network, json };
        command.SetAction(async (parsed, cancellation) =>
        {
            var namesNode = parsed.GetValue(node) is [_, ..] || context.Variable(NodeAddress.Variable) is { Length: > 0 };
            if (parsed.GetValue(network) is null && namesNode) return await NodeCommand.Run(context, node, parsed, Ask, cancellation);

            var path = parsed.GetValue(network) ?? ChainParameters.Devnet.Name;
            var (parameters, fault) = NetworkName.Read(path);
            return parameters is null
                ? context.End(ExitCode.Unusable, $"cannot use {path}: {fault ?? "there is no such file"}")
                : Print(NetworkFacts.Of(parameters));

            async Task<int> Ask(NodeApi api) => Print(await api.Get("network", ApiJson.Default.NetworkFacts, cancellation));

            int Print(NetworkFacts facts) => context.Show(facts, ApiJson.Indented.NetworkFacts, parsed.GetValue(json), NetworkText.WriteTo);
        });
        return command;
    }
}

/// <summary>Formats a network as text.</summary>
public static class NetworkText
{
    public static void WriteTo(this NetworkFacts facts, FactSheet sheet)
    {
        sheet.Add("network", facts.Name);
        sheet.Add("genesis", facts.Genesis);
        sheet.Add("genesis_time", facts.GenesisTime);
        sheet.Add("block_time", $"{facts.BlockTime} s on average");
        if (facts.Sealers is null) sheet.Add("sealers", "none: anybody can forge blocks, so nodes can follow this network but not mine on it");
        else facts.Sealers.WriteTo(sheet);
        if (facts.Reward is { } reward) sheet.Add("reward", $"{Amount.Format(reward)} {facts.Symbol} a block");
        if (facts.Sealers is not null) WriteFeeRate(facts.FeeRate, facts.Symbol, sheet);
        if (facts.IdleTime is { } idle) sheet.Add("idle_time", $"{idle} s between blocks while there is nothing to confirm");
        foreach (var allocation in facts.Allocations ?? []) sheet.Add("allocation", $"{sheet.Address(allocation.Address)} {Amount.Format(allocation.Amount)} {facts.Symbol}");
        var before = facts.Sealers;
        foreach (var change in facts.Changes)
        {
            sheet.Add("change", $"at height {change.Height}");
            if (!change.Keys.SequenceEqual(before!.Keys) || change.Quorum != before.Quorum || change.Parent is not null)
                change.WriteTo(sheet);
            if (change.Reward is { } changed) sheet.Add("reward", $"{Amount.Format(changed)} {facts.Symbol} a block");
            if (change.FeeRate is not null) WriteFeeRate(change.FeeRate, facts.Symbol, sheet);
            before = change;
        }

        MemberOptions.WriteTo(facts, sheet);
        foreach (var seed in facts.Seeds) sheet.Add("seed", seed);
        if (facts.Name == ChainParameters.Devnet.Name) sheet.Add("note", "everybody has this sealer's key: bloom keygen FILE --devnet writes it");
    }

    /// <summary>Writes a fee rate, and what it costs to fill the disks of all nodes.</summary>
    internal static void WriteFeeRate(ulong? rate, string symbol, FactSheet sheet)
    {
        const ulong Gigabyte = 1_000_000_000;
        sheet.Add("fee_rate", rate switch
        {
            null => "none: wallets pay 1 unit a byte, but nodes accept payments without a fee",
            0 => "0: payments have no fee",
            _ => Invariant($"{rate} {(rate == 1 ? "unit" : "units")} a byte"),
        });
        sheet.Add("gigabyte", rate > 0
            ? $"costs a stranger {Amount.Format(rate.Value * Gigabyte)} {symbol} in fees, and every node stores it"
            : "costs a stranger nothing: whoever owns one unit can write it, and every node stores it");
    }

    /// <summary>Writes the sealers from a height on.</summary>
    public static void WriteTo(this SealersFacts facts, FactSheet sheet)
    {
        sheet.Add("sealers", Invariant($"{facts.Keys.Count}, of which {facts.Needed} must run; {facts.Keys.Count - facts.Needed} may fail"));
        sheet.Add("quorum", facts.Quorum is { } quorum
            ? Invariant($"the votes of {quorum} make a block final for good; {facts.MayLie} may lie or have their key stolen")
            : "none: without votes, even honest sealers can undo a final payment when the links between them fail");
        if (facts.Parent is { } parent) sheet.Add("parent", $"{parent} is final, whatever earlier sealers have voted");
        foreach (var key in facts.Keys) sheet.Add("  sealer", sheet.Address(key));
    }
}
