using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>The option --json.</summary>
public sealed class JsonOption : Option<bool>
{
    public JsonOption(string description = "Print JSON, with amounts in units (1 coin = 100000000 units).")
        : base("--json") => Description = description;
}

/// <summary>The option --count of a command that prints a list.</summary>
public sealed class CountOption : Option<int>
{
    /// <param name="items">What the command lists, such as "peers".</param>
    /// <param name="usual">The number without the option.</param>
    /// <param name="most">The largest number.</param>
    public CountOption(string items, int usual, int most)
        : base("--count")
    {
        Description = $"The number of {items} to list, 1 to {most}.";
        HelpName = "N";
        DefaultValueFactory = _ => usual;
        CustomParser = result => NumberParser.Parse(result, 1, most);
    }
}

/// <summary>The option --reference.</summary>
public sealed class ReferenceOption : Option<string?>
{
    public ReferenceOption()
        : base("--reference")
    {
        Description = $"What the payment is for, up to {PaymentReference.MaxLength} bytes. Everybody who can read the chain can read it.";
        HelpName = "TEXT";
        Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }] && text.Contains('\ufffd'))
                result.AddError($"{text} has letters that are not UTF-8");
        });
    }
}

/// <summary>Parses whole numbers. The error message contains the accepted range.</summary>
public static class NumberParser
{
    public static int Parse(ArgumentResult result, int least, int most) => (int)Parse(result, (ulong)least, (ulong)most);

    public static ulong Parse(ArgumentResult result, ulong least, ulong most)
    {
        var text = result.Tokens[0].Value.Trim();
        if (!ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number < least || number > most)
            result.AddError(FormattableString.Invariant($"{text} is not a whole number from {least} to {most}"));
        return Math.Clamp(number, least, most);
    }
}

/// <summary>Parses amounts in coins.</summary>
public static class AmountParser
{
    /// <summary>Returns the amount in units; null if an optional argument is missing.</summary>
    public static ulong? Parse(ArgumentResult result)
    {
        if (result.Tokens is not [var token]) return null;
        var text = token.Value.Trim();
        if (!Amount.TryParse(text, out var units)) result.AddError($"{text} is not {Amount.Form}");
        return units;
    }
}

/// <summary>Parses whom to pay: an address, a payment link or a key file.</summary>
public static class RequestParser
{
    public static PaymentRequest? Parse(ArgumentResult result)
    {
        if (result.Tokens is not [var token]) return null;
        if (KeyAddressCommand.IsFile(token.Value)) return new PaymentRequest(KeyAddressCommand.Parse(result, token.Value));
        var text = token.Value.Trim();
        if (!PaymentRequest.TryParse(text, out var request, out var fault)) result.AddError($"{text} {fault}");
        return request;
    }
}

/// <summary>Parses hashes and transaction ids: 64 hexadecimal digits.</summary>
public static class HashParser
{
    /// <param name="result">The argument.</param>
    /// <param name="expected">What the argument must be, such as "a transaction id", for the error message.</param>
    public static Hash256 Parse(ArgumentResult result, string expected)
    {
        var text = result.Tokens[0].Value.Trim();
        if (!Hash256.TryParse(text, out var hash)) result.AddError($"{text} is not {expected} of 64 hexadecimal digits");
        return hash;
    }
}

/// <summary>Parses durations: a whole number with a unit, such as 30s, 5m, 2h or 7d.</summary>
public static class DurationParser
{
    private static readonly TimeSpan Least = TimeSpan.FromSeconds(1), Most = TimeSpan.FromDays(30);

    public static TimeSpan? Parse(ArgumentResult result) => Parse(result, Least, Most);

    public static TimeSpan? Parse(ArgumentResult result, TimeSpan least, TimeSpan most)
    {
        var text = result.Tokens[0].Value.Trim();
        if (TryParse(text, out var duration) && duration >= least && duration <= most) return duration;
        result.AddError($"{text} is not a duration from {Format(least)} to {Format(most)}, such as 30s, 5m, 2h or 7d");
        return null;
    }

    /// <summary>Parses a duration that may be in milliseconds, within limits in milliseconds.</summary>
    public static TimeSpan? ParseShort(ArgumentResult result, uint least, uint most)
    {
        var text = result.Tokens[0].Value.Trim();
        var milliseconds = text is [.. var digits, 'm', 's'] && int.TryParse(digits, NumberStyles.None, null, out var number) ? number
            : TryParse(text, out var duration) ? duration.TotalMilliseconds : 0;
        if (milliseconds >= least && milliseconds <= most) return TimeSpan.FromMilliseconds(milliseconds);
        result.AddError($"{text} is not a duration from {least}ms to {most}ms, such as 200ms");
        return null;
    }

    private static string Format(TimeSpan duration) => Age.Format(duration).Replace(" ", "", StringComparison.Ordinal);

    private static bool TryParse(string text, out TimeSpan duration)
    {
        var unit = text switch
        {
            [.., 's'] => TimeSpan.FromSeconds(1),
            [.., 'm'] => TimeSpan.FromMinutes(1),
            [.., 'h'] => TimeSpan.FromHours(1),
            [.., 'd'] => TimeSpan.FromDays(1),
            _ => TimeSpan.Zero,
        };
        var digits = text.AsSpan(0, Math.Max(0, text.Length - 1));
        var isNumber = int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        duration = isNumber && number <= Most.TotalSeconds ? number * unit : TimeSpan.Zero;
        return duration > TimeSpan.Zero && duration <= Most;
    }
}

/// <summary>An option that names a file. An empty name, as from a variable that is not set, is refused.</summary>
internal abstract class FileOption : Option<string?>
{
    protected FileOption(string name, string description)
        : base(name)
    {
        (Description, HelpName) = (description, "FILE");
        Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }]) result.AddError($"{name} needs a file");
        });
    }
}
