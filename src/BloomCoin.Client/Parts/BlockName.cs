using System.Buffers;
using System.ComponentModel;
using System.Globalization;
using System.Text.Json.Serialization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>Identifies a block by its height on the best chain, or by its hash on any branch.</summary>
[JsonConverter(typeof(TextJsonConverter<BlockName>)), TypeConverter(typeof(TextTypeConverter<BlockName>))]
public readonly record struct BlockName(int? Height, Hash256 Hash) : ITextValue<BlockName>
{
    /// <summary>Parses a height or the 64 hexadecimal digits of a hash.</summary>
    public static bool TryParse(string? text, out BlockName name)
    {
        if (Hash256.TryParse(text, out var hash))
        {
            name = new(null, hash);
            return true;
        }

        var isHeight = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var height);
        name = isHeight ? new(height, default) : default;
        return isHeight;
    }

    /// <summary>Returns the block, or null if the node does not have it.</summary>
    public Task<FoundBlock?> Find(IBloomClient node, CancellationToken cancellation = default) =>
        Height is { } height ? node.Chain.GetBlockAt(height, cancellation) : node.Chain.FindBlock(Hash, cancellation);

    /// <summary>Returns the error message for a block that <see cref="Find"/> did not find.</summary>
    public async Task<string> Miss(IBloomClient node, CancellationToken cancellation = default)
    {
        if (Height is not { } height) return $"no block {Hash} on any branch";
        var tip = await node.Chain.GetTip(cancellation);
        return FormattableString.Invariant($"no block at height {height}: the best chain ends at height {tip.Height}");
    }

    /// <summary>Returns the height, or else the hash.</summary>
    public override string ToString() => Height?.ToString(CultureInfo.InvariantCulture) ?? Hash.ToString();

    static string ITextValue<BlockName>.Form => "the height or the hash of a block";

    static bool IParsable<BlockName>.TryParse(string? s, IFormatProvider? provider, out BlockName result) => TryParse(s, out result);

    static BlockName ITextValue<BlockName>.ReadFormer(FormerJson json) =>
        json.Has(nameof(Height)) ? new(json.Read<int>(nameof(Height)), default) : new(null, json.ReadValue<Hash256>(nameof(Hash)));
}

/// <summary>Parses bytes that are written as hexadecimal digits.</summary>
internal static class HexDigits
{
    /// <summary>Returns false if the text is empty, has an odd number of digits, or has any other character.</summary>
    public static bool TryParse(string? text, out byte[] bytes)
    {
        bytes = new byte[(text?.Length ?? 0) / 2];
        var isHex = bytes.Length > 0 && Convert.FromHexString(text!, bytes, out _, out _) == OperationStatus.Done;
        if (!isHex) bytes = [];
        return isHex;
    }
}
