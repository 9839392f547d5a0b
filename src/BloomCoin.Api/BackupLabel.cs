using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace BloomCoin.Api;

/// <summary>The last line of a backup, after the bytes of the database: <c>bloomcoin-backup network=GENESIS height=N sha256=CHECKSUM</c>.</summary>
/// <remarks>The checksum covers everything before its own digits. deploy/postgresql/backup writes the same line after a dump.</remarks>
/// <param name="Genesis">The genesis hash of the network.</param>
/// <param name="Height">The height of the tip.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BackupLabel(string Genesis, int Height)
{
    private const string Name = "bloomcoin-backup";

    /// <summary>The bytes of the longest label, and those of the checksum's digits with the end of the line.</summary>
    private const int MaxLength = 200, ChecksumLength = (2 * SHA256.HashSizeInBytes) + 1;

    /// <summary>Writes a backup: a database, and then this label.</summary>
    public async Task Write(Stream database, Stream backup, CancellationToken cancellation = default)
    {
        using var checksum = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await Copy(database, database.Length, backup, checksum, cancellation);
        var label = Encoding.ASCII.GetBytes(FormattableString.Invariant($"\n{Name} network={Genesis} height={Height} sha256="));
        checksum.AppendData(label);
        await backup.WriteAsync(label, cancellation);
        await backup.WriteAsync(Encoding.ASCII.GetBytes(Convert.ToHexStringLower(checksum.GetCurrentHash()) + '\n'), cancellation);
    }

    /// <summary>Verifies a backup and returns its label.</summary>
    /// <param name="backup">The backup. The stream must be able to seek.</param>
    /// <param name="database">Receives the database, before the checksum is known to match.</param>
    /// <param name="cancellation">Ends the reading.</param>
    /// <exception cref="InvalidDataException">The stream is no backup, or is incomplete or damaged.</exception>
    public static async Task<BackupLabel> Read(Stream backup, Stream database, CancellationToken cancellation = default)
    {
        var end = new byte[Math.Min(MaxLength, backup.Length)];
        backup.Seek(-end.Length, SeekOrigin.End);
        await backup.ReadExactlyAsync(end, cancellation);
        if (Encoding.Latin1.GetString(end).Split('\n') is not [_, .., var line, ""]
            || line.Split(' ', '=') is not [Name, "network", var genesis, "height", var digits, "sha256", { Length: ChecksumLength - 1 } expected]
            || !genesis.All(char.IsAsciiHexDigitLower) || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var height))
            throw new InvalidDataException("it is no backup of a node, or its end is missing");

        using var checksum = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var length = line.Length + 2;
        backup.Position = 0;
        await Copy(backup, backup.Length - length, database, checksum, cancellation);
        checksum.AppendData(end.AsSpan(^length..^ChecksumLength));
        return Convert.ToHexStringLower(checksum.GetCurrentHash()) == expected
            ? new BackupLabel(genesis, height)
            : throw new InvalidDataException("it is damaged: the checksum does not match");
    }

    private static async Task Copy(Stream from, long length, Stream to, IncrementalHash checksum, CancellationToken cancellation)
    {
        var buffer = new byte[64 * 1024];
        for (; length > 0; length -= buffer.Length)
        {
            var piece = buffer.AsMemory(0, (int)Math.Min(length, buffer.Length));
            await from.ReadExactlyAsync(piece, cancellation);
            checksum.AppendData(piece.Span);
            await to.WriteAsync(piece, cancellation);
        }
    }
}
