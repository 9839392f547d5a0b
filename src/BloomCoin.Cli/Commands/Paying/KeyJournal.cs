using System.CommandLine;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>The journal of a key that is named by a symbolic link. It lies beside the key itself, so that all names share it.</summary>
/// <param name="own">The journal beside the key.</param>
/// <param name="former">The journal that version 0.3.0 kept beside the link. Its ids stay there.</param>
internal sealed class KeyJournal(FileJournal own, FileJournal former) : IPaymentJournal
{
    private const string Extension = ".journal";

    public bool IsNew => own.IsNew && former.IsNew;

    /// <summary>Returns the journal of a key file.</summary>
    public static IPaymentJournal Of(string key) => DurableFile.FollowLinks(key) is var target && target != key
        ? new KeyJournal(new FileJournal(target + Extension), new FileJournal(key + Extension))
        : new FileJournal(key + Extension);

    /// <summary>Gives the next key of an address the journal of the key before it, whose ids would otherwise be paid again.</summary>
    /// <param name="oldKey">The file of the key before.</param>
    /// <param name="newKey">The file of the next key.</param>
    /// <param name="mayDiffer">Whether the next key names the address already, so that its journal is an earlier copy.</param>
    /// <exception cref="InvalidDataException">One file cannot stand for these journals.</exception>
    public static void Copy(string oldKey, string newKey, bool mayDiffer)
    {
        string[] names = [DurableFile.FollowLinks(oldKey) + Extension, oldKey + Extension];
        var (journals, target) = (names.Select(Path.GetFullPath).Distinct().Where(Path.Exists).ToList(), DurableFile.FollowLinks(newKey));
        if (journals.Count == 0) return;
        if (journals.Count > 1) throw new InvalidDataException($"{oldKey} has the two journals {journals[0]} and {journals[1]}");
        var content = File.ReadAllBytes(journals[0]);
        if (DurableFile.TryCreate(target + Extension, content) || mayDiffer) return;
        if (!File.ReadAllBytes(target + Extension).AsSpan().StartsWith(content))
            throw new InvalidDataException($"{target}{Extension} lacks entries of {journals[0]}: replace it with a copy of that file");
    }

    public async Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation) =>
        await (await Choose(id, cancellation)).Read(id, cancellation);

    public async Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation) =>
        await (await Choose(id, cancellation)).TryAppend(id, number, entry, cancellation);

    public override string ToString() => own.ToString();

    private async Task<FileJournal> Choose(string id, CancellationToken cancellation) =>
        (await former.Read(id, cancellation)).Count > 0 ? former : own;
}

/// <summary>--journal FILE</summary>
internal sealed class JournalOption() : FileOption(
    "--journal", "The file with the ids that were paid without marks. [default: the key file's name and .journal, if that exists]")
{
    /// <summary>Returns the named journal, or else that of a key file if it exists.</summary>
    public IPaymentJournal? Open(ParseResult parsed, string? keyFile) => parsed.GetValue(this) is { } named ? new FileJournal(named)
        : keyFile is not null && KeyJournal.Of(keyFile) is { IsNew: false } beside ? beside
        : null;
}
