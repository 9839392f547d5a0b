using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>Compares a refused order with what its id has paid, by address.</summary>
internal static class Differences
{
    /// <summary>Writes each address that has got another sum to standard error, if the id has ended and has paid somebody.</summary>
    public static void Print(CommandContext context, IReadOnlyList<Payee> payees, OrderStatus? status)
    {
        if (status is not { State: OrderState.Paid or OrderState.PartlyPaid }) return;
        var sheet = new FactSheet(context.Error) { Symbol = context.Symbol };
        foreach (var (address, paid, asked) in Rest.Compare(payees, status.Paid))
        {
            var (name, difference) = paid < asked ? ("missing", asked - paid) : ("too much", paid - asked);
            sheet.Add(name, $"{address} {sheet.Coins(difference)}: paid {Amount.Format(paid)}, asked {Amount.Format(asked)}");
        }
    }
}
