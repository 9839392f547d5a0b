using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using static System.FormattableString;

namespace BloomCoin.Wallet.Signing;

/// <summary>What nobody may write or sign although its bytes are sound, and what a signer is told (spec/payments 8).</summary>
/// <remarks>A draft that has its signatures is not judged by these rules, because its bytes can be paid in any case.</remarks>
internal static class DraftRules
{
    public const string Unnumbered =
        "this change has no number, so no later change would end it: cancel its id if anybody has signed, and write it into a new file";

    /// <summary>Returns why a draft must be neither written nor signed; null if it may.</summary>
    /// <param name="draft">The draft.</param>
    /// <param name="feeRate">The network's fee rate; null if it has none.</param>
    public static string? FindFault(OrderDraft draft, ulong? feeRate)
    {
        var length = draft.Content.Steps.Sum(step => step.Transaction.Bytes.Length);
        var usual = PaymentFee.PerByte(Math.Max(feeRate ?? 0, Payment.DefaultFeeRate)).For(length);
        return draft is { NewSigners: not null, ChangeNumber: null } ? Unnumbered
            : new PayoutEstimate([], 0, draft.Fee, usual, null).IsFeeAbsurd
                ? $"its fee is {Amount.Format(draft.Fee)}, and {Amount.Format(usual)} would be enough"
            : draft.Content.Order.FindFault(draft.Content.Parts.SelectMany(part => part.Payees));
    }

    /// <summary>Returns why the receipts of a draft do not prove its network, and that its earlier parts are paid.</summary>
    public static string? FindUnproved(OrderDraft draft, DraftFile file, ChainParameters network) =>
        FindUnprovedCoin(draft, file.Receipt, network)
        ?? (draft.FirstPart == 0 || FindUnprovedPart(draft, file.Previous, network) is not { } fault ? null
            : $"it continues an order, but {fault}: " + (draft.Cancels
                ? "write it anew into a new file"
                : "if a newly written draft is refused too, cancel the id, and pay what bloom order does not list as a correction"));

    public static IEnumerable<string> ListRemarks(OrderDraft draft)
    {
        if (!draft.Id.All(IsPlain))
        {
            var escaped = string.Concat(draft.Id.Select(letter => IsPlain(letter) ? $"{letter}" : $"\\u{(int)letter:x4}"));
            yield return $"the id is not plain ASCII, so it differs from any id that only looks the same: {escaped}";
        }

        foreach (var (payee, count) in draft.Content.Order.Payees.CountBy(payee => payee).Where(repeated => repeated.Value > 1))
            yield return Invariant($"the order repeats a row: it pays {payee.Address} {Amount.Format(payee.Amount)} {count} times");
        if (draft.NewSigners is not { } next) yield break;
        yield return "every key that is not listed as a new signer loses its power over this address";
        if (draft.ChangeNumber is not null) yield return "sign only if bloom balance shows this id as the next change";
        if (WarnOf(next) is { } warning) yield return warning;
    }

    /// <summary>Returns the risk of a threshold that needs all of several keys; null for any other.</summary>
    public static string? WarnOf(SignerSet signers) => signers.Threshold > 1 && signers.Threshold == signers.Keys.Count
        ? $"with {signers}, one lost key locks the address and its coins for good"
        : null;

    private static bool IsPlain(char letter) => letter is >= ' ' and <= '~';

    /// <remarks>Each transaction spends an output of the one before it, so the very first coin decides for all.</remarks>
    private static string? FindUnprovedCoin(OrderDraft draft, Receipt? receipt, ChainParameters network)
    {
        var first = draft.Content.Steps[0].Transaction.Inputs[0].Spends.TxId;
        return network.Definition?.CreateGenesisTransaction()?.Id == first ? null
            : receipt is null ? "it has no receipt for its first coin: write it anew into a new file"
            : !receipt.HasVotesOfItsTime(network, out var proof, out var fault) ? $"the receipt for its first coin proves nothing: {fault}"
            : proof.Transaction.Id != first ? "its receipt is not that of its first coin"
            : null;
    }

    /// <remarks>A cancellation pays nobody, and must stay possible after a repair or a replacement of the sealers.</remarks>
    private static string? FindUnprovedPart(OrderDraft draft, Receipt? receipt, ChainParameters network)
    {
        if (receipt is null) return "it has no receipt for the part before";
        if (!(draft.Cancels ? receipt.HasVotesOfItsTime(network, out var proof, out var fault)
            : receipt.TryVerify(network, out proof, out fault)))
            return $"the receipt for the part before proves nothing ({fault})";

        var (part, made) = (draft.Content.Parts[draft.FirstPart - 1], proof.Transaction);
        var isPart = proof.Payer == draft.Payer && Mark.Of(made) is { } mark && mark.Name == part.Mark.Name && (draft.Cancels
            ? Marks.CountParts(mark.Digest) > draft.FirstPart
            : new Claim(draft.Payer, made.Id, mark.Digest, Block: null) { Transaction = made }.Pays(part, paysAll: false));
        return isPart ? null : "its receipt is not that of the part before";
    }
}
