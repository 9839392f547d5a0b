using System.Buffers;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>Reads a transaction from the command line: as hexadecimal digits, or from a file with its bytes or hexadecimal digits.</summary>
public static class TransactionSource
{
    /// <summary>
    /// The maximum size of the file: enough for the longest relayed transaction as hexadecimal digits in UTF-16 with line breaks.
    /// </summary>
    private const int MaxFileLength = 5 * Payment.MaxLength;

    /// <returns>The transaction, or the exit code and the error message.</returns>
    public static (Transaction? Transaction, int Code, string Fault) Read(string source)
    {
        if (!File.Exists(source) && TryFromHex(source, out var typed)) return Parse(typed);

        var (file, fault) = BlockFile.OpenRead(source);
        if (file is null)
        {
            var hint = File.Exists(source) || Directory.Exists(source) ? "" : ", and the argument is not hexadecimal";
            return (null, ExitCode.Unusable, fault + hint);
        }

        using (file)
        {
            try
            {
                var bytes = new byte[MaxFileLength + 1];
                var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
                if (length > MaxFileLength) return (null, ExitCode.Refused, $"{source} has more than {MaxFileLength} bytes, which is too long for a transaction");
                return FromFile(bytes.AsMemory(0, length)) is { } content
                    ? Parse(content)
                    : (null, ExitCode.Refused, $"{source} has neither the bytes of a transaction nor their hexadecimal digits");
            }
            catch (IOException e)
            {
                return (null, ExitCode.Unusable, BlockFile.Describe("read", source, e));
            }
        }
    }

    private static (Transaction? Transaction, int Code, string Fault) Parse(ReadOnlyMemory<byte> bytes) =>
        Transaction.TryParse(bytes, out var transaction, out var violation)
            ? (transaction, ExitCode.Done, "")
            : (null, ExitCode.Refused, $"invalid transaction: {violation}");

    /// <summary>
    /// Decodes a file of hexadecimal digits. The number of inputs of a transaction has zero bytes, which text has not, so both formats can be told apart.
    /// </summary>
    /// <returns>The bytes of the transaction; null if the file contains another text.</returns>
    private static ReadOnlyMemory<byte>? FromFile(ReadOnlyMemory<byte> content)
    {
        if (TryFromHex(TextFile.Decode(content.Span), out var bytes)) return bytes;
        if (content.Span.Contains((byte)0)) return content;
        return null;
    }

    /// <summary>Decodes hexadecimal digits as people copy them: with comments, in quotes, with 0x, or with a comma at the end.</summary>
    private static bool TryFromHex(string text, out byte[] bytes)
    {
        var lines = text.Split('\r', '\n').Select(line => line.Split('#', 2)[0].Trim(' ', '\t', '"', '\'', ','));
        var joined = string.Concat(lines).Trim();
        var digits = string.Concat((joined.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? joined[2..] : joined).Where(letter => !char.IsWhiteSpace(letter)));
        bytes = new byte[digits.Length / 2];
        return digits.Length > 0 && Convert.FromHexString(digits, bytes, out _, out _) == OperationStatus.Done;
    }
}
