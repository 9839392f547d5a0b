using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>
/// Whom to pay, as people type or copy it: an address, or a link such as bloom:ADDRESS?reference=INV-42&amp;amount=12.5 (spec/payments 3),
/// which can also say how much and what for.
/// </summary>
/// <param name="Address">The address to pay.</param>
public sealed partial record PaymentRequest(Hash256 Address)
{
    private const string Scheme = "bloom:", Required = "req-";

    private static readonly string[] Names = ["reference", "network", "amount"];

    /// <summary>The requested amount in units; null if the payer chooses it.</summary>
    public ulong? Amount { get; init; }

    /// <summary>What the payment is for; null if the payer says it.</summary>
    public string? Reference { get; init; }

    /// <summary>The first 8 digits of the genesis hash of the network; null if any network will do.</summary>
    public string? Network { get; init; }

    /// <summary>Returns the digits that name a network in a link.</summary>
    public static string NetworkOf(Hash256 genesis) => genesis.ToString()[..8];

    /// <summary>
    /// Returns why somebody who wants the money on one network cannot be paid on another; null if it is the same, or if any will do.
    /// </summary>
    /// <param name="wanted">The digits that name the payee's network.</param>
    /// <param name="name">The name of the payer's network.</param>
    /// <param name="genesis">The genesis hash of the payer's network.</param>
    public static string? RefuseNetwork(string? wanted, string name, string genesis) => wanted is null || genesis.StartsWith(wanted, StringComparison.Ordinal)
        ? null
        : $"the payment link is for the network {wanted}, and this node is on {name}, {genesis[..8]}";

    /// <summary>
    /// Reads what a person has typed or copied: an address, a link, or the address of a wallet page that opens a link. The address must
    /// have its check letters, as <see cref="AddressText.Format"/> writes them, so that a mistyped one is not paid.
    /// </summary>
    /// <param name="text">The text.</param>
    /// <param name="request">The request.</param>
    /// <param name="fault">What is wrong, as the end of a sentence that begins with the text.</param>
    public static bool TryParseChecked(
        string text, [NotNullWhen(true)] out PaymentRequest? request, [NotNullWhen(false)] out string? fault)
    {
        if (!TryParse(text, out request, out fault)) return false;
        if (UncheckedAddress.In(text) is null) return true;
        (request, fault) = (null, UncheckedAddress.Fault);
        return false;
    }

    /// <summary>
    /// Reads what a program has written. Unlike <see cref="TryParseChecked"/>, it accepts an address in one case, in which one of 16 typing
    /// mistakes goes unnoticed.
    /// </summary>
    /// <param name="text">The text.</param>
    /// <param name="request">The request.</param>
    /// <param name="fault">What is wrong, as the end of a sentence that begins with the text.</param>
    public static bool TryParse(string text, [NotNullWhen(true)] out PaymentRequest? request, [NotNullWhen(false)] out string? fault)
    {
        request = null;
        var (digits, query) = Split(text);
        if (!PayeeAddress.TryParse(digits, out var address, out fault))
        {
            if (query is not null) fault = $"names nobody to pay: {digits} {fault}";
            return false;
        }

        var read = new PaymentRequest(address);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var parameter in query?.Split('&', StringSplitOptions.RemoveEmptyEntries) ?? [])
        {
            var (name, value) = parameter.Split('=', 2) is [var first, var second] ? (Uri.UnescapeDataString(first), Uri.UnescapeDataString(second)) : (Uri.UnescapeDataString(parameter), "");
            fault = !names.Add(name) ? $"has {name} twice"
                : Names.Contains(name) && !IsUtf8(parameter) ? $"has a {name} whose letters are not in UTF-8"
                : Read(ref read, name, value);
            if (fault is not null) return false;
        }

        request = read;
        return true;
    }

    /// <summary>Combines the request with what the payer says.</summary>
    /// <param name="amount">The amount in units; null if the payer says none.</param>
    /// <param name="reference">The reference; null if the payer says none.</param>
    /// <param name="payee">Whom to pay.</param>
    /// <param name="fault">What is missing or contradicts the request.</param>
    public bool TryComplete(ulong? amount, string? reference, [NotNullWhen(true)] out Payee? payee, [NotNullWhen(false)] out string? fault)
    {
        payee = null;
        fault = (amount ?? Amount) is null ? "the amount is missing"
            : amount is not null && Amount is not null && amount != Amount ? $"the link asks for {Keys.Amount.Format(Amount.Value)} coins, not for {Keys.Amount.Format(amount.Value)}"
            : reference is not null && Reference is not null && reference != Reference ? $"the link has another reference: {Reference}"
            : (this with { Amount = null, Reference = reference ?? Reference }).FindFault();
        if (fault is not null) return false;
        payee = new Payee(Address, (amount ?? Amount)!.Value, reference ?? Reference) { Network = Network };
        return true;
    }

    /// <summary>Returns why nobody can pay as requested; null if that is possible.</summary>
    public string? FindFault() =>
        Reference is not null && !PaymentReference.TryWrite(Reference, out _, out var fault) ? $"the reference {fault}"
        : Amount is { } amount ? Payment.CheckAmount(amount)?.Reason
        : null;

    /// <summary>
    /// Returns the link. The amount comes last: a shell cuts a link without quotes at &amp;, and nobody can pay what is left.
    /// </summary>
    public override string ToString() => ToLink(typed: null);

    /// <summary>Returns the link for an address that somebody has given.</summary>
    /// <param name="typed">The address if it came without check letters. The link then has none either.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string ToLink(UncheckedAddress? typed)
    {
        var parameters = new List<string>();
        if (Reference is not null) parameters.Add($"reference={Uri.EscapeDataString(Reference)}");
        if (Network is not null) parameters.Add($"network={Network}");
        if (Amount is { } amount) parameters.Add($"amount={Keys.Amount.Format(amount).TrimEnd('0').TrimEnd('.')}");
        return $"{Scheme}{typed?.Text ?? AddressText.Format(Address)}{(parameters.Count > 0 ? "?" : "")}{string.Join('&', parameters)}";
    }

    /// <summary>Returns what stands for the address in a text, and the parameters of a link; null if the text is no link.</summary>
    internal static (string Digits, string? Query) Split(string text)
    {
        if (text.StartsWith("http", StringComparison.OrdinalIgnoreCase) && text.IndexOf('#', StringComparison.Ordinal) is > 0 and var end)
            text = text[(end + 1)..];
        if (!text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) return (text, null);
        var parts = text[Scheme.Length..].Split('?', 2);
        return (parts[0], parts.Length < 2 ? "" : parts[1]);
    }

    /// <summary>Reads a parameter of a link, and returns what is wrong with it.</summary>
    private static string? Read(ref PaymentRequest request, string name, string value)
    {
        switch (name)
        {
            case "amount":
                if (!Keys.Amount.TryParse(value, out var amount)) return $"has the amount {value}, which is not {Keys.Amount.Form}";
                request = request with { Amount = amount };
                return null;
            case "reference":
                if (!PaymentReference.TryWrite(value, out _, out var fault)) return $"cannot be used: its reference {fault}";
                request = request with { Reference = value };
                return null;
            case "network":
                if (value.Length != 8 || !value.All(char.IsAsciiHexDigit)) return $"has the network {value}, which is not 8 hexadecimal digits";
                request = request with { Network = value.ToLowerInvariant() };
                return null;
            default:
                return name.StartsWith(Required, StringComparison.OrdinalIgnoreCase) ? $"requires {name}, which this program does not know"
                    : Array.Find(Names, known => IsNearMiss(name, known)) is { } meant ? $"has {name}, which should be {meant}"
                    : null;
        }
    }

    /// <summary>
    /// Returns whether a name is a known one in other case, cut short, with one typing mistake, or after the rest of an escaped ampersand,
    /// such as "amp;". Ignoring it would make a payment that the payee does not recognise.
    /// </summary>
    private static bool IsNearMiss(string name, string known)
    {
        var typed = name[(name.LastIndexOfAny([';', '?']) + 1)..].Trim().ToLowerInvariant();
        if (typed.Length >= 3 && known.StartsWith(typed, StringComparison.Ordinal)) return true;

        // What differs lies between the common start and the common end.
        var start = typed.AsSpan().CommonPrefixLength(known);
        var (left, right) = (typed[start..], known[start..]);
        while (left.Length > 0 && right.Length > 0 && left[^1] == right[^1]) (left, right) = (left[..^1], right[..^1]);
        return (left.Length <= 1 && right.Length <= 1) || (left is [var one, var other] && right == $"{other}{one}");
    }

    /// <summary>Returns whether the percent-encoded bytes of a text are UTF-8. Others would stay in the text as they are written.</summary>
    private static bool IsUtf8(string text) => Escaped().Matches(text)
        .All(bytes => Utf8.IsValid(Convert.FromHexString(bytes.Value.Replace("%", "", StringComparison.Ordinal))));

    [GeneratedRegex("(%[0-9A-Fa-f]{2})+", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Escaped();
}
