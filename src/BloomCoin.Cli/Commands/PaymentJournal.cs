using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>The signed transactions that pay a file of payees, in a file beside it.</summary>
/// <remarks>
/// Each transaction is on the disk before it is submitted. After a crash or a lost answer the same bytes are submitted again, which is the same payment. The
/// open file is locked, so two commands cannot pay the same payees at the same time.
/// </remarks>
internal sealed class PaymentJournal : IDisposable
{
    private readonly SortedDictionary<int, JournalEntry> _entries = [];
    private readonly FileStream _file;

    private PaymentJournal(FileStream file) => _file = file;

    /// <summary>The transactions, in the order of the payees.</summary>
    public IReadOnlyCollection<JournalEntry> Entries => _entries.Values;

    /// <summary>The number of payees that have a transaction.</summary>
    public int Paid => _entries.Values.Sum(entry => entry.Count);

    public static string PathOf(string payees) => payees + ".paid";

    /// <summary>Opens the journal, or creates it. Returns null and the reason if it belongs to other payments.</summary>
    /// <exception cref="IOException">The file cannot be written, or another command uses it.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not write there.</exception>
    public static (PaymentJournal? Journal, string? Fault) Open(string path, IReadOnlyList<Payee> payees, Hash256 payer, string genesis)
    {
        var file = new FileStream(PathOf(path), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        var journal = new PaymentJournal(file);
        var fault = journal.Read(path, [("payees", Identify(payees)), ("payer", payer.ToString()), ("network", genesis)]);
        if (fault is null) return (journal, null);
        file.Dispose();
        return (null, fault);
    }

    /// <summary>Returns the transaction whose first payee has a number; null if there is none.</summary>
    public JournalEntry? Find(int first) => _entries.GetValueOrDefault(first);

    /// <summary>Returns the number of the first payee from <paramref name="first"/> on that has a transaction.</summary>
    public int EndOfUnpaid(int first, int count) => _entries.Keys.Where(next => next > first).DefaultIfEmpty(count).First();

    /// <summary>Stores a transaction. It replaces the one with the same first payee.</summary>
    public void Add(JournalEntry entry)
    {
        Write(string.Create(CultureInfo.InvariantCulture, $"{entry.First} {entry.Count} {Convert.ToHexStringLower(entry.Transaction.Bytes.Span)}"));
        _entries[entry.First] = entry;
    }

    /// <summary>Removes a transaction that can never be in a block, so that its payees can be paid again.</summary>
    public void Remove(int first)
    {
        Write(string.Create(CultureInfo.InvariantCulture, $"{first} 0 -"));
        _entries.Remove(first);
    }

    /// <summary>Closes the file, and deletes it if nobody was paid.</summary>
    public void Dispose()
    {
        _file.Dispose();
        if (_entries.Count == 0) File.Delete(_file.Name);
    }

    /// <summary>Identifies a list by its payments, so that it may be saved again in another format.</summary>
    private static string Identify(IReadOnlyList<Payee> payees) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(
        payees.Select(payee => string.Create(CultureInfo.InvariantCulture, $"{payee.Address} {payee.Amount} {payee.Reference}\n"))))));

    private string? Read(string path, (string Name, string Value)[] owner)
    {
        var bytes = new byte[_file.Length];
        _file.ReadExactly(bytes);

        // A crash can leave a part of the last line. Its transaction was not submitted.
        var text = Encoding.ASCII.GetString(bytes);
        text = text[..(text.LastIndexOf('\n') + 1)];
        _file.SetLength(text.Length);
        _file.Position = text.Length;
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (lines.Length <= owner.Length)   // nobody was paid
        {
            _file.SetLength(0);
            Write(string.Join('\n', owner.Select(one => $"{one.Name} {one.Value}")));
            return null;
        }

        for (var i = 0; i < owner.Length; i++)
        {
            if (lines[i] == $"{owner[i].Name} {owner[i].Value}") continue;
            return $"{path} was paid before with {(i == 0 ? "other payees" : i == 1 ? "another key" : "a node of another network")}, and nobody may be paid twice: "
                + $"put new payments into a new file, or delete {PathOf(path)} to pay all of this one";
        }

        foreach (var line in lines.Skip(owner.Length))
        {
            if (!TryAdd(line)) return $"{PathOf(path)} is damaged, so nobody knows who was paid: compare it with bloom history before you delete it";
        }

        return null;
    }

    private bool TryAdd(string line)
    {
        if (line.Split(' ') is not [var first, var count, var hex] || !TryParse(first, out var start) || !TryParse(count, out var length)) return false;
        if (length == 0) return _entries.Remove(start);
        var bytes = new byte[hex.Length / 2];
        if (Convert.FromHexString(hex, bytes, out _, out _) != System.Buffers.OperationStatus.Done || !Transaction.TryParse(bytes, out var transaction, out _)) return false;
        _entries[start] = new JournalEntry(start, length, transaction);
        return true;

        static bool TryParse(string text, out int number) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    private void Write(string line)
    {
        _file.Write(Encoding.ASCII.GetBytes(line + "\n"));
        _file.Flush(flushToDisk: true);
    }
}

/// <summary>A transaction that pays successive payees of a file.</summary>
/// <param name="First">The number of its first payee in the file, from 0 on.</param>
/// <param name="Count">The number of its payees.</param>
/// <param name="Transaction">The signed transaction.</param>
internal sealed record JournalEntry(int First, int Count, Transaction Transaction);
