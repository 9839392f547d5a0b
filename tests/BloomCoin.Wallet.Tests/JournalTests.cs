using System.Text;
using BloomCoin.Testing;
using BloomCoin.Wallet.Journals;

namespace BloomCoin.Wallet.Tests;

public sealed class JournalTests : IDisposable
{
    private static readonly string Released = File.ReadAllText(RepositoryFile.Path("tests", "vectors", "table-0.2.0.csv.paid"));

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-journal-");

    private string JournalPath => Path.Combine(_folder.FullName, "shop.journal");

    private string Table => Path.Combine(_folder.FullName, "payees.csv");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Of_programs_that_append_the_same_number_one_succeeds_and_ids_stay_apart()
    {
        string[] ids = ["refund 1", "refund%201", "Refund 1", "ü\n"];
        var results = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => Task.Run(
            () => new FileJournal(JournalPath).TryAppend(ids[i % 4], 0, $"entry {i}", default))));
        var winners = Enumerable.Range(0, 12).Where(i => results[i]).ToList();
        Assert.Equal(4, winners.Count);
        foreach (var i in winners) Assert.Equal([$"entry {i}"], await new FileJournal(JournalPath).Read(ids[i % 4], default));
    }

    [Fact]
    public async Task Entries_of_any_length_are_read_by_a_program_that_had_the_file_open_before()
    {
        var (reader, writer) = (new FileJournal(JournalPath), new FileJournal(JournalPath));
        Assert.Empty(await reader.Read("a", default));
        Assert.False(File.Exists(JournalPath));
        string[] entries = ["short", new('x', 300_000), "last"];
        for (var i = 0; i < entries.Length; i++)
        {
            Assert.True(await writer.TryAppend("a", i, entries[i], default));
            Assert.Equal(entries[..(i + 1)], await reader.Read("a", default));
        }
    }

    [Fact]
    public async Task A_crash_at_any_byte_of_a_write_loses_only_that_entry()
    {
        var whole = await WriteTwoEntries();
        var second = Array.LastIndexOf(whole, (byte)'\n', whole.Length - 2);
        for (var length = Array.IndexOf(whole, (byte)'\n') + 1; length < whole.Length; length++)
        {
            await File.WriteAllBytesAsync(JournalPath, whole[..length]);
            string[] kept = length == whole.Length - 1 ? ["one", "two"] : length >= second ? ["one"] : [];
            Assert.True(await new FileJournal(JournalPath).TryAppend("a", kept.Length, "next", default));
            Assert.Equal([.. kept, "next"], await new FileJournal(JournalPath).Read("a", default));
        }
    }

    [Fact]   // the damaged line may be that of the id that is asked for
    public async Task A_file_with_any_changed_byte_is_refused()
    {
        var whole = await WriteTwoEntries();
        for (var at = 0; at < whole.Length; at++)
        {
            var damaged = whole.ToArray();
            damaged[at] ^= 1;
            await File.WriteAllBytesAsync(JournalPath, damaged);
            await Assert.ThrowsAsync<InvalidDataException>(() => new FileJournal(JournalPath).Read("a", default));
        }
    }

    [Fact]
    public async Task Another_file_is_never_changed()
    {
        await File.WriteAllTextAsync(JournalPath, "a key");
        await Assert.ThrowsAsync<InvalidDataException>(() => new FileJournal(JournalPath).TryAppend("a", 0, "one", default));
        Assert.Equal("a key", await File.ReadAllTextAsync(JournalPath));
    }

    [Fact]
    public async Task A_journal_that_is_deleted_or_exchanged_is_noticed_and_not_created_again()
    {
        var journal = new FileJournal(JournalPath);
        await journal.TryAppend("b", 0, "one", default);
        File.Delete(JournalPath);
        await Assert.ThrowsAsync<InvalidDataException>(() => journal.Read("b", default));
        await Assert.ThrowsAsync<InvalidDataException>(() => journal.TryAppend("c", 0, "one", default));
        Assert.Empty(_folder.GetFiles());

        await WriteTwoEntries();
        await Assert.ThrowsAsync<InvalidDataException>(() => journal.Read("b", default));
    }

    [Theory, InlineData(""), InlineData("Bloom"), InlineData("\n")]
    public async Task An_emptied_journal_is_refused_and_stays(string rest)
    {
        await File.WriteAllTextAsync(JournalPath, rest);
        await File.WriteAllTextAsync(TableJournal.PathOf(Table), rest.ToLowerInvariant());
        await Assert.ThrowsAsync<InvalidDataException>(() => new FileJournal(JournalPath).Read("a", default));
        Assert.Throws<InvalidDataException>(() => new TableJournal(Table));
        Assert.Equal([rest.Length, rest.Length], _folder.GetFiles().Select(file => file.Length));
    }

    [Fact]
    public async Task Only_the_owner_can_read_a_journal()
    {
        await WriteTwoEntries();
        if (OperatingSystem.IsWindows()) return;
        Assert.Equal(1, _folder.GetFiles().Count(file => file.UnixFileMode == (UnixFileMode.UserRead | UnixFileMode.UserWrite)));
    }

    [Theory]
    [InlineData("\n", "\n"), InlineData("\n", ""), InlineData("\r\n", "\r\n"), InlineData("\n", "\n2 1 0100")]
    [InlineData("\r", "\r"), InlineData("\r", ""), InlineData("\r\n", "\r"), InlineData("\n", "\n2 1 01\0\0\0"), InlineData("\n", "\n2 ")]
    [InlineData("\n", "\nreplacement 0 01")]
    public async Task The_journal_of_a_table_of_version_0_2_0_is_read_as_editors_and_crashes_leave_it(string lineBreak, string end)
    {
        var lines = Released.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await File.WriteAllTextAsync(
            TableJournal.PathOf(Table), string.Join(lineBreak, lines) + end, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true));
        using (var journal = new TableJournal(Table)) Assert.True(await journal.TryAppend("", lines.Length, "resumed", default));
        using (var journal = new TableJournal(Table)) Assert.Equal([.. lines, "resumed"], await journal.Read("", default));
    }

    [Theory]   // taken for the rest of a crash, the last payment would be made again
    [InlineData("utf-8", " "), InlineData("utf-8", "\t\t"), InlineData("utf-8", ",,")]
    [InlineData("utf-16", "\r\n"), InlineData("utf-16BE", "")]
    public async Task The_journal_of_a_table_that_an_editor_has_spoilt_is_refused_and_left_as_it_is(string encoding, string end)
    {
        var path = TableJournal.PathOf(Table);
        await File.WriteAllTextAsync(path, Released.TrimEnd('\n') + end, Encoding.GetEncoding(encoding));
        var before = await File.ReadAllBytesAsync(path);
        using (var journal = new TableJournal(Table)) Assert.NotEqual(Released.Split('\n')[..^1], await journal.Read("", default));
        Assert.Equal(before, await File.ReadAllBytesAsync(path));
    }

    [Fact]
    public async Task A_last_line_with_blanks_instead_of_its_line_break_is_refused()
    {
        await File.WriteAllBytesAsync(JournalPath, [.. (await WriteTwoEntries())[..^1], .. "  "u8]);
        await Assert.ThrowsAsync<InvalidDataException>(() => new FileJournal(JournalPath).Read("a", default));
    }

    [Fact]
    public async Task The_journal_of_a_table_is_used_by_one_program_at_a_time()
    {
        await File.WriteAllTextAsync(TableJournal.PathOf(Table), Released);
        using var first = new TableJournal(Table);
        Assert.Throws<IOException>(() => new TableJournal(Table));
    }

    private async Task<byte[]> WriteTwoEntries()
    {
        var journal = new FileJournal(JournalPath);
        await journal.TryAppend("a", 0, "one", default);
        await journal.TryAppend("a", 1, "two", default);
        return await File.ReadAllBytesAsync(JournalPath);
    }
}
