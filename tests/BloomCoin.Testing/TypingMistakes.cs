using BloomCoin.Chain;

namespace BloomCoin.Testing;

/// <summary>Makes the mistakes in an address that only its check letters reveal: each text is another valid key.</summary>
public static class TypingMistakes
{
    private const string Digits = "0123456789abcdef";

    /// <summary>Returns texts with one wrong digit or two swapped ones: in lower, upper and the original case, in turn.</summary>
    public static IEnumerable<string> Of(Hash256 address, int count, int seed)
    {
        var random = new Random(seed);
        for (var made = 0; made < count;)
        {
            var (text, place) = (AddressText.Format(address).ToCharArray(), random.Next(63));
            if (random.Next(2) == 0) text[place] = Digits[random.Next(Digits.Length)];
            else (text[place], text[place + 1]) = (text[place + 1], text[place]);
            var typed = new string(text);
            if (!AddressText.TryParsePayee(typed.ToLowerInvariant(), out var other, out _) || other == address) continue;
            yield return (made++ % 3) switch { 0 => typed.ToLowerInvariant(), 1 => typed.ToUpperInvariant(), _ => typed };
        }
    }
}
