using System.CommandLine;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>--unchecked, and the refusal of a payee whose address lacks its check letters.</summary>
internal sealed class UncheckedOption : Option<bool>
{
    private const int MaxListed = 20;

    public UncheckedOption()
        : base("--unchecked") =>
        Description = "Accept addresses without their check letters, in one case. Use it only for addresses that a program has written.";

    /// <summary>Returns the address of a valid argument if it lacks its letters. A key file needs none.</summary>
    public static IReadOnlyList<UncheckedAddress> In(string argument) =>
        !KeyAddressCommand.IsFile(argument) && UncheckedAddress.In(argument.Trim()) is { } plain ? [plain] : [];

    /// <summary>Returns the addresses that the command must refuse. From now on, it prints all given ones as they were typed.</summary>
    /// <param name="context">The environment.</param>
    /// <param name="given">The addresses without letters.</param>
    /// <param name="isAllowed">The value of the option.</param>
    public static IReadOnlyList<UncheckedAddress> Register(CommandContext context, IReadOnlyList<UncheckedAddress> given, bool isAllowed)
    {
        foreach (var one in given) context.Typed[one.Address] = one.Text;
        return isAllowed ? [] : given;
    }

    /// <summary>Prints why the addresses are refused, and returns the exit code.</summary>
    /// <param name="context">The environment.</param>
    /// <param name="refused">At least one address.</param>
    /// <param name="table">The file that has them; null for arguments.</param>
    public static int Refuse(CommandContext context, IReadOnlyList<UncheckedAddress> refused, string? table = null)
    {
        foreach (var one in refused.Take(MaxListed))
            context.End(ExitCode.Unusable, $"{(table is null ? "" : $"{table}: line {one.Line}: ")}{one.Text} {UncheckedAddress.Fault}");
        if (refused.Count > MaxListed) context.End(ExitCode.Unusable, $"{table}: {refused.Count - MaxListed} more addresses lack them");
        return context.End(ExitCode.Unusable, "only if a program has written the address, and nobody has typed it, add --unchecked");
    }

    /// <summary>
    /// Returns whether a transaction with the order's id and exactly its payees exists. Such an order is continued without letters: it is
    /// too late for a check, and a refusal would make the payer pay again.
    /// </summary>
    public static bool HasBegun(WalletOrder order, PayoutEstimate estimate) => estimate.Payees.Count < order.Payees.Count;
}
