using System.Buffers;
using System.Globalization;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Journals;

/// <summary>One fact about an order. An entry of a journal has one or more, which are stored together or not at all.</summary>
/// <remarks>
/// The texts of <see cref="Owner"/>, <see cref="Signed"/> and <see cref="Discarded"/> are the lines of .paid files since version 0.2.0.
/// </remarks>
internal abstract record JournalItem
{
    public const char Separator = ';';

    /// <summary>Returns the item of a text; null if it is none.</summary>
    public static JournalItem? Parse(string text) => text.Split(' ') switch
    {
        [("payees" or "payer" or "network") and var name, { Length: 2 * Hash256.Length } hash] => new Owner(name, hash),
        ["parent", var hex] when ReadTransaction(hex) is { } parent => new Parent(parent),
        ["replacement", var first, var hex] when ReadNumber(first) is { } start && ReadTransaction(hex) is { } dearer =>
            new Replacement(start, dearer),
        ["resumed"] => new Resumed(),
        [Marked.Text] => new Marked(),
        [var first, "0", "-"] when ReadNumber(first) is { } start => new Discarded(start),
        [var first, var count, var hex] when ReadNumber(first) is { } start && ReadNumber(count) is > 0 and var payees
            && ReadTransaction(hex) is { } signed => new Signed(start, payees, signed),
        _ => null,
    };

    /// <summary>Returns the items of entries; null for each that is damaged.</summary>
    public static IEnumerable<JournalItem?> ParseAll(IEnumerable<string> entries) =>
        entries.SelectMany(entry => entry.Split(Separator)).Select(Parse);

    public static bool AreIntact(IEnumerable<string> entries) => ParseAll(entries).All(new StoredParts().TryApply);

    private static int? ReadNumber(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static Transaction? ReadTransaction(string hex)
    {
        var bytes = new byte[hex.Length / 2];
        return Convert.FromHexString(hex, bytes, out _, out _) == OperationStatus.Done
            && Transaction.TryParse(bytes, out var transaction, out _)
            ? transaction
            : null;
    }

    /// <summary>The hash of the payees, the payer's address, or the genesis hash. They come before the first transaction.</summary>
    public sealed record Owner(string Name, string Hash) : JournalItem
    {
        public const int Names = 3;
    }

    /// <summary>An item that has the bytes of a transaction.</summary>
    public abstract record Stored(Transaction Transaction) : JournalItem;

    /// <summary>A transaction that was not final when one of the order was built on it.</summary>
    public sealed record Parent(Transaction Transaction) : Stored(Transaction);

    /// <summary>A transaction that pays <paramref name="Count"/> payees, from the position <paramref name="First"/> on.</summary>
    public sealed record Signed(int First, int Count, Transaction Transaction) : Stored(Transaction);

    /// <summary>A transaction with a higher fee that pays the same payees as the one with this first payee, with the same coins.</summary>
    public sealed record Replacement(int First, Transaction Transaction) : Stored(Transaction);

    /// <summary>Says that neither the transaction with this first payee nor a replacement of it can ever be in a block.</summary>
    public sealed record Discarded(int First) : JournalItem;

    /// <summary>Has no effect, and is never written. Stored journals have it.</summary>
    public sealed record Resumed : JournalItem;

    /// <summary>Says that the other payees are paid with marks. A wallet without marks cannot read it, and refuses the id.</summary>
    public sealed record Marked : JournalItem
    {
        public const string Text = "marked";
    }
}

/// <summary>The stored payment of successive payees.</summary>
/// <param name="First">The position of the first payee.</param>
/// <param name="Count">The number of payees.</param>
/// <param name="Versions">A transaction and its replacements, oldest first. They all spend one coin, so a chain can have only one.</param>
internal sealed record StoredPart(int First, int Count, IReadOnlyList<Transaction> Versions);

/// <summary>The payments that a sequence of items has stored and not discarded.</summary>
internal sealed class StoredParts
{
    private readonly SortedDictionary<int, StoredPart> _parts = [];

    /// <summary>The parts in the order of their payees.</summary>
    public IReadOnlyCollection<StoredPart> All => _parts.Values;

    /// <summary>Returns false if the item is damaged, or refers to a part that does not exist.</summary>
    public bool TryApply(JournalItem? item)
    {
        switch (item)
        {
            case JournalItem.Signed signed:
                // Version 0.2.0 replaced a refused transaction without a line of its own.
                _parts[signed.First] = new StoredPart(signed.First, signed.Count, [signed.Transaction]);
                return true;
            case JournalItem.Replacement dearer when _parts.TryGetValue(dearer.First, out var part):
                _parts[part.First] = part with { Versions = [.. part.Versions, dearer.Transaction] };
                return true;
            case JournalItem.Discarded discarded:
                return _parts.Remove(discarded.First);
            default:
                return item is not (null or JournalItem.Replacement);
        }
    }
}
