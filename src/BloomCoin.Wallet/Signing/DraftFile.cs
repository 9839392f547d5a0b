using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace BloomCoin.Wallet.Signing;

/// <summary>The JSON of a draft, as spec/payments 8 defines it. Nothing in it is verified.</summary>
internal sealed record DraftFile(
    string Format, string Network, string Genesis, string Payer, SignersFacts Signers, string Id, int FirstPart,
    IReadOnlyList<DraftPayee> Payees, IReadOnlyList<string> Transactions, IReadOnlyList<string> Sources,
    IReadOnlyList<DraftSignatures> Signatures)
{
    public const string PresentFormat = "bloom draft 1";

    /// <summary>The most bytes of a file. The longest table needs about half of them.</summary>
    public const int MaxLength = 128 << 20;

    /// <summary>More values than the longest table needs. They are counted before they are parsed, because each costs memory.</summary>
    private const int MaxValues = 2_000_000;

    public bool? Cancels { get; init; }

    public bool? PaysAll { get; init; }

    public SignersFacts? NewSigners { get; init; }

    /// <summary>The receipt of the transaction that the very first input spends, which proves the network.</summary>
    public JsonElement? Receipt { get; init; }

    /// <exception cref="FormatException">The bytes are no such file.</exception>
    public static DraftFile Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxLength || bytes.Count((byte)',') > MaxValues) throw new FormatException("it is longer than any draft");
        try
        {
            var json = bytes.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes;
            var file = JsonSerializer.Deserialize(json, DraftJson.Default.DraftFile) ?? throw new JsonException();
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
}

internal sealed record DraftPayee(string Address, ulong Amount, string? Reference = null);

/// <summary>One key's signature of each transaction.</summary>
internal sealed record DraftSignatures(string Key, IReadOnlyList<string> Signatures);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
[JsonSerializable(typeof(DraftFile))]
internal sealed partial class DraftJson : JsonSerializerContext;
