using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Signing;

/// <summary>Reads, writes and shows the files that go from signer to signer.</summary>
internal static class DraftFiles
{
    /// <summary>Returns the verified draft in a file, or else the line for the user.</summary>
    public static (OrderDraft? Draft, string? Fault) Read(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            if (!file.CanSeek) return (null, $"cannot use {path}: it is no draft");
            return OrderDraft.TryRead(file, out var draft, out var fault) ? (draft, null)
                : (null, $"cannot use {path}: {fault}; it is damaged, altered or no draft, so ask its author for the original");
        }
        catch (Exception e) when (IsFileFailure(e))
        {
            return (null, BlockFile.Describe("read", path, e));
        }
    }

    /// <summary>Makes a draft, saves it and shows it. A repeated command keeps the signatures.</summary>
    /// <param name="context">The environment.</param>
    /// <param name="path">The file.</param>
    /// <param name="make">Returns the draft; null if there is nothing left to do.</param>
    /// <param name="whyNone">Why nothing is left then.</param>
    /// <param name="asJson">Whether to print JSON.</param>
    public static Task<int> Write(CommandContext context, string path, Func<Task<OrderDraft?>> make, string whyNone, bool asJson) =>
        WriteLock.Run(context, path, async () =>
        {
            try
            {
                return await make() is { } draft
                    ? Create(context, path, draft, asJson)
                    : context.End(ExitCode.Refused, $"{whyNone} already, so there is nothing to sign");
            }
            catch (Exception failure) when (failure is PaymentException or InvalidDataException)
            {
                return context.End(ExitCode.Refused, Escape(failure.Message));
            }
        });

    /// <summary>Writes a draft. It replaces only a draft of the same id, and loses no signature.</summary>
    /// <returns>What the file has now; or else the line for the user.</returns>
    public static (OrderDraft? Saved, string? Fault) Save(string path, OrderDraft draft)
    {
        try
        {
            if (!Path.Exists(path))
                return DurableFile.TryCreate(path, draft.Bytes.Span) ? (draft, null) : (null, $"cannot write {path}: the file exists");

            var target = DurableFile.FollowLinks(path);
            if (Read(target).Draft is not { } earlier || (earlier.Payer, earlier.Id) != (draft.Payer, draft.Id))
                return (null, $"cannot write {path}: the file exists, and is no draft of this id");
            if (earlier.SignedBy.Count > 0 && !earlier.Transactions.SequenceEqual(draft.Transactions))
            {
                return (null, $"cannot write {path}: it has signatures for other bytes, which stay valid until the id is paid or cancelled. "
                    + "To change the order, cancel the id. Otherwise submit that file, or name a new one if bloom submit says so");
            }

            var whole = draft.WithSignaturesOf(earlier);
            DurableFile.Replace(target, whole.Bytes.Span);
            return (whole, null);
        }
        catch (Exception e) when (IsFileFailure(e))
        {
            return (null, BlockFile.Describe("write", path, e));
        }
    }

    /// <summary>Prints a draft as JSON, or else some lines about it.</summary>
    public static int Report(CommandContext context, string? change, OrderDraft draft, bool asJson, Action<FactSheet> asText) => asJson
        ? context.Report(change, DraftFacts.Of(draft), SigningJson.Default.DraftFacts)
        : context.Report(change, asText);

    /// <summary>Writes everything that a signature agrees to.</summary>
    /// <param name="sheet">The output.</param>
    /// <param name="draft">The draft.</param>
    /// <param name="isNetworkKnown">Whether a node or the receipts have confirmed the network and the earlier parts.</param>
    public static void Describe(FactSheet sheet, OrderDraft draft, bool isNetworkKnown)
    {
        var doubt = isNetworkKnown ? "" : ", as its author says";
        sheet.Add("network", $"{Escape(draft.Network)} {draft.Genesis.ToString()[..8]}{doubt}");
        sheet.Add("from", sheet.Address(draft.Payer));
        sheet.Add("id", Escape(draft.Id));
        sheet.Add("does", draft.Cancels ? "cancel this id, so that it pays nobody else"
            : draft.NewSigners is { } next ? $"hand the address and all its coins over to {next}"
            : "pay");
        if (draft.FirstPart > 0) sheet.Add("continues", $"the order at its transaction {draft.FirstPart + 1}{doubt}");
        foreach (var key in draft.NewSigners?.Keys ?? []) sheet.Add("new signer", sheet.Address(key));
        foreach (var payee in draft.Payees)
        {
            sheet.Add("payee", $"{sheet.Address(payee.Address)} {sheet.Coins(payee.Amount)}");
            if (payee.Reference is not null) sheet.Add("  reference", payee.Reference);
        }

        if (draft.Payees.Count > 1) sheet.Add("payees", $"{draft.Payees.Count}");
        sheet.Add("amount", sheet.Coins(draft.Amount));
        sheet.Add("fee", sheet.Coins(draft.Fee));
        sheet.Add("change", sheet.Coins(draft.Change));

        // These come last, so that no list of payees pushes them off the screen.
        foreach (var remark in draft.Remarks) sheet.Add("warning", remark);
        if (isNetworkKnown) return;
        var earlier = draft.FirstPart > 0 ? $", and that the id {Escape(draft.Id)} has paid only the transactions before this one" : "";
        sheet.Add("not checked", $"that the coins are of this network{earlier}: that needs --network, and sealers that vote");
    }

    /// <summary>Writes who has signed, and what comes next.</summary>
    public static void DescribeState(FactSheet sheet, OrderDraft draft, string path)
    {
        sheet.Add("signers", $"{draft.Signers}, as the author says");
        foreach (var key in draft.Signers.Keys.Union(draft.NewSigners?.Keys ?? []))
            sheet.Add(draft.SignedBy.Contains(key) ? "signed" : "not signed", sheet.Address(key));
        sheet.Add("next", draft.Missing is { } missing ? $"bloom sign {path} KEY --network FILE, by {missing}" : $"bloom submit {path}");
    }

    /// <summary>Spells out the characters with which an author could hide or forge lines on a terminal.</summary>
    public static string Escape(string text) => string.Concat(text.EnumerateRunes().Select(letter =>
        Rune.GetUnicodeCategory(letter) is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator
            or UnicodeCategory.ParagraphSeparator ? $"\\u{letter.Value:x4}" : $"{letter}"));

    public static bool IsFileFailure(Exception failure) =>
        failure is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException;

    private static int Create(CommandContext context, string path, OrderDraft draft, bool asJson)
    {
        var (kept, fault) = Save(path, draft);
        if (kept is null) return context.End(ExitCode.Unusable, fault!);
        return Report(context, $"wrote {path}", kept, asJson, sheet =>
        {
            Describe(sheet, kept, isNetworkKnown: true);
            sheet.Add("note", "keep one draft of an address open at a time: a second one spends the same coins");
            DescribeState(sheet, kept, path);
        });
    }
}

/// <summary>What --json prints about a draft.</summary>
/// <param name="Missing">Whose signatures it needs; null if it can be submitted.</param>
internal sealed record DraftFacts(
    string Network, string Genesis, string Payer, string Id, int FirstPart, bool Cancels, SignersFacts? NewSigners,
    IReadOnlyList<DraftPayeeFacts> Payees, UInt128 Amount, UInt128 Fee, UInt128 Change, IReadOnlyList<string> Txids,
    IReadOnlyList<string> SignedBy, string? Missing, IReadOnlyList<string> Remarks)
{
    public static DraftFacts Of(OrderDraft draft) => new(
        draft.Network, $"{draft.Genesis}", $"{draft.Payer}", draft.Id, draft.FirstPart, draft.Cancels,
        draft.NewSigners is { } next ? new SignersFacts(next.Threshold, TextsOf(next.Keys)) : null,
        [.. draft.Payees.Select(payee => new DraftPayeeFacts($"{payee.Address}", payee.Amount, payee.Reference))],
        draft.Amount, draft.Fee, draft.Change, TextsOf(draft.Transactions), TextsOf(draft.SignedBy), draft.Missing, draft.Remarks);

    private static string[] TextsOf(IEnumerable<Hash256> hashes) => [.. hashes.Select(hash => $"{hash}")];
}

internal sealed record DraftPayeeFacts(string Address, ulong Amount, string? Reference);

/// <summary>What bloom rekey --json prints.</summary>
internal sealed record RekeyFacts(string Address, string Key, string File);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    WriteIndented = true)]
[JsonSerializable(typeof(DraftFacts))]
[JsonSerializable(typeof(RekeyFacts))]
internal sealed partial class SigningJson : JsonSerializerContext;
