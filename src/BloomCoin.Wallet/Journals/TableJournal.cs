using System.Text;
using System.Text.RegularExpressions;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Journals;

/// <summary>The journal of one order, in a file beside its table of payees. It ignores ids.</summary>
/// <remarks>The file has a line for each item of an entry, and stays locked.</remarks>
internal sealed partial class TableJournal : IPaymentJournal, IDisposable
{
    /// <summary>The most bytes of the file, and of a line with the zeros that a crash can leave after it.</summary>
    private const int LongestFile = 256 << 20, LongestLine = 32 << 20;

    private readonly string _path;
    private readonly List<string> _entries;
    private readonly FileStream _file;

    /// <summary>Opens the journal of a table.</summary>
    /// <exception cref="IOException">The file is missing or cannot be written, or another program uses it.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not write there.</exception>
    /// <exception cref="InvalidDataException">The file is empty, or has a line that is far too long.</exception>
    public TableJournal(string table)
    {
        _path = PathOf(table);
        _file = DurableFile.OpenLocked(_path, FileMode.Open);
        try
        {
            if (!File.Exists(_path)) throw new IOException("another program has just deleted it");
            if (_file.Length > LongestFile) throw new IOException($"it has more than {LongestFile} bytes");
            _entries = ReadLines(_file);
            DurableFile.FlushName(_path);
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    /// <summary>Returns the path of a table's journal: beside the file to which a link leads, unless the link itself has one.</summary>
    public static string PathOf(string table) => (Path.Exists(table + ".paid") ? table : DurableFile.FollowLinks(table)) + ".paid";

    public Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation)
    {
        lock (_entries) return Task.FromResult<IReadOnlyList<string>>([.. _entries]);
    }

    public Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation)
    {
        lock (_entries)
        {
            if (_entries.Count != number) return Task.FromResult(false);
            DurableFile.Append(_file, Encoding.ASCII.GetBytes(entry + "\n"));
            _entries.Add(entry);
            return Task.FromResult(true);
        }
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Reads the lines. A damaged file is not changed, and the wallet refuses its lines.</summary>
    private List<string> ReadLines(FileStream file)
    {
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        foreach (var line in ((ReadOnlySpan<byte>)bytes).SplitAny("\r\n"u8))
        {
            if (line.GetOffsetAndLength(bytes.Length).Length > LongestLine) throw new InvalidDataException($"{_path} is damaged");
        }

        var text = Encoding.Latin1.GetString(bytes.AsSpan(bytes.AsSpan().StartsWith(Encoding.UTF8.Preamble) ? 3 : 0));

        // A crash can leave a part of the last line, whose transaction was not submitted. An editor can remove the line break of a whole
        // one, or change it in other ways.
        var last = text[(text.AsSpan().LastIndexOfAny('\r', '\n') + 1)..];
        var torn = JournalItem.Parse(last) is null && StartOfLine().IsMatch(last) ? last.Length : 0;
        List<string> lines = [.. text[..^torn].Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];
        if (lines.Count == 0) throw new InvalidDataException($"{_path} is empty, so nobody knows who was paid");
        if (!JournalItem.AreIntact(lines)) return lines;

        if (torn > 0) file.SetLength(bytes.Length - torn);
        else if (last.Length > 0) DurableFile.Append(file, "\n"u8);
        return lines;
    }

    /// <summary>Matches the start of a line as it is written, and the zeros with which a file system can fill up the rest.</summary>
    [GeneratedRegex(@"\A([a-z]+( [0-9a-f]*){0,2}|[0-9]+( ([0-9]+( [0-9a-f]*)?)?)?)?\0*\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex StartOfLine();
}
