using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.LocalNetwork;
using BloomCoin.Client.Facts;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom network: creates, explains and changes network definitions, and runs a network on this machine.</summary>
public static class NetworkCommand
{
    private const string Description = "Creates, runs, explains and changes a network of your own.";

    private const string Example = "bloom network new shop --sealers 3";

    public static Command Create(CommandContext context, NodeOption node) =>
        new Verb("network", Description, Example)
        {
            CreateNew(context), RunNetworkCommand.Create(context), CreateShow(context, node),
            ProposalCommands.CreatePropose(context, node), ProposalCommands.CreateList(context, node),
            ProposalCommands.CreateApprove(context, node), ProposalCommands.CreateExport(context, node),
            ChangeNetwork.Create(context, node), BeginCommand.Create(context, node),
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
        var quorum = ChangeOptions.QuorumOption("[default: two thirds of the sealers, rounded up]");
        var blockTime = new Option<TimeSpan?>("--block-time")
        {
            Description = "The mean time between two blocks, 2s to 1h. Choose at least ten times the delay between the nodes. [default: 5s]",
            HelpName = "TIME",
            CustomParser = result => DurationParser.Parse(result, TimeSpan.FromSeconds(NetworkDefinition.MinBlockTime), TimeSpan.FromSeconds(NetworkDefinition.MaxBlockTime)),
        };
        var minBlockTime = new Option<TimeSpan?>("--min-block-time")
        {
            Description = "The time between two fast blocks while payments wait, 100ms to 1s; none for no fast blocks. It cannot be "
                + "changed later. [default: 200ms if blocks pay no reward and --block-time is not given; otherwise none]",
            HelpName = "TIME",
            CustomParser = result => result.Tokens is [{ Value: "none" }] ? TimeSpan.Zero
                : DurationParser.ParseShort(result, NetworkDefinition.ShortestFastBlockMs, NetworkDefinition.LongestFastBlockMs),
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
        var coins = ChangeOptions.AmountOption("--coins", "The number of coins that a new key, treasury.key, owns from the start.");
        var allocate = new AllocationOption();
        var reward = ChangeOptions.AmountOption(
            "--reward",
            "The coins that each block creates for its sealer. [default: 0 with --coins or --allocate; otherwise one that halves]");
        var idleTime = new Option<TimeSpan?>("--idle-time")
        {
            Description = "The time between two blocks while there is nothing to confirm, up to 10m; none for blocks that never pause. "
                + "[default: 5m with --coins or --allocate; otherwise none]",
            HelpName = "TIME",
            CustomParser = result => result.Tokens is [{ Value: "none" }] ? TimeSpan.Zero : DurationParser.Parse(
                result, TimeSpan.FromSeconds(NetworkDefinition.MinBlockTime), TimeSpan.FromSeconds(NetworkDefinition.MaxIdleTime)),
        };
        var feeRate = ChangeOptions.FeeRateOption("[default: none, and wallets pay 1]");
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
            name, sealers, quorum, keys, blockTime, minBlockTime, seeds, coins, allocate, reward, idleTime, symbol, feeRate,
            allocate.Columns.Address, allocate.Columns.Amount, allocate.Columns.Ignored, allocate.Unchecked,
        };
        var members = MemberOptions.AddToNew(command);
        command.SetAction(parsed =>
            allocate.Read(context, parsed, SymbolOf(parsed)) is not { } allocations ? ExitCode.Unusable : NewNetwork.Create(
            context, parsed.GetRequiredValue(name), SealersOf(parsed),
            new NewPace(parsed.GetValue(blockTime), parsed.GetValue(minBlockTime)),
            parsed.GetValue(seeds) ?? [], members.ReadNew(parsed),
            new NewCoins(parsed.GetValue(coins) ?? 0, allocations, parsed.GetValue(reward), parsed.GetValue(idleTime), SymbolOf(parsed))
            {
                FeeRate = parsed.GetValue(feeRate),
                FirstSigners = allocate.FirstSigners,
            }));
        return command;

        NewSealers SealersOf(ParseResult parsed) => new(
            parsed.GetValue(sealers),
            [.. (parsed.GetValue(keys) ?? []).Select(key => Hash256.Parse(key))],
            parsed.GetValue(quorum));

        string SymbolOf(ParseResult parsed) => parsed.GetValue(symbol) ?? NetworkDefinition.DefaultSymbol;
    }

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
