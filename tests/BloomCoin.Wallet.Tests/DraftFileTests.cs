using System.Text;
using BloomCoin.Testing;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Tests;

/// <summary>What a file can cost its reader.</summary>
public sealed class DraftFileTests
{
    [Theory]
    [InlineData("{\"receipt\":{\"x\":[", "[],", 2_000_000)]
    [InlineData("{\"receipt\":{\"x\":", "[", 100)]
    [InlineData("{\"sources\":[", "\"\",", 4_000_000)]
    [InlineData("{\"sources\":[\"", "00", 200_000)]
    [InlineData("{\"receipt\":{\"path\":[", "\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\",", 700_000)]
    public void A_costly_file_is_refused_before_any_of_its_values_is_kept(string start, string piece, int count)
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(start + string.Concat(Enumerable.Repeat(piece, count))));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.False(OrderDraft.TryRead(file, out _, out var fault));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 << 20);
        if (piece != "[") Assert.Equal(DraftFile.TooLong, fault);
    }

    [Fact]
    public void An_unknown_field_is_refused_also_inside_a_record_of_the_API()
    {
        var text = File.ReadAllText(RepositoryFile.Path("tests", "vectors", "draft.json"));
        var file = Encoding.UTF8.GetBytes(text.Replace("\"threshold\"", "\"x\": 0, \"threshold\"", StringComparison.Ordinal));
        Assert.False(OrderDraft.TryRead(file, out _, out var fault));
        Assert.StartsWith("it is not the JSON of a draft", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void An_overlong_file_is_refused_unread() =>
        Assert.Equal((false, DraftFile.TooLong), (OrderDraft.TryRead(new byte[OrderDraft.MaxLength + 1], out _, out var fault), fault));

    /// <remarks>A table has 16 MiB, and a row with a reference of one letter has 69 bytes.</remarks>
    [Fact]
    public void The_longest_table_fits()
    {
        const int Rows = (16 << 20) / 69;
        var file = new DraftFile(
            DraftFile.PresentFormat, "euro", "", "", new(1, []), "wages", 0,
            [.. Enumerable.Repeat(new DraftPayee($"{TestBlocks.Bob}", 100_000_000, "x"), Rows)],
            [.. Enumerable.Repeat(new byte[8400], (Rows / 100) + 1)], [], []);
        using var bytes = new MemoryStream(file.ToBytes());
        Assert.Equal(Rows, DraftFile.Parse(bytes).Payees.Count);
    }
}
