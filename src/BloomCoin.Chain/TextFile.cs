using System.ComponentModel;
using System.Text;

namespace BloomCoin.Chain;

/// <summary>Turns the bytes of a draft, a table, a receipt or a definition into text: UTF-8, or what a byte order mark names.</summary>
/// <remarks>No bytes are refused. The caller refuses a <see cref="LostLetter"/> where the text counts.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TextFile
{
    /// <summary>Stands for bytes that are no letter, such as an accent of Windows-1252.</summary>
    public const char LostLetter = '\ufffd';

    /// <summary>Returns the text, without a byte order mark.</summary>
    public static string Decode(ReadOnlySpan<byte> file)
    {
        using var reader = new StreamReader(new MemoryStream(file.ToArray()));
        return reader.ReadToEnd();
    }

    /// <summary>Returns the same text as a stream of UTF-8, so that a parser of JSON needs no copy of a long file.</summary>
    public static Stream OpenUtf8(byte[] file) => OpenUtf8(new MemoryStream(file));

    /// <summary>Does the same for a file that can seek, from its start. The file stays open.</summary>
    public static Stream OpenUtf8(Stream file)
    {
        Span<byte> start = stackalloc byte[sizeof(uint)];
        file.Position = 0;
        using var reader = new StreamReader(new MemoryStream(start[..file.ReadAtLeast(start, start.Length, false)].ToArray()));
        reader.Peek();   // reads the byte order mark
        var encoding = reader.CurrentEncoding;
        file.Position = start.StartsWith(encoding.Preamble) ? encoding.Preamble.Length : 0;
        return Encoding.CreateTranscodingStream(file, encoding, Encoding.UTF8, leaveOpen: true);
    }
}
