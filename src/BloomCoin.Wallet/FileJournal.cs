using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Keys;

namespace BloomCoin.Wallet;

/// <summary>A journal in a text file, which the programs of one machine can share. The file is created with the first entry.</summary>
/// <remarks>
/// A line has a checksum, the escaped id and an entry. The file is locked during each call. A file that is damaged or empty, or that
/// disappears while it is used, is refused with an <see cref="InvalidDataException"/>, because a missing id would be paid again.
/// </remarks>
/// <param name="path">The file.</param>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never used has nothing to release.")]
public sealed class FileJournal(string path) : IPaymentJournal
{
    private const int ChecksumLength = 8, LongestLine = 32 << 20;

    /// <summary>How long to wait between two attempts to lock the file, and how often to try. Others hold the lock for one write.</summary>
    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(5);

    private const int LockAttempts = 10_000;

    /// <summary>Queues the calls of this object, which would otherwise poll for the lock of the file.</summary>
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The places of the entries of each id, up to <see cref="_indexed"/>. The entries themselves stay on the disk.</summary>
    private readonly Dictionary<string, List<(long Start, int Length)>> _places = [];

    private long _indexed;

    /// <summary>The start and the checksum of the last indexed line, by which another file of the same name is noticed.</summary>
    private (long Start, byte[] Checksum)? _last;

    /// <summary>The program that created the file may have been killed before it synced the folder.</summary>
    private bool _isNameDurable;

    public bool IsNew => _indexed == 0 && !Path.Exists(path);

    private static ReadOnlySpan<byte> Title => "BloomCoin payment journal 1\n"u8;

    public async Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation)
    {
        if (IsNew) return [];
        await _turn.WaitAsync(cancellation);
        try
        {
            await using var file = await Open(cancellation);
            Index(file);
            return _places.GetValueOrDefault(Uri.EscapeDataString(id), [])
                .ConvertAll(place => Encoding.ASCII.GetString(ReadAt(file, place.Start, place.Length)));
        }
        finally
        {
            _turn.Release();
        }
    }

    public async Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation)
    {
        var name = Uri.EscapeDataString(id);
        var line = Encoding.ASCII.GetBytes($"{name} {entry}");
        await _turn.WaitAsync(cancellation);
        try
        {
            if (IsNew) DurableFile.TryCreate(path, Title);
            await using var file = await Open(cancellation);
            Index(file);
            if (_places.GetValueOrDefault(name, []).Count != number) return false;
            if (!_isNameDurable) DurableFile.FlushName(path);
            _isNameDurable = true;
            DurableFile.Append(file, [.. ChecksumOf(line), (byte)' ', .. line, (byte)'\n']);
            Index(file);
            return true;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the path.</summary>
    public override string ToString() => path;

    private static byte[] ReadAt(FileStream file, long start, long length)
    {
        var bytes = new byte[Math.Min(length, file.Length - start)];
        file.Position = start;
        file.ReadExactly(bytes);
        return bytes;
    }

    private static byte[] ChecksumOf(ReadOnlySpan<byte> text) =>
        Encoding.ASCII.GetBytes(Convert.ToHexStringLower(SHA256.HashData(text), 0, ChecksumLength / 2));

    private static bool IsIntact(ReadOnlySpan<byte> line) =>
        line.Length > ChecksumLength && line[ChecksumLength] == ' ' && line.StartsWith(ChecksumOf(line[(ChecksumLength + 1)..]));

    private async Task<FileStream> Open(CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return DurableFile.OpenLocked(path, FileMode.Open);
            }
            catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
            {
                throw Lost("is gone");
            }
            catch (IOException failure) when (DurableFile.IsLocked(failure) && attempt < LockAttempts)
            {
                await Task.Delay(LockPause, TimeProvider.System, cancellation);
            }
        }
    }

    /// <summary>Adds the lines to the index that were written since the last call, by any program.</summary>
    private void Index(FileStream file)
    {
        if (file.Length < _indexed || (_last is var (start, checksum) && !ReadAt(file, start, ChecksumLength).SequenceEqual(checksum)))
            throw Lost("has lost entries");
        if (_indexed == 0) SkipTitle(file);
        for (var size = 1 << 16; _indexed < file.Length;)
        {
            var buffer = ReadAt(file, _indexed, size);
            ReadOnlySpan<byte> rest = buffer;
            for (int end; (end = rest.IndexOf((byte)'\n')) >= 0; rest = rest[(end + 1)..]) IndexLine(rest[..end]);
            if (rest.Length < buffer.Length) continue;
            if (_indexed + rest.Length == file.Length) EndLastLine(file, rest);
            else if ((size *= 2) > LongestLine) throw Damaged();
        }
    }

    private void SkipTitle(FileStream file)
    {
        var start = ReadAt(file, 0, Title.Length);
        if (!Title.StartsWith(start))
            throw new InvalidDataException($"{path} is no journal of payments, or another program has changed it, if only its line breaks");
        _indexed = start.Length == Title.Length ? start.Length : throw Lost("is empty");
    }

    private void IndexLine(ReadOnlySpan<byte> line)
    {
        const int NameAt = ChecksumLength + 1;
        if (!IsIntact(line)) throw Damaged();
        var entryAt = NameAt + line[NameAt..].IndexOf((byte)' ') + 1;
        var name = Encoding.ASCII.GetString(line[NameAt..(entryAt - 1)]);
        if (!_places.TryGetValue(name, out var places)) _places[name] = places = [];
        places.Add((_indexed + entryAt, line.Length - entryAt));
        _last = (_indexed, line[..ChecksumLength].ToArray());
        _indexed += line.Length + 1;
    }

    /// <summary>
    /// Completes a last line that only lacks its line break, which an editor may have removed. Any other is the part of a write that a
    /// crash has ended, so its transaction was never submitted.
    /// </summary>
    private void EndLastLine(FileStream file, ReadOnlySpan<byte> line)
    {
        if (IsIntact(line)) DurableFile.Append(file, "\n"u8);
        else if (IsIntact(line[..^1]) || IsIntact(line.TrimEnd(" \t\r"u8))) throw Damaged();
        else file.SetLength(_indexed);
    }

    private InvalidDataException Damaged() => Lost("is damaged");

    private InvalidDataException Lost(string how) =>
        new($"{path} {how}, so nobody knows what was paid: restore it, or compare with the key's history before you begin a new journal");
}
