using System.Text.RegularExpressions;

namespace BloomCoin.Web.Api;

/// <summary>Reads what people paste into the search, and what the pages and bloom print.</summary>
internal static partial class SearchText
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking;

    /// <summary>Matches blanks and invisible characters, which line breaks and chat programs put into long words.</summary>
    [GeneratedRegex(@"[\s\p{Cf}]", Options)]
    private static partial Regex Invisible { get; }

    /// <summary>Matches #124 and 2,665; a hash with 0x before it or an output's index after it; and an IPv6 network.</summary>
    [GeneratedRegex(
        "^(#?(?<bare>[0-9]+|[0-9]{1,3}(,[0-9]{3})+)|(0[xX])?(?<bare>[0-9a-fA-F]{64})(:[0-9]+)?|(?<bare>[0-9a-fA-F:]*::)/64)$", Options)]
    private static partial Regex Decorated { get; }

    /// <summary>Returns the bare height, hash or IP address in a text; any other text only loses its blanks.</summary>
    public static string Clean(string text)
    {
        var visible = Invisible.Replace(text, "");
        return Decorated.Match(visible) is { Success: true } found
            ? found.Groups["bare"].Value.Replace(",", "", StringComparison.Ordinal)
            : visible;
    }
}
