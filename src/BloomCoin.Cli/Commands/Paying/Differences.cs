using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>Compares a refused order with what its id has paid, by address. Other ids may have paid the same payees.</summary>
internal static class Differences
{
    /// <summary>Returns whether an id has paid somebody, and no rest can follow. Any difference is then paid under other ids.</summary>
    public static bool IsClosed(OrderStatus status) => status is { State: OrderState.Paid or OrderState.PartlyPaid, NextRest: null };

    /// <summary>Writes each address that has got another sum to standard error, if the id has ended and is not closed.</summary>
    public static void Print(CommandContext context, IReadOnlyList<Payee> payees, OrderStatus? status)
    {
        if (status is not { State: OrderState.Paid or OrderState.PartlyPaid } || IsClosed(status)) return;
        var sheet = new FactSheet(context.Error) { Symbol = context.Symbol, Typed = context.Typed };
        foreach (var (address, paid, asked) in Rest.Compare(payees, status.Paid))
        {
            var (name, difference) = paid < asked ? ("less", asked - paid) : ("more", paid - asked);
            var sums = $"paid {Amount.Format(paid)} under this id, asked {Amount.Format(asked)}";
            sheet.Add(name, $"{sheet.HandOut(address)} {sheet.Coins(difference)}: {sums}");
        }
    }
}
