using System.ComponentModel;
using System.Text;

namespace BloomCoin.Keys;

/// <summary>Reads the password of a key from a file or a pipe, so that it is the one that a person types.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Password
{
    /// <summary>The longest line that is read, in characters. A wrong path or pipe can deliver any number.</summary>
    private const int MaxLength = 4096;

    private const char Undecodable = '\ufffd';

    /// <summary>Returns a reader of text in UTF-8, or in the encoding that its byte order mark names.</summary>
    public static TextReader Open(Stream bytes) => new StreamReader(bytes, Encoding.UTF8, detectEncodingFromByteOrderMarks: true);

    /// <summary>Reads a line. Returns null if it is empty, or too long for a password.</summary>
    public static string? ReadLine(TextReader text)
    {
        var line = new StringBuilder();
        int letter;
        while ((letter = text.Read()) is not (-1 or '\r' or '\n'))
        {
            if (line.Length == MaxLength) return null;
            line.Append((char)letter);
        }

        if (letter == '\r' && text.Peek() == '\n') _ = text.Read();
        return line.Length > 0 ? line.ToString() : null;
    }

    /// <summary>Returns why no new key should get a password; null if one can.</summary>
    public static string? FindFault(string password) =>
        password.Any(letter => letter is Undecodable or '\ufeff' || (char.IsControl(letter) && letter != '\t'))
            ? "the password has characters that nobody can type: save its file as UTF-8"
            : password.TrimEnd().Length < password.Length ? "the password ends with a blank, which nobody sees: remove it"
            : password.Contains('\t') ? "the password has a tab, which cannot be typed at a prompt: replace it"
            : null;

    /// <summary>Returns the texts with which a key may be encrypted that was meant to have this password, the likeliest first.</summary>
    /// <remarks>Keyboards and systems differ in whether they write an accent as a part of its letter or after it.</remarks>
    internal static IEnumerable<string> FormsOf(string password)
    {
        string[] typed = [password, Accents.Compose(password), Accents.Decompose(password), password.TrimEnd()];
        return typed.Concat(MisreadFormsOf(password)).Distinct(StringComparer.Ordinal);
    }

    /// <summary>Returns what 0.2.0 made of a file with the password: it took every file for UTF-8 without a byte order mark.</summary>
    private static IEnumerable<string> MisreadFormsOf(string password)
    {
        var marked = $"\ufeff{password}";
        List<byte[]> files =
        [
            Encoding.UTF8.GetBytes($"{password} "),   // from echo PASSWORD > FILE on Windows
            Encoding.UTF8.GetBytes(marked), Encoding.Unicode.GetBytes(marked),
            Encoding.BigEndianUnicode.GetBytes(marked), Encoding.BigEndianUnicode.GetBytes($"{marked}\n"),
        ];
        if (password.All(letter => letter <= 0xff)) files.Add(Encoding.Latin1.GetBytes(password));
        return files.Select(file => Encoding.UTF8.GetString(file).Split('\r', '\n')[0]);
    }
}
