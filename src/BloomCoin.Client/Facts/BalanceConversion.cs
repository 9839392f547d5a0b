using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Client.Facts;

/// <summary>Converts balances and unspent outputs.</summary>
internal static class BalanceConversion
{
    extension(BalanceFacts)
    {
        public static BalanceFacts Of(string address, Balance balance, IReadOnlyList<UnspentFacts>? unspent) =>
            new(address, balance.Height, balance.Total, balance.Spendable, balance.Immature, balance.Outputs, unspent)
            {
                Signers = SignersFacts.Of(balance.Signers?.Signers, balance.Signers?.Height),
                CanSetSigners = balance.CanSetSigners ? true : null,
            };
    }

    extension(AvailableFacts)
    {
        public static AvailableFacts Of(string address, AvailableFunds funds) => new(
            address, funds.Height, funds.Available, funds.Immature, funds.Waiting,
            [.. funds.Outputs.Select(output => new AvailableOutputFacts(output.Output.ToString(), output.Amount, output.IsPending))])
        {
            FeeRate = funds.FeeRate ?? Payment.DefaultFeeRate,
            Signers = SignersFacts.Of(funds.Signers?.Signers, funds.Signers?.Height),
            CanSetSigners = funds.CanSetSigners ? true : null,
            PendingSigners = SignersFacts.Of(funds.PendingSigners),
            Unlisted = funds.Unlisted,
        };

        public static AvailableFacts Of(string address, OrderFunds order) => AvailableFacts.Of(address, order.Funds) with
        {
            Claims = [.. order.Claims.Select(claim => ClaimFacts.Of(claim))],
            MustWait = order.MustWait || order.MustSpend is not null ? true : null,
        };
    }

    extension(ClaimFacts)
    {
        public static ClaimFacts Of(FoundClaim claim) => new(
            Mark.ToText(claim.Name), Mark.ToText(claim.Digest), claim.Txid.ToString(),
            claim.Block is { } block ? BlockPlaceFacts.Of(block.Height, block.Header, block.Confirmations) : null, claim.Fee);
    }

    extension(UnspentFacts)
    {
        /// <param name="unspent">The output.</param>
        /// <param name="tip">The height of the tip.</param>
        /// <param name="isPending">Whether a pending transaction spends it.</param>
        public static UnspentFacts Of(Unspent unspent, int tip, bool isPending = false) => new(
            unspent.Output.ToString(), unspent.Amount, unspent.Height, unspent.IsCoinbase, !Holdings.IsMature(unspent, tip + 1), isPending);
    }
}

/// <summary>Converts the address book.</summary>
internal static class AddressesConversion
{
    extension(AddressesFacts)
    {
        public static AddressesFacts Of(AddressPage page, string? next = null) =>
            new(page.Book.Tried, page.Book.New, page.Book.Terrible, [.. page.Addresses.Select(Convert)], next);
    }

    private static KnownAddressFacts Convert(AddressView view) => new(
        view.Address.ToString(),
        view.IsTried,
        view.Services,
        UtcTime.Format(view.LastSeen),
        view.LastSuccess is { } success ? UtcTime.Format(success) : null,
        view.LastTry is { } tried ? UtcTime.Format(tried) : null,
        view.Failures,
        view.Source.ToString());
}

/// <summary>Converts the mempool.</summary>
internal static class MempoolConversion
{
    extension(MempoolFacts)
    {
        public static MempoolFacts Of(MempoolView view) => new(view.Count, view.Bytes, view.MaxBytes, [.. view.Transactions.Select(Convert)]);
    }

    private static WaitingFacts Convert(MempoolEntry entry) => new(
        entry.Txid.ToString(),
        entry.Length,
        entry.Fee,
        Math.Round(entry.FeeRate, 3),
        UtcTime.Format(entry.Received),
        entry.IsLocal,
        [.. entry.DependsOn.Select(txid => txid.ToString())]);
}
