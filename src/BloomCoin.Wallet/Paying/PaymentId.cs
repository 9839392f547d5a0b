using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Finds the name under which a journal keeps an id. Ids come from files and shells, which add what no person sees.</summary>
internal static class PaymentId
{
    /// <summary>A byte order mark, and what .NET puts in place of bytes that are not UTF-8.</summary>
    private const char Mark = '\ufeff', LostLetter = '\ufffd';

    /// <summary>Returns the id without the blanks and line breaks around it, unless the journal has it in another spelling.</summary>
    /// <exception cref="ArgumentException">The id is blank or too long.</exception>
    public static async Task<string> Find(IPaymentJournal journal, string id, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(id);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(id.Length, BloomWallet.MaxIdLength, nameof(id));
        var name = Accents.Compose(id.Trim().Trim(Mark).Trim());
        ArgumentException.ThrowIfNullOrEmpty(name, nameof(id));
        foreach (var spelling in Spellings(id, name).Distinct().Where(spelling => spelling.Length <= BloomWallet.MaxIdLength))
        {
            if ((await journal.Read(spelling, cancellation)).Count > 0) return spelling;
        }

        return name;
    }

    /// <summary>Returns whether an id has letters that could not be decoded, so that different ids look the same.</summary>
    public static bool HasLostLetters(string id) => id.EnumerateRunes().Any(letter => letter.Value == LostLetter);

    /// <summary>Version 0.3.0 stored ids as they came: as a line of a file, from a file name on macOS, or in a code page.</summary>
    private static IEnumerable<string> Spellings(string id, string name) =>
        from letters in (string[])[name, Accents.Decompose(name), string.Concat(name.Select(one => char.IsAscii(one) ? one : LostLetter))]
        from spelling in (string[])[id, letters, $"{letters}\r", $"{letters}\n", $"{Mark}{letters}", $"{Mark}{letters}\r"]
        select spelling;
}
