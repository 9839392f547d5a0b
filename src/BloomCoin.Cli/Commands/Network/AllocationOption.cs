using System.CommandLine;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>The option --allocate of bloom network new.</summary>
internal sealed class AllocationOption : Option<string[]>
{
    public AllocationOption()
        : base("--allocate")
    {
        Description = "Coins that an address or a key file owns from the start, or a table with the columns address and amount, saved as "
            + "CSV. Repeat the option to name several. 2:KEY,KEY,KEY=AMOUNT gives them to a new address for which two of these keys sign. "
            + "A KEY is a key file, or what bloom address prints for it: the key if it prints one, and otherwise the address.";
        HelpName = "ADDRESS=AMOUNT|FILE";
    }

    public ColumnOptions Columns { get; } = new();

    public UncheckedOption Unchecked { get; } = new();

    /// <summary>The signers that <see cref="Read"/> has found, by their addresses.</summary>
    public Dictionary<Hash256, SignerSet> FirstSigners { get; } = [];

    /// <summary>
    /// Reads the values, and prints how each table was understood. Returns null after it has printed what is wrong with one.
    /// </summary>
    /// <param name="symbol">The symbol of the new network's coins.</param>
    public List<TransactionOutput>? Read(CommandContext context, ParseResult parsed, string symbol)
    {
        var (allocations, allowsUnchecked) = (new List<TransactionOutput>(), parsed.GetValue(Unchecked));
        foreach (var value in parsed.GetValue(this) ?? [])
        {
            var read = value.Split('=') is [var owner, var amount] && !File.Exists(value)
                ? ReadOwner(context, owner, amount, allowsUnchecked)
                : ReadTable(context, value, symbol, Columns.Read(parsed), allowsUnchecked);
            if (read is null) return null;
            allocations.AddRange(read.Select(payee => new TransactionOutput(payee.Amount, payee.Address)));
        }

        // No node can be asked yet, so only this definition shows that a key is an address with other signers.
        if (FirstSigners.Values.SelectMany(signers => signers.Keys).Where(FirstSigners.ContainsKey).ToList() is not [var shared, ..])
            return allocations;
        context.End(ExitCode.Unusable, $"--allocate: {shared} is an address with several signers, and no key");
        return null;
    }

    private Payee[]? ReadOwner(CommandContext context, string owner, string amount, bool allowsUnchecked)
    {
        var isShared = owner.Contains(':', StringComparison.Ordinal) && !File.Exists(owner);
        if ((isShared ? ReadShared(context, owner, amount) : ReadPair(context, owner, amount)) is not { } read) return null;
        var named = isShared ? owner.Split(':', 2)[1].Split(',') : [owner];
        return Admits(context, [.. named.SelectMany(UncheckedOption.In)], allowsUnchecked, table: null) ? read : null;
    }

    private static bool Admits(CommandContext context, IReadOnlyList<UncheckedAddress> plain, bool allowsUnchecked, string? table)
    {
        if (UncheckedOption.Register(context, plain, allowsUnchecked) is not [_, ..] refused) return true;
        UncheckedOption.Refuse(context, refused, table);
        return false;
    }

    /// <summary>Splits the amount, because a payment needs one output for each signature, and an output has a largest amount.</summary>
    private Payee[]? ReadShared(CommandContext context, string owner, string amount)
    {
        var (signers, fault) = ReadSigners(context, owner);
        if (signers is null || !Amount.TryParse(amount, out var units)
            || units < (ulong)signers.Threshold || units > NetworkDefinition.MaxAllocated)
        {
            fault ??= $"{amount} is not an amount from one unit for each signature to {Amount.Format(NetworkDefinition.MaxAllocated)}";
            context.End(ExitCode.Unusable, $"--allocate {owner}={amount}: {fault}");
            return null;
        }

        var address = signers.DeriveAddress();
        FirstSigners[address] = signers;
        var count = Math.Max((ulong)signers.Threshold, (units + Constants.MaxAmount - 1) / Constants.MaxAmount);
        return [.. Enumerable.Range(0, (int)count).Select(i => new Payee(address, (units + (ulong)i) / count))];
    }

    private static (SignerSet? Signers, string? Fault) ReadSigners(CommandContext context, string text)
    {
        if (text.Split(':', 2) is not [var number, var list] || !int.TryParse(number, CultureInfo.InvariantCulture, out var threshold))
            return (null, "signers have the form THRESHOLD:KEY,KEY,KEY");
        var keys = new List<Hash256>();
        foreach (var one in list.Split(','))
        {
            var (names, unusable) = ReadNames(context, one);
            if (names is null) return (null, unusable);
            keys.Add(names.PublicKey);
        }

        return SignerSet.TryCreate(threshold, keys, out var signers, out var fault) ? (signers, null) : (null, fault);
    }

    /// <summary>Reads a key file, or digits that stand for both the address and the key.</summary>
    private static (KeyNames? Names, string? Fault) ReadNames(CommandContext context, string text) =>
        KeyAddressCommand.IsFile(text) ? KeyAddressCommand.Read(text, () => context.AskPassword($"Password of {text}: "))
        : AddressText.TryParsePayee(text, out var key, out var fault) ? (new(key, key), null)
        : (null, $"{text} {fault}");

    private static Payee[]? ReadPair(CommandContext context, string owner, string amount)
    {
        var (names, fault) = ReadNames(context, owner);
        if (names is not null && Amount.TryParse(amount, out var units)) return [new(names.Address, units)];
        var reason = names is null ? fault : $"{amount} is not {Amount.Form}";
        context.End(ExitCode.Unusable, $"--allocate {owner}={amount}: {reason}");
        return null;
    }

    private static IReadOnlyList<Payee>? ReadTable(
        CommandContext context, string path, string symbol, ColumnChoice columns, bool allowsUnchecked)
    {
        if (TableFile.Read(context, path, symbol, columns) is not { } table) return null;
        if (table.Faults.Count > 0)
        {
            table.Refuse(context, path);
            return null;
        }

        if (!Admits(context, table.Unchecked, allowsUnchecked, path)) return null;
        context.Report(null, sheet =>
        {
            sheet.Add("table", $"{path}: {table.Payees.Count} rows with {Amount.Format(table.Sum())} {symbol}");
            table.WriteTo(sheet);
            if (table.Payees.Any(payee => payee.Reference is not null))
                sheet.Add("ignored", "the references: coins of the start have none");
            if (table.Payees.Any(payee => payee.Network is not null)) sheet.Add("ignored", "the networks that the links name");
        });
        return table.Payees;
    }
}
