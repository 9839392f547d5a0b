using System.CommandLine;
using System.CommandLine.Parsing;
using BloomCoin.Chain;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>The options of bloom network propose and change for the sealers, the quorum, the reward, the fee rate and the rules.</summary>
internal sealed class ChangeOptions
{
    private readonly Option<string[]> _added = new("--add")
    {
        Description = "The key of a new sealer: the address that bloom keygen prints. Repeat the option to name several.",
        HelpName = "KEY",
    };

    private readonly Option<string[]> _removed = new("--remove")
    {
        Description = "The key of a sealer that leaves, or that was lost or stolen. It leaves the members too.",
        HelpName = "KEY",
    };

    private readonly Option<int?> _quorum;
    private readonly Option<ulong?> _reward = AmountOption("--reward", "The coins that each block creates for its sealer.");
    private readonly Option<ulong?> _feeRate = FeeRateOption();

    private readonly Option<bool> _signers = new("--signers")
    {
        Description = "Lets the network remember ids, without which no wallet pays, and lets an address replace its key or have several "
            + "signers. Upgrade all nodes first: earlier versions cannot follow afterwards.",
    };

    /// <summary>Adds the options to a command.</summary>
    public ChangeOptions(Command command, string aboutQuorum)
    {
        _quorum = QuorumOption(aboutQuorum);
        foreach (var option in All) command.Add(option);
    }

    private Option[] All => [_added, _removed, _quorum, _reward, _feeRate, _signers];

    public static Option<ulong?> AmountOption(string name, string description) =>
        new(name) { Description = description, HelpName = "AMOUNT", CustomParser = AmountParser.Parse };

    public static Option<int?> QuorumOption(string more) => new("--quorum")
    {
        Description = $"The number of sealers whose votes make a block final. With a larger one, more may lie and fewer may fail. {more}",
        HelpName = "N",
        CustomParser = result => NumberParser.Parse(result, 1, NetworkDefinition.MaxSealers),
    };

    public static Option<ulong?> FeeRateOption(string more = "") => new("--fee-rate")
    {
        Description = $"The least fee that nodes accept, in units per byte. A payment has about 200 bytes. "
            + $"0 switches fees off. {more}".TrimEnd(),
        HelpName = "UNITS_PER_BYTE",
        CustomParser = result => NumberParser.Parse(result, 0, NetworkDefinition.MaxFeeRate),
    };

    /// <summary>Returns whether the command line has any of these options.</summary>
    public bool AreGiven(CommandResult result) => Array.Exists(All, option => result.GetResult(option) is { Implicit: false });

    /// <summary>Returns whether the operator has chosen the quorum.</summary>
    public bool HasQuorum(ParseResult parsed) => parsed.GetValue(_quorum) is not null;

    /// <summary>Returns the next entry of a definition, without its height; or what is wrong with a key.</summary>
    public (SealerChange? Change, string? Fault) Read(ParseResult parsed, NetworkDefinition network)
    {
        if (parsed.GetValue(_signers) && network.SignersFrom is { } first)
            return (null,
                FormattableString.Invariant($"{_signers.Name} changes nothing: the network has that rule from height {first} on"));
        var sealers = network.SealersAt(int.MaxValue).ToList();
        foreach (var key in parsed.GetValue(_removed) ?? [])
        {
            if (!AddressText.TryParse(key, out var sealer, out var fault) || !sealers.Remove(sealer))
                return (null, $"{_removed.Name} {key} {fault ?? "is not a sealer"}");
        }

        foreach (var key in parsed.GetValue(_added) ?? [])
        {
            if (!AddressText.TryParse(key, out var sealer, out var fault)) return (null, $"{_added.Name} {key} {fault}");
            sealers.Add(sealer);
        }

        var change = new SealerChange(Height: 0, sealers)
        {
            Quorum = parsed.GetValue(_quorum) ?? Quorums.AfterChange(network, sealers.Count),
            Reward = parsed.GetValue(_reward),
            FeeRate = parsed.GetValue(_feeRate),
            AddsClaims = parsed.GetValue(_signers) && network.ClaimsFrom is null,
            AddsSigners = parsed.GetValue(_signers),
        };
        return (change, null);
    }
}
