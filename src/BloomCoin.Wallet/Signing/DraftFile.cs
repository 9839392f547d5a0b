using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Signing;

/// <summary>The JSON of a draft, as spec/payments 8 defines it. Nothing in it is verified.</summary>
internal sealed record DraftFile(
    string Format, string Network, string Genesis, string Payer, SignersFacts Signers, string Id, int FirstPart,
    IReadOnlyList<DraftPayee> Payees, IReadOnlyList<byte[]> Transactions, IReadOnlyList<byte[]> Sources,
    IReadOnlyList<DraftSignatures> Signatures)
{
    public const string PresentFormat = "bloom draft 1";

    /// <summary>The most bytes of a file. The longest table needs about half of them.</summary>
    public const int MaxLength = 128 << 20;

    public const string TooLong = "it is longer than any draft";

    /// <summary>The bytes of memory that a file's values may cost. The longest table costs 152 million (DraftFileTests).</summary>
    private const int MaxCost = 160_000_000, CostOfValue = 48;

    /// <summary>The most bytes of a value: more than the digits of the longest transaction.</summary>
    private const int MaxValueLength = 1 << 18;

    /// <summary>Refuses unknown fields also in the records of the API, which would keep each one in a document of its own.</summary>
    private static readonly JsonTypeInfo<DraftFile> Strict = (JsonTypeInfo<DraftFile>)new JsonSerializerOptions(DraftJson.Default.Options)
    {
        TypeInfoResolver = DraftJson.Default.WithAddedModifier(type =>
        {
            if (type.Properties.FirstOrDefault(property => property.IsExtensionData) is { } rest) type.Properties.Remove(rest);
        }),
    }.GetTypeInfo(typeof(DraftFile));

    public bool? Cancels { get; init; }

    public bool? PaysAll { get; init; }

    public SignersFacts? NewSigners { get; init; }

    /// <summary>The receipt of the transaction that the very first input spends, which proves the network.</summary>
    public Receipt? Receipt { get; init; }

    /// <summary>The receipt of the part before <see cref="FirstPart"/>, with its source.</summary>
    public Receipt? Previous { get; init; }

    /// <exception cref="FormatException">The bytes are no such file.</exception>
    public static DraftFile Parse(Stream bytes)
    {
        DraftContent.Require(bytes.Length <= MaxLength, TooLong);
        try
        {
            using (var measured = TextFile.OpenUtf8(bytes)) Measure(measured);
            using var json = TextFile.OpenUtf8(bytes);
            var file = JsonSerializer.Deserialize(json, Strict) ?? throw new JsonException();
            return file.Format == PresentFormat ? file : throw new FormatException($"its format is not \"{PresentFormat}\"");
        }
        catch (JsonException wrong)
        {
            throw new FormatException($"it is not the JSON of a draft, from line {wrong.LineNumber + 1 ?? 1} on", wrong);
        }
    }

    /// <summary>Returns the version of the transactions, which ties the fields that their bytes cannot prove to the signatures.</summary>
    public uint ComputeVersion() => BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(
        FormattableString.Invariant($"{Network} {Genesis} {Signers.Threshold} {string.Join(' ', Signers.Keys)}"))));

    public byte[] ToBytes() => [.. JsonSerializer.SerializeToUtf8Bytes(this, DraftJson.Default.DraftFile), (byte)'\n'];

    /// <summary>Refuses a file whose values would cost too much memory, before any value is kept.</summary>
    private static void Measure(Stream json)
    {
        var (buffer, state) = (new byte[MaxValueLength], new JsonReaderState(new() { MaxDepth = 4 }));
        var (cost, kept, isBytes) = (0L, 0, false);
        for (var isLast = false; !isLast;)
        {
            var length = kept + json.ReadAtLeast(buffer.AsSpan(kept), buffer.Length - kept, throwOnEndOfStream: false);
            var reader = new Utf8JsonReader(buffer.AsSpan(0, length), isLast = length < buffer.Length, state);
            while (reader.Read())
            {
                var isName = reader.TokenType == JsonTokenType.PropertyName;
                if (isName && reader.CurrentDepth == 1)
                    isBytes = reader.ValueSpan.SequenceEqual("transactions"u8) || reader.ValueSpan.SequenceEqual("sources"u8);

                // A transaction is kept as bytes and parsed. Other text is kept as UTF-16, and may be decoded or copied.
                cost += reader.ValueSpan.Length * (isBytes ? 1 : isName ? 2 : 3);
                if (!isName && reader.TokenType != JsonTokenType.EndObject) cost += CostOfValue;
            }

            (kept, state) = (length - (int)reader.BytesConsumed, reader.CurrentState);
            DraftContent.Require(cost <= MaxCost && kept < buffer.Length, TooLong);
            buffer.AsSpan(length - kept, kept).CopyTo(buffer);
        }
    }
}

internal sealed record DraftPayee(string Address, ulong Amount, string? Reference = null);

/// <summary>One key's signature of each transaction.</summary>
internal sealed record DraftSignatures(string Key, IReadOnlyList<byte[]> Signatures);

/// <summary>Reads and writes bytes as hexadecimal digits.</summary>
internal sealed class DraftBytesConverter : JsonConverter<byte[]>
{
    public override byte[] Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() is { } hex && hex.Length % 2 == 0 && hex.All(char.IsAsciiHexDigit)
            ? Convert.FromHexString(hex)
            : throw new JsonException();

    public override void Write(Utf8JsonWriter writer, byte[] value, JsonSerializerOptions options) =>
        writer.WriteStringValue(Convert.ToHexStringLower(value));
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    Converters = [typeof(DraftBytesConverter)])]
[JsonSerializable(typeof(DraftFile))]
internal sealed partial class DraftJson : JsonSerializerContext;
