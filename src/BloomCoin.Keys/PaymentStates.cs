using System.Text.RegularExpressions;

namespace BloomCoin.Keys;

/// <summary>Recognises the words with which tables give the state of a payment, in any case and spacing (spec/payments 5).</summary>
internal static partial class PaymentStates
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>Returns whether a cell says that the payment has yet to be made.</summary>
    public static bool IsOpen(string cell) => Open().IsMatch(Join(cell));

    /// <summary>Returns whether a cell excludes its row, whatever else its column has.</summary>
    public static bool IsClosed(string cell) => Closed().IsMatch(Join(cell)) || PaidWithDate().IsMatch(cell);

    /// <summary>Returns whether a cell can be a state. Some of these words are also names or notes, so one alone proves nothing.</summary>
    public static bool IsAny(string cell) => IsOpen(cell) || IsClosed(cell) || PerhapsClosed().IsMatch(Join(cell));

    private static string Join(string cell) => Spacing().Replace(cell, "");

    [GeneratedRegex(@"[\s\0_-]|[.!]$", Options, Timeout.Infinite)]
    private static partial Regex Spacing();

    [GeneratedRegex(
        "^(open|unpaid|notpaid|due|overdue|outstanding|pending|new|ready|approved|active|payable|todo|topay)$", Options, Timeout.Infinite)]
    private static partial Regex Open();

    [GeneratedRegex(
        "^(already|partially|payment|payout)?(paid(out|already)?|sent|settled|completed|processed|executed|succeeded|finali[sz]ed|disbursed"
        + "|transferred|refunded|reversed|failed|cancell?ed|void(ed)?|rejected|declined|denied|skip(ped)?|onhold|inprogress|intransit"
        + "|(awaiting|pending)(approval|signature|signing|confirmations?|execution)|(donot|don't)pay|notpayable|bezahlt|payé|pagado)$",
        Options, Timeout.Infinite)]
    private static partial Regex Closed();

    [GeneratedRegex(@"^(already )?paid ((on|already|out)\b|[0-9])", Options, Timeout.Infinite)]
    private static partial Regex PaidWithDate();

    [GeneratedRegex(
        "^(done|complete|finished|final|closed|success(ful)?|(un)?confirmed|processing|submitted|broadcast(ed)?|queued|scheduled|held"
        + "|blocked|returned|expired|error|(un)?claimed)$",
        Options, Timeout.Infinite)]
    private static partial Regex PerhapsClosed();
}
