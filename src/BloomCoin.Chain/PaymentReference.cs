using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace BloomCoin.Chain;

/// <summary>
/// The text that says what a payment is for (spec/payments 2). Outputs of amount 0 behind the payment's output hold it in place of their addresses, so the
/// rules of every network accept it. Everybody who reads the chain can read it.
/// </summary>
public static class PaymentReference
{
    /// <summary>The longest text in bytes of UTF-8.</summary>
    public const int MaxLength = MaxOutputs * Hash256.Length;

    private const int MaxOutputs = 4;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the outputs that hold a text, to be placed directly behind the payment's output.</summary>
    /// <param name="text">The text.</param>
    /// <param name="outputs">One to four outputs of amount 0.</param>
    /// <param name="fault">Why readers would not show the text, as the end of a sentence that begins with "the reference".</param>
    public static bool TryWrite(string text, [NotNullWhen(true)] out TransactionOutput[]? outputs, [NotNullWhen(false)] out string? fault)
    {
        outputs = null;
        fault = text.Length == 0 ? "is empty"
            : !IsValid(text) ? "has control characters, line breaks or other characters that cannot be seen"
            : Strict.GetByteCount(text) is var length && length > MaxLength ? string.Create(CultureInfo.InvariantCulture, $"has {length} bytes, and the most is {MaxLength}")
            : null;
        if (fault is not null) return false;

        outputs = [.. Strict.GetBytes(text).Chunk(Hash256.Length).Select(piece =>
        {
            Array.Resize(ref piece, Hash256.Length);
            return new TransactionOutput(0, new Hash256(piece));
        })];
        return true;
    }

    /// <summary>Returns the reference of each output; null for an output without one.</summary>
    public static string?[] ReadAll(IReadOnlyList<TransactionOutput> outputs)
    {
        var references = new string?[outputs.Count];
        for (int paid = 0, next; paid < outputs.Count; paid = next)
        {
            for (next = paid + 1; next < outputs.Count && outputs[next].Amount == 0;) next++;
            if (outputs[paid].Amount > 0 && next - paid - 1 is > 0 and <= MaxOutputs) references[paid] = Read(outputs, paid + 1, next);
        }

        return references;
    }

    private static string? Read(IReadOnlyList<TransactionOutput> outputs, int start, int end)
    {
        Span<byte> bytes = stackalloc byte[(end - start) * Hash256.Length];
        for (var i = start; i < end; i++) outputs[i].Address.CopyTo(bytes[((i - start) * Hash256.Length)..]);

        // Zero bytes fill only the last output, so a text that ends before it has a gap.
        var text = bytes.TrimEnd((byte)0);
        if (text.IsEmpty || text.Contains((byte)0) || text.Length < bytes.Length - Hash256.Length) return null;
        try
        {
            return Strict.GetString(text) is var read && IsValid(read) ? read : null;
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    /// <summary>Returns whether a text has only characters that people can see, and blanks. Others could hide a part of it, or reorder what is beside it.</summary>
    private static bool IsValid(string text)
    {
        for (var i = 0; i < text.Length;)
        {
            if (!Rune.TryGetRuneAt(text, i, out var letter)) return false;   // half of a surrogate pair
            var isHidden = Rune.GetUnicodeCategory(letter) is UnicodeCategory.Control or UnicodeCategory.Format
                or UnicodeCategory.PrivateUse or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
            if (isHidden && !IsJoinerInWord(text, i)) return false;
            i += letter.Utf16SequenceLength;
        }

        return true;
    }

    /// <summary>Returns whether a joiner or non-joiner is inside a word of an Arabic or Indic script, whose spelling needs it.</summary>
    private static bool IsJoinerInWord(string text, int at) => at > 0
        && text.AsSpan(at - 1) is [>= '\u0620' and <= '\u0dff', '\u200c' or '\u200d', >= '\u0620' and <= '\u0dff', ..]
        && !char.IsDigit(text[at - 1]) && char.IsLetter(text[at + 1]);
}
