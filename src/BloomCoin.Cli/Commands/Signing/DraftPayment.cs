using BloomCoin.Cli.Commands.Paying;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Wallet.Journals;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Commands.Signing;

/// <summary>bloom pay with --draft: writes one order or a table into a file.</summary>
/// <param name="context">The environment.</param>
/// <param name="wallet">The payer's wallet, which needs no key.</param>
/// <param name="options">The options, which have an id.</param>
/// <param name="path">The file to write.</param>
internal sealed class DraftPayment(CommandContext context, BloomWallet wallet, PayOptions options, string path)
{
    /// <param name="order">The order.</param>
    /// <param name="refused">The addresses that lack their letters, and are drafted only if the id has begun.</param>
    /// <param name="cancellation">Stops the command.</param>
    public async Task<int> Write(WalletOrder order, IReadOnlyList<UncheckedAddress> refused, CancellationToken cancellation) =>
        refused.Count > 0 && !await HasBegun(order, cancellation)
            ? UncheckedOption.Refuse(context, refused)
            : await Write(order, cancellation);

    public async Task<int> WriteTable(NodeApi api, string file, ColumnChoice columns, CancellationToken cancellation)
    {
        var network = await api.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        if (TableFile.Read(context, file, network.Symbol, columns) is not { } table) return ExitCode.Unusable;
        if (table.Faults.Count > 0 || table.Payees.Count == 0) return table.Refuse(context, file);
        var order = new WalletOrder(table.Payees) { Fee = options.Fee };
        if (Path.Exists(TableJournal.PathOf(file)) || await wallet.FindState(Marks.DeriveId(order), cancellation) == OrderState.Open)
            return context.End(ExitCode.Unusable, $"{file} was begun without --id, so a draft could pay its rows again");

        if (UncheckedOption.Register(context, table.Unchecked, options.AllowsUnchecked) is [_, ..] refused
            && !await HasBegun(order, cancellation))
            return UncheckedOption.Refuse(context, refused, file);

        table.WriteTo(new FactSheet(options.AsJson ? context.Error : context.Output));
        return await Write(order, cancellation);
    }

    private Task<int> Write(WalletOrder order, CancellationToken cancellation) => DraftFiles.Write(context, path, async () =>
    {
        try
        {
            return await wallet.Draft(options.IdOf(order), order with { Fee = options.Fee }, cancellation);
        }
        catch (PaymentException taken) when (!order.PaysAll)
        {
            Differences.Print(context, order.Payees, taken.Order);
            throw;
        }
    }, "this id is paid", options.AsJson);

    private async Task<bool> HasBegun(WalletOrder order, CancellationToken cancellation)
    {
        try
        {
            return UncheckedOption.HasBegun(order, await wallet.Estimate(options.IdOf(order), order, cancellation));
        }
        catch (Exception failure) when (failure is PaymentException or InvalidDataException)
        {
            return false;   // with letters, the same command reports the failure
        }
    }
}
