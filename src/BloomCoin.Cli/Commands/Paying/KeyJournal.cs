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

    public async Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation) =>
        await (await Choose(id, cancellation)).Read(id, cancellation);

    public async Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation) =>
        await (await Choose(id, cancellation)).TryAppend(id, number, entry, cancellation);

    public override string ToString() => own.ToString();

    private async Task<FileJournal> Choose(string id, CancellationToken cancellation) =>
        (await former.Read(id, cancellation)).Count > 0 ? former : own;
}

/// <summary>--journal FILE</summary>
internal sealed class JournalOption : Option<string?>
{
    public JournalOption()
        : base("--journal")
    {
        Description = "The file with the ids that were paid without marks. [default: the key file's name and .journal, if that exists]";
        HelpName = "FILE";
        Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }]) result.AddError("--journal needs a file");
        });
    }

    /// <summary>Returns the named journal, or else that of a key file if it exists.</summary>
    public IPaymentJournal? Open(ParseResult parsed, string? keyFile) => parsed.GetValue(this) is { } named ? new FileJournal(named)
        : keyFile is not null && KeyJournal.Of(keyFile) is { IsNew: false } beside ? beside
        : null;
}
