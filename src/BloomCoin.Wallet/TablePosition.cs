using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using BloomCoin.Chain;

namespace BloomCoin.Wallet;

/// <summary>
/// A position in the table of all final payments (docs/books.md): the end of a block. Store its text, which is <c>HEIGHT:HASH</c>. Every
/// node that has this block can continue after it, and any other node refuses.
/// </summary>
/// <param name="Height">The height of the block; -1 before the first block.</param>
/// <param name="Block">The hash of the block; null for a bare height, which no node can check.</param>
[JsonConverter(typeof(TextJsonConverter<TablePosition>)), TypeConverter(typeof(TextTypeConverter<TablePosition>))]
public readonly record struct TablePosition(int Height, Hash256? Block) : ITextValue<TablePosition>
{
    /// <summary>The accepted text, as the end of the sentence "... is not".</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public const string Form = "a height, or the HEIGHT:HASH of a table's last row";

    /// <summary>The position before the first block, which is also the default value. Its text is -1.</summary>
    public static TablePosition Start => default;

    /// <summary>The height of the block; -1 before the first block.</summary>
    public int Height { get => ~field; init => field = ~value; } = ~Height;   // inverted, so that a field of zero means -1

    static string ITextValue<TablePosition>.Form => Form;

    /// <summary>Reads <c>HEIGHT:HASH</c>, or a height.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out TablePosition position)
    {
        position = Start;
        if (text == "-1") return true;
        var parts = (text ?? "").Split(':', 2);
        if (!int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var height)) return false;
        var block = default(Hash256);
        if (parts.Length == 2 && !Hash256.TryParse(parts[1], out block)) return false;
        position = new(height, parts.Length == 2 ? block : null);
        return true;
    }

    /// <summary>Returns <c>HEIGHT:HASH</c>, or the height if there is no hash.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Height}{(Block is null ? "" : ":")}{Block}");

    static bool IParsable<TablePosition>.TryParse(string? s, IFormatProvider? provider, out TablePosition result) =>
        TryParse(s, out result);

    static TablePosition ITextValue<TablePosition>.ReadFormer(FormerJson json) =>
        throw new JsonException($"the value is not a string with {Form}");
}
